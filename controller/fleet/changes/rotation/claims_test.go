package rotation_test

import (
	"errors"
	"fmt"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
)

// A probe asks the state machine questions in Apply, about states that a rotation would take long to reach.
type probe struct {
	*world
	run func(*state.Apply)
}

type question func(*state.Apply) (any, error)

// newProbe returns a ring of three whose rotation has just started.
func newProbe(t *testing.T) *probe {
	p := &probe{}
	module := state.Module{Name: "probe", Commands: func(r *state.Registry) {
		state.Handle(r, func(a *state.Apply, _ *clusterv1.TermStart) (*clusterv1.Empty, error) {
			p.run(a)
			return nil, fault.New(fault.Refused, "probed", "the changes are rolled back")
		})
	}}

	p.world = emptyWorld(t, func(t testing.TB, all ...state.Module) *statetest.Log {
		return statetest.New(t, append(all, module)...)
	},
		"", rotation.Rollouts{}, algorithm.P384)
	p.cql = true
	p.grow(3)
	p.start(young)
	return p
}

// expect runs the statements, asks the question, and rolls back. A refusal's answer is its reason.
func (p *probe) expect(name string, ask question, want any, statements ...string) {
	p.t.Helper()
	var got any
	var err error
	p.run = func(a *state.Apply) {
		for _, statement := range statements {
			if _, err = a.Exec(statement); err != nil {
				return
			}
		}
		got, err = ask(a)
	}
	p.log.Expect(p.t, "probed", &clusterv1.TermStart{})

	if fault.Is(err, fault.Refused) {
		got, err = fault.From(err).Reason, nil
	}
	if err != nil || fmt.Sprint(got) != fmt.Sprint(want) {
		p.t.Errorf("%s: got %v, %v; want %v", name, got, err, want)
	}
}

func rotationIs(kind rotation.Kind, phase phases.Phase) string {
	return fmt.Sprintf("UPDATE rotations SET kind = '%s', phase = '%s'", kind, phase)
}

func excepted(name string) string {
	return "INSERT INTO rotation_exceptions SELECT name, '" + name + "', '', '' FROM rotations"
}

const (
	hasEnded    = "UPDATE rotations SET ended_ms = 1"
	fromThirdCA = "UPDATE rotations SET authority_before = 'third'"
	granted     = "granted"

	takeOverMove = agentv1.MoveKind_MOVE_KIND_TAKE_OVER
	shrinkMove   = agentv1.MoveKind_MOVE_KIND_SHRINK
	trustMove    = agentv1.MoveKind_MOVE_KIND_TRUST
)

// moving is a move of the second node.
func (p *probe) moving(kind agentv1.MoveKind, store string) storeupdate.Moving {
	return storeupdate.Moving{Cluster: cluster, Node: p.nodes[1].name, Incarnation: p.nodes[1].incarnation, Store: store, Kind: kind}
}

func (p *probe) claims(kind agentv1.MoveKind, store string) question {
	return func(a *state.Apply) (any, error) {
		_, err := rotation.GuardWithout("").MayMove(a, p.moving(kind, store))
		return granted, err
	}
}

func (p *probe) grantsFromFew(kind agentv1.MoveKind) question {
	return func(a *state.Apply) (any, error) { return rotation.AllowsBySubset(a, p.moving(kind, "node")) }
}

func viewed(part func(rotation.View) any) question {
	return func(a *state.Apply) (any, error) {
		v, err := rotation.ViewOf(a, cluster)
		return part(v), err
	}
}

var seenClients = viewed(func(v rotation.View) any { return len(v.Seen) })

func TestAClaimMeetsTheGatesOnlyIfItCouldSplitTheRing(t *testing.T) {
	t.Parallel()
	p := newProbe(t)

	p.expect("a renewal without a rotation", p.claims(renew, "node"), granted, hasEnded)
	p.expect("a take-over without one", p.claims(takeOverMove, "node"), "rotation-phase", hasEnded)
	p.expect("its rollback without one", p.claims(agentv1.MoveKind_MOVE_KIND_GIVE_BACK, "node"), "rotation-phase", hasEnded)
	p.expect("less trust too early", p.claims(shrinkMove, "node"), "rotation-phase")
	p.expect("less trust in a rekey", p.claims(shrinkMove, "node"), granted, rotationIs(rotation.Rekey, phases.Distribute))
	p.expect("less trust of a store that no rotation knows", p.claims(shrinkMove, "other"), granted)
	p.expect("more trust at any time", p.claims(trustMove, "node"), granted, rotationIs(rotation.Root, phases.Retire))
	p.expect("a new leaf before the trust", p.claims(takeOverMove, "node"), "gate-trust-proved", rotationIs(rotation.Root, phases.Reissue))
	p.expect("a new leaf after a take-over", p.claims(takeOverMove, "node"), "gate-trust-proved",
		rotationIs(rotation.Takeover, phases.Reissued))
	p.expect("a first store after a take-over", p.claims(first, "node"), granted, rotationIs(rotation.Takeover, phases.Reissued), fromThirdCA)

	p.expect("a renewal reads few nodes", p.grantsFromFew(renew), true)
	p.expect("also in a rollback", p.grantsFromFew(renew), true, rotationIs(rotation.Root, phases.Undoing))
	p.expect("also in a take-over", p.grantsFromFew(renew), true, rotationIs(rotation.Takeover, phases.Distribute))
	p.expect("its rollback reads all", p.grantsFromFew(renew), false, rotationIs(rotation.Takeover, phases.Undoing))
	p.expect("so does a step of another phase", p.grantsFromFew(renew), false, rotationIs(rotation.Root, phases.Reissued), fromThirdCA)
	p.expect("a step of this phase does not", p.grantsFromFew(renew), true, rotationIs(rotation.Root, phases.Undoing),
		"UPDATE rotations SET authority_before = authority_after, authority_after = 'third'")
	p.expect("a member has missed a rotation", p.grantsFromFew(renew), false,
		"INSERT INTO rotation_asides VALUES ('earlier', 'host', 'node', 1, '', '', 0)",
		`INSERT INTO rotations (name, cluster, trust_domain, kind, phase, paused, authority_before, authority_after, sums_before, sums_after,
			plan_hash, rollout, canary, rounds, generation, bake_ms, emergency, relaxed, reason, actor, created_ms, phase_ms, updated_ms, ended_ms, revision)
			SELECT 'earlier', cluster, trust_domain, kind, 'done', 0, '', '', '[]', '[]', plan_hash, '', '', 0, 0, 0, 0, '[]', '', '', 0, 0, 0, 1, 0 FROM rotations`)
}

func TestOnlyNewTrustInAPeerCAAdoptsTheLeafOnDisk(t *testing.T) {
	t.Parallel()
	p := newProbe(t)
	adopts := func(kind agentv1.MoveKind, store string) question {
		return func(a *state.Apply) (any, error) {
			if _, err := p.claims(kind, store)(a); err != nil && !fault.Is(err, fault.Refused) {
				return nil, err
			}
			var count int
			err := a.QueryRow("SELECT count(*) FROM stores WHERE wanted_sha256 = leaf_sha256").Scan(&count)
			return count > 0, err
		}
	}
	const otherLeaf = "UPDATE stores SET wanted_sha256 = x'01'"
	const ofPeers = "UPDATE stores SET store = 'peers', name = node || '/stores/peers'"

	p.expect("trust of a peer store", adopts(trustMove, "peers"), true, otherLeaf, ofPeers, rotationIs(rotation.Peer, phases.Distribute))
	p.expect("its renewal", adopts(renew, "peers"), false, otherLeaf, ofPeers, rotationIs(rotation.Peer, phases.Distribute))
	p.expect("another store", adopts(trustMove, "node"), false, otherLeaf, rotationIs(rotation.Peer, phases.Distribute))
	p.expect("another rotation", adopts(trustMove, "node"), false, otherLeaf)
}

func TestANewLeafWaitsForEveryNodeAndItsClients(t *testing.T) {
	p := newProbe(t)
	reissuing, leaf := rotationIs(rotation.Root, phases.Reissue), p.claims(takeOverMove, "node")
	const withCanary = "UPDATE rotations SET canary = cluster || '/nodes/n2'"
	trustNewCA := func(m *member) {
		for range 5 {
			if p.tick(); m.pending() {
				break
			}
		}
		p.must(m.move())
	}

	for _, m := range p.nodes[:2] {
		trustNewCA(m)
		m.sees(nil)
	}
	p.expect("the last node lacks the trust", leaf, "gate-trust-proved", reissuing, excepted("unseen"))

	trustNewCA(p.nodes[2])
	p.expect("its clients are unknown", leaf, "gate-canary", reissuing)
	p.expect("a renewal does not wait for them", p.grantsFromFew(renew), true, reissuing)
	p.expect("they are excepted", p.grantsFromFew(takeOverMove), true, reissuing, excepted("unseen"))
	p.expect("the canary itself goes on", p.grantsFromFew(takeOverMove), true, reissuing, withCanary)

	p.nodes[2].sees(map[byte]uint32{1: 0})
	p.expect("it has a client", leaf, "gate-canary", reissuing)
	p.expect("the controllers are no client", seenClients, 1)
	p.expect("a rekey waits for none", seenClients, 0, rotationIs(rotation.Rekey, phases.Reissue))
	p.expect("nor does a rollback", seenClients, 0, rotationIs(rotation.Root, phases.Undoing))
	p.expect("nor the retire", seenClients, 0, rotationIs(rotation.Root, phases.Retire))
	p.expect("nor a peer CA", seenClients, 0, rotationIs(rotation.Peer, phases.Distribute))

	rotation.NameAtMost(t, 1)
	p.nodes[1].sees(map[byte]uint32{2: 0})
	p.expect("a full list may hide a client", p.grantsFromFew(takeOverMove), false, reissuing, withCanary)
}

func TestAPortProvesItsTrustOnlyInANewRootThatItHas(t *testing.T) {
	t.Parallel()
	p := newProbe(t)
	proves := func(store string) question {
		return func(a *state.Apply) (any, error) {
			authorities, err := rotation.GuardWithout("").TrustToProve(a, p.nodes[2].name, store)
			return len(authorities) > 0, err
		}
	}

	p.expect("before its wave", proves("node"), false)
	p.expect("in its wave", proves("node"), true, "UPDATE rotations SET generation = 0")
	p.expect("a store that comes later", proves("new"), true)
	p.expect("in the reissue", proves("node"), true, rotationIs(rotation.Root, phases.Reissue))
	p.expect("in a rekey", proves("node"), false, rotationIs(rotation.Rekey, phases.Reissue))
	p.expect("in a rollback", proves("node"), false, rotationIs(rotation.Root, phases.Undoing))
	p.expect("a store without the peer CA", proves("node"), false, rotationIs(rotation.Peer, phases.Reissue))
	p.expect("without a rotation", proves("node"), false, hasEnded)
}

func TestARotationOwnsTheAnchorsAndNotesWhoReturns(t *testing.T) {
	t.Parallel()
	p := newProbe(t)
	raises := func(store string) question {
		return func(a *state.Apply) (any, error) {
			return granted, rotation.GuardWithout("").MayRaise(a, cluster, store)
		}
	}
	p.expect("the ring's anchors", raises(""), "rotation-running")
	p.expect("one store", raises("node"), granted)

	notes := func(a *state.Apply) (any, error) {
		if err := rotation.GuardWithout("").Moved(a, p.moving(renew, "node")); err != nil {
			return nil, err
		}
		var count int
		err := a.QueryRow("SELECT count(*) FROM rotation_events WHERE idx = ?", a.Index).Scan(&count)
		return count > 0, err
	}
	aside := func(m *member, incarnation uint64) string {
		return fmt.Sprintf("INSERT INTO rotation_asides SELECT name, 'host', '%s', %d, '', '', 0 FROM rotations", m.name, incarnation)
	}
	m := p.nodes[1]
	p.expect("it was set aside", notes, true, aside(m, m.incarnation))
	p.expect("another node was", notes, false, aside(p.nodes[0], m.incarnation))
	p.expect("another incarnation was", notes, false, aside(m, m.incarnation+1))
}

func TestOnlyAnEmergencyClosesLinksUnderAStream(t *testing.T) {
	t.Parallel()
	p := newProbe(t)
	p.reportLinks(&agentv1.LinkFacts{Old: 4}, p.nodes...)
	members := []rotation.Member{{Node: p.nodes[0].name}}
	isUrgent := func(isEmergency bool, waived ...string) question {
		return func(a *state.Apply) (any, error) {
			if err := rotation.CloseLinks(a, rotation.View{Members: members, Emergency: isEmergency, Waived: waived}, ring.PeerByPeer); err != nil {
				return nil, err
			}
			var encoded []byte
			if _, err := state.Found(a.QueryRow("SELECT * FROM link_orders").Scan(new(string), new(int), new(int), &encoded)); err != nil {
				return nil, err
			}
			var orders agentv1.LinkOrders
			err := proto.Unmarshal(encoded, &orders)
			return orders.Urgent, err
		}
	}

	p.expect("an emergency", isUrgent(true, rollout.WaiveStreams), true)
	p.expect("one that waits for streams", isUrgent(true), false)
	p.expect("an ordinary rotation", isUrgent(false, rollout.WaiveStreams), false)

	p.expect("a resume keeps an open request", func(a *state.Apply) (any, error) {
		v := rotation.View{Members: members}
		if err := errors.Join(rotation.CloseLinks(a, v, ring.PeerByPeer), rotation.RetryLinks(a, v)); err != nil {
			return nil, err
		}
		var count int
		err := a.QueryRow("SELECT count(*) FROM link_wishes").Scan(&count)
		return count, err
	}, 1)
}

var rackWidth = viewed(func(v rotation.View) any { return v.RackWidth })

func TestARackRedialsTogetherOnlyIfItHoldsOneReplica(t *testing.T) {
	rotation.MoveOneIn(t, 1)
	p := newProbe(t)
	p.expect("unknown keyspaces", rackWidth, 1, rotationIs(rotation.Root, phases.Reissued))

	p.keyspaces = shopWith(3)
	p.gossip()
	p.expect("one replica in each rack", viewed(func(v rotation.View) any { return v.RackWidth > 1 }), true,
		rotationIs(rotation.Root, phases.Reissued))
}
