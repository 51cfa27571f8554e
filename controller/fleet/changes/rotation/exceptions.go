package rotation

import (
	"strings"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
)

// DescribeExceptions says what an operator gives up with these exceptions, for the plan that they confirm.
func DescribeExceptions(names []string) (effects []string) {
	var clients []string
	for _, name := range names {
		switch name {
		case exceptUnseen:
			effects = append(effects, "the check is given up for all clients that CSM cannot see, however many there are: "+
				"each one that does not trust the new CA loses access")
		case exceptSeen:
			effects = append(effects, "all unregistered clients may lose access, including those that CSM sees later")
		case exceptMore:
			effects = append(effects, "an unknown number of further applications with certificates of the outgoing CA may lose access")
		case exceptLinks:
			effects = append(effects, "internode connections that use previous certificates are not checked, and may fail when they reopen; "+
				"an emergency then closes none after the retire")
		case rollout.WaiveStreams:
			effects = append(effects, "nodes change while members stream, join, leave or move: a failed change can end that operation, "+
				"and so does an emergency when it closes old connections")
		case rollout.WaiveHealth:
			effects = append(effects, "nodes change although quorum reads fail or the ring's health is unknown: a failed change can cause an outage")
		case ExceptClosing:
			effects = append(effects, "CSM closes no internode connection: the retire waits for your rolling restart")
		default:
			clients = append(clients, name)
		}
	}

	if len(clients) > 0 {
		effects = append(effects, "these clients may lose access: "+strings.Join(clients, ", "))
	}
	return effects
}
