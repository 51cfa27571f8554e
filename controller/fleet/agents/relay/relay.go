// Package relay reaches the CQL port of a node without TLS through that node's agent. Each hop on a network has mutual TLS.
//
// It opens a connection only while the node's target of a migration allows that, and only the agent that was asked can answer.
// It holds only soft state: the agents whose streams are open here, and the tasks that they have yet to answer.
package relay

import (
	"context"
	"crypto/rand"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"time"

	"google.golang.org/grpc"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing/nodetarget"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/cqlrelay"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// openFor limits the wait for an agent's answer.
const openFor = 5 * time.Second

// Quorum is what Relays needs of the other controllers.
type Quorum interface {
	Linearize(ctx context.Context) error
	Dial(ctx context.Context, controller string) (grpc.ClientConnInterface, error)
}

// Relays opens the relayed connections of one controller. The zero value asks no agent, and refuses each answer.
type Relays struct {
	Controller string
	Store      state.Viewer
	Quorum     Quorum
	Logger     *slog.Logger

	// streams has a chan string for each node, which takes tasks to its agent. pending has a chan answer for each taskKey.
	streams, pending sync.Map
}

type taskKey struct{ node, task string }

type answer struct {
	conn net.Conn
	err  error
}

// Open returns a connection to the CQL port of a node, or nil if no migration lets its agent relay. ctx limits only the opening.
func (r *Relays) Open(ctx context.Context, node string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, openFor)
	defer cancel()

	holder, isAllowed, err := r.findHolder(ctx, node)
	switch {
	case err != nil || !isAllowed:
		return nil, err
	case holder == r.Controller:
		return r.openHere(ctx, node)
	}
	return r.openAt(ctx, holder, node)
}

// findHolder returns the controller that holds the stream of a node's agent, if that agent may relay.
func (r *Relays) findHolder(ctx context.Context, node string) (holder string, isAllowed bool, err error) {
	err = r.Store.View(ctx, func(ctx context.Context, q state.Querier) error {
		target, err := nodetarget.Read(ctx, q, node)
		if err != nil {
			return fmt.Errorf("read the target of %s: %w", node, err)
		}
		if isAllowed = target.GetRelay(); !isAllowed {
			return nil
		}

		var mode agentv1.Mode
		found, err := state.Found(q.QueryRowContext(ctx, `SELECT g.controller, g.mode FROM nodes n JOIN agents g
			ON g.uid = n.uid AND g.incarnation = n.incarnation WHERE n.name = ? AND g.state = 'active' AND g.connected = 1`, node).Scan(&holder, &mode))
		switch {
		case err != nil:
			return fmt.Errorf("read the agent of %s: %w", node, err)
		case !found:
			return errAgent(node, "is not connected")
		case mode != agentv1.Mode_MODE_MANAGE:
			return errAgent(node, "is not in mode manage")
		}
		return nil
	})
	return holder, isAllowed, err
}

func errAgent(node, problem string) error {
	return fault.New(fault.Unavailable, "relay-failed", "the agent of %s %s", resource.Last(node), problem).
		Do("see `csm node get %s`", resource.Short(node))
}

// openHere asks an agent whose stream this controller holds.
func (r *Relays) openHere(ctx context.Context, node string) (net.Conn, error) {
	stream, isHere := r.streams.Load(node)
	if !isHere {
		return nil, errAgent(node, "is not connected")
	}

	key, answered := taskKey{node, rand.Text()}, make(chan answer, 1)
	r.pending.Store(key, answered)

	for tasks := stream.(chan string); ; tasks = nil {
		select {
		case tasks <- key.task:
		case a := <-answered:
			return a.conn, a.err
		case <-ctx.Done():
			if _, isUnanswered := r.pending.LoadAndDelete(key); isUnanswered {
				return nil, errAgent(node, "has not answered in time")
			}
			a := <-answered // Serve has just taken the task
			return a.conn, a.err
		}
	}
}

// Listen returns the tasks for an agent whose stream has opened. A newer stream of the node takes them over.
func (r *Relays) Listen(node string) (tasks <-chan string, stop func()) {
	own := make(chan string)
	r.streams.Store(node, own)
	return own, func() { r.streams.CompareAndDelete(node, own) }
}

// Serve takes the answer of a node's agent, and carries its connection until that or ctx ends.
func (r *Relays) Serve(ctx context.Context, node string, s agentv1.AgentService_RelayCQLServer) error {
	first, err := receiveFirst(ctx, s.Recv)
	if err != nil {
		return err
	}

	waiting, isAsked := r.pending.LoadAndDelete(taskKey{node, first.Task})
	if !isAsked {
		return fault.New(fault.NotFound, "no-task", "this controller waits for no such connection from this agent")
	}
	answered := waiting.(chan answer)
	if first.Failure != "" {
		answered <- answer{err: errAgent(node, "does not relay: "+first.Failure)}
		return nil
	}

	near, far := newPipe()
	answered <- answer{conn: near}
	r.Logger.InfoContext(ctx, "an agent relays a CQL connection", "node", resource.Short(node))

	return cqlrelay.Copy(ctx, far, cqlrelay.Stream{
		Send:    func(data []byte) error { return s.Send(&agentv1.RelayCQLResponse{Data: data}) },
		Receive: dataOf(s.Recv)})
}

// receiveFirst gives up on a silent stream. The caller then ends that stream, and with it the goroutine.
func receiveFirst[M any](ctx context.Context, receive func() (*M, error)) (*M, error) {
	ctx, cancel := context.WithTimeout(ctx, openFor)
	defer cancel()

	var first *M
	received := make(chan error, 1)
	go func() {
		var err error
		first, err = receive()
		received <- err
	}()

	select {
	case err := <-received:
		return first, err
	case <-ctx.Done():
		return nil, fault.From(ctx.Err())
	}
}

func dataOf[M interface{ GetData() []byte }](receive func() (M, error)) func() ([]byte, error) {
	return func() ([]byte, error) {
		m, err := receive()
		return m.GetData(), err
	}
}

// pipeEnd has a TCP address, because the CQL driver panics on any other kind.
type pipeEnd struct{ net.Conn }

func (pipeEnd) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)} }

func newPipe() (near, far net.Conn) {
	near, far = net.Pipe()
	return pipeEnd{near}, far
}
