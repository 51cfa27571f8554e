package rotation

import (
	"slices"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/ledger/lookup"
)

// servedHost returns the common name of a certificate of the kind that gateways have, or "".
func servedHost(l lookup.Living) string {
	if l.Template != "server" {
		return ""
	}
	return ledger.CommonNameOf(l.Subject)
}

// leaveOutGateways replaces the clients that are the cluster's gateways by a note, because a gateway follows the nodes to their new CA.
// The retire still waits for it. Call it after the hash is computed, which covers all clients.
func (p *RotationPlan) leaveOutGateways(hosts []string) {
	for _, host := range hosts {
		before := len(p.Clients)
		p.Clients = slices.DeleteFunc(p.Clients, func(c PlanClient) bool { return c.host == host })
		if len(p.Clients) < before {
			p.Notes = append(p.Notes, "the gateway at "+host+" gets a certificate of the new CA by itself, if it is running")
		}
	}
}
