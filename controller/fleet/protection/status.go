package protection

import (
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// ClusterProtections compares what a cluster must have with what it has.
type ClusterProtections struct {
	Cluster      string             `json:"cluster"`
	Nodes        int                `json:"nodes"`
	Protections  []Protection       `json:"protections"`
	Conditions   []health.Condition `json:"conditions" doc:"what differs, with its remedy"`
	OpenDoors    []OpenDoor         `json:"openDoors" doc:"what stays open in an otherwise secured cluster"`
	KeyExchanges []KeyExchange      `json:"keyExchanges"`
	WeakerFiles  []WeakerFile       `json:"weakerFiles"`
	Proving      []string           `json:"proving" doc:"running nodes that have yet to answer the newest prove"`
	Repairing    []string           `json:"repairing" doc:"connected nodes that have yet to answer the newest repair"`
	DeclareTime  time.Time          `json:"declareTime,omitzero"`
	Actor        string             `json:"actor,omitempty"`
	Reason       string             `json:"reason,omitempty"`

	Ports         []ClusterPort  `json:"ports,omitempty" doc:"the ports that the agents have listed, the worst first"`
	AcceptedPorts []AcceptedPort `json:"acceptedPorts,omitempty"`
}

// Protection is the state of one protection in a cluster.
type Protection struct {
	Name     string    `json:"name" example:"logins"`
	Title    string    `json:"title" example:"logins"`
	Required bool      `json:"required" doc:"CSM tries it continuously, and pages if it is lost"`
	Optional bool      `json:"optional,omitempty" doc:"a cluster can be safe without it"`
	State    string    `json:"state" enum:"on,partly,off,unknown" doc:"on needs a current report of every node"`
	Nodes    int       `json:"nodes" doc:"nodes that run with it"`
	Proof    string    `json:"proof,omitempty" example:"refused a session without a login" doc:"absent if the controllers keep it"`
	TestTime time.Time `json:"testTime,omitzero" doc:"the oldest of the nodes' last reported attempts; absent unless all passed"`
	Untested string    `json:"untested,omitempty" example:"n2: Cassandra is not running" doc:"the first node without a result, and why"`
}

// WeakerFile is a cassandra.yaml that lacks required protections.
type WeakerFile struct {
	Node    string                 `json:"node"`
	Changes []nodeconfig.KeyChange `json:"changes" doc:"the options that a repair sets"`
	Problem string                 `json:"problem,omitempty" doc:"why the agent cannot repair it"`
}

// Status judges the cluster.
func (c Cluster) Status() ClusterProtections {
	d, required := c.Declared, c.Required()
	s := ClusterProtections{Cluster: c.Name, Nodes: len(c.Nodes), Protections: c.Protections(), DeclareTime: state.Time(d.Time),
		Actor: d.Actor, Reason: d.Reason, Conditions: append([]health.Condition{}, c.Conditions()...),
		WeakerFiles: []WeakerFile{}, Proving: []string{}, Repairing: []string{}, OpenDoors: c.OpenDoors(), KeyExchanges: c.keyExchanges(),
		Ports: c.Ports(), AcceptedPorts: d.Accepted}

	for _, n := range c.Nodes {
		s.Conditions = append(s.Conditions, n.Conditions(d, c.Now)...)
		if changes := n.weakerKeys(n.obeys(d)); len(changes) > 0 {
			s.WeakerFiles = append(s.WeakerFiles, WeakerFile{n.Name, changes, n.whyNoRepair()})
		}
		if n.owesProofs(required, d.Prove) {
			s.Proving = append(s.Proving, n.Name)
		}
		if g := n.Facts.GetGuard(); n.Connected && g != nil && g.Repair < d.Repair && c.Now.UnixMilli() < d.RepairUntil {
			s.Repairing = append(s.Repairing, n.Name)
		}
	}
	return s
}

// Protections returns the state of each protection. An extra counts only where it is required, and binds a node.
func (c Cluster) Protections() (out []Protection) {
	required := c.Required()
	if !slices.ContainsFunc(c.Nodes, Report.isToldLocalLogins) {
		required = OutsideSmallDatacenters(required)
	}

	for i, r := range rules {
		if isRequired := slices.Contains(required, r.Name); isRequired || !r.IsExtra {
			out = append(out, c.judge(i, isRequired))
		}
	}
	return out
}

// A finding is what one node's report says about one protection.
type finding struct {
	has, known bool
	// attempt is the time of the last attempt. It is zero unless that has a result and the node is running and connected.
	attempt time.Time
}

// Prejudge makes later judgements of the node's cluster cheap. The node must not change afterwards.
func (n *Report) Prejudge() {
	judged := make([]finding, len(rules))
	for i := range rules {
		judged[i] = n.findingOn(i)
	}
	n.judged = judged
}

func (n *Report) findingOn(ruleIndex int) (f finding) {
	if n.judged != nil {
		return n.judged[ruleIndex]
	}

	name := rules[ruleIndex].Name
	f.has, f.known = n.has(name)
	if p := n.proof(name); n.Connected && p.GetResult() != agentv1.ProtectionResult_PROTECTION_RESULT_UNSPECIFIED {
		f.attempt = p.Time.AsTime()
	}
	return f
}

func (c Cluster) judge(ruleIndex int, required bool) Protection {
	r := &rules[ruleIndex]
	p, lacking := Protection{Name: r.Name, Title: r.Title, Required: required, Optional: r.IsOptional, Proof: r.Proof}, 0
	for i := range c.Nodes {
		n := &c.Nodes[i]
		f := n.findingOn(ruleIndex)
		if r.Name == nodeconfig.JMXClosed { // Jolokia is JMX too
			switch accepted, others := n.openJMXPorts(c.Declared); {
			case len(others) > 0:
				f.has, f.known = false, true
			case len(accepted) > 0:
				p.Proof = fmt.Sprintf("%s, except on the accepted port %d", r.Proof, accepted[0])
			}
		}

		if f.has && n.Connected {
			p.Nodes++
		} else if f.known && !f.has {
			lacking++
		}
	}

	switch {
	case p.Nodes > 0 && lacking > 0:
		p.State = "partly"
	case lacking > 0:
		p.State = "off"
	case p.Nodes == 0 || p.Nodes < len(c.Nodes):
		p.State = "unknown"
	default:
		p.State = "on"
	}

	if required && r.Proof != "" && lacking == 0 {
		p.TestTime, p.Untested = c.oldestAttempt(ruleIndex)
	}
	return p
}

func (c Cluster) oldestAttempt(ruleIndex int) (oldest time.Time, untested string) {
	tooOld := c.Now.Add(-proofValidFor)
	for i := range c.Nodes {
		n := &c.Nodes[i]
		if n.isExempt(rules[ruleIndex].Name) {
			continue
		}

		t := n.findingOn(ruleIndex).attempt
		if t.IsZero() || t.Before(tooOld) {
			return time.Time{}, n.id() + ": " + n.whyUntested(rules[ruleIndex].Name, c.Now)
		}
		if oldest.IsZero() || t.Before(oldest) {
			oldest = t
		}
	}
	return oldest, ""
}

// owesProofs reports whether an agent has yet to answer a request. Its first answer may be about the previous list.
func (n Report) owesProofs(required []string, request uint64) bool {
	if !n.Connected || !n.Running || len(required) == 0 || request == 0 {
		return false
	}

	isMissing := func(r nodeconfig.Protection) bool {
		isBound := slices.Contains(required, r.Name) && !n.isExempt(r.Name)
		return r.Proof != "" && isBound && n.canTry(r.Name) && n.proof(r.Name) == nil
	}
	return n.Facts.GetProofs().GetProve() < request || slices.ContainsFunc(rules, isMissing)
}

// whyNoRepair returns "" if nothing is known to keep the agent from repairing its file.
func (n Report) whyNoRepair() string {
	switch {
	case !n.Connected:
		return "its agent is not connected"
	case !n.Facts.GetManageYaml():
		return "its agent may not edit cassandra.yaml"
	}
	return n.Facts.GetGuard().GetProblem()
}
