package safety

import (
	"slices"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/listener"
)

// portsClosed is the ID of the one rule for which an operator can accept exceptions.
const portsClosed = "node-ports-closed"

// portList holds the ports of a node that give control without a login, or that were not examined.
type portList struct {
	doubtful []*agentv1.Listener
	// isComplete means that the agent has listed all ports of the process.
	isComplete bool
}

func portsOf(i *agentv1.InstanceFacts) portList {
	facts := i.GetMigration().GetDoors().GetListeners()
	l := portList{isComplete: facts != nil && facts.Unseen == ""}

	for _, p := range facts.GetListeners() {
		r := listener.Result{Access: listener.Access(p.Access)}
		isHarmless := r.IsSettled() || r.Access == listener.ReadOnly
		if p.File == "" && !isHarmless {
			l.doubtful = append(l.doubtful, p)
		}
	}
	return l
}

func (l portList) hasOpen() (isOpen, known bool) {
	isOpen = slices.ContainsFunc(l.doubtful, func(p *agentv1.Listener) bool { return listener.Access(p.Access) == listener.Open })
	return isOpen, isOpen || l.isComplete && len(l.doubtful) == 0
}

// Accepting returns the node's results without the ports that an operator has accepted.
func (n Node) Accepting(isAccepted func(*agentv1.Listener) bool) Node {
	others := n.ports
	others.doubtful = nil
	for _, p := range n.ports.doubtful {
		if isAccepted(p) {
			n.accepted = append(n.accepted, p.Port)
		} else {
			others.doubtful = append(others.doubtful, p)
		}
	}
	if len(n.accepted) == 0 {
		return n
	}

	at := slices.IndexFunc(Rules, func(r *Rule) bool { return r.ID == portsClosed })
	facts := Facts{}
	if isOpen, known := others.hasOpen(); known {
		facts[Rules[at].Fact()] = isOpen
	}

	n.results = slices.Clone(n.results)
	n.results[at] = Rules[at].Apply(facts)
	return n
}
