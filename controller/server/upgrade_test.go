package server

import (
	"context"
	"log/slog"
	"slices"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/server/datadir"
	"github.com/cassandra-security-manager/csm/controller/server/domain"
	"github.com/cassandra-security-manager/csm/controller/server/settings"
)

// Every schema change that an administrator finalizes needs a description.
func TestEveryChangeOfTheSchemaSaysWhatItOpens(t *testing.T) {
	store, err := domain.OpenStore(context.Background(), settings.Config{DataDir: t.TempDir()}, datadir.Installation{SystemID: "s", NodeID: "n"},
		Modules(), nil, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	pending, err := store.Pending(t.Context())
	if err != nil || len(pending) == 0 {
		t.Fatal(pending, err)
	}
	serving := []int{3, 410, 910} // the progress of a copied table, the keys that 411 blocks, and the table that 911 fills
	for _, n := range pending {
		if len(store.Opens([]int{n})) == 0 && !slices.Contains(serving, n) {
			t.Errorf("change %d of the schema says nothing: set Opens, or name it here if it only serves another one", n)
		}
	}
}
