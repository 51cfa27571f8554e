package agenttest

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/agent/probe"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// behindFirewall starts two nodes. The probes of n2 on one port of n1 get the given result.
func behindFirewall(t *testing.T, kind agentv1.PortKind, result probe.Result, neighbourFor time.Duration) *host {
	w := newWorld(t)
	a, b := newHost(w, "n1", keystore.PEM), newHost(w, "n2", keystore.PEM)
	a.neighbourFor = neighbourFor
	b.probe = func(ctx context.Context, q probe.Request) probe.Result {
		if q.Kind == kind {
			return result
		}
		return probe.Probe(ctx, q)
	}

	for _, h := range []*host{a, b} {
		h.start()
	}
	for _, h := range []*host{a, b} {
		h.await("installed", func(s registry.Store) bool { return s.State == "installed-unproven" })
		h.cass.Restart(t)
	}
	return a
}

var timedOut = probe.Result{Verdict: agentv1.Verdict_VERDICT_UNKNOWN, Unanswered: true, Detail: "cannot reach it: timed out"}

func TestANodeVerifiesTheCQLPortThatItsNeighbourCannotReach(t *testing.T) {
	t.Parallel()
	a := behindFirewall(t, agentv1.PortKind_PORT_KIND_CQL, timedOut, 0)
	a.await("proved", func(s registry.Store) bool { return s.State == "proven" })

	var got []string
	for _, v := range a.store().Verifiers {
		got = append(got, v.Port.Kind+" by "+resource.Last(v.Node))
	}
	if want := "internode by n2, cql by n1"; strings.Join(got, ", ") != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAnUnreachableInternodePortShowsItsCause(t *testing.T) {
	t.Parallel()
	a := behindFirewall(t, agentv1.PortKind_PORT_KIND_INTERNODE, timedOut, 500*time.Millisecond)
	a.did("prove failed")

	a.await("the cause is shown", func(s registry.Store) bool {
		return s.State == "installed-unproven" && s.WhyUnproved == "n2 failed to verify the internode port of n1: "+timedOut.Detail
	})
}
