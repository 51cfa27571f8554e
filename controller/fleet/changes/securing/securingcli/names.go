package securingcli

import (
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/fleetcli"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
)

// planNames finds the addresses and host names that the next certificates would lack, and removes the blockers that adding them
// resolves. The controller checks the names again at the start.
func (x *securing) planNames(p *api.MigrationPlan) error {
	isFirst := stateOf(p.Secure.Stages, "certificates") == "pending"
	if !isFirst && len(p.Secure.HostNames) == 0 {
		return nil
	}

	hostNames := map[string][]string{}
	for _, added := range p.Secure.HostNames {
		hostNames[added.Node] = added.DNS
	}

	nodes, _, _, err := cli.List(x.Session, op.ListNodes(x.cluster), 0)
	for _, n := range nodes {
		missing := api.HostNames{DNS: hostNames[n.Name]}
		if isFirst {
			missing.IPs = fleetcli.Addresses(n).IPs
		}

		names := fleetcli.KeepNames(n.Name, n.Names, missing)
		if n.State != "active" || len(names.Added) == 0 {
			continue
		}

		x.names = append(x.names, names)
		p.Blockers = slices.DeleteFunc(p.Blockers, func(b api.Reason) bool {
			isResolved := b.Code == "names-required" && isFirst || b.Code == "host-names-required" && len(missing.DNS) > 0
			return b.Node == n.Name && isResolved
		})
	}
	return err
}

// setNames also renews the certificates that the nodes have already, because Cassandra is about to verify the new names.
func (x *securing) setNames(p api.MigrationPlan) error {
	hasCertificates := stateOf(p.Secure.Stages, "certificates") != "pending"

	for _, n := range x.names {
		if err := n.Set(x.Session); err != nil {
			return err
		}
		if !hasCertificates {
			continue
		}
		if _, _, err := cli.Send(x.Session, op.RenewNode(n.Node, api.RenewBody{Reason: "it has new host names"})); err != nil {
			return err
		}
	}
	return nil
}

// change is what the operator confirms. Nodes report their own addresses, so the consent covers them.
func (x *securing) change(p api.MigrationPlan) cli.Change {
	c := cli.Change{Verb: "secure", Name: x.cluster, Etag: p.PlanHash, Impact: namedImpact(p)}
	for _, n := range x.names {
		c.Etag += fmt.Sprintln(n.Node, n.All)
	}
	return c
}
