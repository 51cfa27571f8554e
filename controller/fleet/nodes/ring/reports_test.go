package ring

import (
	"context"
	"strings"
	"testing"
	"time"
	"unique"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestOnlyAWholeViewWithItsOwnNodeCounts(t *testing.T) {
	cutOff, failed, malformed := listing("ab"), listing("ab"), listing("b")
	cutOff.Truncated, failed.Error, malformed.Members[0].HostId = true, "timeout", []byte{1}

	for _, c := range []struct {
		name, hostID string
		view         *agentv1.RingView
		want         bool
	}{
		{"whole", idOf('a'), listing("ab"), true},
		{"cut off", idOf('a'), cutOff, false},
		{"with an error", idOf('a'), failed, false},
		{"without the node", idOf('a'), listing("b"), false},
		{"no host ID matches a malformed one", "", malformed, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := enrolled(t, "a")
			r.report('a', &agentv1.InstanceFacts{HostId: c.hostID, Ring: c.view})
			expect(t, "counts", read(r, Views)[0].Counts, c.want)
		})
	}
}

func TestAViewNeedsItsBody(t *testing.T) {
	r := enrolled(t, "a")
	c := r.encode(&agentv1.InstanceFacts{Ring: listing("a")})

	_, err := r.apply('a', idOf('a'), &clusterv1.AgentReported{RingSha256: c.RingSha256, Ring: []byte("another")})
	expect(t, "another body is refused", fault.HasReason(err, "bad-facts"), true)

	wanted, err := r.apply('a', idOf('a'), &clusterv1.AgentReported{RingSha256: c.RingSha256})
	r.must(err)
	expect(t, "the body is wanted", wanted, true)

	r.see("a", listing("a"))
	r.exec(`DELETE FROM ring_views`)
	expect(t, "views without a body", len(read(r, Views)), 0)
}

func TestANodeKeepsItsHostIDUntilItReportsAnother(t *testing.T) {
	r := settled(t, "ab")

	r.report('a', &agentv1.InstanceFacts{Ring: &agentv1.RingView{Error: "not running"}})
	expect(t, "after a stop", r.member('a').HostID, idOf('a'))

	r.report('b', &agentv1.InstanceFacts{HostId: idOf('c'), Ring: listing("ab")})
	expect(t, "after a wipe", r.member('b').HostID, idOf('c'))
}

func TestGossipVouchesOnlyForWhatOtherConnectedNodesSee(t *testing.T) {
	view := listing("abcd")
	view.Members[3].Address = []byte{127, 0, 0, 4}

	r := enrolled(t, "abc")
	r.see("abc", view)
	r.disconnect('c')

	for _, c := range []struct {
		name, hostID, address string
		want                  int
	}{
		{"its own address", idOf('a'), addressOf('a').String(), 1},
		{"a stranger's address", "", addressOf('z').String(), 0},
		{"another member's address", idOf('a'), addressOf('b').String(), 0},
		{"a loopback address, which instances share", idOf('a'), "127.0.0.4", 1},
	} {
		seenBy := read(r, func(ctx context.Context, q state.Querier, cluster string) (map[string]int, error) {
			_, seenBy, err := CountGossip(ctx, q, cluster, nameOf('a'), c.hostID, []string{c.address})
			return seenBy, err
		})
		expect(t, c.name, seenBy[c.address], c.want)
	}
}

func TestAHealthReportIsEvidenceOnlyWhileItsAgentIsConnected(t *testing.T) {
	r := settled(t, "ab")
	r.report('a', &agentv1.InstanceFacts{Health: &agentv1.HealthFacts{Works: []*agentv1.Work{{Kind: "move"}}}})
	expect(t, "works", len(r.member('a').Works), 1)
	expect(t, "the works of a silent node are unknown", r.member('b').Unseen != "", true)

	r.disconnect('a')
	expect(t, "works after the agent has left", len(r.member('a').Works), 0)
}

func TestARepeatedHealthReportIsNotNew(t *testing.T) {
	r := settled(t, "a")
	facts := &agentv1.InstanceFacts{Health: &agentv1.HealthFacts{Source: "jmx"}}
	r.report('a', facts)
	first := r.member('a').Seen

	r.Clock.Advance(time.Hour)
	r.report('a', facts)
	expect(t, "its time", r.member('a').Seen.Unix(), first.Unix())
	expect(t, "it has a time", first.IsZero(), false)
}

func TestAReportIsNewIfAnyOfItsPartsIs(t *testing.T) {
	r := enrolled(t, "a")
	whole := &agentv1.InstanceFacts{HostId: idOf('a'), Ring: listing("a"), Health: &agentv1.HealthFacts{Source: "jmx"}, Clients: clientsAt("x")}
	r.report('a', whole)

	for _, c := range []struct {
		name   string
		report *agentv1.InstanceFacts
		want   bool
	}{
		{"the same", whole, true},
		{"one part of it", &agentv1.InstanceFacts{Ring: whole.Ring}, true},
		{"another view", &agentv1.InstanceFacts{Ring: listing("ab")}, false},
		{"other health", &agentv1.InstanceFacts{Health: &agentv1.HealthFacts{Source: "cql"}}, false},
		{"another client", &agentv1.InstanceFacts{Clients: clientsAt("xy")}, false},
		{"a cut list of the same clients", &agentv1.InstanceFacts{Clients: &agentv1.ClientFacts{Seen: whole.Clients.Seen, Truncated: true}}, false},
	} {
		expect(t, c.name, read(r, func(ctx context.Context, q state.Querier, _ string) (bool, error) {
			return HasReport(ctx, q, nameOf('a'), r.encode(c.report))
		}), c.want)
	}
}

func TestTheResponseTimeIgnoresPeriodicReports(t *testing.T) {
	r := settled(t, "a")
	seq := r.requestHealth()

	r.Clock.Advance(3 * time.Second)
	r.report('a', &agentv1.InstanceFacts{Health: &agentv1.HealthFacts{Look: seq}})
	expect(t, "after the answer", read(r, HealthResponseTime), 3*time.Second)

	r.Clock.Advance(10 * time.Minute)
	r.report('a', &agentv1.InstanceFacts{Health: &agentv1.HealthFacts{Look: seq, Source: "jmx"}})
	expect(t, "after a periodic report", read(r, HealthResponseTime), 0)
}

func TestAReportWithoutHealthOrClientsErasesNeither(t *testing.T) {
	r, clients := settled(t, "a"), clientsAt("x")
	clients.Unseen = "no login"
	r.report('a', &agentv1.InstanceFacts{Clients: clients, Health: &agentv1.HealthFacts{Works: []*agentv1.Work{{Kind: "move"}}}})

	_, err := r.apply('a', idOf('a'), &clusterv1.AgentReported{Incarnation: 1})
	r.must(err)
	expect(t, "works", len(r.member('a').Works), 1)
	expect(t, "why clients may be missing", read(r, Clients).Looks[0].Unseen, clients.Unseen)
}

func clientsAt(addresses string) *agentv1.ClientFacts {
	f := &agentv1.ClientFacts{FreshUnseen: "no leaf"}
	for _, a := range []byte(addresses) {
		f.Seen = append(f.Seen, &agentv1.SeenClient{Address: addressOf(a).AsSlice(), Connections: 1})
	}
	return f
}

func TestEachNewListOfClientsIsStored(t *testing.T) {
	r := enrolled(t, "a")
	report := func(f *agentv1.ClientFacts) {
		c := &clusterv1.AgentReported{}
		r.must(EncodeClientList(c, f))

		_, err := r.apply('a', "", c)
		r.must(err)
	}

	report(clientsAt("x"))
	first := r.Clock.Now()
	r.Clock.Advance(time.Hour)

	report(clientsAt("x"))
	expect(t, "last seen after a repeated report", read(r, Clients).Clients[0].Last.Unix(), first.Unix())

	report(clientsAt("xy"))
	expect(t, "clients", len(read(r, Clients).Clients), 2)
}

func TestAClientWithoutAnAddressIsLeftOut(t *testing.T) {
	r, f := enrolled(t, "a"), clientsAt("xy")
	f.Seen[0].Address, f.Time = nil, timestamppb.New(r.Clock.Now())
	r.report('a', &agentv1.InstanceFacts{Clients: f})

	seen := read(r, Clients)
	expect(t, "clients", len(seen.Clients), 1)
	expect(t, "the time of the list", seen.Looks[0].Time.Unix(), r.Clock.Now().Unix())
}

func TestAClientWasFirstSeenWhenAnyNodeSawIt(t *testing.T) {
	early, late := time.Unix(100, 0).UTC(), time.Unix(200, 0).UTC()
	seen := func(first time.Time) nodeClients {
		return nodeClients{rows: []clientRow{{key: unique.Make(clientKey{}), firstMs: first.UnixMilli()}}}
	}
	joined := joinClients([]nodeClients{seen(late), seen(early)}, nil)

	expect(t, "first", joined[0].First, early)
}

func TestEachSightOfAClientKeepsItsNodeAndLeaf(t *testing.T) {
	r, reconnected := enrolled(t, "ab"), clientsAt("xy")
	reconnected.LeafSha256, reconnected.Seen[1].Fresh = []byte("leaf"), 1
	r.report('a', &agentv1.InstanceFacts{Clients: reconnected})
	r.report('b', &agentv1.InstanceFacts{Clients: clientsAt("y")})

	clients := read(r, Clients).Clients
	x, y := clients[0], clients[1]

	expect(t, "the nodes of y", strings.Join(y.Nodes, " "), nameOf('a')+" "+nameOf('b'))
	expect(t, "the leaf of x", string(x.Sights[0].FreshLeaf), "")
	expect(t, "the leaf of y on a", string(y.Sights[0].FreshLeaf), "leaf")
}

func TestAnUnchangedListIsANewSightOfItsClients(t *testing.T) {
	r, f := enrolled(t, "a"), clientsAt("x")
	r.report('a', &agentv1.InstanceFacts{Clients: f})

	r.Clock.Advance(time.Hour)
	f.Time = timestamppb.New(r.Clock.Now())
	r.report('a', &agentv1.InstanceFacts{Clients: f})

	expect(t, "last seen", read(r, Clients).Clients[0].Last.Unix(), r.Clock.Now().Unix())
}

func TestANodeWithoutALeafCannotTellNewConnections(t *testing.T) {
	for _, c := range []struct {
		name  string
		facts *agentv1.ClientFacts
		want  bool
	}{
		{"an agent that says nothing", &agentv1.ClientFacts{}, false},
		{"an agent that says why", &agentv1.ClientFacts{FreshUnseen: "no log"}, false},
		{"an agent with a leaf", &agentv1.ClientFacts{LeafSha256: []byte{1}}, true},
		{"an agent that has a worse problem", &agentv1.ClientFacts{Unseen: "no login"}, true},
	} {
		expect(t, c.name+" has no objection", freshUnseen(c.facts) == "", c.want)
	}
}

func TestOldLinksKeepTheirCountAndTimes(t *testing.T) {
	at := time.Unix(100, 0).UTC()
	l := LinksFrom("n", &agentv1.LinkFacts{Peers: [][]byte{addressOf('a').AsSlice()}, PeerCount: 40, Since: timestamppb.New(at), Recorded: timestamppb.New(at)})

	expect(t, "peers of a cut list", l.PeerCount, 40)
	expect(t, "since", l.Since, at)
	expect(t, "recorded", l.Recorded, at)
}

func TestANodeClosesLinksOnlyAsRequested(t *testing.T) {
	r := enrolled(t, "a")
	expect(t, "the request of an idle node", read(r, Links)[0].Request, nil)

	r.exec(`INSERT INTO link_wishes VALUES (?, ?, 1, 7, '', '', 0, ?)`, nameOf('a'), testCluster, r.Clock.Now().Add(CycleFor).UnixMilli())
	target := read(r, func(ctx context.Context, q state.Querier, _ string) (*agentv1.Target, error) {
		target := &agentv1.Target{Node: nameOf('a'), Incarnation: 1}
		return target, AddLinkRequest(ctx, q, target, r.Clock.Now())
	})
	expect(t, "generation", target.Cycle, 7)
	expect(t, "orders, which would replace going peer by peer", target.CycleOrders, nil)
}

func TestNodesDialEachOtherAtTheAddressesThatTheyReport(t *testing.T) {
	r := enrolled(t, "abcd")
	for n, datacenter := range map[byte]string{'a': "east", 'b': "east", 'c': "west"} {
		r.report(n, &agentv1.InstanceFacts{Datacenter: datacenter, BroadcastAddress: addressOf(n).String()})
	}

	peersOf := func(node byte) (out string) {
		for _, p := range read(r, func(ctx context.Context, q state.Querier, _ string) ([]*agentv1.LocalPeer, error) {
			return LocalPeers(ctx, q, nameOf(node))
		}) {
			out += p.BroadcastAddress + p.ListenAddress
		}
		return out
	}
	expect(t, "local peers", peersOf('a'), addressOf('b').String())
	expect(t, "local peers of a removed node", peersOf('z'), "")

	route := func(prober, target byte) string {
		return read(r, func(ctx context.Context, q state.Querier, _ string) (string, error) {
			task := &agentv1.ProofTask{TargetNode: nameOf(target)}
			err := AddRoute(ctx, q, nameOf(prober), task)
			return task.BroadcastAddress, err
		})
	}
	expect(t, "route to a peer", route('a', 'c'), addressOf('c').String())
	expect(t, "route to itself, which NAT may not have", route('a', 'a'), "")
	expect(t, "route to a removed node", route('a', 'z'), "")
	expect(t, "route of a removed node", route('z', 'a'), "")
}

func TestAReportWithItsClientsInOnePartIsStoredOnce(t *testing.T) {
	r, c := enrolled(t, "a"), &clusterv1.AgentReported{}
	r.must(EncodeHealth(c, &agentv1.InstanceFacts{Clients: clientsAt("x")}))
	lastSeen := func() time.Time {
		_, err := r.apply('a', "", c)
		r.must(err)
		return read(r, Clients).Clients[0].Last
	}

	first := lastSeen()
	r.Clock.Advance(time.Minute)
	expect(t, "the sighting after a repeated report", lastSeen(), first)
}

func TestAnAgentsErrorExplainsAnUnknownRing(t *testing.T) {
	expect(t, "no report", whyNoViews(nil).Code, cause.NoRingReport)
	expect(t, "a failed one", whyNoViews([]View{{failed: "no JMX"}}).Code, cause.RingUnlisted)
}
