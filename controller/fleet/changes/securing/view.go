package securing

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// Title names the migration for its operator, who may have chosen it only as "Secure".
func (m Migration) Title() string {
	if m.Goal == Secure {
		return "securing"
	}
	return "migration"
}

// Migration is a migration as operators see it.
type Migration struct {
	Name    string          `json:"name"`
	Cluster string          `json:"cluster"`
	Goal    string          `json:"goal" enum:"mutual-tls,logins,restart,secure"`
	State   string          `json:"state" enum:"running,paused,halted,done,rolled-back,aborted"`
	Back    bool            `json:"back" doc:"it undoes its passes"`
	Note    string          `json:"note,omitempty" doc:"why it is paused, halted or aborted"`
	Passes  []MigrationPass `json:"passes" doc:"in the order in which they run"`
	// Nodes, Awaits and PlaintextClients are empty once the migration has ended.
	Nodes            []MigrationNode `json:"nodes"`
	Awaits           []Reason        `json:"awaits"`
	PlaintextClients []ring.Client   `json:"plaintextClients" doc:"seen during the quiet period"`
	AllowedClients   []string        `json:"allowedClients,omitempty" doc:"networks that do not block the next pass"`
	QuietSeconds     float64         `json:"quietSeconds"`
	Creator          string          `json:"creator"`
	Reason           string          `json:"reason"`
	CreateTime       time.Time       `json:"createTime"`
	StateTime        time.Time       `json:"stateTime"`
	EndTime          time.Time       `json:"endTime,omitzero"`
	Revision         uint64          `json:"revision"`
	Secure           *SecureProgress `json:"secure,omitempty" doc:"only for the goal secure"`

	Estimate *MigrationEstimate `json:"estimate,omitempty" doc:"absent for a rollback, and near the end"`

	// progressTime is when it last changed its state, began a pass or finished a node.
	progressTime time.Time
}

// MigrationPass is one rolling restart.
type MigrationPass struct {
	Number int    `json:"number"`
	Title  string `json:"title"`
	State  string `json:"state" enum:"pending,gated,running,done" doc:"gated: it is next, and waits for its gate"`
}

// MigrationNode is a node in the current pass.
type MigrationNode struct {
	Node       string                 `json:"node"`
	Datacenter string                 `json:"datacenter,omitempty"`
	Rack       string                 `json:"rack,omitempty"`
	Phase      string                 `json:"phase" enum:"pending,preparing,ready,restarting,done,failed"`
	Detail     string                 `json:"detail,omitempty"`
	Changes    []nodeconfig.KeyChange `json:"changes,omitempty" doc:"what its cassandra.yaml still lacks"`
	Links      *MigrationLinks        `json:"links,omitempty" doc:"absent if they are not known"`
}

// MigrationLinks counts the internode connections that a node has accepted.
type MigrationLinks struct {
	Encrypted     uint32   `json:"encrypted"`
	Plaintext     uint32   `json:"plaintext"`
	Unknown       uint32   `json:"unknown"`
	PlaintextFrom []string `json:"plaintextFrom,omitempty"`
}

// Get returns one migration.
func (m Migrations) Get(ctx context.Context, name string) (Migration, error) {
	all, err := m.readViews(ctx, nil, `name = ?`, name)
	if err != nil {
		return Migration{}, err
	}
	if len(all) == 0 {
		return Migration{}, errNoMigration(name)
	}
	return all[0], nil
}

// List returns the migrations of the clusters that selected accepts, newest first.
func (m Migrations) List(ctx context.Context, selected func(cluster string) bool) ([]Migration, error) {
	return m.readViews(ctx, selected, `true`)
}

// Live returns the migrations that have not ended.
func (m Migrations) Live(ctx context.Context) ([]Migration, error) {
	return m.readViews(ctx, nil, `end_ms = 0`)
}

// Halted returns the migrations that have halted, without their progress. It reads no node.
func (m Migrations) Halted(ctx context.Context) ([]Migration, error) {
	return state.Read(ctx, m.Store, func(ctx context.Context, q state.Querier) (out []Migration, err error) {
		runs, err := readRuns(ctx, q, `end_ms = 0 AND run ->> 'State' = ?`, Halted)
		for _, r := range runs {
			out = append(out, r.toMigration())
		}
		return out, err
	})
}

// readViews describes the migrations that match a condition. selected may be nil.
func (m Migrations) readViews(ctx context.Context, selected func(string) bool, where string, args ...any) ([]Migration, error) {
	return state.Read(ctx, m.Store, func(ctx context.Context, q state.Querier) (out []Migration, err error) {
		runs, err := readRuns(ctx, q, where, args...)
		for _, r := range runs {
			if selected != nil && !selected(r.Spec.Cluster) {
				continue
			}
			v := r.toMigration()
			if r.Ended == 0 {
				if err := r.describeProgress(ctx, q, m.Clock.Now(), &v); err != nil {
					return nil, err
				}
			}
			v.addNextTasks()
			out = append(out, v)
		}
		return out, err
	})
}

func (r *run) toMigration() Migration {
	v := Migration{Name: r.name, Cluster: r.Spec.Cluster, Goal: r.Spec.Goal, State: r.State, Back: r.Back, Note: r.Note,
		Passes: []MigrationPass{}, Nodes: []MigrationNode{}, Awaits: []Reason{}, PlaintextClients: []ring.Client{},
		AllowedClients: r.Allowed, QuietSeconds: r.Spec.Quiet.Seconds(), Creator: r.Creator, Reason: r.Reason,
		CreateTime: state.Time(r.Created), StateTime: state.Time(r.Since), EndTime: state.Time(r.Ended), Revision: r.revision,
		Secure: r.secureProgress(), progressTime: state.Time(max(r.Since, r.Progress))}
	next, more := r.nextLevel()
	for pass := r.firstPass(); pass <= r.Spec.lastPass(); pass++ {
		p := MigrationPass{pass, r.passTitle(pass), "pending"}
		switch {
		case pass > 0 && !r.needsPass(pass):
			continue
		case r.passInProgress() && pass == r.passTo(r.Level):
			p.State = "running"
		case r.Back == (pass > r.Level):
			p.State = "done"
		case !r.passInProgress() && more && pass == r.passTo(next):
			p.State = "gated"
		}
		v.Passes = append(v.Passes, p)
	}
	if r.Back {
		slices.Reverse(v.Passes)
	}
	return v
}

// describeProgress adds the fields that depend on the nodes' reports. It advances r, which must be a copy.
func (r *run) describeProgress(ctx context.Context, q state.Querier, now time.Time, v *Migration) error {
	f, err := readFacts(ctx, q, r.Spec, now)
	if err != nil {
		return err
	}

	r.followMembership(f)
	for _, w := range rollout.Waves(f.nodes) {
		for _, x := range w.Nodes {
			if m := r.member(x.Node); m != nil { // a run that has lost all its members admits no other
				v.Nodes = append(v.Nodes, r.describeNode(f, m, f.node(x.Node)))
			}
		}
	}
	if r.awaitsFirstPass() {
		for i := range v.Nodes {
			v.Nodes[i].Phase = "pending"
		}
	}

	plaintext, err := ring.PlaintextClients(ctx, q, r.Spec.Cluster)
	v.PlaintextClients = append(v.PlaintextClients, r.recentClients(plaintext, nil)...)

	waits := r.advance(f)
	v.Estimate = r.estimate(f, waits)

	newPods, podsErr := r.readNewPods(ctx, q)
	waits = r.explainEarlyPatch(f, r.explainUndo(f, waits, newPods))
	causes, proofsErr := failedProofs(ctx, q, f.nodes)
	v.Awaits = append(v.Awaits, rollout.Worded(r.Spec.Cluster, append(causes, waits...))...)
	return cmp.Or(err, podsErr, proofsErr, *f.clientsErr)
}

// awaitsFirstPass reports whether the run has passes and has begun none, as while it waits for the passwords of a ring with logins.
func (r *run) awaitsFirstPass() bool {
	if r.Back || r.Level > 0 || r.passInProgress() {
		return false
	}

	_, more := r.nextLevel()
	return more && r.firstPass() > 0
}

func (r *run) describeNode(f facts, m *member, n *storeupdate.NodeStatus) MigrationNode {
	v := MigrationNode{Node: n.Node, Datacenter: n.Datacenter, Rack: n.Rack, Phase: "preparing"}
	switch phase := phaseOf(m, n); {
	case f.isRestarting(m):
		v.Phase, v.Detail = "restarting", n.Migration.GetDetail()
	case m.Done && !r.Turning:
		v.Phase = "done"
	case f.isPod(m.node) && r.isReplacing(f, m):
		v.Phase = "restarting"
	case m.Step == 0:
		v.Phase = "pending"
	case phase == agentv1.StepPhase_STEP_PHASE_FAILED:
		v.Phase, v.Detail = "failed", n.Migration.Detail
	case phase == agentv1.StepPhase_STEP_PHASE_READY:
		v.Phase = "ready"
	}
	if f.isDown(m.node) && v.Detail == "" && v.Phase != "restarting" {
		v.Detail = "Cassandra is down"
	}
	if !r.Turning {
		v.Changes = r.missingChanges(m, n)
	}
	if c := n.Migration.GetLinks(); c != nil && c.Unseen == "" {
		v.Links = &MigrationLinks{Encrypted: c.Encrypted, Plaintext: c.Plaintext, Unknown: c.Unknown}
		for _, peer := range c.PlaintextPeers {
			v.Links.PlaintextFrom = append(v.Links.PlaintextFrom, f.describePeer(peer))
		}
	}
	return v
}
