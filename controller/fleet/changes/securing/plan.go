package securing

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// MigrationPlan says what each pass changes on each node.
type MigrationPlan struct {
	Cluster string `json:"cluster"`
	Goal    string `json:"goal"`
	// Passes omits the passes that change nothing.
	Passes   []PlannedPass `json:"passes" doc:"empty if the ring has reached the goal"`
	Blockers []Reason      `json:"blockers,omitempty" doc:"the migration cannot start until these are corrected"`
	Outages  []string      `json:"outages,omitempty" doc:"which clients are not served while a node restarts; secure.warnings has them too"`
	Hash     string        `json:"planHash"`
	Secure   *SecurePlan   `json:"secure,omitempty" doc:"only for the goal secure"`

	ClosedPaths []string `json:"closedPaths,omitempty" doc:"network paths that the run needs, with the cause; secure.warnings has them too"`

	Impact *rollout.PlanImpact `json:"impact,omitempty"`
}

// PlannedPass is one rolling restart.
type PlannedPass struct {
	Number int           `json:"number"`
	Title  string        `json:"title"`
	Gates  []string      `json:"gates,omitempty" doc:"what must be proved before it begins"`
	Nodes  []PlannedNode `json:"nodes" doc:"in the order of their restarts"`
}

// PlannedNode is a node's part in a pass.
type PlannedNode struct {
	Node       string                 `json:"node"`
	ManageYAML bool                   `json:"manageYaml" doc:"the agent edits cassandra.yaml; otherwise the operator does"`
	Hook       bool                   `json:"hook" doc:"a hook restarts the node; otherwise the operator does"`
	Changes    []nodeconfig.KeyChange `json:"changes,omitempty"`
	Loads      []nodeconfig.KeyChange `json:"loads,omitempty" doc:"how the restart changes the running node; only for pass 0 and the goal restart"`
	Loses      []string               `json:"loses,omitempty" example:"logins" doc:"the protections that the restart turns off"`
	NoRestart  bool                   `json:"noRestart,omitempty" doc:"only the file changes"`
	Pod        bool                   `json:"pod,omitempty" doc:"the operator patches its manifest, and Kubernetes restarts it"`
	Undo       []nodeconfig.KeyChange `json:"undo,omitempty" doc:"the changes of the way back; only for a pod"`
}

// Plan builds a plan from this controller's state. While a migration runs, it returns that migration's plan.
func (m Migrations) Plan(ctx context.Context, s Spec) (MigrationPlan, error) {
	d, err := m.readDraft(ctx, s)
	if err != nil {
		return MigrationPlan{}, err
	}
	if err := d.tryCQLPorts(ctx, m.TryPorts); err != nil {
		return MigrationPlan{}, err
	}
	return d.plan(), nil
}

func (d *draft) plan() MigrationPlan {
	p := MigrationPlan{Cluster: d.Spec.Cluster, Goal: d.Spec.Goal, Passes: d.passes(), ClosedPaths: d.closedPaths()}
	p.Hash, p.Outages = d.hash(p.Passes), d.outages(d.facts, p)

	for i := range p.Passes {
		d.describePass(&p.Passes[i])
	}

	for _, b := range slices.Concat(d.blockers, d.unlistedClients(), d.laterBlockers()) {
		p.Blockers = append(p.Blockers, d.waitForNewPod(b))
	}
	p.Blockers = rollout.Worded(p.Cluster, p.Blockers)

	if d.Secure != nil {
		p.Secure = d.securePlan(p)
	}
	p.Impact = d.impact(d.facts, p)
	return p
}

// passes returns what the operator confirms: which node changes which keys, in which order. It has no words.
func (d *draft) passes() []PlannedPass {
	passes, waves := []PlannedPass{}, rollout.Waves(d.nodes)

	for number := d.firstPass(); number <= d.Spec.lastPass(); number++ {
		pass := PlannedPass{Number: number}
		for _, w := range waves {
			for _, x := range w.Nodes {
				if n, takesPart := d.planNode(d.node(x.Node), number); takesPart {
					pass.Nodes = append(pass.Nodes, n)
				}
			}
		}

		if len(pass.Nodes) > 0 {
			passes = append(passes, pass)
		}
	}
	return passes
}

// hash takes the passes before describePass has added their words.
func (d *draft) hash(passes []PlannedPass) string {
	covered := toJSON(d.Spec) + toJSON(passes)
	if d.isRelease13 {
		covered += toJSON(d.namedOutage(d.facts, passes))
	}
	return fmt.Sprintf("%x", sha256.Sum256([]byte(covered)))
}

func (d *draft) planNode(n *storeupdate.NodeStatus, pass int) (p PlannedNode, takesPart bool) {
	p = PlannedNode{Node: n.Node, ManageYAML: n.Migration.GetManageYaml(), Hook: n.Migration.GetHook()}

	switch m, file, running := d.member(n.Node), fileSettings(n), runningSettings(n); {
	case d.Spec.Goal == Restart:
		if file != nil && running != nil {
			p.Loads, p.Loses = nodeconfig.Differences(*running, *file), file.Lacks(d.cluster.Available(running.Protections()))
		}
		return p, true
	case m == nil || m.Origin == (settings{}):
		return p, false
	case pass == 0:
		return planRestoring(p, m, n), m.Weakened
	default:
		p.Changes = nodeconfig.Changes(*d.settingsAt(m, pass-1), *d.settingsAt(m, pass), pathsOf(n))
		return p, len(p.Changes) > 0
	}
}

// describePass adds what the hash does not cover: the words, and the keys that only some agents write.
func (d *draft) describePass(p *PlannedPass) {
	if p.Title, p.Gates = d.passTitle(p.Number), d.describeGates(p.Number); d.Spec.Goal == Restart {
		return
	}

	for i := range p.Nodes {
		planned := &p.Nodes[i]
		m, n := d.member(planned.Node), d.node(planned.Node)
		planned.Changes, planned.Pod = d.withDailyFiles(n, changesOn(n, planned.Changes)), d.isPod(n.Node)

		if planned.Pod && p.Number > 0 {
			planned.Undo = changesOn(n, nodeconfig.Changes(*d.settingsAt(m, p.Number), *d.settingsAt(m, p.Number-1), pathsOf(n)))
		}
	}
}

// describeGates says what must be proved before a pass begins.
func (d *draft) describeGates(pass int) (out []string) {
	forward := *d.run
	forward.Back = false
	s := forward.newStep(d.facts, beforePass, d.members, max(pass-1, 0), pass)

	if s.needsHandshakes() {
		out = append(out, "every node completes a mutual handshake with a neighbour")
	}
	if s.needsEncryptedLinks() {
		out = append(out, "every link between nodes is encrypted")
	}
	if s.impact.plaintext {
		out = append(out, fmt.Sprintf("no plaintext client is seen for %s", d.Spec.Quiet))
	}
	if s.impact.tls != "" {
		out = append(out, fmt.Sprintf("you have confirmed each TLS client seen in %s (%s)", d.Spec.Quiet, s.impact.tls))
	}
	return out
}

func (r *run) passTitle(pass int) string {
	switch {
	case r.Spec.Goal == Restart:
		return "restart"
	case r.Secure != nil && pass == nodeconfig.Require:
		return "enforce " + strings.Join(r.enforcedStages(), ", ")
	case r.movesToPeerCA(pass) && pass == nodeconfig.Accept:
		return "trust the nodes' own CA"
	case r.movesToPeerCA(pass):
		return "use the nodes' own CA"
	}
	return []string{"restore the required protections", "accept TLS", "encrypt links", "refuse plaintext", "log in by certificate"}[pass]
}

// movesToPeerCA reports whether a pass only takes a step towards the peer CA.
func (r *run) movesToPeerCA(pass int) bool {
	isStep := pass == nodeconfig.Accept || pass == nodeconfig.Encrypt
	return isStep && slices.Contains(r.Spec.OptionalStages, nodeconfig.NodesOnly) && r.Secure.Stepwise && !r.Secure.runs(StageCertificates)
}
