package rights

import (
	"slices"
	"time"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/safety"
)

// openedBy gives the way in that each failed rule of package safety leaves.
var openedBy = []struct{ rule, port, holder string }{
	{"node-authentication", CQL, Certificates},
	{"node-internode-encrypted", Internode, Anyone},
	{"node-internode-authenticated", Internode, Anyone},
	{"node-internode-nodes-only", Internode, Certificates},
	{"node-jmx-protected", JMX, Anyone},
	{"node-ports-closed", OtherPort, Anyone},
}

// OpeningsOf returns the ways into a node that need no role. isComplete is false if the report does not cover every port.
func OpeningsOf(report *agentv1.InstanceFacts, now time.Time) (all []Opening, isComplete bool) {
	node := safety.OfNode(report, now)
	open := func(port, holder string) {
		if !slices.Contains(all, Opening{Port: port, Holder: AccessHolder{Kind: Anyone}}) {
			all = append(all, Opening{Port: port, Holder: AccessHolder{Kind: holder}})
		}
	}

	if node.LetsAnyoneIn() {
		open(CQL, Anyone)
	}

	isComplete = node.Observed
	for _, o := range openedBy {
		switch node.ResultOf(o.rule) {
		case safety.NotMet:
			open(o.port, o.holder)
		case safety.NotKnown:
			isComplete = false
		}
	}

	open(Internode, Nodes)
	if jmx := report.GetJmx(); !jmx.GetAuthenticated() && !jmx.GetClientAuth() {
		open(JMX, Hosts)
	}
	return all, isComplete
}
