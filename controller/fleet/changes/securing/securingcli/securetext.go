package securingcli

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/fleet/fleetcli"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/cassandra/podconfig"
	"github.com/cassandra-security-manager/csm/shared/host/shell"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
	"github.com/cassandra-security-manager/csm/shared/text/few"
)

// lines collects text for a terminal. Clients choose their own driver names, so each line is cleaned.
type lines struct{ strings.Builder }

func (l *lines) add(format string, args ...any) {
	l.WriteString(term.OneLine(fmt.Sprintf(format, args...)) + "\n")
}

func (x *securing) planText(p api.MigrationPlan) string {
	var out lines
	if len(p.Blockers) > 0 {
		for _, b := range p.Blockers {
			out.add("blocked: %s", strings.TrimSuffix(b.Message+"; "+b.Remedy, "; "))
		}
		if x.m.State == "aborted" {
			out.add("warning: %s was aborted, so a cassandra.yaml may name stores that do not exist. Such a node cannot start. "+
				"`%s` undoes the edits.", resource.Last(x.m.Name), commandFor(x.m, "rollback"))
		}
		return out.String()
	}

	out.add("Plan for %s", resource.Last(p.Cluster))
	out.WriteString(cli.ImpactLines(p.Impact))
	out.addSection("Decide before you start:", x.decisions(p))
	out.addSection("Details:", x.details(p))
	return out.String()
}

// maxNamed keeps the impact and the question on one screen.
const maxNamed = 5

// namedImpact returns the plan's impact, with the nodes that need the operator's hands and the clients that must change.
func namedImpact(p api.MigrationPlan) *api.PlanImpact {
	if p.Impact == nil {
		return nil
	}

	impact := *p.Impact
	if nodes := nodesByHand(p.Passes, func(n api.PlannedNode) bool { return !n.ManageYaml && len(n.Changes) > 0 }); len(nodes) > 0 {
		impact.Restarts += "; you edit " + few.Join(nodes, maxNamed)
	}
	if nodes := nodesByHand(p.Passes, func(n api.PlannedNode) bool { return !n.Hook && !n.NoRestart }); len(nodes) > 0 {
		impact.Restarts += "; you restart " + few.Join(nodes, maxNamed)
	}
	if addresses := changingClients(p); len(addresses) > 0 {
		impact.Clients += " (at " + few.Join(addresses, maxNamed) + "; the plan says how)"
	}
	return &impact
}

// nodesByHand leaves out pods, whose patches the plan explains.
func nodesByHand(passes []api.PlannedPass, needsHands func(api.PlannedNode) bool) []string {
	names := map[string]bool{}
	for _, pass := range passes {
		for _, n := range pass.Nodes {
			if !n.Pod && needsHands(n) {
				names[resource.Last(n.Node)] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(names))
}

func changingClients(p api.MigrationPlan) (addresses []string) {
	for _, c := range p.Secure.Clients {
		if len(c.Needs) > 0 && !slices.Contains(addresses, c.Address) {
			addresses = append(addresses, c.Address)
		}
	}
	return addresses
}

func (l *lines) addSection(title string, body *lines) {
	if body.Len() > 0 {
		l.WriteString("\n" + title + "\n" + body.String())
	}
}

func (x *securing) decisions(p api.MigrationPlan) *lines {
	var out lines
	for _, c := range p.Secure.Clients {
		if len(c.Needs) > 0 {
			out.add("  - %s (user %q, driver %q) must %s", c.Address, c.User, c.Driver, strings.Join(c.Needs, ", and "))
		}
	}
	if len(x.apps) == 0 && len(p.Secure.Clients) > 0 && stateOf(p.Secure.Stages, "logins") == "pending" {
		out.add("  - add `--app NAME` for each application, now or when you run this command again")
	}
	for _, role := range x.kept {
		out.add("  - %q keeps its present password, which any client could set", role)
	}
	x.warnOfFiles(&out, p.Secure.Stages)
	for _, text := range x.unmetFlags(p.Secure) {
		out.add("  - %s", text)
	}

	for _, w := range p.Secure.Warnings {
		if p.Impact == nil || !slices.Contains(p.Outages, w) {
			out.add("  - %s", w)
		}
	}
	return &out
}

func (x *securing) details(p api.MigrationPlan) *lines {
	var out lines
	x.addPasses(&out, p.Passes)
	addStages(&out, p.Secure.Stages)
	for _, added := range fleetcli.DescribeKeptNames(x.names) {
		out.add("%s", added)
	}

	created := slices.DeleteFunc(slices.Clone(x.apps), func(name string) bool {
		isPresent := slices.Contains(p.Secure.Roles, name) || slices.Contains(x.kept, name)
		return isPresent || !writesRoles(p.Secure.Stages) && len(p.Secure.Roles) == 0
	})
	for _, role := range slices.Concat(created, x.kept) {
		out.add("%s.", x.describeAccess(role, p.Secure.IsFirst))
	}
	if x.createsSuperuser(p.Secure.Stages, nil) {
		created = append([]string{x.newSuperuser + " (superuser)"}, created...)
	}
	if len(created) > 0 {
		out.add("New roles: %s. Their passwords go into %s.", strings.Join(created, ", "), x.file)
	}
	x.addFiles(&out, p.Secure)
	if x.m.Secure != nil && slices.ContainsFunc(x.m.Secure.Roles, func(role string) bool {
		return slices.Contains(created, role) || slices.Contains(created, role+" (superuser)")
	}) {
		out.add("%s created some of these roles before. If they still exist, give its file of passwords with `--passwords FILE`.", resource.Last(x.m.Name))
	}

	if slices.ContainsFunc(p.Passes, func(pass api.PlannedPass) bool { return pass.Number > 0 }) {
		out.add("Way back: `csm migration rollback -c %s --reason ...` undoes the passes. The roles stay as they are.", resource.Last(p.Cluster))
	}
	for _, note := range p.Secure.Notes {
		out.add("note: %s", note)
	}
	return &out
}

func (x *securing) addFiles(out *lines, plan *api.SecurePlan) {
	getsFile := func(role string) bool { return role != medusa || x.files.forMedusa }
	if !slices.ContainsFunc(x.apps, getsFile) {
		return
	}

	file := filepath.Join(filepath.Dir(x.file), resource.Last(x.cluster)+"-APP.zip")
	if x.files.lackLogins {
		out.add("Each application gets one file with its CA and certificate, %s. It gets no role, and logs in as it does now.", file)
	} else if writesRoles(plan.Stages) || len(plan.Roles) > 0 {
		out.add("Each application gets one file with its CA, certificate and login, %s.", file)
	}
}

func (x *securing) addPasses(out *lines, passes []api.PlannedPass) {
	for i, pass := range passes {
		out.add("Pass %d: %s (%s)", i+1, pass.Title, whoActs(pass))
		if pass.Number == 0 {
			addRestored(out, pass.Nodes)
		} else if x.DryRun {
			for _, c := range pass.Nodes[0].Changes {
				out.add("  %s: %s", resource.Last(pass.Nodes[0].Node), keyChange(c))
			}
		}
	}
}

// warnOfKeptStages corrects the belief that --skip undoes a stage.
func (x *securing) warnOfKeptStages(stages []api.SecureStage) {
	for _, name := range x.body.Skip {
		if stateOf(stages, name) == "done" {
			x.Say("warning: the cluster keeps the stage %s: --skip undoes nothing, but `csm migration rollback` undoes a run of CSM", name)
		}
	}
}

// addStages leaves out those that are done. In a repair, some nodes lack them until its pass has ended.
func addStages(out *lines, stages []api.SecureStage) {
	var pending lines
	var skipped []string
	width := 0
	for _, s := range stages {
		width = max(width, len(s.Name))
	}

	for _, s := range stages {
		switch s.State {
		case "pending":
			pending.add("  %-*s  %s", width, s.Name, s.Title)
		case "skipped":
			skipped = append(skipped, s.Name)
		}
	}

	if pending.Len() > 0 {
		out.WriteString("Stages:\n" + pending.String())
	}
	if len(skipped) > 0 {
		out.add("Left out: %s", strings.Join(skipped, ", "))
	}
}

// addRestored describes the weakened nodes. Those with the same changes share their lines.
func addRestored(out *lines, nodes []api.PlannedNode) {
	names := map[string][]string{}
	for _, n := range nodes {
		if len(n.Loads) > 0 {
			n.Changes = nil
		}
		names[nodeText(n)] = append(names[nodeText(n)], resource.Last(n.Node))
	}

	for _, text := range slices.Sorted(maps.Keys(names)) {
		for line := range strings.Lines("  " + strings.Join(names[text], ", ") + text) {
			out.add("%s", strings.TrimSuffix(line, "\n"))
		}
	}
}

// whoActs says how much of a pass is left to the operator.
func whoActs(pass api.PlannedPass) string {
	if !slices.ContainsFunc(pass.Nodes, func(n api.PlannedNode) bool { return !n.Pod }) {
		return "when this command asks, you apply " + podconfig.PatchFile(pass.Number, false) + ", and Kubernetes restarts the pods"
	}

	edits, restarts := 0, 0
	for _, n := range pass.Nodes {
		if !n.ManageYaml {
			edits++
		}
		if !n.Hook && !n.NoRestart {
			restarts++
		}
	}
	if edits == 0 && !slices.ContainsFunc(pass.Nodes, func(n api.PlannedNode) bool { return !n.NoRestart }) {
		return "the agents edit"
	}
	if edits+restarts == 0 {
		return "the agents edit and restart"
	}
	return fmt.Sprintf("when this command asks, you edit %d and restart %d of %d nodes", edits, restarts, len(pass.Nodes))
}

func (x *securing) resultText(proved []api.Protection, nodes []api.Node) string {
	var out lines
	var skipped []string
	id, result := resource.Last(x.cluster), x.m.Secure
	for _, s := range result.Stages {
		if s.State == "skipped" && !s.Optional {
			skipped = append(skipped, s.Name)
		}
	}

	switch {
	case len(skipped) > 0:
		out.add("%s has the stages that you chose. Left out: %s.", id, strings.Join(skipped, ", "))
	case slices.ContainsFunc(x.open, func(d api.OpenDoor) bool { return d.Name == nodeconfig.NodesOnly }):
		out.add("%s is not secured yet: its internode port, which asks for no login, is not limited to its nodes.", id)
	case slices.ContainsFunc(proved, func(p api.Protection) bool { return p.TestTime.IsZero() }):
		out.add("%s has the secured settings, but CSM could not try all protections.", id)
	case len(proved) == 0:
		out.add("%s was secured when %s ended. This command has not tried it again.", id, resource.Last(x.m.Name))
	case len(x.open) > 0:
		out.add("%s is secured, except for what is still open.", id)
	default:
		out.add("%s is secured.", id)
	}
	x.addProofs(&out, proved)

	var shown []string
	for _, d := range x.open {
		out.add("Still open: %s; %s", d.Message, d.Remedy)
		if d.Name == nodeconfig.NodesOnly {
			shown = append(shown, "internode-accepts-applications")
		}
	}
	for _, n := range nodes {
		for _, f := range n.Instance.Findings {
			if f.Severity == "info" || n.State == "revoked" || slices.Contains(shown, f.Code) {
				continue
			}

			shown = append(shown, f.Code)
			next := "csm node get " + resource.Short(n.Name)
			if f.Code == "no-endpoint-verification" {
				next = "csm cluster secure " + id + " --add endpoints"
			}
			out.add("Still open: %s (`%s`)", f.Message, next)
		}
	}
	if x.saved.Superuser != nil {
		for _, role := range result.Roles {
			if role != x.saved.Superuser.Role && !x.hasApp(role) {
				out.add("%s lacks the password of %q. To set a new one: %s", x.file, role,
					shell.Join("csm", "db", "change-passwords", "-c", id, "--role", role))
			}
		}
		if stateOf(result.Stages, "encryption") == "done" {
			words := []string{"csm", "db", "shell", "-c", id}
			if !x.hadSuperuser && stateOf(result.Stages, "csm-superuser") != "done" {
				words = append(words, "--passwords", x.file)
			}
			out.add("To open cqlsh: %s", shell.Join(x.withFlags(words, "context", "tenant")...))
		}
		out.add("Move the passwords in %s to a safe place. CSM has no copy.", x.file)
	}
	if len(proved) > 0 {
		out.add("CSM keeps trying these, and alerts your channels if one is lost. For Ansible or Puppet: csm protection export %s --out-dir vars", id)
	}
	if x.files.keepsLogins {
		out.add("Next, give an application its certificate: %s --app NAME", shell.Join(x.withFlags([]string{"csm", "cluster", "secure", id}, "context", "tenant", "skip")...))
	}
	if stateOf(result.Stages, "permissions") == "done" && !x.isUnconnected {
		out.add("To narrow each application to the rights that it uses: csm db observe -c %s --for 7d", id)
		out.add("Next, connect an application: csm db grant -c %s --app NAME --keyspace KEYSPACE", id)
	}
	return out.String()
}

// addProofs falls back to the attempts at the end of the migration.
func (x *securing) addProofs(out *lines, proved []api.Protection) {
	if len(proved) == 0 {
		for _, p := range x.m.Secure.Proofs {
			out.add("  every node refused %s (%s)", p.Title, x.Ago(p.Time))
		}
	}

	for _, p := range proved {
		if p.TestTime.IsZero() {
			out.add("  %s was not tried on %s", p.Name, p.Untested)
		} else {
			out.add("  every node %s (%s)", p.Proof, x.Ago(p.TestTime))
		}
	}
}
