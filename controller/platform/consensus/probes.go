package consensus

import (
	"context"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	probeEvery   = time.Second
	probeTimeout = time.Second
	// freshFor is how long a controller counts as reachable after a response.
	freshFor = 3 * time.Second
)

// contact is the last answer of a member to a ping.
type contact struct {
	at  time.Time
	rtt time.Duration
	// offset is the member's wall clock minus ours, as of the reading in clock.
	offset time.Duration
	clock  reading
	answer *clusterv1.PingResponse
	failed error
	// firstFailure is when a ping first failed after that answer. It counts only while failed is set.
	firstFailure time.Time
	// cutOff is since when the member has reported that it follows a leader which it cannot reach, or zero.
	cutOff time.Time
}

// offsetAt returns the offset from our current clock, which may have jumped since the measurement.
func (c contact) offsetAt(now reading) time.Duration { return c.offset - c.clock.leapt(now) }

type contacts struct {
	mu   sync.Mutex
	byID map[string]contact
}

func (c *contacts) put(id string, update func(*contact)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.byID == nil {
		c.byID = map[string]contact{}
	}
	v := c.byID[id]
	update(&v)
	c.byID[id] = v
}

func (c *contacts) get(id string) contact {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.byID[id]
}

// fresh reports whether the member answered the last ping, and did so within freshFor.
func (c *contacts) fresh(id string) bool {
	v := c.get(id)
	return v.failed == nil && v.answer != nil && time.Since(v.at) < freshFor
}

func (c *contacts) rtt(id string) time.Duration { return c.get(id).rtt }

// Ping implements cluster.proto.
func (s service) Ping(ctx context.Context, r *clusterv1.PingRequest) (*clusterv1.PingResponse, error) {
	s.n.followAddress(ctx, r.GetAddress())
	return s.n.self(), nil
}

// self is this controller's own answer to a ping.
func (n *Node) self() *clusterv1.PingResponse {
	r := &clusterv1.PingResponse{Name: n.cfg.Name, Id: n.cfg.NodeID, ClusterId: n.cfg.ClusterID, Now: timestamppb.New(n.cfg.Clock.Now()),
		Version: n.cfg.Version, FeatureLevel: n.cfg.FeatureLevel, Applied: n.store.Applied(), Term: n.raft.CurrentTerm(),
		Role: strings.ToLower(n.raft.State().String()), Leader: n.Leader(), LastContactMs: -1,
		DiskFree: float64(n.free.Load()) / 1e6, Trusts: n.trusts(), Schema: n.knownSchema(), SchemaProblem: n.schemaProblemHere(),
		SchemaSince: n.schemaSince(), DiskFreeBytes: n.freeBytes.Load(), Duties: n.duties(),
		DiskStalled: n.dog.LastStall().Ongoing()}
	r.LastLogIndex = n.raft.LastIndex()
	r.LastLogTerm = n.lastTerm()
	r.Floor, r.AwaitsState = state.Floor, awaitsState(n.store) // after the log, which follows the state when a snapshot arrives
	if n.IsLeader() {
		r.LastContactMs = 0
	} else if at := n.raft.LastContact(); !at.IsZero() {
		r.LastContactMs = time.Since(at).Milliseconds()
	}
	return r
}

// ping probes one member and measures its clock offset at the midpoint of the round trip.
func (n *Node) ping(ctx context.Context, m Member) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	cc, err := n.clients.get(m.Address)
	var r *clusterv1.PingResponse
	began := n.readClock()
	if err == nil {
		r, err = clusterv1.NewClusterServiceClient(cc).Ping(ctx, &clusterv1.PingRequest{Address: n.cfg.Advertise}, grpc.WaitForReady(true))
	}
	rtt := time.Since(began.mono)
	if err == nil && r.GetId() != m.ID {
		err = fault.New(fault.Unavailable, "wrong-controller", "%s answers as another installation", m.Address)
	}
	n.contacts.put(m.ID, func(c *contact) {
		if c.failed == nil {
			c.firstFailure = n.readClock().wall
		}

		c.failed = err
		if err == nil {
			*c = contact{at: time.Now(), rtt: rtt, offset: r.GetNow().AsTime().Sub(began.wall.Add(rtt / 2)), clock: began, answer: r,
				cutOff: c.cutOffAfter(r, time.Now())}
		}
	})
}

// pingAll measures every other member at once and returns when all have answered or failed.
func (n *Node) pingAll(ctx context.Context) {
	var wg sync.WaitGroup
	for _, m := range n.dir.trusted() {
		if m.ID != n.cfg.NodeID {
			wg.Add(1)
			go func() {
				defer wg.Done()
				n.ping(ctx, m)
			}()
		}
	}
	wg.Wait()
}

// probe keeps the contacts fresh and judges the clocks.
func (n *Node) probe() {
	every := time.NewTicker(probeEvery)
	defer every.Stop()
	for last := n.readClock(); ; {
		n.pingAll(n.ctx)
		n.judgeClocks()
		now := n.readClock()
		if last.leapt(now).Abs() > maxLeap { // loops sleep, and caches have dropped what had expired, by the other time
			n.store.WakeAll()
		}
		last = now
		n.judgeRefusals()
		n.judgeRegions()
		select {
		case <-every.C:
		case <-n.ctx.Done():
			return
		}
	}
}

// refusesUs reports whether the member is up but rejects our certificate. TLS 1.3 signals that only with an alert.
func (c *contacts) refusesUs(id string) bool {
	v := c.get(id)
	return v.failed != nil && strings.Contains(v.failed.Error(), "remote error: tls: bad certificate")
}

// judgeRefusals detects that this controller was removed. A controller that is removed while it leads or is offline
// never receives that entry, because the others stop talking to it.
func (n *Node) judgeRefusals() {
	others, answers, refuse := 0, 0, []string{}
	for _, m := range n.dir.trusted() {
		if m.ID == n.cfg.NodeID {
			continue
		}
		others++
		if n.contacts.fresh(m.ID) {
			answers++
		}
		if n.contacts.refusesUs(m.ID) {
			refuse = append(refuse, m.Name)
		}
	}
	old := n.excluded.Load()
	if 2*len(refuse) <= others {
		if answers > 0 { // without any answer, keep the previous verdict
			n.excluded.Store(nil)
		}
		return
	}
	f := fault.New(fault.Unavailable, "shut-out", "%s refuse the certificate of %s: it was removed from the system",
		strings.Join(refuse, " and "), n.cfg.Name).
		Do("if `csm system controllers` does not list %s, stop it, empty %s, and join it as a new controller",
			n.cfg.Name, n.cfg.DataDir)
	n.excluded.Store(f)
	if old == nil {
		n.cfg.Logger.Error("this controller is shut out", "error", f)
	}
}
