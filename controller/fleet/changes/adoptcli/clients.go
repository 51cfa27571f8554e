package adoptcli

import (
	"cmp"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

func servesForeignCQL(n api.Node) bool {
	return hasStore(n, func(s api.Store) bool { return isForeign(s) && resource.Last(s.Name) != "internode" })
}

// affectsClients reports whether the take-over replaces a certificate that clients see.
func (r ring) affectsClients() bool { return slices.ContainsFunc(r.Nodes, servesForeignCQL) }

// hasCanary reports whether the take-over stops after one CQL port until that node's clients have reconnected.
func (r ring) hasCanary() bool {
	others := slices.DeleteFunc(slices.Clone(r.Nodes), func(n api.Node) bool { return !servesForeignCQL(n) })
	return len(others) > 1 && slices.ContainsFunc(r.Plan.Clients, func(c api.PlanClient) bool { return c.Seen })
}

// hasUnseenClients reports whether an agent cannot list its clients, as on a ring with logins. Only a person then ends the wait.
func (r ring) hasUnseenClients() bool {
	return slices.ContainsFunc(r.Plan.Clients, func(c api.PlanClient) bool { return c.Name == "unseen" })
}

// warnOfClients says which clients fail, what they need, and how long the operator has. No client can pin the next certificate,
// because its key is made during the install.
func (p plan) warnOfClients(line func(string, ...any), csm func(words string) string) {
	if !p.affectsClients {
		return
	}

	ca := cmp.Or(p.CQLCA, resource.Last(p.Authority))
	line("Before you go on: a client that verifies the nodes must also trust the CA %s, or its next connection fails.", ca)
	line("That includes each client that pins a node's certificate, or trusts only a self-signed one. Renewals change the certificates, so pin none.")
	line("Give the clients this file now. They must keep what they trust today until the adoption has ended:")
	line("  %s", csm("ca export "+ca+" --out "+cmp.Or(p.CQLCA, "csm")+"-root.pem"))

	for _, c := range p.Clients {
		line("  client: %s", c)
	}
	if len(p.Clients) == 0 {
		line("The agents have seen no TLS client in the last day. They can miss a short connection.")
	}

	switch {
	case !p.hasCanary:
		line("No certificate changes until you confirm. After that, CSM does not wait for you to change a client.")
	case p.hasUnseenClients:
		line("No certificate changes until you confirm. Then one node changes, and the others wait for you, because CSM cannot see the clients.")
	default:
		line("No certificate changes until you confirm. Then one node changes, and the others wait until its clients have reconnected.")
	}
}
