package migration

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/move"
	"github.com/cassandra-security-manager/csm/controller/fleet/record"
	"github.com/cassandra-security-manager/csm/controller/fleet/rollout"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/release"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/tlschange"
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
	Node       string                `json:"node"`
	ManageYAML bool                  `json:"manageYaml" doc:"the agent edits cassandra.yaml; otherwise the operator does"`
	Hook       bool                  `json:"hook" doc:"a hook restarts the node; otherwise the operator does"`
	Changes    []tlschange.KeyChange `json:"changes,omitempty"`
	Loads      []tlschange.KeyChange `json:"loads,omitempty" doc:"how the restart changes the running node; only for pass 0 and the goal restart"`
	Loses      []string              `json:"loses,omitempty" example:"logins" doc:"the protections that the restart turns off"`
	NoRestart  bool                  `json:"noRestart,omitempty" doc:"only the file changes"`
	Pod        bool                  `json:"pod,omitempty" doc:"the operator patches its manifest, and Kubernetes restarts it"`
	Undo       []tlschange.KeyChange `json:"undo,omitempty" doc:"the changes of the way back; only for a pod"`
}

// safeLoginsRelease is the first release in which a role cannot map its certificate to a superuser (CVE-2026-27314).
var safeLoginsRelease = release.Release{Major: 5, Patch: 7}

// Plan builds a plan from this controller's state. While a migration runs, it returns that migration's plan.
func (m Migrations) Plan(ctx context.Context, s Spec) (MigrationPlan, error) {
	if err := m.checkUpgraded(s); err != nil {
		return MigrationPlan{}, err
	}
	s, roles, err := m.withSeenStages(ctx, s)
	if err != nil {
		return MigrationPlan{}, err
	}
	s, choice, err := m.withDoors(ctx, s)
	if err != nil {
		return MigrationPlan{}, err
	}

	return state.Read(ctx, m.Store, func(ctx context.Context, q state.Querier) (MigrationPlan, error) {
		r, p, err := planFromState(ctx, q, s, m.Clock.Now())
		if err == nil && r.Secure != nil {
			p.Secure, err = r.securePlan(ctx, q, &p, roles, m.Clock.Now())
		}
		if err != nil {
			return p, err
		}
		if p.Secure != nil {
			p.Secure.HostNames = choice.addedHostNames(s)
			p.Secure.Warnings = append(p.Secure.Warnings, choice.endpointsWarning(s)...)
		}

		if err := r.describePods(ctx, q, &p, m.Clock.Now()); err != nil {
			return p, err
		}

		later, err := laterBlockers(ctx, q, s)
		p.Blockers = append(p.Blockers, later...)
		p.nameCluster()
		p.Impact = r.impact(p)
		return p, err
	})
}

// nameCluster makes the commands of a plan work in any context. It leaves the passes alone, because the hash covers them.
func (p *MigrationPlan) nameCluster() {
	for i, b := range p.Blockers {
		p.Blockers[i].Remedy = health.Qualify(p.Cluster, b.Remedy)
	}
}

func planFromState(ctx context.Context, q state.Querier, s Spec, now time.Time) (*run, MigrationPlan, error) {
	canSecure, err := state.InForce(ctx, q, schemaSecure)
	if err := cmp.Or(err, s.check(canSecure)); err != nil {
		return nil, MigrationPlan{}, err
	}
	if found, err := state.Found(q.QueryRowContext(ctx, `SELECT 1 FROM clusters WHERE name = ?`, s.Cluster).Scan(new(int))); err != nil {
		return nil, MigrationPlan{}, err
	} else if !found {
		return nil, MigrationPlan{}, record.NoCluster(s.Cluster)
	}
	f, err := readFactsWithoutClients(ctx, q, s, now)
	if err != nil {
		return nil, MigrationPlan{}, err
	}
	live, err := readRuns(ctx, q, `cluster = ? AND end_ms = 0`, s.Cluster)
	if err != nil {
		return nil, MigrationPlan{}, err
	}
	if len(live) > 0 {
		r := live[0]
		r.followMembership(f)
		return r, r.buildPlan(f, []Reason{{Code: "migration-runs", Remedy: "see `csm migration status`",
			Message: fmt.Sprintf("this is the plan of %s, which is %s", resource.Last(r.name), r.State)}}), nil
	}
	r := &run{Spec: s}
	for i := range f.nodes {
		m := &member{node: f.nodes[i].Node, Done: true}
		if settings := fileSettings(&f.nodes[i]); settings != nil {
			m.Origin = *settings
		}
		if s.Goal != Secure && (s.Goal != Restart || !f.keepsProtections) { // the other goals must store and decide what older controllers do
			m.Origin.Access, m.Origin.AuthReads = tlschange.Access{}, ""
		}
		r.members = append(r.members, m)
	}
	if s.Goal == Secure {
		r.markWeakened(f)
	}
	blockers := r.startBlockers(f)
	if s.Goal == Secure {
		r.chooseStages()
		r.planLocalLogins(f)
		if len(blockers) == 0 {
			blockers = r.secureBlockers(f)
		}
		if slices.Contains(f.required, tlschange.NoDefaultPassword) && r.Secure.runs(StageRetire) {
			earlier, err := endedRuns(ctx, q, s.Cluster)
			if err != nil {
				return nil, MigrationPlan{}, err
			}
			r.Secure.RetiresAgain = slices.ContainsFunc(earlier, func(x *run) bool {
				return x.State == Done && slices.Contains(x.promised(), tlschange.NoDefaultPassword)
			})
		}
	}
	return r, r.buildPlan(f, blockers), nil
}

// startBlockers returns why a migration cannot start.
func (r *run) startBlockers(f facts) []Reason {
	s := r.Spec
	if len(f.nodes) == 0 {
		return []Reason{{Code: "no-nodes", Message: "no agent has joined the cluster", Remedy: "see `csm cluster join-command`"}}
	}
	out := slices.Clone(f.withoutAgent)
	for i := range f.nodes {
		n := &f.nodes[i]
		if why := unfitReasons(n); why != nil {
			out = append(out, why...)
		} else if why := r.weakeningReasons(f, r.member(n.Node)); why != nil {
			out = append(out, why...)
		} else if message, remedy := whyUnsuited(s, n, r.member(n.Node).Weakened); message != "" {
			out = append(out, Reason{Code: "node-problem", Node: n.Node, Message: resource.Last(n.Node) + ": " + message, Remedy: remedy})
		}
	}
	if s.ByRack && f.whyNarrow != "" {
		out = append(out, Reason{Code: "rack-unsafe", Message: "a rack cannot restart at once: " + f.whyNarrow,
			Remedy: "leave out --by-rack"})
	}
	return out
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

func (r *run) buildPlan(f facts, blockers []Reason) MigrationPlan {
	p := MigrationPlan{Cluster: r.Spec.Cluster, Goal: r.Spec.Goal, Passes: []PlannedPass{}, Blockers: blockers}
	waves := rollout.Waves(f.nodes)
	for pass := r.firstPass(); pass <= r.Spec.lastPass(); pass++ {
		planned := PlannedPass{Number: pass, Title: r.passTitle(pass), Gates: r.describeGates(pass)}
		for _, w := range waves {
			for _, x := range w.Nodes {
				if n, takesPart := r.planNode(f, f.node(x.Node), pass); takesPart {
					planned.Nodes = append(planned.Nodes, n)
				}
			}
		}
		if len(planned.Nodes) > 0 {
			p.Passes = append(p.Passes, planned)
		}
	}
	sum := sha256.Sum256([]byte(toJSON(r.Spec) + toJSON(p.Passes)))
	p.Hash, p.Outages = hex.EncodeToString(sum[:]), r.outages(f, p)
	return p
}

func (r *run) planNode(f facts, n *move.Standing, pass int) (p PlannedNode, takesPart bool) {
	p = PlannedNode{Node: n.Node, ManageYAML: n.Migration.GetManageYaml(), Hook: n.Migration.GetHook()}
	m := r.member(n.Node)
	if file, running := fileSettings(n), runningSettings(n); r.Spec.Goal == Restart && f.keepsProtections && file != nil && running != nil {
		p.Loads, p.Loses = tlschange.Differences(*running, *file), file.Lacks(running.Protections())
	}
	if r.Spec.Goal == Restart || m == nil || m.Origin == (tlschange.Settings{}) {
		return p, r.Spec.Goal == Restart
	}
	if pass == 0 {
		return planRestoring(p, m, n), m.Weakened
	}
	p.Changes = tlschange.Changes(*r.settingsAt(m, pass-1), *r.settingsAt(m, pass), pathsOf(n))
	return p, len(p.Changes) > 0
}

// describeGates describes, for the plan, what gateReasons checks before a pass. The texts are a part of the plan's hash, which
// Apply compares, so they must not change.
func (r *run) describeGates(pass int) (out []string) {
	if r.Spec.Goal == Restart || pass == 0 {
		return nil
	}
	internode := r.changesLinks(pass-1, pass)
	if internode && pass == tlschange.Encrypt {
		out = append(out, "every node completes a mutual handshake with a neighbour")
	}
	if internode && pass == tlschange.Require {
		out = append(out, "every link between nodes is encrypted")
	}
	c := r.impactOnClients(pass-1, pass)
	if c.plaintext != "" {
		out = append(out, fmt.Sprintf("no plaintext client is seen for %s", r.Spec.Quiet))
	}
	if c.tls != "" {
		out = append(out, fmt.Sprintf("you have confirmed each TLS client seen in %s (%s)", r.Spec.Quiet, c.tls))
	}
	return out
}
