package consensus

import (
	"context"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Status is the control plane as this controller sees it.
type Status struct {
	ClusterID string
	// Name is the responding controller. Leader is the leader it knows, or empty if there is none.
	Name, Leader string
	Term         uint64
	// Applied is the responding controller's applied index.
	Applied uint64
	// Age is how long ago the leader was at that index, or AgeUnknown before the first tick.
	Age time.Duration
	// Quorum means that this controller knows a leader and reaches a majority of voters. Without it, the others may
	// still have a quorum.
	Quorum  bool
	Writes  Writes
	Members []MemberStatus
	// Problems describes each problem and its remedy.
	Problems []string
	// Conditions are the same problems with their types and resources, and a gap of the clock.
	Conditions []health.Condition
}

// MemberStatus is one controller.
type MemberStatus struct {
	Name, Region, Zone, Address string
	// RecordedAddress is set while the members table has another address than the controller advertises.
	RecordedAddress string
	// ID identifies the installation.
	ID string
	// Voter means that the member currently counts towards the quorum. State is its state in the members table
	// ("pending", "approved", "unsealed") until it has a raft role ("leader", "voter", "non-voter", "reader").
	Voter bool
	State string
	// Reachable means that the responding controller can reach it now.
	Reachable bool
	// Applied is its applied index. Lag is how many entries it is behind the leader, or 0 if unknown.
	Applied, Lag uint64
	Version      string
	FeatureLevel uint32
	// ClockOffset is its wall clock minus ours, +-half a round trip.
	ClockOffset time.Duration
	// LastContact is the time since its last contact with a leader. It is negative if unknown or if there was none.
	LastContact time.Duration
	// DiskFree is the free share of its disk. Below DiskLimit it refuses writes. Both are 0 if unknown.
	DiskFree, DiskLimit float64
	// KeyFingerprint is the SHA-256 of its public key, in hex.
	KeyFingerprint string
}

// MemberChecksum is one controller's answer to Verify.
type MemberChecksum struct {
	Name  string
	Index uint64
	// Sum is the SHA-256 over all replicated rows in primary-key order at Index; Rows their number.
	Sum  [32]byte
	Rows int64
	// Err says why there is no sum.
	Err error
}

// Member and Token are rows of the tables that this package owns.
type (
	Member = members.Member
	Token  = members.Token
)

// TokenSpec says what a join token for controllers may do.
type TokenSpec struct {
	// TTL is the token's lifetime. The default is one hour and the maximum is 7 days.
	TTL time.Duration
	// Uses is how many controllers may join with the token. The default is 1.
	Uses int
	// Name, if set, is the only controller that may use it.
	Name string
}

// Status implements Quorum: it asks every member now and waits at most a second.
func (n *Node) Status(ctx context.Context) (Status, error) {
	n.pingAll(ctx)
	me := n.self()
	s := Status{ClusterID: n.cfg.ClusterID, Name: n.cfg.Name, Leader: n.Leader(), Term: me.Term, Applied: me.Applied, Age: n.Age()}
	if n.isLeaderReplaced() {
		s.Leader = ""
	}

	suffrage := map[string]raft.ServerSuffrage{}
	conf := n.raft.GetConfiguration()
	if err := conf.Error(); err != nil {
		return s, err
	}
	voters, answer := 0, 0
	for _, v := range conf.Configuration().Servers {
		suffrage[string(v.ID)] = v.Suffrage
	}
	var head uint64
	for _, m := range n.dir.all() {
		ms := MemberStatus{Name: m.Name, Region: m.Region, Zone: m.Zone, Address: m.Address, ID: m.ID, State: string(m.State),
			Version:        m.Version,
			KeyFingerprint: m.Fingerprint(), LastContact: -1}
		kind, in := suffrage[m.ID]
		ms.Voter = in && kind == raft.Voter
		a, offset := me, time.Duration(0)
		if m.ID != n.cfg.NodeID {
			c := n.contacts.get(m.ID)
			a, offset = c.answer, c.offset
			ms.Reachable = n.contacts.fresh(m.ID)
		} else {
			ms.Reachable, ms.Address = true, n.cfg.Advertise
		}
		if recorded := n.dir.recordedAddress(m.ID); recorded != ms.Address {
			ms.RecordedAddress = recorded
		}
		if a != nil && m.Trusted() {
			ms.Applied, ms.Version, ms.FeatureLevel, ms.ClockOffset, ms.DiskFree = a.Applied, a.Version, a.FeatureLevel, offset, a.DiskFree
			ms.DiskLimit = n.diskLimit(a)
			if a.LastContactMs >= 0 {
				ms.LastContact = time.Duration(a.LastContactMs) * time.Millisecond
			}
		}
		switch {
		case m.Name == s.Leader:
			ms.State = "leader"
			head = ms.Applied
		case ms.Voter:
			ms.State = "voter"
		case in && m.State == members.Unsealed && n.reads(m):
			ms.State = "reader"
		case in && m.State == members.Unsealed:
			ms.State = "non-voter"
		}
		if ms.Voter {
			voters++
			if ms.Reachable {
				answer++
			}
		}
		s.Members = append(s.Members, ms)
	}
	for i := range s.Members {
		if m := &s.Members[i]; m.Applied < head {
			m.Lag = head - m.Applied
		}
	}
	s.Quorum = s.Leader != "" && answer >= voters/2+1
	s.Writes = n.judgeWrites(s)
	s.Conditions = n.problems(ctx, s)
	for _, c := range s.Conditions {
		if !c.Is(clockGap) { // the system works, and the wait ends by itself
			s.Problems = append(s.Problems, strings.TrimSuffix(c.Message+": "+c.Remedy, ": "))
		}
	}
	return s, nil
}

// goneAfter is how long a member may be silent before it counts as down. A lost ping or an election is shorter.
const goneAfter = 10 * time.Second

// Answers reports whether the named controller answered within the last 10 s. It returns true for a member that has not
// been probed yet, and false for a non-member.
func (n *Node) Answers(name string) bool {
	m, ok := n.dir.find(func(m Member) bool { return m.Name == name })
	if !ok || m.ID == n.cfg.NodeID {
		return ok
	}
	c := n.contacts.get(m.ID)
	if c.at.IsZero() {
		return c.failed == nil
	}
	return time.Since(c.at) < goneAfter
}

// SilentSince returns when the pings to a controller began to fail. If none has failed, it returns the current time: an old
// answer alone may mean that this process was paused. It returns the zero time for a controller that gets no pings.
func (n *Node) SilentSince(name string) time.Time {
	m, ok := n.dir.find(func(m Member) bool { return m.Name == name })
	if !ok || !m.Trusted() {
		return time.Time{}
	}

	c := n.contacts.get(m.ID)
	if c.failed == nil {
		return n.cfg.Clock.Now()
	}
	return c.firstFailure
}

// Verify implements Quorum: it proposes a marker, and each controller hashes its state as it was right after it.
func (n *Node) Verify(ctx context.Context, actor string) ([]MemberChecksum, error) {
	return n.checksums(ctx, actor, Member.Trusted)
}

func (n *Node) checksums(ctx context.Context, actor string, of func(Member) bool) ([]MemberChecksum, error) {
	res, err := n.Propose(ctx, state.Proposal{Command: &clusterv1.Marker{}, Actor: actor, Reason: "verify"})
	if err != nil {
		return nil, err
	}
	var out []MemberChecksum
	for _, m := range n.dir.all() {
		if of(m) {
			out = append(out, MemberChecksum{Name: m.Name, Index: res.Index})
		}
	}
	var wg sync.WaitGroup
	for i := range out {
		wg.Add(1)
		go func() {
			defer wg.Done()
			c := &out[i]
			if c.Name == n.cfg.Name {
				c.Sum, c.Rows, c.Err = n.store.Checksum(ctx, c.Index)
				return
			}
			m, _ := n.dir.find(func(m Member) bool { return m.Name == c.Name })
			cc, err := n.connected(ctx, m.Address, 2*time.Second)
			if err != nil {
				c.Err = err
				return
			}
			r, err := clusterv1.NewClusterServiceClient(cc).Checksum(ctx, &clusterv1.ChecksumRequest{Index: c.Index})
			if err != nil {
				c.Err = fault.FromGRPC(err)
				return
			}
			copy(c.Sum[:], r.GetSum())
			c.Rows = r.GetRows()
		}()
	}
	wg.Wait()
	return out, nil
}

// Checksum implements cluster.proto.
func (s service) Checksum(ctx context.Context, r *clusterv1.ChecksumRequest) (*clusterv1.ChecksumResponse, error) {
	sum, rows, err := s.n.store.Checksum(ctx, r.GetIndex())
	if err != nil {
		return nil, fault.From(err)
	}
	return &clusterv1.ChecksumResponse{Sum: sum[:], Rows: rows}, nil
}
