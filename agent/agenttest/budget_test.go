package agenttest

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/agent/reload"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
)

// useUpReloads takes all reloads of this hour from the host's agent, and those of all coming generations.
func (h *host) useUpReloads() {
	h.t.Helper()
	path := filepath.Join(h.conf.StateDir, h.conf.Cassandra[0].StateName(), "reloads.json")
	budget := reload.NewBudget(path, clockwork.NewRealClock())
	for range reload.BudgetReloads {
		must(h.t, budget.Take())
	}

	records, err := filepath.Glob(filepath.Join(filepath.Dir(path), "*", "*", "record.json"))
	must(h.t, err)
	for _, record := range records {
		must(h.t, os.WriteFile(filepath.Join(filepath.Dir(record), "planned.json"), []byte(`{"generation": 1000000000}`), 0o600))
	}
}

func TestANodeWithoutAReloadLeftAsksForNoCertificate(t *testing.T) {
	t.Parallel()
	w, a, _ := ring(t)
	a.useUpReloads()

	var asked atomic.Int32
	spy := func(_ context.Context, method string, done bool) error {
		if method == "IssueCertificate" && !done {
			asked.Add(1)
		}
		return nil
	}
	w.spy.Store(&spy)

	const node = cluster + "/nodes/n1"
	_, err := w.fleet.RequestRenewal(t.Context(), node, "", "test", ann)
	must(t, err)
	w.await("the move is refused for its reload", func() bool {
		moves, _, err := w.fleet.ListMoves(t.Context(), node, registry.Page{})
		return err == nil && len(moves) > 0 && strings.HasPrefix(moves[0].Detail, "reload-budget")
	})

	if got := asked.Load(); got != 0 {
		t.Errorf("requests for a certificate: got %d, want 0", got)
	}
}

func TestAStoppedCassandraNeedsNoReloadForItsRenewal(t *testing.T) {
	t.Parallel()
	w, a, _ := ring(t)
	a.useUpReloads()
	before := a.leaf()
	a.cass.Stop()

	_, err := w.fleet.RequestRenewal(t.Context(), cluster+"/nodes/n1", "", "test", ann)
	must(t, err)

	a.await("installed for the next start", func(s registry.Store) bool {
		return s.State == "installed-unproven" && s.Installed == s.Generation
	})
	if a.leaf().Equal(before) {
		t.Error("the keystore: got the old certificate, want a new one")
	}
}
