package consensus

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/former"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/stopped"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/transport"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
)

func (w *world) must(doing string, err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatalf("%s: %v", doing, err)
	}
}

// recoverAlone does to a stopped controller what `csm-controller recover` does, and starts it.
func (b *box) recoverAlone() {
	w, key := b.w, b.fingerprint()
	w.t.Helper()
	term, err := stopped.Term(b.dir)
	w.must("read the term", err)
	store, err := b.openStore(w.t.Context())
	w.must("open the state", err)

	self := &clusterv1.Member{Name: b.name, Id: b.nodeID, Address: b.addr, Region: "region-" + b.name, Key: key[:]}
	e, err := state.NewEnvelope(state.Proposal{Actor: "tester", Command: &clusterv1.BeginEra{Members: []*clusterv1.Member{self}}}, time.Now())
	w.must("make the command", err)
	e.Stamp = timestamppb.Now()
	data, err := proto.Marshal(e)
	w.must("encode the command", err)
	store.Apply(&raft.Log{Index: members.EraStart(store.Applied(), time.Now()), Term: term + 1, Type: raft.LogCommand, Data: data})

	pinned, err := store.Pin()
	w.must("pin the state", err)
	err = stopped.Plant(stopped.Seed{DataDir: b.dir, NodeID: b.nodeID, Advertise: b.addr, Index: store.Applied(), Term: term + 1,
		Write: func(to io.Writer) error {
			_, err := pinned.Write(to)
			return err
		}})
	pinned.Release()
	w.must("install the state", errors.Join(err, store.Close()))

	b.start()
	b.mustWrite("recovered")
}

func (b *box) awaitStop(by *box) former.Stop {
	b.w.t.Helper()
	b.w.eventually(b.name+" stops", func() bool { return b.node.superseded.Load() != nil })

	stop := *b.node.superseded.Load()
	if stop.RecoveredBy != by.name {
		b.w.t.Errorf("%s: got a stop by %s, want one by %s", b.name, stop.RecoveredBy, by.name)
	}
	return stop
}

// serveStop replaces the Node by the port of a stopped controller, as the server does.
func (b *box) serveStop(stop former.Stop) {
	b.kill()
	l, err := net.Listen("tcp", b.addr)
	b.w.must("listen", err)

	ended := make(chan error)
	go func() {
		ended <- stop.Serve(b.w.t.Context(), transport.Config{Listener: l, Certificate: b.certificate, Logger: b.w.logger})
	}()
	b.w.t.Cleanup(func() { b.w.must("serve the stop", <-ended) })
}

func (b *box) wantCallers(want ...string) {
	b.w.t.Helper()
	var got []string
	for _, c := range b.node.FormerCallers() {
		got = append(got, c.Name)
	}
	if !slices.Equal(got, want) {
		b.w.t.Errorf("%s: got the former controllers %v, want %v", b.name, got, want)
	}
}

func TestFormerControllersStopAndPassTheProofOn(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	all := w.cluster("csm1", "csm2", "csm3")
	first, second, survivor := all[0], all[1], all[2]
	for _, b := range all {
		b.kill()
	}

	// The two have a majority and a leader before they reach the recovered one.
	survivor.recoverAlone()
	survivor.kill()
	first.start()
	second.start()
	first.mustWrite("second-system")
	second.kill()

	survivor.start()
	stop := first.awaitStop(survivor)
	if got := first.node.raft.State(); got != raft.Shutdown {
		t.Errorf("got a %s, want no part in raft", got)
	}
	survivor.wantCallers("csm1")

	first.serveStop(stop)
	w.eventually("the recovered one knows of the stop", func() bool { return survivor.node.FormerCallers()[0].Stopped })

	survivor.kill()
	second.start()
	second.awaitStop(survivor)
}

func TestAProofStopsNoControllerThatJoinedLater(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	all := w.cluster("csm1", "csm2")
	survivor, later := all[0], w.box("csm3")
	for _, b := range all {
		b.kill()
	}
	survivor.recoverAlone()
	later.join(survivor)
	w.eventually("the new one has the table", func() bool { return len(later.node.view().Peers()) == 1 })

	later.node.inquire(survivor.addr)
	survivor.node.inquire(survivor.addr)

	for _, b := range []*box{survivor, later} {
		if stop := b.node.superseded.Load(); stop != nil {
			t.Errorf("%s: got %+v, want no stop", b.name, stop)
		}
		b.wantCallers()
	}
}

func TestARemovedControllerStopsNoMemberThatMissedTheRemoval(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	all := w.cluster("csm1", "csm2", "csm3")
	member, lagging, removed := all[0], all[1], all[2]
	tableBefore := lagging.node.view()
	signer, _ := tableBefore.Peer(removed.fingerprint())
	if lagging.node.isRemovedByPeers(tableBefore, signer) {
		t.Error("got a removal before there was one, want none")
	}

	removed.kill()
	w.eventually("the removal succeeds", func() bool {
		_ = member.node.Remove(t.Context(), removed.name, "tester", "stolen") // refused during an election
		return member.node.dir.isRemoved(signer.Key) && lagging.node.dir.isRemoved(signer.Key)
	})
	removed.recoverAlone()

	a, _, err := former.Ask(t.Context(), lagging.node.trans, removed.addr, former.Question{})
	w.must("ask for the proof", err)
	if _, err := lagging.node.view().Verify(a.Proof); !errors.Is(err, former.ErrNoMember) {
		t.Errorf("by the current table: got %v, want %v", err, former.ErrNoMember)
	}
	_, err = tableBefore.Verify(a.Proof)
	w.must("verify the proof by the table before the removal", err)
	if !lagging.node.isRemovedByPeers(tableBefore, signer) {
		t.Error("got no word of the removal from the other member, want it")
	}
}

// dialAs connects as a controller that makes no inquiries, and returns the error by which the connection ends.
func dialAs(ctx context.Context, own *tls.Certificate, address string) error {
	cfg := identity.Base()
	cfg.NextProtos, cfg.InsecureSkipVerify, cfg.Certificates = []string{transport.GRPC}, true, []tls.Certificate{*own}
	c, err := (&tls.Dialer{Config: cfg}).DialContext(ctx, "tcp", address)
	if err != nil {
		return err
	}
	defer c.Close()

	_, err = c.Read(make([]byte, 1))
	return err
}

func TestAFormerControllerIsNamedOnlyIfItHoldsItsKey(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	all := w.cluster("csm1", "csm2")
	survivor, left := all[0], all[1]
	for _, b := range all {
		b.kill()
	}
	survivor.recoverAlone()
	own, _ := left.certificate()

	copied := &tls.Certificate{Certificate: own.Certificate, PrivateKey: w.box("stranger").key}
	if err := dialAs(t.Context(), copied, survivor.addr); err == nil {
		t.Error("with a copied certificate: got a connection, want none")
	}
	survivor.wantCallers()

	if err := dialAs(t.Context(), own, survivor.addr); err == nil {
		t.Error("with the key: got a connection, want none")
	}
	survivor.wantCallers("csm2")

	const alert = "bad certificate"
	if err := dialAs(t.Context(), own, survivor.addr); err == nil || !strings.Contains(err.Error(), alert) {
		t.Errorf("at the next call: got %v, want the alert %q", err, alert)
	}
}
