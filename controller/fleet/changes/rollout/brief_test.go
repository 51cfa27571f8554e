package rollout_test

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// trouble gives one node a problem that a gate weighs, or takes all of them away.
func (k *walk) trouble(t *rapid.T) {
	m := k.pick(t)
	switch rapid.SampledFrom([]string{"hold", "stopped", "frozen", "busy", "quorum", "files", "unseen"}).Draw(t, "trouble") {
	case "hold":
		m.agent.Hold = "maintenance"
	case "stopped":
		m.instance.Running = false
	case "frozen":
		k.sane(t, k.fleet.Freeze(ctx, m.name, "a walk", k.log.Clock.Now().Add(30*time.Minute), ann))
	case "busy":
		kind := rapid.SampledFrom([]string{"repair", "stream"}).Draw(t, "work")
		m.instance.Health = &agentv1.HealthFacts{Look: k.log.Store.Applied(), Works: []*agentv1.Work{{Kind: kind}}}
	case "quorum":
		m.instance.Health = &agentv1.HealthFacts{Look: k.log.Store.Applied(), Probes: []*agentv1.RangeProbe{{HostId: k.pick(t).id,
			Answers: []*agentv1.ProbeAnswer{{Consistency: "QUORUM", Error: "timeout"}}}}}
	case "files":
		m.store.LeafSha256 = sum("put back by hand")
	case "unseen":
		m.instance.Ring = &agentv1.RingView{Source: "nodetool", Members: m.instance.Ring.Members[1:]}
	}
	k.sane(t, m.connect())
}

// heal ends the troubles that a report can end, and answers the health check.
func (k *walk) heal(*rapid.T) {
	for _, m := range k.nodes {
		m.agent.Hold, m.instance.Running = "", true
		m.instance.Health = &agentv1.HealthFacts{Look: k.log.Store.Applied()}
	}
	k.gossip(func([]byte, *agentv1.RingMember) {})
}

// proceed lets the leader look, and the first node that was told move.
func (k *walk) proceed(t *rapid.T) {
	k.sane(t, k.rollouts.Watch(ctx))
	i := slices.IndexFunc(k.nodes, (*member).wants)
	if i < 0 {
		return
	}
	m := k.nodes[i]
	if c, err := m.claim(renew); k.sane(t, err) {
		m.write(c)
		m.prove(c)
		k.sane(t, m.report(c, proven))
	}
}

// The state machine of tests takes each decision twice, from a few nodes and from all, and panics at a difference. This
// ring is large enough that most nodes are left out.
func TestAFewNodesDecideAsAllWould(t *testing.T) {
	statetest.Walks(t, 4, 50)
	rapid.Check(t, func(r *rapid.T) {
		racks := slices.Concat(slices.Repeat([]string{"r1"}, 3), slices.Repeat([]string{"r2"}, 11))
		k := &walk{world: newWorld(t, racks...), claims: map[*member]string{}, renewals: map[uint64]bool{}}
		defer k.log.Close()
		s := k.spec()
		s.Width, s.MaxUnavailable = rapid.IntRange(1, 3).Draw(r, "width"), rapid.IntRange(0, 2).Draw(r, "unavailable")
		s.Gradual, s.FailureBudget, s.Bake = rapid.Bool().Draw(r, "gradual"), 2, 0
		k.name = k.world.start(s)
		r.Repeat(map[string]func(*rapid.T){
			"proceed": k.proceed, "proceed more": k.proceed, "proceed again": k.proceed, "trouble": k.trouble, "heal": k.heal,
			"heal more": k.heal, "people": k.people, "finish": k.finish, "advance": k.advance,
			"claim": func(t *rapid.T) {
				m := k.pick(t)
				if c, err := m.claim(renew); k.sane(t, err) {
					k.claims[m] = c
				}
			},
			"time": func(*rapid.T) { k.log.Clock.Advance(16 * time.Minute) },
		})
	})
}
