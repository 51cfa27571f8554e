package agenttest

import (
	"testing"

	fleetring "github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
)

func TestEachAgentAnswersHowItFindsItsRingWhenControllersAsk(t *testing.T) {
	t.Parallel()
	w, _, _ := ring(t)
	look, err := w.fleet.AskHealth(t.Context(), cluster, ann)
	must(t, err)
	var h fleetring.RingHealth
	w.await("both answer", func() bool {
		h, err = w.fleet.Health(t.Context(), cluster)
		must(t, err)
		for _, m := range h.Members {
			if m.HealthSeq < look {
				return false
			}
		}
		return len(h.Members) == 2
	})
	seen, err := w.fleet.Clients(t.Context(), cluster)
	must(t, err)
	for _, l := range seen.Looks {
		// This fake answers only OPTIONS. The agent still answers, and reports that limit.
		if l.Reason != "cql-protocol" || l.Unseen == "" || l.Time.IsZero() {
			t.Errorf("%+v", l)
		}
	}
}
