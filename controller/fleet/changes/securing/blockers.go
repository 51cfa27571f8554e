package securing

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/hostnames"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/cassandra/release"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// safeLoginsRelease is the first release in which a role cannot map its certificate to a superuser (CVE-2026-27314).
var safeLoginsRelease = release.Release{Major: 5, Patch: 7}

// startBlockers returns why a migration cannot start.
func (d *draft) startBlockers() []Reason {
	if len(d.nodes) == 0 {
		return []Reason{{Code: "no-nodes", Cause: cause.Cause{Code: cause.NoNodes}}}
	}

	out := slices.Clone(d.withoutAgent)
	for _, m := range d.members {
		n := d.node(m.node)
		if d.isDown(m.node) && canCatchUp(n) {
			continue
		}
		if why := unfitReasons(n); why != nil {
			if d.missing[m.node] == agentAway && canCatchUp(n) {
				why[0].Cause.Case = cause.MayBeDown
			}
			out = append(out, why...)
		} else if why := d.weakeningReasons(d.facts, m); why != nil {
			out = append(out, why...)
		} else if why := whyUnsuited(d.Spec, n, m.Weakened); why != nil {
			out = append(out, rollout.NodeReason("node-problem", m.node, *why))
		}
	}
	if why := d.foreseeRacks(d.facts).whyNarrow; d.Spec.ByRack && why != "" {
		out = append(out, Reason{Code: "rack-unsafe", Cause: d.whyNoRacks(why)})
	}

	if len(out) > 0 || d.Secure == nil {
		return out
	}
	for _, m := range d.members {
		if code, why := d.whyNoStages(m); code != "" {
			out = append(out, rollout.NodeReason(code, m.node, why))
		}
	}
	return out
}

// whyNoRacks tells racks that are unsafe from keyspaces that no agent has read.
func (d *draft) whyNoRacks(detail string) cause.Cause {
	why := cause.Cause{Code: cause.RackUnsafe, Detail: detail}

	switch {
	case !d.topology.LacksKeyspaces(), !d.topology.HasThreeRacks(storeupdate.Placed(d.nodes)):
	case !d.hasLogins:
		why.Case = cause.KeyspacesUnread
	case d.Secure != nil && d.needsRelays():
		why.Case, why.Advice = cause.AgentsNeedRelay, cmp.Or(d.whyNoRelays(d.facts), "remove cql.off from each agent.yaml")
	default:
		why.Case = cause.AgentsNeedLogin
	}
	return why
}

// canCatchUp reports whether the agent of a node that is down has reported a file that it can take through the passes.
// A process with other settings, such as one that drains for a restart, would halt the run as a change from outside.
func canCatchUp(n *storeupdate.NodeStatus) bool {
	file, running := fileSettings(n), runningSettings(n)
	if file == nil || running != nil && !nodeconfig.Same(file, running) {
		return false
	}
	return n.Agent == fleetdb.Active && n.Mode == "manage" && n.Migration.Problem == ""
}

// whyUnsuited says why a healthy node cannot start towards the goal. It returns nil if it can.
func whyUnsuited(s Spec, n *storeupdate.NodeStatus, weakened bool) *cause.Cause {
	version, known := release.Parse(n.Version)
	switch file := fileSettings(n); {
	case n.Version == "" && runningSettings(n) == nil:
		return &cause.Cause{Code: cause.ProcessUnseen}
	case s.Goal == Restart || weakened:
	case !nodeconfig.Same(file, runningSettings(n)):
		return &cause.Cause{Code: cause.EditedSinceStart}
	case s.Goal != Logins || file.Authenticator == nodeconfig.Certificates:
	case !known || version.Before(safeLoginsRelease):
		return &cause.Cause{Code: cause.TooOldForLogins, Name: safeLoginsRelease.String()}
	case file.Authenticator != nodeconfig.Passwords:
		return &cause.Cause{Code: cause.NeedsPasswords, Name: nodeconfig.Passwords}
	}
	return nil
}

// whyNoStages says why a healthy node cannot go through the chosen stages. code is empty if it can.
func (d *draft) whyNoStages(m *member) (code string, _ cause.Cause) {
	n, roleStages := d.node(m.node), d.roleStages()
	skip := strings.Join(roleStages, ",")
	version, known := release.Parse(n.Version)
	needsOurs := !slices.Contains(d.Spec.Skip, StageCertificates) && (len(d.required) == 0 || d.changesSettings())

	switch file := fileSettings(n); {
	case !file.Access.Known():
		return "agent", cause.Cause{Code: cause.AuthorizerUnreported}
	case !m.Weakened && !d.isDown(m.node) && !runningSettings(n).Access.Known():
		return "node-problem", cause.Cause{Code: cause.AuthorizerUnknown}
	case servesOtherCA(*n) && needsOurs:
		return "not-adopted", cause.Cause{Code: cause.NotAdopted}
	case len(roleStages) == 0:
	case file.HasLogins() && file.Authenticator != nodeconfig.Passwords:
		return "other-authenticator", cause.Cause{Code: cause.OtherAuthenticator, Name: file.Authenticator, Others: skip}
	case known && version.Before(release.Release{Major: 4, Minor: 1}):
		return "node-problem", cause.Cause{Code: cause.TooOldForRoles, Others: skip}
	}
	return "", cause.Cause{}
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
		out = append(out, rollout.NodeReason("agent", node, cause.Cause{Code: cause.NotSinceBackup}))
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
			out = append(out, rollout.NodeReason("names-required", n.Name, cause.Cause{Code: cause.LacksAddresses, Detail: addresses, Advice: command}))
		}

		out = slices.Concat(out, findings(n, "migration-blocker"), findings(n, "address-changes"))
		if !d.cluster.Declared.Requires(nodeconfig.ClientTLS) { // the last pass removes the option, and no gate waits for that port's clients
			out = append(out, findings(n, "native-port-ssl")...)
		}
	}
	return slices.Concat(out, d.missingHostNames(), keyConflicts(d.reported))
}

// newerProtocolOnly blocks securing, in which agents and controllers query the ring with version 4 of the protocol.
func (d *draft) newerProtocolOnly() (out []Reason) {
	for _, n := range d.reported {
		if d.Spec.Goal == Secure && len(findings(n, "cql-newer-only")) > 0 {
			out = append(out, rollout.NodeReason("node-problem", n.Name, cause.Cause{Code: cause.NewerProtocolOnly}))
		}
	}
	return out
}

// sharedStore refuses a run that gives both ports one keystore, if another CA must sign for the CQL port.
func (d *draft) sharedStore() []Reason {
	if d.signer == "" || slices.Contains(d.Spec.OptionalStages, nodeconfig.NodesOnly) || !slices.ContainsFunc(d.nodes, isPlaintext) {
		return nil
	}

	return []Reason{{Code: "cql-store-shared", Cause: cause.Cause{Code: cause.PortsShareStore, Name: resource.Last(d.signer)}}}
}

func isPlaintext(n storeupdate.NodeStatus) bool {
	s := fileSettings(&n)
	return s != nil && !s.Internode.AcceptsTLS() && !s.Client.AcceptsTLS()
}

// findings returns as blockers the node's findings with this code, unless the plan names a problem of the node already.
func findings(n hostnames.Host, code string) (out []Reason) {
	for _, f := range n.Instance.Findings {
		if f.Code == code && n.Instance.Migration.GetProblem() == "" {
			out = append(out, rollout.NodeReason("node-problem", n.Name, cause.Cause{Code: cause.NodeProblem, Detail: f.Message, Advice: f.Remedy}))
		}
	}
	return out
}

// keyConflicts names the nodes that will dial with RSA-only suites, if another node gets an elliptic-curve key.
func keyConflicts(nodes []hostnames.Host) (out []Reason) {
	getsRSA := func(f *agentv1.Finding) bool { return f.Code == "rsa-only-suites" && f.Store != "client" }
	other := slices.IndexFunc(nodes, func(n hostnames.Host) bool {
		return n.Instance.Internode != nil && !n.Instance.Internode.RsaOnly && !slices.ContainsFunc(n.Instance.Findings, getsRSA)
	})
	for _, n := range nodes {
		if other >= 0 && n.Instance.Internode.GetRsaOnly() && n.Instance.Internode.Mode != "all" {
			out = append(out, rollout.NodeReason("peer-needs-rsa", n.Name, cause.Cause{Code: cause.PeerNeedsRSA, Others: resource.Last(nodes[other].Name)}))
		}
	}
	return out
}
