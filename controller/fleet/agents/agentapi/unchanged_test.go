package agentapi_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

func ringOf(members byte) *agentv1.RingView {
	v := &agentv1.RingView{Source: "nodetool"}
	for i := range members {
		v.Members = append(v.Members, &agentv1.RingMember{HostId: bytes.Repeat([]byte{i + 1}, 16), Address: []byte{10, 0, 0, i}, Up: true})
	}
	return v
}

// restart replaces the controller's port, as after a crash: the state still records the agent's stream.
func (a *agent) restart() {
	a.w.server.Close()
	next(a.w.t, a.ended, "end of the stream")
	a.call = a.w.reopen().client(a.own)
}

func (a *agent) hold(t *agentv1.Target) {
	b, err := proto.MarshalOptions{Deterministic: true}.Marshal(t)
	a.w.must(err)
	sum := sha256.Sum256(b)
	a.hello.TargetSha256 = sum[:]
}

func TestAnAgentThatReturnsUnchangedCostsNoCommandAndNoTarget(t *testing.T) {
	w := newWorld(t).listen()
	a := w.join("n1")
	a.hello.Instance.Ring, a.hello.Instance.Health = ringOf(3), &agentv1.HealthFacts{Source: "cql"}
	a.hello.Instance.Clients = &agentv1.ClientFacts{Encrypted: 1}
	target := a.open()

	a.restart()
	applied := w.log.Store.Applied()
	if again := a.open(); !proto.Equal(again, target) || w.log.Store.Applied() != applied { // its hello names no target
		t.Errorf("got %v after %d commands, want %v", again, w.log.Store.Applied()-applied, target)
	}
	a.restart()
	applied = w.log.Store.Applied()
	a.hold(target)
	a.dial()
	for !next(t, a.control, "word that the target is unchanged").TargetUnchanged {
	}
	if commands := w.log.Store.Applied() - applied; commands != 0 || len(a.targets) != 0 {
		t.Errorf("%d commands and %d targets", commands, len(a.targets))
	}

	w.must(w.fleet.Freeze(t.Context(), cluster, "a test", time.Time{}, ann))
	if !a.target().GetFrozen().GetActive() {
		t.Error("the resumed stream missed the freeze")
	}
	a.restart()
	if !a.open().GetFrozen().GetActive() {
		t.Error("an agent with an old target did not get the new one")
	}
}

func TestEveryChangeDuringAnAbsenceIsRecorded(t *testing.T) {
	w := newWorld(t).listen()
	a := w.join("n1")
	a.open()
	for what, change := range map[string]func(){
		"a restart": func() { a.hello.Agent.GenerationCounter++ },
		"Cassandra": func() { a.hello.Instance.Running = true },
		"the ring":  func() { a.hello.Instance.Ring = ringOf(2) },
		"health":    func() { a.hello.Instance.Health = &agentv1.HealthFacts{Source: "cql"} },
		"clients":   func() { a.hello.Instance.Clients = &agentv1.ClientFacts{Encrypted: 1} },
		"a file":    func() { a.hello.Stores[0].KeystoreSha256 = []byte("other") },
		"a store":   func() { a.hello.Stores = append(a.hello.Stores, &agentv1.StoreFacts{Store: "client"}) },
		"the controller": func() {
			report, err := registry.Report{UID: a.link().UID, Incarnation: a.inc, Agent: a.hello.Agent, Instance: a.hello.Instance,
				Stores: a.hello.Stores}.Encode()
			w.must(err)
			w.must(w.fleet.Connected(t.Context(), report, "c2", "elsewhere"))
		},
	} {
		a.restart()
		change()
		applied := w.log.Store.Applied()
		if a.open(); w.log.Store.Applied() != applied+1 {
			t.Errorf("%s: %d commands", what, w.log.Store.Applied()-applied)
		}
	}
}

func (a *agent) link() registry.Link {
	links, err := a.w.fleet.LinksOf(a.w.t.Context(), "c1")
	if err != nil || len(links) != 1 {
		a.w.t.Fatal(links, err)
	}
	return links[0]
}

func TestAResumedStreamEndsWhenItsRecordedEndArrivesLate(t *testing.T) {
	w := newWorld(t).listen()
	a := w.join("n1")
	a.open()
	l := a.link()
	a.restart()
	a.open()
	w.must(w.fleet.Disconnected(t.Context(), l.UID, l.Incarnation, l.Stream))
	wantReason(t, next(t, a.ended, "end of the stream"), "stream-ended")
	if a.open(); a.link().Stream == l.Stream {
		t.Error("the next stream is not recorded")
	}
}

func TestAReportWithoutItsRingKeepsAViewThatIsStillPending(t *testing.T) {
	w := newWorld(t).listen()
	a := w.join("n1")
	a.open()
	a.hello.Instance.Ring = ringOf(3)
	a.facts() // waits for the pause between two reports
	view, err := proto.MarshalOptions{Deterministic: true}.Marshal(a.hello.Instance.Ring)
	w.must(err)
	sum := sha256.Sum256(view)
	a.hello.Instance.Ring, a.hello.Instance.Rack = nil, "r2"
	w.must(a.stream.Send(&agentv1.SyncRequest{Message: &agentv1.SyncRequest_Report{Report: &agentv1.Report{Agent: a.hello.Agent,
		Instance: a.hello.Instance, Stores: a.hello.Stores, RingSha256: sum[:]}}}))
	changed := w.log.Store.Watch(a.node)
	defer changed.Close()
	for deadline := time.Now().Add(patience); ; w.log.Clock.Advance(time.Second) {
		n, err := w.fleet.GetNode(t.Context(), a.node)
		if w.must(err); n.Instance.Rack == "r2" {
			break
		}
		select {
		case <-changed.C():
		case <-time.After(50 * time.Millisecond):
		}
		if time.Now().After(deadline) {
			t.Fatal("the second report was not recorded")
		}
	}
	v, err := state.Read(t.Context(), w.log.Store, func(ctx context.Context, q state.Querier) (*ring.View, error) {
		return ring.ViewOf(ctx, q, a.node)
	})
	if err != nil || v == nil || len(v.Members) != 3 {
		t.Errorf("%+v, %v", v, err)
	}
}

func TestAReportThatNamesAnUnknownRingIsAskedForIt(t *testing.T) {
	w := newWorld(t).listen()
	a := w.join("n1")
	a.open()
	if !next(t, a.control, "first message").TakesHashes {
		t.Fatal("the controller does not offer to take hashes")
	}

	// The dropped report is the only one with the list.
	a.hello.Instance.Clients = &agentv1.ClientFacts{Encrypted: 1, Seen: []*agentv1.SeenClient{{Address: []byte{10, 9, 0, 1}, User: "shop"}}}
	report := &agentv1.Report{Agent: a.hello.Agent, Instance: a.hello.Instance, Stores: a.hello.Stores, RingSha256: make([]byte, 32)}
	w.must(a.stream.Send(&agentv1.SyncRequest{Message: &agentv1.SyncRequest_Report{Report: report}}))
	if got := next(t, a.control, "the request for the ring"); !got.SendRing {
		t.Fatalf("got %v, want send_ring", got)
	}

	changed := w.log.Store.Watch(a.node)
	defer changed.Close()
	w.log.Clock.Advance(time.Minute)
	report.Instance.Ring, report.Instance.Clients.Seen = ringOf(3), nil
	report.RingSha256, report.ClientsUnchanged = nil, true
	w.must(a.stream.Send(&agentv1.SyncRequest{Message: &agentv1.SyncRequest_Report{Report: report}}))
	select {
	case <-changed.C():
	case <-time.After(patience):
		t.Fatal("the second report was not recorded")
	}

	seen, err := w.fleet.Clients(t.Context(), resource.Parent(a.node))
	if err != nil || len(seen.Clients) != 1 {
		t.Errorf("got the clients %+v, %v; want shop", seen.Clients, err)
	}
}
