// Package securing takes a running ring from plaintext to mutual TLS in rolling restarts, and back. README.md explains the
// design.
//
// It keeps these invariants:
//   - A pass begins only when every node runs with the previous one, or will start with it, and its gate holds.
//   - A hook is called only if every quorum survives it, and never while another rack restarts.
//   - No node restarts with settings that cut it off from a peer, in either direction.
//   - A node that fails, or whose settings another program changes, halts the migration.
package securing

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/jonboulle/clockwork"
	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/hostnames"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Goals of a migration.
const (
	MutualTLS = "mutual-tls"
	Logins    = "logins"  // mutual TLS, then logins by certificate
	Restart   = "restart" // one rolling restart that changes no settings
	Secure    = "secure"  // mutual TLS, roles, logins, permissions and the audit log
)

// States of a migration.
const (
	Running    = "running"
	Paused     = "paused"
	Halted     = "halted"
	Done       = "done"
	RolledBack = "rolled-back"
	Aborted    = "aborted"
)

// Verbs of Set.
const (
	Pause  = "pause"
	Resume = "resume"
	Back   = "back"
	Abort  = "abort"
)

// MaxQuiet is the longest quiet period. The state forgets a client after that time.
const MaxQuiet = 30 * 24 * time.Hour

// Spec describes a requested migration.
type Spec struct {
	Cluster, Goal           string
	VerifyEndpoints, ByRack bool
	// WholeRacks lets ByRack grow to all nodes of a rack.
	WholeRacks bool `json:",omitempty"`
	// Quiet is the quiet period. A pass waits until no client that it would cut off has been seen for this long.
	Quiet time.Duration
	// Windows are the times when nodes may restart.
	Windows []string
	// Skip names the stages that the goal Secure leaves out.
	Skip []string `json:",omitempty"`
	// Seen names the stages whose results the ring's roles already show. Plan and Start set it.
	Seen []string `json:",omitempty"`
	// Add names the optional stages that the operator asks for. OptionalStages are all that the run has; Plan and Start set them.
	Add            []string `json:",omitempty"`
	OptionalStages []string `json:"Doors,omitempty"`
}

func (s Spec) check() error {
	switch {
	case s.Goal != MutualTLS && s.Goal != Logins && s.Goal != Restart && s.Goal != Secure:
		return fault.New(fault.Invalid, "bad-goal", "%.40q is not a goal", s.Goal).Do("use mutual-tls, logins or restart")
	case s.Quiet < 0 || s.Quiet > MaxQuiet:
		return fault.New(fault.Invalid, "bad-quiet", "the quiet period must be between 0s and %s", MaxQuiet).Do("write it like 24h")
	}
	return cmp.Or(checkSkipped(s.Skip), rollout.CheckWindows(s.Windows))
}

// lastPass returns the number of the goal's last pass.
func (s Spec) lastPass() int {
	return map[string]int{Restart: 1, MutualTLS: nodeconfig.Require, Secure: nodeconfig.Require, Logins: nodeconfig.Logins}[s.Goal]
}

func specOf(w *clusterv1.MigrationSpec) Spec {
	s := Spec{Cluster: w.GetCluster(), Goal: w.GetGoal(), VerifyEndpoints: w.GetVerifyEndpoints(), ByRack: w.GetByRack(),
		WholeRacks: w.GetWholeRacks(), Quiet: time.Duration(w.GetQuietMs()) * time.Millisecond, Windows: w.GetWindows()}
	if s.Goal == Secure {
		s.Skip, s.Seen, s.Add, s.OptionalStages = w.Skip, w.Seen, w.Add, w.Doors
	}
	return s
}

// Migrations proposes commands and reads the state. It holds no state itself.
type Migrations struct {
	Store *state.Store
	Log   state.Log
	Clock clockwork.Clock
	// ReadRoles and TryPorts may be nil.
	ReadRoles RoleReader
	TryPorts  PortTrier
	HostNames hostnames.Judge
}

func (m Migrations) propose(ctx context.Context, name, actor, reason string, c proto.Message) (string, error) {
	r, err := state.Reply[*clusterv1.MigrationReply](ctx, m.Log,
		state.Proposal{Command: c, Actor: actor, Tenant: resource.Segment(name, "tenants"), Reason: reason})
	return r.GetMigration(), err
}

// Start starts a migration and returns its name. It returns fault.Stale if hash is not that of the current plan.
func (m Migrations) Start(ctx context.Context, s Spec, hash []byte, reason, actor string) (string, error) {
	d, err := m.readDraft(ctx, s)
	if err != nil {
		return "", err
	}
	if later := d.laterBlockers(); len(later) > 0 {
		return "", errBlocked(later[0])
	}

	s = d.request
	return m.propose(ctx, s.Cluster, actor, reason, &clusterv1.StartMigration{PlanHash: hash,
		Spec: &clusterv1.MigrationSpec{Cluster: s.Cluster, Goal: s.Goal, VerifyEndpoints: s.VerifyEndpoints, ByRack: s.ByRack,
			WholeRacks: s.WholeRacks, QuietMs: s.Quiet.Milliseconds(), Windows: s.Windows, Skip: s.Skip, Seen: s.Seen, Add: s.Add, Doors: s.OptionalStages}})
}

// Set pauses, resumes, rolls back or aborts a migration.
func (m Migrations) Set(ctx context.Context, c *clusterv1.SetMigration, actor string) error {
	_, err := m.propose(ctx, c.Migration, actor, c.Reason, c)
	return err
}

// Watch advances each migration that can take a step. The leader calls it after agents' reports and periodically.
func (m Migrations) Watch(ctx context.Context) error {
	due, err := state.Read(ctx, m.Store, func(ctx context.Context, q state.Querier) (due []string, err error) {
		runs, err := readBareRuns(ctx, q, `end_ms = 0`)
		for _, r := range runs {
			isDue, err := r.isDue(ctx, q, m.Clock.Now())
			if err != nil {
				return nil, err
			}
			if isDue {
				due = append(due, r.name)
			}
		}
		return due, err
	})
	for _, name := range due {
		if _, failed := m.propose(ctx, name, "migration watch", "", &clusterv1.AdvanceMigration{Migration: name}); failed != nil {
			err = failed
		}
	}
	return err
}

// isDue reports whether a run without its members can take a step.
func (r *run) isDue(ctx context.Context, q state.Querier, now time.Time) (bool, error) {
	if isIdle, err := r.isIdle(ctx, q, now); isIdle || err != nil {
		return false, err
	}
	if err := r.readMembers(ctx, q); err != nil {
		return false, err
	}

	f, err := readFacts(ctx, q, r.Spec, now)
	return err == nil && r.changesBy(f), err
}

func errBlocked(by Reason) error {
	return fault.New(fault.Refused, "migration-blocked", "%s", by.Cause.Message()).Do("see `csm migration plan`")
}

func errNoMigration(name string) error {
	return fault.New(fault.NotFound, "no-migration", "there is no migration %.200q", strings.TrimPrefix(name, "tenants/")).
		Do("see `csm migration list`")
}
