package consensus

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	autopilot "github.com/hashicorp/raft-autopilot"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/placement"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/raftlog"
)

// newAutopilot creates the autopilot, which promotes and demotes voters and runs only on the leader. It never removes a
// controller, however long that is unreachable.
func (n *Node) newAutopilot() *autopilot.Autopilot {
	return autopilot.New(n.raft, pilot{n}, autopilot.WithPromoter(promoter{n}), autopilot.WithLogger(raftlog.New(n.cfg.Logger, "raft")),
		autopilot.WithUpdateInterval(time.Second), autopilot.WithReconcileInterval(time.Second))
}

func (n *Node) lastTerm() uint64 {
	t, _ := strconv.ParseUint(n.raft.Stats()["last_log_term"], 10, 64)
	return t
}

// pilot implements autopilot.ApplicationIntegration.
type pilot struct{ n *Node }

func (p pilot) AutopilotConfig() *autopilot.Config {
	return &autopilot.Config{CleanupDeadServers: false, MinQuorum: 3, LastContactThreshold: 2 * time.Second, MaxTrailingLogs: 2000,
		ServerStabilizationTime: p.n.cfg.Stabilization}
}

func (pilot) NotifyState(*autopilot.State) {}

// RemoveFailedServer is never called while CleanupDeadServers is off.
func (pilot) RemoveFailedServer(*autopilot.Server) {}

// KnownServers returns the members table. It must not use gossip: autopilot treats a missing server as removed.
func (p pilot) KnownServers() map[raft.ServerID]*autopilot.Server {
	out := map[raft.ServerID]*autopilot.Server{}
	for _, m := range p.n.dir.trusted() {
		s := &autopilot.Server{ID: raft.ServerID(m.ID), Name: m.Name, Address: raft.ServerAddress(m.Address),
			NodeStatus: autopilot.NodeFailed,
			Version:    m.Version, RaftVersion: 3, IsLeader: m.ID == p.n.cfg.NodeID && p.n.IsLeader()}
		if m.ID == p.n.cfg.NodeID || p.n.contacts.fresh(m.ID) {
			s.NodeStatus = autopilot.NodeAlive
		}
		out[s.ID] = s
	}
	return out
}

// FetchServerStats asks each server where its log ends.
func (p pilot) FetchServerStats(ctx context.Context, servers map[raft.ServerID]*autopilot.Server) map[raft.ServerID]*autopilot.ServerStats {
	out := map[raft.ServerID]*autopilot.ServerStats{}
	var mu sync.Mutex
	var wg sync.WaitGroup
	for id := range servers {
		m, ok := p.n.dir.find(func(m Member) bool { return m.ID == string(id) })
		if !ok {
			continue
		}
		wg.Add(1)
		go func() {
			defer wg.Done()
			a := p.n.self()
			if m.ID != p.n.cfg.NodeID {
				p.n.ping(ctx, m)
				if a = p.n.contacts.get(m.ID).answer; a == nil || !p.n.contacts.fresh(m.ID) {
					return
				}
			}
			mu.Lock()
			defer mu.Unlock()
			out[id] = &autopilot.ServerStats{LastContact: time.Duration(a.GetLastContactMs()) * time.Millisecond,
				LastTerm: a.GetLastLogTerm(), LastIndex: a.GetLastLogIndex()}
		}()
	}
	wg.Wait()
	return out
}

// promoter gives votes to controllers that decrypted the canary, have caught up, and hold the same state.
type promoter struct{ n *Node }

func (promoter) GetServerExt(*autopilot.Config, *autopilot.ServerState) any { return nil }
func (promoter) GetStateExt(*autopilot.Config, *autopilot.State) any        { return nil }
func (promoter) IsPotentialVoter(t autopilot.NodeType) bool                 { return t == autopilot.NodeVoter }
func (promoter) GetNodeTypes(_ *autopilot.Config, s *autopilot.State) map[raft.ServerID]autopilot.NodeType {
	out := map[raft.ServerID]autopilot.NodeType{}
	for id := range s.Servers {
		out[id] = autopilot.NodeVoter
	}
	return out
}

// FilterFailedServerRemovals blocks all removals. Only an administrator removes a controller.
func (promoter) FilterFailedServerRemovals(*autopilot.Config, *autopilot.State, *autopilot.FailedServers) *autopilot.FailedServers {
	return &autopilot.FailedServers{}
}

// CalculatePromotionsAndDemotions makes at most one change; package placement chooses it.
func (p promoter) CalculatePromotionsAndDemotions(c *autopilot.Config, s *autopilot.State) (changes autopilot.RaftChanges) {
	now := time.Now()
	var all []placement.Controller
	for id, srv := range s.Servers {
		if m, ok := p.n.dir.find(func(m Member) bool { return m.ID == string(id) }); ok {
			all = append(all, p.n.candidate(m, srv.State == autopilot.RaftVoter || srv.State == autopilot.RaftLeader,
				srv.Health.IsStable(now, s.ServerStabilizationTime(c))))
		}
	}
	slices.SortFunc(all, func(a, b placement.Controller) int { return cmp.Compare(a.ID, b.ID) })
	next := placement.Next(all)
	switch {
	case next.Promote != "":
		m, _ := p.n.dir.find(func(m Member) bool { return m.ID == next.Promote })
		if !p.n.matched.same(m.ID) {
			p.n.compare(m)
			return changes
		}
		p.n.cfg.Logger.Info("a controller gets a vote", "controller", m.Name, "region", m.Region)
		changes.Promotions = []raft.ServerID{raft.ServerID(next.Promote)}
	case next.Demote != "":
		p.n.cfg.Logger.Info("a controller loses its vote", "controller", p.n.dir.name(next.Demote))
		changes.Demotions = []raft.ServerID{raft.ServerID(next.Demote)}
	case next.HandOver != "":
		changes.Leader = raft.ServerID(next.HandOver)
	}
	return changes
}

// candidate is what package placement needs to know of a member.
func (n *Node) candidate(m Member, votes, stable bool) placement.Controller {
	c := placement.Controller{ID: m.ID, Region: m.Region, Voter: votes, Leader: m.ID == n.cfg.NodeID, Reader: n.reads(m)}
	if !c.Leader {
		last := n.contacts.get(m.ID)
		c.Away = !n.contacts.fresh(m.ID)
		c.Lost = c.Away && time.Since(later(last.at, n.began)) >= n.cfg.tuning.lostAfter
		c.Fit = !c.Away && mayVote(m, stable, last.offset) && !n.matched.differs(m.ID)
	}
	return c
}

// reads reports whether a member last declared itself a reader, which never votes.
func (n *Node) reads(m Member) bool {
	if m.ID == n.cfg.NodeID {
		return n.cfg.Reader
	}
	return n.contacts.get(m.ID).answer.GetDuties().GetReader()
}

// mayVote checks the conditions for voting that need no network call.
func mayVote(m Member, caughtUp bool, offset time.Duration) bool {
	return m.State == members.Unsealed && m.Voter && caughtUp && offset.Abs() <= MaxClockOffset
}

// matched caches, for each member, whether its state checksum matched ours.
type matched struct {
	mu      sync.Mutex
	found   map[string]comparison
	running map[string]bool
}

type comparison struct {
	at    time.Time
	equal bool
}

// comparedFor is how long a comparison stays valid. It must expire: a standby may be promoted months after joining.
const comparedFor = 10 * time.Minute

func (e *matched) last(id string) (c comparison, counts bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	c = e.found[id]
	return c, time.Since(c.at) < comparedFor
}

func (e *matched) same(id string) bool {
	c, counts := e.last(id)
	return counts && c.equal
}

func (e *matched) differs(id string) bool {
	c, counts := e.last(id)
	return counts && !c.equal
}

func (e *matched) begin(id string) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.running[id] {
		return false
	}
	if e.running == nil {
		e.running, e.found = map[string]bool{}, map[string]comparison{}
	}
	e.running[id] = true
	return true
}

// end records the result of a comparison. equal is nil if the comparison failed.
func (e *matched) end(id string, equal *bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	delete(e.running, id)
	if equal != nil {
		e.found[id] = comparison{time.Now(), *equal}
	}
}

// compare compares a candidate's state checksum with ours. It runs in the background, so autopilot is not blocked.
func (n *Node) compare(m Member) {
	if !n.matched.begin(m.ID) {
		return
	}
	n.wg.Add(1)
	go func() {
		defer n.wg.Done()
		ctx, cancel := context.WithTimeout(n.ctx, 30*time.Second)
		defer cancel()
		sums, err := n.checksums(ctx, "system", func(o Member) bool { return o.ID == m.ID || o.ID == n.cfg.NodeID })
		if err != nil || len(sums) != 2 || sums[0].Err != nil || sums[1].Err != nil {
			n.matched.end(m.ID, nil)
			return
		}
		equal := bytes.Equal(sums[0].Sum[:], sums[1].Sum[:])
		if !equal {
			n.cfg.Logger.Error("the state of a controller differs from the leader's; it gets no vote", "controller", m.Name)
		}
		n.matched.end(m.ID, &equal)
	}()
}
