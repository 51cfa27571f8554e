package protection

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Conditional are the protections that not every node can have. A secured cluster may lack them, so CSM names each one that is open.
var Conditional = nodeconfig.ProtectionNames(func(p *nodeconfig.Protection) bool { return p.IsConditional })

// OpenDoor is such a protection that running nodes lack, or a port that is open or unknown.
type OpenDoor struct {
	Name    string `json:"name" example:"jmx"`
	Message string `json:"message"`
	Remedy  string `json:"remedy"`
}

// KeyExchange holds the groups that a node's ports chose in its agent's handshakes.
type KeyExchange struct {
	Node      string `json:"node"`
	Internode string `json:"internode,omitempty" example:"X25519MLKEM768" doc:"absent if unknown or without TLS"`
	CQL       string `json:"cql,omitempty" example:"X25519MLKEM768" doc:"absent if unknown or without TLS"`
}

// reported returns nil if the agent has not reported that protection.
func (n Report) reported(name string) *agentv1.Door {
	for _, d := range n.Facts.GetDoors().GetDoors() {
		if d.Name == name {
			return d
		}
	}
	return nil
}

// cannotBeHybrid reports whether the node chose a classical key exchange, and CSM's line in cassandra-env.sh cannot change that.
func (n Report) cannotBeHybrid() bool {
	group := n.Facts.GetDoors().GetCqlGroup()
	isClassical := n.Running && group != "" && !nodeconfig.ResistsQuantum(group)
	return isClassical && n.reported(nodeconfig.PostQuantum).GetObstacle() != ""
}

// whyLineFails says why CSM's line cannot bring back a lost post-quantum key exchange, or returns "".
func (n Report) whyLineFails() string {
	why := n.reported(nodeconfig.PostQuantum).GetObstacle()
	if s := n.running(); s != nil && s.JVM.PostQuantum {
		return cmp.Or(why, "it runs with CSM's option, so check that it has loaded BoringSSL (docs/guides/doors.md#key-exchange)")
	}
	return why
}

// Obstacle says why CSM cannot turn a protection on for all nodes, or returns "".
func (c Cluster) Obstacle(name string) string {
	// An agent reads the options and libraries of the JVM from its process, so a stopped node is taken to be like the others.
	needsProcess := name != nodeconfig.NodesOnly && slices.ContainsFunc(c.Nodes, func(n Report) bool { return n.Running })

	for _, n := range c.Nodes {
		if d := n.reported(name); d == nil {
			return "the agent of " + n.id() + " has not read cassandra.yaml; see `csm node get " + resource.Short(n.Name) + "`"
		} else if d.Obstacle != "" && (n.Running || !needsProcess) {
			return "on " + n.id() + ", " + d.Obstacle
		}
	}
	return ""
}

// IsAdopting reports whether a node serves a certificate of another CA, or keeps one for the way back. It then cannot get the peer CA.
func IsAdopting(n storeupdate.NodeStatus) bool {
	return slices.ContainsFunc(n.Stores, func(s storeupdate.StoreStatus) bool { return s.Theirs || s.Kept })
}

// JMXClients returns the addresses that use JMX from other hosts without a login.
func (c Cluster) JMXClients() (all []string) {
	for _, n := range c.Nodes {
		all = append(all, n.Facts.GetDoors().GetJmxClients()...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// OpenDoors returns the conditional protections that are not known to hold on every running node, and the ports that are open or unknown.
func (c Cluster) OpenDoors() []OpenDoor {
	out := []OpenDoor{}
	for _, r := range rules {
		open := slices.DeleteFunc(slices.Clone(c.Nodes), func(n Report) bool {
			has, _ := n.has(r.Name)
			return has || !n.Running
		})
		if len(open) == 0 || !r.IsConditional {
			continue
		}

		command := "csm cluster secure " + resource.Last(c.Name)
		if r.Name != nodeconfig.NodesOnly { // every run has that stage
			command += " --add " + r.Name
		}

		d := OpenDoor{r.Name, open[0].id() + " " + r.Loss, cmp.Or(c.Obstacle(r.Name), "run `"+command+"`")}
		if open[0].reported(r.Name) == nil {
			d.Message = "CSM cannot tell whether " + d.Message
		}
		if len(open) > 1 {
			d.Message += fmt.Sprintf(" (%d of %d nodes)", len(open), len(c.Nodes))
		}
		if clients := c.JMXClients(); r.Name == nodeconfig.JMXClosed && len(clients) > 0 {
			d.Remedy = "give JMX a login with `--add jmx-login`, because " + strings.Join(clients, ", ") + " used it; to cut that off, " + d.Remedy
		}
		out = append(out, d)
	}
	return append(out, c.openPorts()...)
}

func (c Cluster) keyExchanges() []KeyExchange {
	out := []KeyExchange{}
	for _, n := range c.Nodes {
		x := KeyExchange{Node: n.Name}
		if n.Connected && n.Running {
			x.Internode, x.CQL = n.Facts.GetDoors().GetInternodeGroup(), n.Facts.GetDoors().GetCqlGroup()
		}
		out = append(out, x)
	}
	return out
}
