package migration

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/fleet/hostnames"
	"github.com/cassandra-security-manager/csm/controller/fleet/move"
	"github.com/cassandra-security-manager/csm/controller/fleet/record"
	"github.com/cassandra-security-manager/csm/controller/fleet/ring"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/release"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/tlschange"
)

// safeLoginsRelease is the first release in which a role cannot map its certificate to a superuser (CVE-2026-27314).
var safeLoginsRelease = release.Release{Major: 5, Patch: 7}

func nodeBlocker(node, code, message, remedy string) Reason {
	return Reason{Code: code, Node: node, Message: resource.Last(node) + ": " + message, Remedy: remedy}
}

// startBlockers returns why a migration cannot start.
func (d *draft) startBlockers() []Reason {
	if len(d.nodes) == 0 {
		return []Reason{{Code: "no-nodes", Message: "no agent has joined the cluster", Remedy: "see `csm cluster join-command`"}}
	}

	out := slices.Clone(d.withoutAgent)
	for _, m := range d.members {
		n := d.node(m.node)
		if d.isDown(m.node) && canCatchUp(n) {
			continue
		}
		if why := unfitReasons(n); why != nil {
			if d.missing[m.node] == agentAway && canCatchUp(n) {
				why[0].Remedy = "if its Cassandra is down too, run `csm cluster health " + resource.Last(d.Spec.Cluster) +
					" --ask`, and plan again. Otherwise " + why[0].Remedy
			}
			out = append(out, why...)
		} else if why := d.weakeningReasons(d.facts, m); why != nil {
			out = append(out, why...)
		} else if message, remedy := whyUnsuited(d.Spec, n, m.Weakened); message != "" {
			out = append(out, nodeBlocker(m.node, "node-problem", message, remedy))
		}
	}
	if why := d.foreseeRacks(d.facts).whyNarrow; d.Spec.ByRack && why != "" {
		out = append(out, Reason{Code: "rack-unsafe", Message: "a rack cannot restart at once: " + why, Remedy: d.rackRemedy()})
	}

	if len(out) > 0 || d.Secure == nil {
		return out
	}
	for _, m := range d.members {
		if code, message, remedy := d.whyNoStages(m); code != "" {
			out = append(out, nodeBlocker(m.node, code, message, remedy))
		}
	}
	return out
}

// rackRemedy tells racks that are unsafe from keyspaces that no agent has read.
func (d *draft) rackRemedy() string {
	const leaveOut = "leave out --by-rack and --whole-racks"
	ask := "run `csm cluster health " + resource.Last(d.Spec.Cluster) + " --ask`"

	switch {
	case !d.picture.LacksKeyspaces(), !d.picture.HasThreeRacks(move.Placed(d.nodes)):
		return leaveOut + ". They need three racks, and NetworkTopologyStrategy for each keyspace with several replicas"
	case !d.hasLogins:
		return ask + " and correct what it names, or " + leaveOut
	case d.Secure != nil && d.needsRelays():
		remedy := cmp.Or(d.whyNoRelays(d.facts), "remove cql.off from each agent.yaml")
		return "the agents need a login for that. So that CSM gives them one first, " + remedy + "; or " + leaveOut
	}
	return "the agents need a login for that, from `csm cluster secure` or, with TLS, `csm db connect`; then " + ask + ". Or " + leaveOut
}

// canCatchUp reports whether the agent of a node that is down has reported a file that it can take through the passes.
// A process with other settings, such as one that drains for a restart, would halt the run as a change from outside.
func canCatchUp(n *move.Standing) bool {
	file, running := fileSettings(n), runningSettings(n)
	if file == nil || running != nil && !tlschange.Same(file, running) {
		return false
	}
	return n.Agent == record.Active && n.Mode == "manage" && n.Migration.Problem == ""
}

// whyUnsuited says why a healthy node cannot start towards the goal. message is empty if it can.
func whyUnsuited(s Spec, n *move.Standing, weakened bool) (message, remedy string) {
	version, known := release.Parse(n.Version)
	switch file := fileSettings(n); {
	case n.Version == "" && runningSettings(n) == nil:
		return "its agent cannot see the Cassandra process", "run the agent as Cassandra's user, in its process namespace"
	case s.Goal == Restart || weakened:
	case !tlschange.Same(file, runningSettings(n)):
		return "cassandra.yaml was changed after Cassandra started, so a restart may do more than the plan shows",
			"check the file, then restart the node; `csm migration plan --goal restart` does it for the ring"
	case s.Goal != Logins || file.Authenticator == tlschange.Certificates:
	case !known || version.Before(safeLoginsRelease):
		return "logins by certificate need Cassandra " + safeLoginsRelease.String() + " or later", "upgrade it, or use --goal mutual-tls"
	case file.Authenticator != tlschange.Passwords:
		return "logins by certificate start from " + tlschange.Passwords, "turn on passwords and create the roles first"
	}
	return "", ""
}

// whyNoStages says why a healthy node cannot go through the chosen stages. code is empty if it can.
func (d *draft) whyNoStages(m *member) (code, message, remedy string) {
	n, roleStages := d.node(m.node), d.roleStages()
	skip := "leave out the stages that write roles: --skip " + strings.Join(roleStages, ",")
	version, known := release.Parse(n.Version)
	needsOurs := !slices.Contains(d.Spec.Skip, StageCertificates) && (len(d.required) == 0 || d.changesSettings())

	switch file := fileSettings(n); {
	case !file.Access.Known():
		return "agent", "its agent has not reported the authorizer", "see `csm node get " + resource.Short(m.node) + "`"
	case !m.Weakened && !d.isDown(m.node) && !runningSettings(n).Access.Known():
		return "node-problem", "its running authorizer is unknown", "restart the node"
	case servesOtherCA(*n) && needsOurs:
		return "not-adopted", "it has a certificate of another CA", "run `csm cluster adopt " + resource.Last(d.Spec.Cluster) + "` first"
	case len(roleStages) == 0:
	case file.HasLogins() && file.Authenticator != tlschange.Passwords:
		return "other-authenticator", "CSM cannot write the roles of " + file.Authenticator, skip
	case known && version.Before(release.Release{Major: 4, Minor: 1}):
		return "node-problem", "CSM writes roles only on Cassandra 4.1 or later", "upgrade it, or " + skip
	}
	return "", "", ""
}

// unlistedClients holds the plan of the goal Secure while an agent has yet to list its clients for the first time.
func (d *draft) unlistedClients() []Reason {
	isUnlisted := func(l ring.Look) bool { return l.Time.IsZero() && d.node(l.Node) != nil }
	if d.Secure != nil && slices.ContainsFunc(d.clients().Looks, isUnlisted) {
		return []Reason{checkingReason}
	}
	return nil
}

// laterBlockers returns the blockers that would appear only after a pass. Apply does not use them: Start checks them before it
// proposes.
func (d *draft) laterBlockers() (out []Reason) {
	for _, node := range d.unseen { // their settings may have changed since the backup
		out = append(out, nodeBlocker(node, "agent", "its agent has not connected since the restore", "wait for it, or restart csm-agent on the node"))
	}
	if len(out) > 0 || d.isLive() {
		return out
	}
	if out = d.newerProtocolOnly(); len(out) > 0 || slices.Contains(d.Spec.Skip, StageCertificates) {
		return out
	}

	if d.Spec.Goal == Restart {
		for _, n := range d.reported {
			out = append(out, findings(n, "restart-fails")...)
		}
		return out
	}

	out = d.sharedStore()
	for _, n := range d.reported {
		if addresses, command := n.LackingAddresses(); addresses != "" {
			out = append(out, nodeBlocker(n.Name, "names-required", "its certificate would lack addresses from cassandra.yaml: "+addresses, "run `"+command+"`"))
		}

		out = slices.Concat(out, findings(n, "migration-blocker"), findings(n, "address-changes"))
		if !d.cluster.Declared.Requires(tlschange.ClientTLS) { // the last pass removes the option, and no gate waits for that port's clients
			out = append(out, findings(n, "native-port-ssl")...)
		}
	}
	return slices.Concat(out, d.missingHostNames(), keyConflicts(d.reported))
}

// newerProtocolOnly blocks securing, in which agents and controllers query the ring with version 4 of the protocol.
func (d *draft) newerProtocolOnly() (out []Reason) {
	for _, n := range d.reported {
		if d.Spec.Goal == Secure && len(findings(n, "cql-newer-only")) > 0 {
			out = append(out, nodeBlocker(n.Name, "node-problem", "it refuses version 4 of the CQL protocol, which CSM speaks",
				"set native_transport_allow_older_protocols: true in cassandra.yaml, and restart Cassandra"))
		}
	}
	return out
}

// sharedStore refuses a run that gives both ports one keystore, if another CA must sign for the CQL port.
func (d *draft) sharedStore() []Reason {
	if d.signer == "" || slices.Contains(d.Spec.Doors, tlschange.NodesOnly) || !slices.ContainsFunc(d.nodes, isPlaintext) {
		return nil
	}

	return []Reason{{Code: "cql-store-shared", Remedy: "run `csm cluster secure " + resource.Last(d.Spec.Cluster) + "` with the stage nodes-only",
		Message: "without the stage nodes-only both ports share a keystore, so clients would get certificates of CSM, not of " + resource.Last(d.signer)}}
}

func isPlaintext(n move.Standing) bool {
	s := fileSettings(&n)
	return s != nil && !s.Internode.AcceptsTLS() && !s.Client.AcceptsTLS()
}

// findings returns as blockers the node's findings with this code, unless the plan names a problem of the node already.
func findings(n hostnames.Node, code string) (out []Reason) {
	for _, f := range n.Instance.Findings {
		if f.Code == code && n.Instance.Migration.GetProblem() == "" {
			out = append(out, nodeBlocker(n.Name, "node-problem", f.Message, f.Remedy))
		}
	}
	return out
}

// keyConflicts names the nodes that will dial with RSA-only suites, if another node gets an elliptic-curve key.
func keyConflicts(nodes []hostnames.Node) (out []Reason) {
	getsRSA := func(f *agentv1.Finding) bool { return f.Code == "rsa-only-suites" && f.Store != "client" }
	other := slices.IndexFunc(nodes, func(n hostnames.Node) bool {
		return n.Instance.Internode != nil && !n.Instance.Internode.RsaOnly && !slices.ContainsFunc(n.Instance.Findings, getsRSA)
	})
	for _, n := range nodes {
		if other >= 0 && n.Instance.Internode.GetRsaOnly() && n.Instance.Internode.Mode != "all" {
			out = append(out, Reason{Code: "peer-needs-rsa", Node: n.Name,
				Message: fmt.Sprintf("encrypting the links would cut off %s: its cipher_suites need peers with RSA keys, "+
					"and %s gets an elliptic-curve key",
					resource.Last(n.Name), resource.Last(nodes[other].Name)),
				Remedy: "use the same cipher_suites in server_encryption_options on all nodes, or remove the option"})
		}
	}
	return out
}
