package agentapi

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"sync/atomic"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// disconnectDelay is how long a node may be without a stream before that is recorded. A quick reconnect is not worth a
// command.
const disconnectDelay = 5 * time.Second

// session is one open stream.
type session struct {
	caller
	stream   string
	lastSeen atomic.Int64 // Unix milliseconds
	// ended is closed when a newer stream of the same node takes over.
	ended chan struct{}
	// away is closed when the agent should go to another controller.
	away chan struct{}
	// wave is signalled when a claim is refused with wave-busy. planned is true if that claim named a plan.
	wave    chan struct{}
	planned atomic.Bool
	// places is signalled when the list of controllers or the agent's region changes.
	places chan struct{}
	// system is signalled when the agent needs an update about the system CA. trusts holds the roots that it last
	// reported.
	system chan struct{}
	trusts atomic.Pointer[[][]byte]
	sent   sentRoots
	// checked is the DesiredRoots.Signers against which the identity was last verified. Server.mu guards it.
	checked string
	// noted is the last sighting of this session that was recorded in the state. Server.mu guards it.
	noted recordedSighting
	// retired is closed when the root of the agent's identity is no longer trusted.
	retired chan struct{}
}

// openSession registers an agent's stream. trusts are the roots of the system CA that the agent trusts.
func (s *Server) openSession(c caller, trusts [][]byte) (*session, error) {
	var id [12]byte
	if _, err := rand.Read(id[:]); err != nil {
		return nil, fault.Wrap(err, fault.Internal, "no-randomness", "cannot read random bytes")
	}
	x := &session{caller: c, stream: hex.EncodeToString(id[:]), ended: make(chan struct{}), away: make(chan struct{}),
		wave: make(chan struct{}, 1), system: make(chan struct{}, 1), places: make(chan struct{}, 1), retired: make(chan struct{})}
	x.lastSeen.Store(s.Clock.Now().UnixMilli())
	x.trusts.Store(&trusts)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return nil, errClosing
	}
	if old, ok := s.sessions[c.Node]; ok {
		close(old.ended)
	}
	s.sessions[c.Node] = x
	return x, nil
}

var errClosing = fault.New(fault.Unavailable, "closing", "this controller is going down").Do("connect to another")

var errAway = fault.New(fault.Unavailable, "no-quorum", "this controller has heard of no leader for a while").Do("connect to another")

// CloseStreams ends all open streams and returns their number. Call it when this controller has lost its quorum: it then
// has no updates to send, and it accepts no stream until it can write again.
func (s *Server) CloseStreams() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	n := len(s.sessions)
	for node, x := range s.sessions {
		close(x.away)
		delete(s.sessions, node)
	}
	return n
}

// closeSession unregisters a stream. If no new stream follows within disconnectDelay, it records the disconnect.
func (s *Server) closeSession(x *session, connected bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.sessions[x.Node] == x {
		delete(s.sessions, x.Node)
	}
	if !connected || s.closed {
		return
	}
	s.inBackground("record the end of a stream", func() {
		t := s.Clock.NewTimer(disconnectDelay)
		defer t.Stop()
		select {
		case <-t.Chan():
		case <-s.stop:
			return
		}
		s.recordDisconnect(registry.Link{Node: x.Node, UID: x.UID, Incarnation: x.Incarnation, Stream: x.stream})
	})
}

// recordDisconnect records that a stream has ended, unless the node has another one here.
func (s *Server) recordDisconnect(l registry.Link) {
	select {
	case s.disconnects <- struct{}{}:
		defer func() { <-s.disconnects }()
	case <-s.stop:
		return
	}

	if _, back := s.LastSeen(l.Node); back {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	if err := s.Fleet.Disconnected(ctx, l.UID, l.Incarnation, l.Stream); err != nil {
		s.Logger.Info("failed to record a lost stream", "node", l.Node, "error", err)
	}
}

// reconnectGrace is how long agents have to reconnect after their controller restarts.
const reconnectGrace = time.Minute

// endStaleStreams records the end of streams that this controller held before its restart, if their agents have not
// reconnected.
func (s *Server) endStaleStreams() {
	t := s.Clock.NewTimer(reconnectGrace)
	defer t.Stop()
	select {
	case <-t.Chan():
	case <-s.stop:
		return
	}
	links, err := s.Fleet.LinksOf(context.Background(), s.Controller)
	if err != nil {
		s.Logger.Info("failed to read streams from before the restart", "error", err)
		return
	}
	for _, l := range links {
		s.recordDisconnect(l)
	}
}

// noteWaveBusy tells a node's stream that its claim was refused with wave-busy, and whether the claim named a plan.
func (s *Server) noteWaveBusy(node string, planned bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if x, ok := s.sessions[node]; ok {
		x.planned.Store(planned)
		poke(x.wave)
	}
}

func poke(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
