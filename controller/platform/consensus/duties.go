package consensus

import (
	"net"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/region"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// AgentEndpoint is the endpoint at which agents reach a controller.
type AgentEndpoint struct {
	Name, Region, Address string
	// Ready means that the controller recently reported that it accepts agents.
	Ready bool
}

// RegionStatus is what a region can do now and since when, as this controller sees it.
type RegionStatus struct {
	region.Region
	Since time.Time
}

// regions records since when each region has had its current ability.
type regions struct {
	mu      sync.Mutex
	records map[string]region.Record
}

// duties returns what this controller reports about its role in ping responses.
func (n *Node) duties() *clusterv1.Duties {
	d := &clusterv1.Duties{AgentsAddress: n.cfg.Agents, Reader: n.cfg.Reader, LeaderRttUs: -1}
	if n.cfg.Able != nil {
		d.TakesAgents, d.Issues = n.cfg.Able()
	}
	if id := n.leaderID(); id == n.cfg.NodeID {
		d.LeaderRttUs = 0
	} else if id != "" && n.contacts.fresh(id) {
		d.LeaderRttUs = n.contacts.rtt(id).Microseconds()
	}
	n.regions.mu.Lock()
	defer n.regions.mu.Unlock()
	now := time.Now()
	for name, r := range n.regions.records {
		d.Regions = append(d.Regions,
			&clusterv1.RegionView{Region: name, Ability: string(r.Ability), ForMs: now.Sub(r.Since).Milliseconds()})
	}
	return d
}

// answerOf returns a member's latest ping response, or nil if the member is unreachable.
func (n *Node) answerOf(m Member) *clusterv1.PingResponse {
	if m.ID == n.cfg.NodeID {
		return n.self()
	}
	if !n.contacts.fresh(m.ID) {
		return nil
	}
	return n.contacts.get(m.ID).answer
}

// AgentEndpoints returns the controller endpoints to give to agents.
func (n *Node) AgentEndpoints() (out []AgentEndpoint) {
	_, port, _ := net.SplitHostPort(n.cfg.Agents)
	for _, m := range n.dir.trusted() {
		d := AgentEndpoint{Name: m.Name, Region: m.Region}
		answer := n.answerOf(m)
		if told := n.contacts.get(m.ID).answer.GetDuties().GetAgentsAddress(); told != "" { // last reported, even if now unreachable
			d.Address = told
		} else if host, _, err := net.SplitHostPort(m.Address); err == nil {
			d.Address = net.JoinHostPort(host, port)
		}
		if m.ID == n.cfg.NodeID {
			d.Address = n.cfg.Agents
		}
		d.Ready = answer.GetDuties().GetTakesAgents()
		out = append(out, d)
	}
	return out
}

// RegionOf is the region of a controller; empty when there is none of that name.
func (n *Node) RegionOf(name string) string {
	m, _ := n.dir.find(func(m Member) bool { return m.Name == name })
	return m.Region
}

// leaderHeard is how recent a follower's contact with the leader must be for the follower to count as accepting writes.
const leaderHeard = 4 * time.Second

func hearsLeader(a *clusterv1.PingResponse) bool {
	return a.GetLeader() != "" && a.GetLastContactMs() >= 0 && a.GetLastContactMs() <= leaderHeard.Milliseconds()
}

// judgeRegions updates each region's ability, and learns from the other members when that ability began.
func (n *Node) judgeRegions() []region.Region {
	var all []region.Controller
	var told []*clusterv1.RegionView
	leader, refused := n.Leader(), n.leaderDiskRefuses()
	if n.isLeaderReplaced() {
		leader = ""
	}

	for _, m := range n.dir.trusted() {
		c := region.Controller{Name: m.Name, Region: m.Region, Leader: m.Name == leader, LeaderRTT: -1}
		if a := n.answerOf(m); a != nil {
			d := a.GetDuties()
			c.Answers, c.Writes = true, hearsLeader(a) && !refused && !n.isCutOff(m.ID)
			if m.ID == n.cfg.NodeID && leader == "" {
				c.Writes = false
			}
			c.Issues = d.GetIssues()
			if d != nil && d.LeaderRttUs >= 0 {
				c.LeaderRTT = time.Duration(d.LeaderRttUs) * time.Microsecond
			}
			if m.ID != n.cfg.NodeID {
				told = append(told, d.GetRegions()...)
			}
		}
		all = append(all, c)
	}
	judged, now := region.Judge(all), time.Now()
	n.regions.mu.Lock()
	defer n.regions.mu.Unlock()
	was := n.regions.records
	n.regions.records = map[string]region.Record{}
	for _, r := range judged {
		record := was[r.Name].Next(r.Ability, now)
		for _, v := range told {
			if v.GetRegion() == r.Name {
				record = record.Heard(region.Ability(v.GetAbility()), time.Duration(v.GetForMs())*time.Millisecond, now)
			}
		}
		n.regions.records[r.Name] = record
	}
	return judged
}

// Regions returns each region's ability, based on the members' latest ping responses.
func (n *Node) Regions() (out []RegionStatus) {
	judged := n.judgeRegions()
	n.regions.mu.Lock()
	defer n.regions.mu.Unlock()
	for _, r := range judged {
		out = append(out, RegionStatus{Region: r, Since: n.regions.records[r.Name].Since})
	}
	return out
}
