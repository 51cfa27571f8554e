package protection

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/listener"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// maxOpenPorts bounds the ports that are named as open. Each node may have a port of its own.
const maxOpenPorts = 10

const orAccept = ". If you mean to keep it, run "

// These kinds are advice, because a cluster may have had such a port since before agents listed them.
var (
	portOpen = health.Define(health.Kind{Type: "port-open", Scope: health.Node, Severity: health.Error, Advice: true,
		Check: health.CheckSafety, Doc: "A port gives other hosts control of the node without a login."})
	portOpened = health.Define(health.Kind{Type: "port-opened", Scope: health.Node, Severity: health.Error, Advice: true, Urgent: true,
		Check: health.CheckSafety, Doc: "In a secured cluster, a port gives other hosts control of the node without a login."})
	portWouldOpen = health.Define(health.Kind{Type: "port-would-open", Scope: health.Node, Severity: health.Error, Advice: true, Urgent: true,
		Check: health.CheckSafety, Doc: "In a secured cluster, a JVM option would give control without a login from the next start on."})
	portUnexamined = health.Define(health.Kind{Type: "port-unexamined", Scope: health.Node, Severity: health.Info, Worst: health.Warning,
		Advice: true, Check: health.CheckSafety, During: health.NodeRestart, Doc: "Other hosts can reach a port that the agent has not examined."})
)

// ClusterPort is a port that has the same state on some nodes.
type ClusterPort struct {
	Port     int      `json:"port" example:"8778" doc:"0 if the option that would open it gives no number"`
	Service  string   `json:"service,omitempty" example:"jolokia" doc:"absent if it is not known"`
	Access   string   `json:"access" example:"open" doc:"what a client without a login gets: open, unknown, read-only, guarded, main or local"`
	Reach    string   `json:"reach,omitempty" enum:"anyone,unknown,metrics,credentials,nodes,local" doc:"who gets through, on the node where that is easiest"`
	Needs    []string `json:"needs,omitempty" doc:"what every node asks of a client of a main port: certificate, login, or both"`
	Lost     []string `json:"lost,omitempty" doc:"titles of the required protections of this port that some node lacks"`
	File     string   `json:"file,omitempty" example:"cassandra-env.sh" doc:"the port is not open yet; this file opens it at the next start"`
	Nodes    []string `json:"nodes"`
	Message  string   `json:"message"`
	Remedy   string   `json:"remedy,omitempty" doc:"what to change on the nodes; absent if the port needs no attention"`
	Accepted bool     `json:"accepted" doc:"an operator has accepted it, so it raises no condition"`
}

// A port is one entry of an agent's list. file is set if only the next start opens it.
type port struct {
	listener.Result
	number uint16
	file   string
}

func portOf(l *agentv1.Listener) port {
	result := listener.Result{Service: listener.Service(l.Service), Access: listener.Access(l.Access), Detail: l.Detail}
	return port{result, uint16(l.Port), l.File}
}

// ports leaves out what listened before Cassandra stopped.
func (n Report) ports() (all []port) {
	for _, l := range n.Facts.GetDoors().GetListeners().GetListeners() {
		if n.Running || l.File != "" {
			all = append(all, portOf(l))
		}
	}
	return all
}

func (p port) describe() string {
	if p.file != "" {
		return "with " + p.file + ", from the next start on " + p.Describe(p.number)
	}
	return p.Describe(p.number)
}

func (p port) remedy() string {
	if p.file != "" {
		return p.Service.Closing()
	}
	return p.Remedy()
}

func (p port) isOpenNow() bool { return p.Access == listener.Open && p.file == "" }

// isCoveredByJMX reports whether the protection jmx already says all about a port.
func (n Report) isCoveredByJMX(p port) bool {
	return p.Service == listener.JMX && p.isOpenNow() && n.lacks(nodeconfig.JMXClosed)
}

// whyPortsUnknown says why a running node may have further ports, and what to do. Both are empty if its list is complete.
func (n Report) whyPortsUnknown() (why, remedy string) {
	const inspect = "if this lasts, run `csm-agent inspect` on the node as root"

	switch facts := n.Facts.GetDoors().GetListeners(); {
	case !n.Running:
	case facts == nil:
		return "its agent has not listed them", inspect
	case facts.Unseen != "":
		return facts.Unseen, inspect
	}
	return "", ""
}

func (n Report) acceptCommand(p port) string {
	return fmt.Sprintf("csm protection accept %s --port %d --reason ...", n.clusterID(), p.number)
}

// portConditions reports the ports that no operator has accepted.
func (n Report) portConditions(d Declared, required []string) (out []health.Condition) {
	isSecured := len(required) > 0
	byKind := map[*health.Kind][]port{}
	for _, p := range n.ports() {
		if kind := n.kindOf(p, required); kind != nil && d.acceptance(p) == nil {
			byKind[kind] = append(byKind[kind], p)
		}
	}

	for _, kind := range []*health.Kind{portOpened, portWouldOpen, portOpen, portUnexamined} {
		if ports := byKind[kind]; len(ports) > 0 {
			out = append(out, n.conditionOn(kind, ports).WorstIf(isSecured))
		}
	}

	// An agent without proofs has a condition that asks for its upgrade.
	isReported := len(byKind[portUnexamined]) > 0 || n.Facts.GetProofs() == nil
	mustKnow := isSecured && n.Connected && !isReported
	if why, remedy := n.whyPortsUnknown(); why != "" && mustKnow {
		out = append(out, portUnexamined.On(n.Name, "the ports of %s are not examined: %s", n.id(), why).Do(remedy))
	}
	return out
}

// kindOf returns nil for a port that raises no condition.
func (n Report) kindOf(p port, required []string) *health.Kind {
	isSecured := len(required) > 0
	switch {
	case p.Access == listener.Unknown:
		return portUnexamined
	case p.Access != listener.Open, p.file != "" && !isSecured:
		return nil
	case p.file != "":
		return portWouldOpen
	case n.isCoveredByJMX(p) && slices.Contains(required, nodeconfig.JMXClosed): // protection-lost pages
		return nil
	case n.isCoveredByJMX(p) || !isSecured:
		return portOpen
	}
	return portOpened
}

func (n Report) conditionOn(kind *health.Kind, ports []port) health.Condition {
	var texts, remedies []string
	for _, p := range ports {
		texts = append(texts, p.describe())
		if !slices.Contains(remedies, p.remedy()) {
			remedies = append(remedies, p.remedy())
		}
	}
	remedy := strings.Join(remedies, "; also ")

	c, first := kind.On(n.Name, "on %s, %s", n.id(), strings.Join(texts, "; ")), ports[0]
	c.Affected = len(ports)
	if first.number == 0 {
		return c.Do(remedy)
	}
	return c.Fix(remedy+orAccept+"{}", n.acceptCommand(first)).Via(health.AcceptPort)
}

// openJMXPorts returns the numbers of the ports that run operations of JMX without a login.
func (n Report) openJMXPorts(d Declared) (accepted, others []uint16) {
	for _, p := range n.ports() {
		switch {
		case !p.isOpenNow() || !p.Service.IsJMX():
		case d.acceptance(p) != nil:
			accepted = append(accepted, p.number)
		default:
			others = append(others, p.number)
		}
	}
	return accepted, others
}

// A portGroup is a port, and the nodes that report it in the same way.
type portGroup struct {
	port
	nodes []Report
}

// portGroups sorts the open ports first.
func (c Cluster) portGroups() (groups []portGroup) {
	index := map[port]int{}
	for _, n := range c.Nodes {
		for _, p := range n.ports() {
			if _, known := index[p]; !known {
				index[p], groups = len(groups), append(groups, portGroup{port: p})
			}
			groups[index[p]].nodes = append(groups[index[p]].nodes, n)
		}
	}

	slices.SortStableFunc(groups, func(a, b portGroup) int { return cmp.Or(a.Access.Compare(b.Access), cmp.Compare(a.number, b.number)) })
	return groups
}

// Ports returns all ports that the agents have listed, the worst first.
func (c Cluster) Ports() (out []ClusterPort) {
	required := c.Required()
	for _, g := range c.portGroups() {
		p := ClusterPort{Port: int(g.number), Service: string(g.Service), Access: string(g.Access), File: g.file, Message: g.describe(),
			Reach: g.reach(), Remedy: g.remedy(), Accepted: !g.IsSettled() && c.Declared.acceptance(g.port) != nil}
		p.Needs, p.Lost = g.needs(), g.lost(required)
		for _, n := range g.nodes {
			p.Nodes = append(p.Nodes, n.Name)
		}
		out = append(out, p)
	}
	return out
}

// openPorts names each port that is open or unknown, also if it is accepted.
func (c Cluster) openPorts() (out []OpenDoor) {
	groups := slices.DeleteFunc(c.portGroups(), func(g portGroup) bool { return g.IsSettled() || g.nodes[0].isCoveredByJMX(g.port) })
	for _, g := range groups[:min(len(groups), maxOpenPorts)] {
		d := OpenDoor{fmt.Sprint("port-", g.number), "on " + c.describeNodes(g.nodes) + ", " + g.describe(), g.remedy()}
		if a := c.Declared.acceptance(g.port); a != nil {
			d.Remedy = fmt.Sprintf("%s accepted it: %s", a.Actor, a.Reason)
		} else if g.Access != listener.ReadOnly && g.number != 0 {
			d.Remedy += health.Qualify(c.Name, orAccept+"`"+g.nodes[0].acceptCommand(g.port)+"`")
		}
		out = append(out, d)
	}
	if more := len(groups) - maxOpenPorts; more > 0 {
		out = append(out, OpenDoor{"ports", fmt.Sprintf("further ports: %d", more),
			health.Qualify(c.Name, "see `csm protection list -o json`")})
	}

	unknown := slices.DeleteFunc(slices.Clone(c.Nodes), func(n Report) bool {
		why, _ := n.whyPortsUnknown()
		return why == ""
	})
	if len(unknown) > 0 {
		why, remedy := unknown[0].whyPortsUnknown()
		out = append(out, OpenDoor{"ports", "the ports of " + c.describeNodes(unknown) + " are not examined: " + why, remedy})
	}
	return out
}

func (c Cluster) describeNodes(nodes []Report) string {
	if len(nodes) == 1 {
		return nodes[0].id()
	}
	return fmt.Sprintf("%s (%d of %d nodes)", nodes[0].id(), len(nodes), len(c.Nodes))
}
