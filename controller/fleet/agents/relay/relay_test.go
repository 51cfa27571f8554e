package relay_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	agentrelay "github.com/cassandra-security-manager/csm/agent/relay"
	"github.com/cassandra-security-manager/csm/controller/fleet/agents/relay"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/bounds"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

var quiet = slog.New(slog.DiscardHandler)

// world has one node with logins and no TLS, whose CQL port echoes. Two controllers share a state, and holder has the agent's stream.
type world struct {
	agentv1.UnimplementedAgentServiceServer
	t             *testing.T
	migrations    securing.Migrations
	agent         *resttest.Agent
	holder, other *relay.Relays
	// conn leads to the holder, for the agent and for the other controller.
	conn *grpc.ClientConn
	run  string
	// refuses makes the agent refuse.
	refuses atomic.Bool
}

func (w *world) Linearize(context.Context) error { return nil }

func (w *world) Dial(context.Context, string) (grpc.ClientConnInterface, error) { return w.conn, nil }

func (w *world) RelayCQL(s agentv1.AgentService_RelayCQLServer) error {
	return w.holder.Serve(s.Context(), w.agent.Node, s)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func listen(t *testing.T) net.Listener {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { _ = l.Close() })
	return l
}

func newWorld(t *testing.T) *world {
	csm := resttest.New(t, nil)
	w := &world{t: t, migrations: securing.Migrations{Store: csm.Log.Store, Log: csm.Log, Clock: csm.Log.Clock}}
	w.holder = &relay.Relays{Controller: "csm1", Store: csm.Log.Store, Quorum: w, Logger: quiet}
	w.other = &relay.Relays{Controller: "csm2", Store: csm.Log.Store, Quorum: w, Logger: quiet}

	server, l := grpc.NewServer(grpc.StreamInterceptor(bounds.StreamServer)), listen(t)
	agentv1.RegisterAgentServiceServer(server, w)
	w.holder.ServePeers(server)
	go func() { _ = server.Serve(l) }()
	t.Cleanup(server.Stop)

	var err error
	w.conn, err = grpc.NewClient(l.Addr().String(), grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithStreamInterceptor(bounds.StreamClient))
	must(t, err)
	t.Cleanup(func() { _ = w.conn.Close() })

	s := nodeconfig.Settings{Authenticator: nodeconfig.Passwords, Internode: nodeconfig.Internode{Mode: "none", ClientAuth: "false"},
		Client: nodeconfig.Client{ClientAuth: "false"}, Access: nodeconfig.Access{Authorizer: nodeconfig.Permissions}}
	spec := securing.Spec{Cluster: csm.Cluster("prod"), Goal: securing.Secure}
	w.agent = csm.Join(spec.Cluster, "n1")
	w.agent.Instance.Running = true
	w.agent.Instance.Migration = &agentv1.MigrationFacts{File: s.Proto(), Running: s.Proto(), CanRelay: true}
	w.agent.Report()

	plan, err := w.migrations.Plan(t.Context(), spec)
	must(t, err)
	hash, err := hex.DecodeString(plan.Hash)
	must(t, err)
	w.run, err = w.migrations.Start(t.Context(), spec, hash, "test", "ada")
	must(t, err)
	return w
}

// startAgent runs the real relay of an agent, as its stream would.
func (w *world) startAgent() {
	cassandra := listen(w.t)
	go func() {
		for conn, err := cassandra.Accept(); err == nil; conn, err = cassandra.Accept() {
			go func() {
				defer conn.Close()
				_, _ = io.Copy(conn, conn)
			}()
		}
	}()

	own := agentrelay.New(func() (netip.AddrPort, error) {
		if w.refuses.Load() {
			return netip.AddrPort{}, errors.New("it is held")
		}
		return netip.ParseAddrPort(cassandra.Addr().String())
	}, quiet)
	go own.Run(w.t.Context(), func(ctx context.Context, call func(context.Context, agentv1.AgentServiceClient) error) error {
		return call(ctx, agentv1.NewAgentServiceClient(w.conn))
	})

	tasks, _ := w.holder.Listen(w.agent.Node)
	go func() {
		for {
			select {
			case task := <-tasks:
				own.Ask(task)
			case <-w.t.Context().Done():
				return
			}
		}
	}()
}

func (w *world) open(at *relay.Relays) net.Conn {
	w.t.Helper()
	ctx, cancel := context.WithCancel(w.t.Context())
	defer cancel() // the connection must outlive it

	conn, err := at.Open(ctx, w.agent.Node)
	if conn == nil {
		w.t.Fatalf("open at %s: got %v, want a connection", at.Controller, err)
	}
	w.t.Cleanup(func() { _ = conn.Close() })
	return conn
}

func (w *world) wantRefusal(text string) {
	w.t.Helper()
	for _, at := range []*relay.Relays{w.holder, w.other} {
		if _, err := at.Open(w.t.Context(), w.agent.Node); err == nil || !strings.Contains(err.Error(), text) {
			w.t.Errorf("open at %s: got %v, want an error with %q", at.Controller, err, text)
		}
	}
}

func TestEachControllerReachesTheNode(t *testing.T) {
	w := newWorld(t)
	w.startAgent()

	for _, at := range []*relay.Relays{w.holder, w.other} {
		conn, want := w.open(at), make([]byte, 1<<20)
		rand.Read(want)
		go func() { _, _ = conn.Write(want) }()

		got := make([]byte, len(want))
		if n, err := io.ReadFull(conn, got); !bytes.Equal(got, want) {
			t.Errorf("at %s: got %d bytes and %v, want the %d that were sent", at.Controller, n, err, len(want))
		}
	}
}

func TestTheRelayEndsWithTheRun(t *testing.T) {
	w := newWorld(t)
	w.startAgent()
	must(t, w.migrations.Set(t.Context(), &clusterv1.SetMigration{Migration: w.run, Verb: securing.Abort, Reason: "test"}, "ada"))

	if conn, err := w.holder.Open(t.Context(), w.agent.Node); conn != nil || err != nil {
		t.Errorf("open: got %v and %v, want neither", conn, err)
	}

	s, err := clusterv1.NewRelayServiceClient(w.conn).ForwardCQL(t.Context()) // as a controller that lags
	must(t, err)
	must(t, s.Send(&clusterv1.ForwardCQLRequest{Node: w.agent.Node}))
	if _, err := s.Recv(); !fault.HasReason(fault.FromGRPC(err), "relay-failed") {
		t.Errorf("forward: got %v, want relay-failed", err)
	}
}

func TestARefusalNamesItsCause(t *testing.T) {
	w := newWorld(t)
	w.wantRefusal("the agent of n1 is not connected")

	w.startAgent()
	w.refuses.Store(true)
	w.wantRefusal("the agent of n1 does not relay: it is held")

	w.agent.Agent.Mode = agentv1.Mode_MODE_STAGE
	w.agent.Report()
	w.wantRefusal("the agent of n1 is not in mode manage")
}

func TestAnOpenConnectionEndsWhenTheAgentMustNotRelay(t *testing.T) {
	w := newWorld(t)
	w.startAgent()
	conn := w.open(w.other)

	w.refuses.Store(true)
	_, err := conn.Write([]byte("statement"))
	must(t, err)
	if got, _ := io.ReadAll(conn); len(got) > 0 {
		t.Errorf("got the echo %q, want none", got)
	}
}

func TestAnAgentLimitsItsConnections(t *testing.T) {
	w := newWorld(t)
	w.startAgent()
	for range 16 {
		w.open(w.holder)
	}
	w.wantRefusal("relays 16 connections already")
}

func TestOnlyTheAgentThatWasAskedCanAnswer(t *testing.T) {
	w := newWorld(t)
	asked := w.agent.Node
	tasks, stop := w.holder.Listen(asked)
	defer stop()

	ctx, cancel := context.WithCancel(t.Context())
	failure := make(chan error)
	go func() {
		_, err := w.holder.Open(ctx, asked)
		failure <- err
	}()

	task := <-tasks
	w.agent.Node += "-other"
	s, err := agentv1.NewAgentServiceClient(w.conn).RelayCQL(t.Context())
	must(t, err)
	must(t, s.Send(&agentv1.RelayCQLRequest{Task: task}))
	if _, err := s.Recv(); !fault.HasReason(fault.FromGRPC(err), "no-task") {
		t.Errorf("the other agent: got %v, want no-task", err)
	}

	cancel()
	if err := <-failure; !fault.HasReason(err, "relay-failed") {
		t.Errorf("open: got %v, want relay-failed", err)
	}
}

// The caller then dials the node itself, so the agent's state must not fail it.
func TestAnAgentThatNeedNotRelayIsNoObstacle(t *testing.T) {
	w := newWorld(t)
	must(t, w.migrations.Set(t.Context(), &clusterv1.SetMigration{Migration: w.run, Verb: securing.Abort, Reason: "test"}, "ada"))
	w.agent.Agent.Mode = agentv1.Mode_MODE_STAGE
	w.agent.Report()

	if conn, err := w.holder.Open(t.Context(), w.agent.Node); conn != nil || err != nil {
		t.Errorf("open: got %v and %v, want neither", conn, err)
	}
}

func TestAnAgentThatTheStateShowsAsDisconnectedIsNotAsked(t *testing.T) {
	w := newWorld(t)
	w.startAgent()
	_, err := w.migrations.Log.Propose(t.Context(), state.Proposal{Actor: "system",
		Command: &clusterv1.AgentDisconnected{Uid: w.agent.UID, Incarnation: w.agent.Incarnation, Stream: "1"}})
	must(t, err)

	w.wantRefusal("the agent of n1 is not connected")
}
