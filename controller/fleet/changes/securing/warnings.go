package securing

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/hostnames"
	"github.com/cassandra-security-manager/csm/controller/fleet/protection"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/cassandra/release"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/few"
)

// advice is what a person should decide before the start, and the side effects that need no decision. Each text stands once.
type advice struct{ warnings, notes []string }

func (a *advice) warn(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(a.warnings, text) {
		a.warnings = append(a.warnings, text)
	}
}

func (a *advice) note(text string) {
	if !slices.Contains(a.notes, text) {
		a.notes = append(a.notes, text)
	}
}

// advise returns the advice for a plan of the goal Secure.
func (d *draft) advise(p MigrationPlan) advice {
	a := advice{warnings: append([]string{}, p.Outages...)}
	a.warnings = append(a.warnings, p.ClosedPaths...)
	for i := range stages {
		if x := &stages[i]; x.warn != nil && d.adds(x) {
			x.warn(d, &a)
		}
	}

	for _, m := range d.members {
		d.warnOfNode(m, &a)
	}
	d.adviseOnRoles(&a)
	d.adviseOnTools(&a)
	if blind := blindNodes(d.facts, true); len(blind) > 0 && d.awaitsKeyspaces(d.facts) && !d.keepsLogins() {
		a.warn("the list of clients is incomplete until the agents have their login")
	} else if len(blind) > 0 && d.keepsLogins() {
		a.warn("the run will wait until the agents can list the clients, and CSM cannot create their login on this ring: %s", blind[0].Cause.Message())
	} else if len(blind) > 0 {
		a.warn("the list of clients is incomplete: %s", blind[0].Cause.Message())
	}

	for _, open := range d.cluster.OpenDoors() {
		getsLogin := open.Name == nodeconfig.JMXClosed && d.hasJMXLogin()
		if !slices.Contains(d.Spec.OptionalStages, open.Name) && !getsLogin {
			a.warn("stays open: %s; %s", open.Message, open.Remedy)
		}
	}
	if d.Spec.WholeRacks {
		a.warn("while a whole rack restarts, the others carry its load: half as much again with three racks. " +
			"A client whose contact points are all in that rack cannot start")
	}
	if p.editsScript() {
		d.adviseOnScript(&a)
	}

	if d.roles == nil && len(d.Spec.Seen) > 0 {
		a.warn("CSM cannot read the roles now, so it relies on the agents' last attempts to log in")
	}
	if why := d.whyEndpointsLeftOut(); why != "" {
		a.warn("the stage endpoints is left out: %s", why)
	}
	return a
}

func (d *draft) warnOfNode(m *member, a *advice) {
	facts, name := d.node(m.node).Migration, resource.Last(m.node)
	isLostAuditLog := func(p *agentv1.ProtectionProof) bool {
		return p.Name == nodeconfig.AuditLogOn && p.Result == agentv1.ProtectionResult_PROTECTION_RESULT_LOST
	}

	if m.Weakened {
		for _, o := range facts.GetDoors().GetOverrides() {
			a.warn("on %s, %s", name, o.Change)
		}
	} else if slices.ContainsFunc(facts.GetProofs().GetProofs(), isLostAuditLog) {
		a.warn("nodetool has turned off or filtered the audit log of %s; run `nodetool enableauditlog` there", name)
	}
}

// packageFolder holds the configuration of Apache's deb and rpm packages. The agent does not report who owns a file.
const packageFolder = "/etc/cassandra/"

func (d *draft) adviseOnScript(a *advice) {
	repair := "`csm protection repair " + resource.Last(d.Spec.Cluster) + "`"
	mayBePackaged := func(n hostnames.Host) bool {
		return n.Instance.ConfigPath == "" || strings.HasPrefix(n.Instance.ConfigPath, packageFolder)
	}

	if !slices.ContainsFunc(d.reported, mayBePackaged) {
		a.note("CSM appends to cassandra-env.sh; if you replace that script, run " + repair)
		return
	}
	a.warn("CSM appends to cassandra-env.sh, so a package upgrade keeps the old script, and a new Cassandra may not start with it. "+
		"At each upgrade install the package's script, then run %s (docs/guides/doors.md#upgrade-the-cassandra-package)", repair)
}

func (p MigrationPlan) editsScript() bool {
	isInScript := func(c nodeconfig.KeyChange) bool { return c.Section == nodeconfig.EnvFile }
	edits := func(n PlannedNode) bool { return !n.Pod && slices.ContainsFunc(n.Changes, isInScript) }
	return slices.ContainsFunc(p.Passes, func(pass PlannedPass) bool { return slices.ContainsFunc(pass.Nodes, edits) })
}

func (d *draft) warnOfCertificates(a *advice) {
	for _, m := range d.members {
		if m.Origin.Client.AcceptsTLS() {
			continue
		}

		if d.signer != "" {
			a.warn("the first restarts wait until %[1]s has signed for the CQL ports, and clients must trust its root; "+
				"after the start, `csm ca orders %[1]s` shows the requests", resource.Last(d.signer))
		}
	}
}

func (d *draft) warnOfLoaders(a *advice) {
	a.note("sstableloader will need a credential for the internode port (docs/guides/tools.md#sstableloader)")
}

func (d *draft) warnOfLogins(a *advice) {
	if !d.Secure.Alone && d.Secure.skips(StageReplication) {
		a.warn("unless system_auth is replicated in each data centre, each restart is an outage for some logins")
	}

	for _, m := range d.members {
		if !d.isInSmallDatacenter(m.node) && protection.LoginsNeedQuorum(m.Origin.AuthReads, d.node(m.node).Version) {
			a.warn("logins need two of three replicas, so two nodes down can be an outage even at ONE (docs/guides/secure.md#small-data-centres)")
		}
	}
	d.warnOfLostSuperuser(a)
}

func (d *draft) warnOfPermissions(a *advice) {
	for _, n := range d.nodes {
		v, known := release.Parse(n.Version)
		isOld := v.Before(release.Release{Major: 4, Minor: 1, Patch: 8}) || v.Major == 5 && v.Before(release.Release{Major: 5, Patch: 3})
		if known && isOld {
			a.warn("on Cassandra %s a role with access to all keyspaces can make itself a superuser (CVE-2025-23015); upgrade it", n.Version)
		}
	}
	d.noteLostRights(a)
}

func (d *draft) warnOfRetirement(a *advice) {
	if d.Secure.RetiresAgain {
		a.warn("the role cassandra is retired again at once: any client that uses it loses its access")
	} else {
		d.warnOfLostSuperuser(a)
	}
}

func (d *draft) warnOfLostSuperuser(a *advice) {
	if d.warnOfFindings("guardrails", a) {
		a.warn("clients stop being superusers, so these guardrails begin to refuse their statements; see docs/guides/secure.md#guardrails-and-permissions")
	}
	d.noteLostRights(a)
}

func (d *draft) noteLostRights(a *advice) {
	a.note("applications need a grant to change functions or roles, and to read system tables that drivers do not read; " +
		"only superusers change triggers")
}

func (d *draft) warnOfAudit(a *advice) {
	if d.warnOfFindings("audit-retention", a) {
		return
	}

	a.note("Cassandra keeps its audit log for about 204 days")
}

func (d *draft) warnOfJMX(a *advice) {
	if d.hasJMXLogin() {
		return
	}
	if !slices.ContainsFunc(d.cluster.OpenDoors(), func(open protection.OpenDoor) bool { return open.Name == nodeconfig.JMXClosed }) {
		return
	}

	users := "CSM has seen none, but misses short connections"
	if clients := d.cluster.JMXClients(); len(clients) > 0 {
		users = "CSM has seen " + strings.Join(clients, ", ")
	}
	a.warn("JMX becomes local, which cuts off remote tools such as Reaper (%s); tools on a node must use 127.0.0.1; "+
		"`--add jmx-login` keeps it remote with a login, and `--skip jmx` leaves it open", users)
}

// warnOfFindings adds each different message of a code once, with its nodes. It reports whether there is one.
func (d *draft) warnOfFindings(code string, a *advice) bool {
	lines := d.describeFindings(code)
	for _, line := range lines {
		a.warn("%s", line)
	}
	return len(lines) > 0
}

func (d *draft) describeFindings(code string) (lines []string) {
	names := map[string][]string{}
	for _, n := range d.reported {
		for _, f := range n.Instance.Findings {
			if f.Code == code {
				names[f.Message] = append(names[f.Message], resource.Last(n.Name))
			}
		}
	}

	for _, message := range slices.Sorted(maps.Keys(names)) {
		where := few.Join(names[message], 1)
		lines = append(lines, fmt.Sprintf("on %s, %s", where, message))
	}
	return lines
}
