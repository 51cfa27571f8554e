package agenttest

import (
	"os"
	"slices"
	"testing"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"

	"github.com/cassandra-security-manager/csm/agent/cassandra/cassandratest"
	"github.com/cassandra-security-manager/csm/agent/config"
	"github.com/cassandra-security-manager/csm/controller/fleet/agents/joining"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/trust"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// loses takes a host's state folder away, lets something happen meanwhile, and lets the host join again.
func (h *host) loses(meanwhile func()) {
	h.t.Helper()
	must(h.t, h.end())
	must(h.t, os.RemoveAll(h.conf.StateDir))
	meanwhile()
	secret, _, err := h.w.joining.CreateToken(h.t.Context(), cluster, joining.TokenSpec{Node: h.name, Rejoin: true}, ann)
	must(h.t, err)
	must(h.t, os.WriteFile(h.token, []byte(secret+"\n"), 0o600))
	h.conf.Join = config.Join{Method: "token", File: h.token}
	joined := h.view().Incarnation
	h.start()
	h.w.await(h.name+" joined again", func() bool { return h.view().Incarnation > joined })
}

func nothing() {}

// known reports whether the agent has a record of the files again, in the given state. Without one it restores and
// proves nothing.
func (h *host) known(as string) bool {
	s := h.status()
	return len(s.Stores) == 1 && s.Stores[0].Generation > 0 && s.Stores[0].State == as
}

// A rotation moves a store through three phases. A node that loses its state folder in any of them must catch up, or it
// blocks the whole ring.
func TestAStateFolderLostInAnyPhaseOfARotationHoldsNobody(t *testing.T) {
	t.Parallel()
	w, a, b := ring(t)
	next, anchors, sums := w.second()
	oldAnchors, err := w.cas.Anchors(t.Context(), "tenants/default/authorities/internal")
	must(t, err)
	w.inApply(func(ap *state.Apply) error {
		_, err := trust.AddAnchors(ap, cluster, certificate.Raw(anchors))
		return err
	})
	w.above.trust = []string{next.Name}
	for _, phase := range []struct {
		name      string
		begin     func()
		move      agentv1.MoveKind
		authority string
		serves    string
	}{
		{"trust", nothing, agentv1.MoveKind_MOVE_KIND_TRUST, "", "tenants/default/authorities/internal"},
		{"leaf", nothing, agentv1.MoveKind_MOVE_KIND_RENEW, next.Name, next.Name},
		{"shrink", func() {
			w.inApply(func(ap *state.Apply) error {
				s := certificate.Fingerprint(oldAnchors[0].Raw)
				return trust.WithdrawAnchors(ap, "tenants/default/trustDomains/prod", [][]byte{s[:]})
			})
		}, agentv1.MoveKind_MOVE_KIND_SHRINK, "", next.Name},
	} {
		phase.begin()
		a.loses(nothing)
		w.raise(a, phase.move, phase.authority) // possibly before the agent has recovered
		a.await(phase.name+" after the loss", func(s registry.Store) bool { return done(s) && a.known("proven") })
		w.raise(b, phase.move, phase.authority)
		b.await(phase.name, done)
		b.loses(nothing)
		b.await("as it was after "+phase.name, func(s registry.Store) bool { return done(s) && b.known("proven") })
		for _, h := range []*host{a, b} {
			if gaps := append(h.proven().Serving(phase.serves), h.proven().MissingTrustProofs(next.Name, sums)...); len(gaps) != 0 {
				t.Errorf("%s: %s: %v", phase.name, h.name, gaps)
			}
		}
	}
}

func TestAStateFolderLostInAnyPhaseOfATakeOverHoldsNobody(t *testing.T) {
	t.Parallel()
	ca := cassandratest.NewCA(t, "old")
	w, hosts := onboarded(t, ca, "p1", "p2")
	a, b := hosts[0], hosts[1]
	adopted := func(s registry.Store) bool {
		return s.State == "foreign" && s.Installed == s.Generation && s.Proven == s.Leaf && !s.Unproved
	}
	a.loses(func() { must(t, w.fleet.Onboard(t.Context(), cluster, "trust first", ann)) })
	for _, h := range hosts {
		h.await("trust first", adopted)
	}
	b.loses(nothing)
	b.await("still adopted", func(s registry.Store) bool { return adopted(s) && b.known("foreign") })

	a.loses(nothing)
	w.takeOver(a)
	a.await("taken over after the loss", func(s registry.Store) bool { return done(s) && a.known("proven") })
	w.takeOver(b)
	b.await("taken over", done)
	b.loses(nothing)
	b.await("still taken over", func(s registry.Store) bool { return done(s) && b.known("proven") })
	for _, h := range hosts {
		if got := trusts(t, h); len(got) != 2 || !slices.ContainsFunc(got, ca.Root.Equal) {
			t.Errorf("%s trusts %d anchors: those of others stay", h.name, len(got))
		}
	}
}
