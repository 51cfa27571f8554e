// Package relay carries CQL connections between a controller and the agent's own Cassandra, so that a password reaches a node
// without TLS over no network in plaintext.
//
// It dials only the address that the agent itself has read, and sends nothing there unless that address is on this host.
package relay

import (
	"context"
	"log/slog"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
	"github.com/cassandra-security-manager/csm/shared/cassandra/cqlrelay"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

const (
	// maxOpen leaves half of the streams that a controller allows to the agent's other calls. A CQL session takes two.
	maxOpen = 16
	// answerFor limits the dial, and the call that reports a failure. The controller waits longer.
	answerFor = 3 * time.Second
)

// A Caller runs a call on the connection of the agent's open stream.
type Caller func(context.Context, func(context.Context, agentv1.AgentServiceClient) error) error

// Relay answers the tasks of one node.
type Relay struct {
	checkPort func() (netip.AddrPort, error)
	log       *slog.Logger
	tasks     chan string
	open      atomic.Int32
	// connect is replaced in tests, which have no second host.
	connect func(ctx context.Context, network, address string) (net.Conn, error)
}

// New returns a relay. checkPort returns the node's CQL port, or why the agent must not relay now. It is asked again before each
// write to Cassandra.
func New(checkPort func() (netip.AddrPort, error), log *slog.Logger) *Relay {
	return &Relay{checkPort: checkPort, log: log, tasks: make(chan string, maxOpen), connect: (&net.Dialer{Timeout: answerFor}).DialContext}
}

// Ask queues a task. It drops the task if the queue is full, and the controller then tries another node.
func (r *Relay) Ask(task string) {
	select {
	case r.tasks <- task:
	default:
		r.log.Warn("too many requests to relay at once")
	}
}

// Run answers tasks until ctx ends.
func (r *Relay) Run(ctx context.Context, call Caller) {
	var running sync.WaitGroup
	defer running.Wait()

	for {
		select {
		case <-ctx.Done():
			return
		case task := <-r.tasks:
			conn, err := r.dial(ctx)
			if err != nil {
				r.refuse(ctx, call, task, err)
				continue
			}

			r.open.Add(1)
			running.Go(func() {
				defer r.open.Add(-1)
				r.carry(ctx, call, task, conn)
			})
		}
	}
}

func (r *Relay) dial(ctx context.Context) (net.Conn, error) {
	port, err := r.checkPort()
	if err != nil {
		return nil, err
	}
	if r.open.Load() >= maxOpen {
		return nil, fault.New(fault.Exhausted, "too-many-relays", "it relays %d connections already", maxOpen)
	}

	conn, err := r.connect(ctx, "tcp", port.String())
	if err != nil {
		return nil, fault.Wrap(err, fault.Unavailable, "cql-unreachable", "the CQL port %s cannot be reached", port)
	}
	if !cql.SameHost(conn) {
		_ = conn.Close()
		return nil, fault.New(fault.Refused, "cql-plaintext-remote", "the CQL port %s is not on the agent's host", port)
	}
	return conn, nil
}

func (r *Relay) refuse(ctx context.Context, call Caller, task string, why error) {
	ctx, cancel := context.WithTimeout(ctx, answerFor)
	defer cancel()

	r.log.Info("refused to relay a CQL connection", "error", why)
	_ = call(ctx, func(ctx context.Context, c agentv1.AgentServiceClient) error { // without it, the controller times out
		s, err := c.RelayCQL(ctx)
		if err != nil {
			return err
		}
		if err := s.Send(&agentv1.RelayCQLRequest{Task: task, Failure: clip.Bytes(why.Error(), 1000)}); err != nil {
			return err
		}
		_, err = s.Recv() // the end of ctx would discard the message
		return err
	})
}

func (r *Relay) carry(ctx context.Context, call Caller, task string, conn net.Conn) {
	ctx, cancel := context.WithTimeout(ctx, cqlrelay.Lifetime)
	defer cancel()
	defer conn.Close()

	r.log.Info("relaying a controller's CQL connection", "port", conn.RemoteAddr().String())
	err := call(ctx, func(ctx context.Context, c agentv1.AgentServiceClient) error {
		s, err := c.RelayCQL(ctx)
		if err != nil {
			return err
		}
		if err := s.Send(&agentv1.RelayCQLRequest{Task: task}); err != nil {
			return err
		}

		return cqlrelay.Copy(ctx, conn, cqlrelay.Stream{
			Send:    func(data []byte) error { return s.Send(&agentv1.RelayCQLRequest{Data: data}) },
			Receive: func() ([]byte, error) { return r.receive(s) }})
	})
	r.log.Debug("a relayed CQL connection has ended", "error", err)
}

// receive ends an open connection once the agent must not relay any more.
func (r *Relay) receive(s agentv1.AgentService_RelayCQLClient) ([]byte, error) {
	m, err := s.Recv()
	if err != nil {
		return nil, err
	}
	if _, err := r.checkPort(); err != nil {
		return nil, err
	}
	return m.Data, nil
}
