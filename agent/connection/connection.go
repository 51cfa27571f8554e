// Package connection maintains the agent's one stream to the control plane. It tries the controllers in turn, starting
// with the agent's own region. It sends the agent's state, passes incoming messages to a handler, and reconnects with
// jittered backoff.
//
// A new report replaces an unsent one, so a slow link never builds up a queue. Calls use the connection of the open
// stream. Losing every controller changes nothing on the node. The package keeps no state on disk.
package connection

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"log/slog"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/jonboulle/clockwork"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/backoff"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
)

// Backoff is the pause between rounds over all controllers. Its maximum is short, because an agent may wait that long
// after a controller recovers. It is long enough to spread 1000 agents at 250 a second, about the handshake rate of a
// controller on two cores. A controller without a quorum sees few handshakes, because it holds each new stream for
// seconds while it waits for a leader.
var Backoff = backoff.Policy{First: time.Second, Max: 5 * time.Second, Jitter: [2]float64{0.2, 1}}

const (
	// settled is how long a stream must stay open to reset the backoff.
	settled = 30 * time.Second
	// openFor limits connecting to one controller. hurriedFor replaces it in the first round, because a whole region
	// may be down. answerFor limits the wait for the first answer after that: a controller queues agents when thousands
	// connect at once.
	openFor, hurriedFor, answerFor = 10 * time.Second, 3 * time.Second, time.Minute
	// rebalanceAfter is the earliest age at which a controller closes a connection, so that agents spread again. After
	// a younger one the agent prefers the same controller, which then needs to record nothing.
	rebalanceAfter = 54 * time.Minute
	// restartFor is how long an agent tries only that controller once all have failed. They are probably restarting, and
	// the first one to listen would otherwise get every agent.
	restartFor = 15 * time.Second
	// hopelessPause is the pause between rounds while Options.Hopeless is true.
	hopelessPause = 2 * time.Minute
)

// Handler receives the messages of the stream. Its methods must not block.
type Handler interface {
	// Hello returns the first message of a stream. The client adds to it.
	Hello() *agentv1.Hello
	Target(*agentv1.Target)
	ProofTask(*agentv1.ProofTask)
	ProofResult(*agentv1.ProofResult)
	RelayTask(*agentv1.RelayTask)
	Control(*agentv1.Control)
	// Connected is called when a stream opens. Disconnected is called when a stream ends or fails to open.
	Connected(controller string)
	Disconnected(why error)
}

// Options of a Client.
type Options struct {
	Controllers []string
	TLS         *tls.Config
	// Dialer may be nil.
	Dialer Dialer
	// Tunnelled is set if Dialer leads to one controller, whatever the address. The client then seeks no nearer one.
	Tunnelled bool
	Handler   Handler
	Clock     clockwork.Clock
	// Jitter draws from [0, 1).
	Jitter func() float64
	Logger *slog.Logger
	// Region is the agent's region from agent.yaml. Datacenter returns its node's data centre. Both are optional.
	Region     string
	Datacenter func() string
	// Known is what the previous run learnt. Learnt, if set, is called when Known or Own may have changed.
	Known  Known
	Learnt func()
	// Hopeless, if set, reports that no stream can open because the identity has expired. Rounds are then minutes apart
	// until Reconnect is called.
	Hopeless func() bool
}

// Client is one stream and the calls beside it. It is safe for concurrent use.
type Client struct {
	o      Options
	report chan *agentv1.Report
	// again ends a pause.
	again chan struct{}

	mu    sync.Mutex
	conn  *grpc.ClientConn
	ready chan struct{} // closed while conn is set
	drop  context.CancelFunc
	// address of conn.
	address string

	// target is the last one received. Only Run uses it.
	target *agentv1.Target

	learnt learnt
}

// New returns a client. Run starts it.
func New(o Options) *Client {
	return &Client{o: o, report: make(chan *agentv1.Report, 1), again: make(chan struct{}, 1), ready: make(chan struct{}),
		learnt: learnt{known: o.Known, names: map[string]string{}, failed: map[string]time.Time{},
			silent: map[string]time.Time{}}}
}

// Run keeps a stream open until ctx ends, and then returns nil. It logs a failure once per controller and cause.
func (c *Client) Run(ctx context.Context) error {
	said := map[string]string{}
	var lost time.Time // when the last long-lived stream ended
	for round := 0; ctx.Err() == nil; round++ {
		patience := hurriedFor
		if round > 0 {
			patience = openFor
		}
		if c.round(ctx, patience, said, round > 0 && c.o.Clock.Since(lost) < restartFor) {
			round, lost = -1, c.o.Clock.Now() // a long-lived stream ended, which is not a failure: reconnect at once
			continue
		}
		c.rest(ctx, round)
	}
	return nil
}

// round tries each controller once or, if loyal is set and there is one, only the preferred one. It returns true after a
// stream that stayed open for at least settled.
func (c *Client) round(ctx context.Context, patience time.Duration, said map[string]string, loyal bool) bool {
	tried := map[string]bool{}
	if preferred, all := c.preferred(), c.order(); loyal && slices.Contains(all, preferred) {
		for _, address := range all {
			tried[address] = address != preferred
		}
	}
	for address := c.nextAddress(tried); address != ""; address = c.nextAddress(tried) {
		tried[address] = true
		began := c.o.Clock.Now()
		opened, err := c.stream(ctx, address, nil, patience)
		for next := c.takeNext(); next != nil && ctx.Err() == nil; next = c.takeNext() {
			c.o.Handler.Disconnected(nil)
			address, began = next.address, c.o.Clock.Now()
			opened, err = c.stream(ctx, address, next.conn, patience)
		}
		if ctx.Err() != nil {
			return false
		}
		c.o.Handler.Disconnected(err)
		if opened {
			delete(said, address)
		}

		level := slog.LevelDebug
		switch kind := Kind(err); {
		case errors.Is(err, errReconnecting):
			level = slog.LevelInfo
		case said[address] != kind:
			level, said[address] = slog.LevelWarn, kind
		}
		c.o.Logger.Log(ctx, level, "no stream", "controller", address, "error", err)
		lived := opened && c.o.Clock.Since(began) >= settled
		c.tried(address, lived)
		c.ended(address, opened, c.o.Clock.Since(began), err)
		if lived {
			return true
		}
	}
	return false
}

// rest waits between two rounds: seconds, or minutes while Options.Hopeless is true. Reconnect ends the wait.
func (c *Client) rest(ctx context.Context, round int) {
	enough := time.Duration(float64(hopelessPause) * (0.5 + 0.5*c.o.Jitter()))
	for waited := time.Duration(0); waited < enough; {
		pause := Backoff.Jittered(round, c.o.Jitter())
		select {
		case <-c.o.Clock.After(pause):
		case <-c.again:
			return
		case <-ctx.Done():
			return
		}
		if waited += pause; c.o.Hopeless == nil || !c.o.Hopeless() {
			return
		}
	}
}

// Kind returns an error's text without digits, so that errors that differ only in times, ports or counts are logged
// once.
func Kind(err error) string {
	if err == nil {
		return ""
	}
	return strings.Map(func(r rune) rune {
		if r >= '0' && r <= '9' {
			return -1
		}
		return r
	}, err.Error())
}

// errReconnecting is the end of a stream that Reconnect closed.
var errReconnecting = errors.New("the agent closed the stream to connect again")

// Reconnect ends the current stream or pause. The next stream uses the current identity.
func (c *Client) Reconnect() {
	select {
	case c.again <- struct{}{}:
	default:
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.drop != nil {
		c.drop()
	}
}

// stream runs one stream on conn, or on a new connection if conn is nil.
func (c *Client) stream(ctx context.Context, address string, conn *grpc.ClientConn, patience time.Duration) (opened bool, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	// The stream must open in time, but may then live for hours.
	tooLate := time.AfterFunc(answerFor, cancel)
	if conn == nil {
		tooLate.Stop()
		if conn, tooLate, err = dialOnce(address, c.o.TLS, c.o.Dialer, patience, cancel, c.wentSilent); err != nil {
			return false, err
		}
	}
	defer tooLate.Stop()
	defer conn.Close()
	s, err := agentv1.NewAgentServiceClient(conn).Sync(ctx)
	if err != nil {
		if ctx.Err() != nil {
			return false, noAnswer(address)
		}
		return false, NameProxy(address, fault.FromGRPC(err))
	}
	hello := c.o.Handler.Hello()
	hello.TargetSha256 = targetSum(c.target)
	if err := s.Send(&agentv1.SyncRequest{Message: &agentv1.SyncRequest_Hello{Hello: hello}}); err != nil && !errors.Is(err, io.EOF) {
		return false, fault.FromGRPC(err)
	}
	first, err := s.Recv()
	if err != nil {
		if ctx.Err() != nil {
			return false, noAnswer(address)
		}
		return false, fault.FromGRPC(err)
	}
	tooLate.Stop()
	c.use(address, conn, cancel)
	defer c.unuse()
	c.o.Handler.Connected(address)
	c.o.Logger.Info("stream open", "controller", address)
	c.dispatch(ctx, address, first)
	sent, ringWanted := make(chan error, 1), make(chan struct{}, 1)
	go func() {
		facts := &sentFacts{control: first.GetControl(), view: hello.GetInstance().GetRing(), clients: hello.GetInstance().GetClients()}
		sent <- c.send(ctx, s, facts, ringWanted)
	}()
	for {
		m, err := s.Recv()
		if err != nil {
			wasDropped := ctx.Err() != nil
			cancel()
			<-sent

			if wasDropped {
				return true, errReconnecting
			}
			if errors.Is(err, io.EOF) {
				return true, fault.New(fault.Unavailable, "stream-closed", "the controller %s closed the stream", address)
			}
			return true, fault.FromGRPC(err)
		}
		if !m.GetControl().GetSendRing() {
			c.dispatch(ctx, address, m)
		} else if len(ringWanted) == 0 { // only this goroutine fills it
			ringWanted <- struct{}{}
		}
	}
}

// dialOnce opens a lazy connection. It calls giveUp if the transport does not connect within patience, or if the
// returned timer is not stopped within answerFor after that. It calls silent if the controller's host stops answering.
func dialOnce(address string, t *tls.Config, through Dialer, patience time.Duration, giveUp func(),
	silent func(address string)) (*grpc.ClientConn, *time.Timer, error) {
	tooLate := time.AfterFunc(patience, giveUp)
	conn, err := Dial(address, answered{credentials.NewTLS(identity.ForDial(t)), func() { tooLate.Reset(answerFor) },
		func() { silent(address) }}, through)
	if err != nil {
		tooLate.Stop()
	}
	return conn, tooLate, err
}

// answered calls say when the transport has connected and the TLS handshake starts.
type answered struct {
	credentials.TransportCredentials
	say, silent func()
}

// Clone implements credentials.TransportCredentials.
func (a answered) Clone() credentials.TransportCredentials {
	a.TransportCredentials = a.TransportCredentials.Clone()
	return a
}

// ClientHandshake implements credentials.TransportCredentials.
func (a answered) ClientHandshake(ctx context.Context, authority string, c net.Conn) (net.Conn, credentials.AuthInfo, error) {
	a.say()
	if t, ok := c.(*net.TCPConn); ok {
		closeWhenSilent(t, a.silent)
	}
	return a.TransportCredentials.ClientHandshake(ctx, authority, c)
}

func (c *Client) send(ctx context.Context, s grpc.BidiStreamingClient[agentv1.SyncRequest, agentv1.SyncResponse], facts *sentFacts,
	ringWanted <-chan struct{}) error {
	var last *agentv1.Report
	for {
		withRing := false
		select {
		case <-ctx.Done():
			return nil
		case last = <-c.report:
		case <-ringWanted:
			withRing = true
		}
		if last == nil {
			continue
		}

		if err := s.Send(&agentv1.SyncRequest{Message: &agentv1.SyncRequest_Report{Report: facts.shorten(last, withRing)}}); err != nil {
			return err // Recv tells the reason
		}
	}
}

func (c *Client) dispatch(ctx context.Context, address string, m *agentv1.SyncResponse) {
	h := c.o.Handler
	switch {
	case m.GetTarget() != nil:
		c.target = m.GetTarget()
		h.Target(c.target)
	case m.GetControl().GetTargetUnchanged() && c.target != nil:
		h.Target(c.target)
	case m.GetProofTask() != nil:
		h.ProofTask(m.GetProofTask())
	case m.GetProofResult() != nil:
		h.ProofResult(m.GetProofResult())
	case m.GetRelayTask() != nil:
		h.RelayTask(m.GetRelayTask())
	case m.GetControl() != nil:
		h.Control(m.GetControl())
	case m.GetControllers() != nil && !c.o.Tunnelled:
		c.heard(address, m.GetControllers())
		c.measure(ctx)
	}
}

func (c *Client) use(address string, conn *grpc.ClientConn, drop context.CancelFunc) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.address, c.conn, c.drop = address, conn, drop
	close(c.ready)
}

func (c *Client) unuse() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.conn, c.drop = nil, nil
	c.ready = make(chan struct{})
}

// Report sends what the node looks like now; an older report that was not sent yet is dropped.
func (c *Client) Report(r *agentv1.Report) {
	for {
		select {
		case c.report <- r:
			return
		default:
		}
		select {
		case <-c.report:
		default:
		}
	}
}

// Apart makes calls without a stream, each on its own connection. An agent with an expired identity needs it, because
// it cannot open a stream.
type Apart struct {
	Controllers []string
	TLS         *tls.Config
	// Dialer may be nil.
	Dialer Dialer
}

// Call tries the controllers in turn until one answers. A fault other than Unavailable or Unknown counts as an answer.
func (a Apart) Call(ctx context.Context, call func(context.Context, agentv1.AgentServiceClient) error) error {
	err := error(fault.New(fault.Unavailable, "no-controller", "no controller is configured").Do("name them in agent.yaml"))
	for _, address := range a.Controllers {
		if err = a.one(ctx, address, call); err == nil || ctx.Err() != nil ||
			!fault.Is(err, fault.Unavailable) && !fault.Is(err, fault.Unknown) {
			return err
		}
	}
	return err
}

func (a Apart) one(outer context.Context, address string, call func(context.Context, agentv1.AgentServiceClient) error) error {
	ctx, cancel := context.WithCancel(outer)
	defer cancel()
	conn, tooLate, err := dialOnce(address, a.TLS, a.Dialer, openFor, cancel, func(string) {})
	if err != nil {
		return err
	}
	defer tooLate.Stop()
	defer conn.Close()
	err = call(ctx, agentv1.NewAgentServiceClient(conn))
	if err != nil && ctx.Err() != nil && outer.Err() == nil {
		return noAnswer(address)
	}
	return NameProxy(address, fault.FromGRPC(err))
}

func noAnswer(address string) error {
	return NameProxy(address, fault.New(fault.Unavailable, "no-answer", "the controller %s did not answer in time", address))
}

// Call runs a call on the connection of the open stream, and waits for one until ctx ends. It returns the controller's
// faults unchanged.
func (c *Client) Call(ctx context.Context, call func(context.Context, agentv1.AgentServiceClient) error) error {
	for {
		c.mu.Lock()
		conn, ready := c.conn, c.ready
		c.mu.Unlock()
		if conn != nil {
			return fault.FromGRPC(call(ctx, agentv1.NewAgentServiceClient(conn)))
		}
		select {
		case <-ready:
		case <-ctx.Done():
			return fault.New(fault.Unavailable, "no-controller", "no controller can be reached").
				Do("check that a controller runs and that its port 9641 is open from here")
		}
	}
}
