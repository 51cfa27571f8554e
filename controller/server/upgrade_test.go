package server

import (
	"context"
	"log/slog"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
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
	for _, n := range pending {
		if n > state.Floor && len(store.Opens([]int{n})) == 0 {
			t.Errorf("change %d of the schema says nothing: set Opens", n)
		}
	}
}
