package adoptcli

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/fleet/fleetcli"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
	"github.com/cassandra-security-manager/csm/shared/text/few"
)

// shownItems is how many items of a list a message names.
const shownItems = 8

// raiseMode is what an operator runs on a node. No controller can do it.
const raiseMode = "csm-agent mode manage"

// plan is what adopt would do from the present state on.
type plan struct {
	Cluster   string `json:"cluster"`
	Authority string `json:"authority"`
	// CQLCA is the ID of the CA outside CSM that signs for the CQL ports.
	CQLCA    string `json:"cqlCa,omitempty"`
	Nodes    int    `json:"nodes"`
	Takeover bool   `json:"takeover"`
	// Steps is empty if the ring is managed.
	Steps []step `json:"steps"`
	// Names has one line for each node whose certificates get more names.
	Names    []string `json:"names,omitempty"`
	Clients  []string `json:"clients,omitempty"`
	Risks    []reason `json:"risks,omitempty"`
	Blockers []reason `json:"blockers,omitempty"`
	Hash     string   `json:"hash"`

	change cli.Change
	impact api.PlanImpact
	// affectsClients is true if a CQL port gets another certificate. hasCanary is true if the take-over waits for clients after one node.
	affectsClients, hasCanary, hasUnseenClients bool
}

type step struct {
	Text string `json:"text"`
	// ByOperator marks a step that adopt waits for and cannot do.
	ByOperator bool `json:"byOperator,omitempty"`
}

func impactOf(r ring) api.PlanImpact {
	out := api.PlanImpact{Restarts: "none", Time: "one node at a time, until each is proved", Outage: "none", Clients: "no known client must change"}
	if !r.takeover() {
		return out
	}

	if r.affectsClients() {
		out.Clients = "each one that verifies the nodes must first trust the CA " + cmp.Or(r.CQLCA, resource.Last(r.Cluster.Authority))
	}
	if n := len(restarts(r)); n > 0 {
		out.Restarts, out.Outage = fmt.Sprintf("%d, by you, one node at a time", n), "unknown, because CSM has not read the keyspaces"
		if rotation := r.Plan.Impact; rotation != nil {
			out.Outage = cmp.Or(rotation.RestartOutage, out.Outage)
		}
	}
	if rotation := r.Plan.Impact; rotation != nil && rotation.Disrupts {
		out.Outage = rotation.Outage
	}
	return out
}

func makePlan(r ring) plan {
	p := plan{Cluster: r.Cluster.Name, Authority: r.Cluster.Authority, CQLCA: r.CQLCA, Nodes: len(r.Nodes), Takeover: r.takeover(),
		Names: fleetcli.DescribeKeptNames(keptNames(r)), Risks: r.qualify(risks(r)), Blockers: r.qualify(blockers(r)), Steps: []step{},
		change: cli.Change{Verb: "adopt", Name: r.Cluster.Name, Etag: consent(r), Grave: true}}
	p.Hash, p.impact = p.change.Hash(), impactOf(r)
	p.change.Impact = new(p.impact)
	add := func(byOperator bool, format string, args ...any) {
		p.Steps = append(p.Steps, step{fmt.Sprintf(format, args...), byOperator})
	}
	ca := resource.Last(p.Authority)
	if len(p.Names) > 0 {
		add(false, "Keep the names that the nodes have or need today.")
	}
	if who := nodeList(r, func(n api.Node) bool { return n.Agent.Mode != "manage" }); who != "" {
		add(true, "When this command asks for it, run `%s` on %s.", raiseMode, who)
	}
	if p.Takeover {
		if r.Cluster.OnboardTime.IsZero() || nodeList(r, lacksTrust) != "" {
			add(false, "Add the CA %s to each truststore, one node at a time. The present trust anchors stay.", ca)
		}
		if len(restarts(r)) > 0 {
			add(true, "When this command asks for it, restart Cassandra, one node at a time.")
		}
		if r.CQLCA != "" {
			add(false, "Wait until %[1]s has signed for each CQL port. `csm ca orders %[1]s` shows the requests.", r.CQLCA)
		}
		add(false, "Replace the key and certificate of %s, reload, and prove each port. A node that fails is rolled back.",
			nodeList(r, func(n api.Node) bool { return hasStore(n, isForeign) }))

		p.affectsClients, p.hasCanary, p.hasUnseenClients = r.affectsClients(), r.hasCanary(), r.hasUnseenClients()
		if p.hasCanary && p.hasUnseenClients {
			add(true, "After the first node, check that your applications reach it. Then run `%s` in another terminal.",
				health.NewCommand(p.Cluster, "csm rotation resume --except unseen --reason ...").Line)
		} else if p.hasCanary {
			add(true, "If it waits for clients after the first node, let them reconnect. `%s` shows how to skip one.",
				health.NewCommand(p.Cluster, "csm rotation explain").Line)
		}
		for _, c := range r.Plan.Clients {
			p.Clients = append(p.Clients, c.Detail)
		}
		return p
	}
	if who := nodeList(r, func(n api.Node) bool { return hasStore(n, isAbsent) }); who != "" {
		add(false, "Create a key on %s, and write the stores with a certificate of the CA %s.", who, ca)
		if r.CQLCA != "" {
			add(false, "Give each CQL port a certificate of %[1]s instead. `csm ca orders %[1]s` shows the requests.", r.CQLCA)
		}
	}
	if who := nodeList(r, func(n api.Node) bool { return !n.Instance.Running && lacksProof(n) }); who != "" {
		add(true, "When this command asks for it, start Cassandra on %s.", who)
	}
	if nodeList(r, lacksProof) != "" {
		add(false, "Prove each certificate with a handshake on each port.")
	}
	return p
}

// qualify adds the cluster to the commands of remedies, because the reader's context may have another one.
func (r ring) qualify(reasons []reason) []reason {
	for i, x := range reasons {
		reasons[i].Remedy = health.Qualify(r.Cluster.Name, x.Remedy)
	}
	return reasons
}

// needsConsent reports whether adopt itself changes anything. Otherwise it only shows what the agents do.
func (p plan) needsConsent() bool { return p.Takeover || len(p.Names) > 0 }

// consent is what the operator agrees to: which hosts get which names from which CA.
// Progress is left out, so the same --plan resumes an interrupted run.
func consent(r ring) string {
	lines := []string{r.Cluster.UID, r.Cluster.Authority, fmt.Sprint(r.takeover())}
	if r.CQLCA != "" {
		lines = append(lines, r.CQLCA)
	}
	for i, names := range keptNames(r) {
		lines = append(lines, fmt.Sprintln(names.Node, r.Nodes[i].Incarnation, names.All))
	}
	return strings.Join(lines, "\n")
}

// nodeList names the chosen nodes, or is empty.
func nodeList(r ring, choose func(api.Node) bool) string {
	var names []string
	for _, n := range r.Nodes {
		if choose(n) {
			names = append(names, resource.Last(n.Name))
		}
	}
	return few.Join(names, shownItems)
}

// text is the plan for people. csm turns the words of a command into one that works in the caller's shell.
func (p plan) text(csm func(words string) string) string {
	var b strings.Builder
	line := func(format string, args ...any) { b.WriteString(term.OneLine(fmt.Sprintf(format, args...)) + "\n") }
	id := cli.Short(p.Cluster)
	if len(p.Blockers) > 0 {
		line("%s cannot be adopted yet.", id)
		writeReasons(line, "blocker", p.Blockers)
		return b.String()
	}
	line("Plan for %s (nodes: %d)", id, p.Nodes)
	b.WriteString(cli.ImpactLines(&p.impact))
	writeReasons(line, "risk", p.Risks)

	for i, s := range p.Steps {
		who := "CSM:"
		if s.ByOperator {
			who = "You:"
		}
		line("  %d. %s %s", i+1, who, s.Text)
		if i == 0 {
			for _, names := range p.Names {
				line("          %s", names)
			}
		}
	}
	if p.Takeover {
		line("")
		p.warnOfClients(line, csm)
		line("Each agent saves the keystore that it replaces, so you can go back with `%s`.", csm("rotation rollback -c "+id+" --reason ..."))
	}
	line("Other findings: %s", csm("cluster readiness "+id))
	return b.String()
}

func writeReasons(line func(string, ...any), label string, all []reason) {
	for _, x := range group(all) {
		line("%-8s %s  [%s]", label+":", x.sentence(), x.Code)
		if x.Remedy != "" {
			line("  do:    %s", x.Remedy)
		}
	}
}

// group merges reasons that differ only in their node.
func group(all []reason) (out []reason) {
	nodes := map[reason][]string{}
	for _, x := range all {
		name := x.Node
		if x.Node = ""; nodes[x] == nil {
			out = append(out, x)
		}
		nodes[x] = append(nodes[x], name)
	}
	for i, x := range out {
		out[i].Node = few.Join(slices.Compact(nodes[x]), shownItems)
	}
	return out
}

func (x reason) sentence() string {
	if x.Node == "" {
		return x.Message
	}
	return x.Node + ": " + x.Message
}
