package securing

import (
	"encoding/hex"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/orders"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// The leader decides each command here; apply.go stores the result.

var (
	started    = events.Type{Name: "migration.start", Severity: events.Medium, Doc: "A migration of a ring began."}
	controlled = events.Type{Name: "migration.control", Severity: events.Medium, Security: true,
		Doc: "A migration was paused, resumed, aborted or sent back towards plaintext."}
	advanced  = events.Type{Name: "migration.advance", Severity: events.Info, Doc: "A migration began a pass, halted or ended."}
	restarted = events.Type{Name: "migration.restart", Severity: events.Info, Doc: "A node was allowed to call its restart hook."}
)

// Events lists the types of this package's audit events.
var Events = []events.Type{started, controlled, advanced, restarted, rolesSet}

// maxAllowed bounds the clients that an operator may allow for one pass.
const maxAllowed = 1024

func decideStart(in *state.Deciding, c *clusterv1.StartMigration) (*result, error) {
	s, d := specOf(c.Spec), &draft{}
	if err := d.readForApply(in.Context(), in.Querier(), s, in.Now); err != nil {
		return nil, err
	}

	d.resolve(s)
	r, passes := d.run, d.passes()

	switch {
	case len(d.blockers) > 0:
		return nil, errBlocked(d.blockers[0])
	case len(passes) == 0 && r.Secure == nil:
		return nil, fault.New(fault.Refused, "nothing-to-do", "%s has already reached the goal %s", resource.Short(s.Cluster), s.Goal)
	case d.hash(passes) != hex.EncodeToString(c.PlanHash):
		return nil, fault.New(fault.Stale, "plan-stale", "the nodes, their settings or the outage have changed since the plan").
			Do("check it again with `csm migration plan`")
	}

	pruned, err := chooseOldest(in, s.Cluster)
	if err != nil {
		return nil, err
	}

	r.name = s.Cluster + "/migrations/" + s.Goal + "-" + strconv.FormatUint(in.Index, 10)
	r.Creator, r.Reason, r.Created, r.Progress = in.Envelope.GetActor(), in.Envelope.GetReason(), in.Now.UnixMilli(), in.Now.UnixMilli()
	r.promiseQuorum(d.facts)
	r.Promise = r.newPromise(d.facts)
	r.KeepsLogins = r.Promise != nil && !r.namesLoginOutage(d.facts, passes)
	r.setState(Running, "", in.Now)
	in.Touch(state.Created, r.name)
	event := started.On(r.name).With("goal", s.Goal).With("planHash", hex.EncodeToString(c.PlanHash))
	if r.Secure != nil {
		event = event.With("skipped", strings.Join(r.Secure.Skipped, " "))
	}
	in.Record(event)

	out, err := r.advanceWith(in, nil)
	if err != nil {
		return nil, err
	}
	out.Pruned = pruned
	return out, nil
}

func decideAdvance(in *state.Deciding, c *clusterv1.AdvanceMigration) (*result, error) {
	in.Routine()
	r, err := readRun(in.Context(), in.Querier(), c.Migration)
	if err != nil || r.Ended != 0 {
		return &result{Migration: c.Migration}, err
	}
	in.Touch(state.Updated, r.name)
	return r.advanceWith(in, nil)
}

func decideSet(in *state.Deciding, c *clusterv1.SetMigration) (*result, error) {
	r, err := readRun(in.Context(), in.Querier(), c.Migration)
	if err != nil {
		return nil, err
	}
	// A cluster that was forgotten and created again is a different ring.
	var superseded bool
	if err := in.Querier().QueryRowContext(in.Context(), `SELECT EXISTS (SELECT 1 FROM ring_migrations WHERE cluster = ?1 AND started > (SELECT started FROM ring_migrations WHERE name = ?2))
		OR NOT EXISTS (SELECT 1 FROM clusters WHERE name = ?1 AND created_ms <= ?3)`, r.Spec.Cluster, r.name, r.Created).Scan(&superseded); err != nil {
		return nil, err
	}
	followsLaterRuns := c.Verb == Back && superseded && r.State == Done
	if c.Verb == Back && r.Ended != 0 {
		if superseded, err = r.judgeWayBack(in, superseded); err != nil {
			return nil, err
		}
	}
	if superseded && r.Ended != 0 {
		return nil, r.errWrongState(c.Verb, "it is not the newest migration of the cluster")
	}
	if c.Verb == Back && r.beganWithoutPeerCA() {
		if err := orders.CheckUnused(in.Context(), in.Querier(), r.Spec.Cluster); err != nil {
			return nil, err
		}
	}
	in.Touch(state.Updated, r.name)
	event := controlled.On(r.name).With("verb", c.Verb).With("allowClients", strings.Join(c.AllowClients, " ")).
		With("restart", strings.Join(c.Restart, " "))
	if c.QuietMs != nil {
		event = event.With("quiet", quietOf(c).String())
	}
	in.Record(event)
	return r.advanceWith(in, func(f facts) error {
		err := r.applyVerb(f, c)
		if err == nil && followsLaterRuns {
			r.skipUndonePasses(f)
		}
		return err
	})
}

func (r *run) errWrongState(verb, why string) error {
	return fault.New(fault.Refused, "migration-state", "%.16s is not possible for %s: %s", verb, resource.Last(r.name), why).
		Do("see `csm migration status`")
}

// applyVerb applies an operator's command.
func (r *run) applyVerb(f facts, c *clusterv1.SetMigration) error {
	if len(f.nodes) == 0 { // the run keeps its members for the way back
		return r.errWrongState(c.Verb, "the cluster has no node")
	}

	r.followMembership(f)
	switch {
	case c.Verb == Back && r.Spec.Goal == Restart:
		return r.errWrongState(c.Verb, "it changes no settings")
	case c.Verb == Back && r.Back && r.State != Aborted:
		return r.errWrongState(c.Verb, "it was already sent back")
	case c.Verb == Back:
		r.beginRollback(f)
	case r.Ended != 0 || c.Verb == Pause && r.State != Running:
		return r.errWrongState(c.Verb, "it is "+r.State)
	case c.Verb == Pause:
		r.setState(Paused, c.Reason, f.now)
	case c.Verb == Abort:
		r.setState(Aborted, c.Reason, f.now)
	case c.Verb == Resume:
		return r.resume(f, c)
	default:
		return fault.New(fault.Invalid, "bad-verb", "%.16q is not a verb of a migration", c.Verb)
	}
	return nil
}

// beginRollback abandons the current pass and starts the rollback.
func (r *run) beginRollback(f facts) {
	r.noteGrowth()
	if r.Back { // an aborted rollback continues where it stopped
		r.retryFailed(f)
		return
	}
	r.turnBack()
	r.setRunning(f)
}

// turnBack lets the way back begin where the nodes are. A node that may be restarting keeps its step, so that its end is seen.
func (r *run) turnBack() {
	r.Back, r.Turning, r.Handshake, r.Watched, r.Listed, r.Allowed = true, true, false, 0, 0, nil
	for _, m := range r.members {
		if m.Until == 0 {
			m.Step = 0
		}
	}
}

func (r *run) resume(f facts, c *clusterv1.SetMigration) error {
	isPlain := len(c.AllowClients)+len(c.Restart) == 0 && c.QuietMs == nil
	if r.State == Running && isPlain && !r.acceptOutages(f) {
		return r.errWrongState(c.Verb, "it is running")
	}
	if c.QuietMs != nil {
		if err := r.shortenQuiet(quietOf(c)); err != nil {
			return err
		}
	}
	if r.Turning && len(c.Restart) > 0 {
		return r.errWrongState("--restart", "the first pass back has not begun")
	}
	for _, client := range c.AllowClients {
		network, err := f.networkOf(client)
		if err != nil {
			return err
		}
		if !slices.Contains(r.Allowed, network) {
			r.Allowed = append(r.Allowed, network)
		}
	}
	if len(r.Allowed) > maxAllowed {
		return fault.New(fault.Invalid, "bad-client", "more than %d clients are allowed", maxAllowed).Do("name networks, such as 10.1.0.0/16")
	}
	for _, name := range c.Restart {
		m := r.member(r.Spec.Cluster + "/nodes/" + name)
		if m == nil {
			return fault.New(fault.NotFound, "no-node", "%s has no node %.63q", resource.Short(r.Spec.Cluster), name).Do("see `csm node list`")
		}
		if m.Done {
			m.Done, m.Force, m.Step = false, true, 0
		} else if !f.isPod(m.node) { // its restart in this pass serves
			m.Force = true
		}
	}
	r.retryFailed(f)
	return nil
}

func quietOf(c *clusterv1.SetMigration) time.Duration {
	return time.Duration(c.GetQuietMs()) * time.Millisecond
}

// shortenQuiet refuses a longer period, because the watches that have ended would not have had it.
func (r *run) shortenQuiet(quiet time.Duration) error {
	if quiet < 0 || quiet > r.Spec.Quiet {
		return fault.New(fault.Invalid, "bad-quiet", "the quiet period must be between 0s and its present %s", exactly(r.Spec.Quiet)).
			Do("for a longer one, abort and start again")
	}

	r.Spec.Quiet = quiet
	return nil
}

// retryFailed gives a new step to each node that failed or drifted.
func (r *run) retryFailed(f facts) {
	for _, m := range r.members {
		if n := f.node(m.node); m.Done && r.hasDrifted(m, n) || phaseOf(m, n) == agentv1.StepPhase_STEP_PHASE_FAILED {
			m.Done, m.Step, m.Until = false, 0, 0
		}
	}
	r.setRunning(f)
}

func (r *run) setRunning(f facts) {
	r.setState(Running, "", f.now)
	r.Progress, r.RepairsRack = f.now.UnixMilli(), ""
	r.requestHealth(f)
}

func (f facts) networkOf(client string) (string, error) {
	if a, err := netip.ParseAddr(client); err == nil {
		client = fmt.Sprintf("%s/%d", a.Unmap(), a.Unmap().BitLen())
	}
	p, err := netip.ParsePrefix(client)
	switch {
	case client == allClients, client == medusa && f.isRelease13:
		return client, nil
	case err != nil:
		return "", fault.New(fault.Invalid, "bad-client", "%.64q is not an address or a network", client).Do("write 10.1.2.3, 10.1.0.0/16 or all")
	}
	return p.Masked().String(), nil
}

// advanceWith calls change unless it is nil, advances the run, and records audit events.
func (r *run) advanceWith(in *state.Deciding, change func(facts) error) (*result, error) {
	f, err := readFacts(in.Context(), in.Querier(), r.Spec, in.Now)
	if err != nil {
		return nil, err
	}
	f.index = in.Index
	reached := r.milestones()
	if change != nil {
		if err := change(f); err != nil {
			return nil, err
		}
	}
	before, leave := r.auditValues(), map[string]int64{}
	for _, m := range r.members {
		leave[m.node] = m.Until
	}
	if r.advance(f); *f.clientsErr != nil {
		return nil, *f.clientsErr
	}
	if after := r.auditValues(); after["state"] != before["state"] || after["level"] != before["level"] {
		in.Record(advanced.On(r.name).Changed(before, after))
	}
	for _, m := range r.members {
		if m.Until > leave[m.node] {
			in.Record(restarted.On(m.node).With("migration", r.name))
		}
	}

	out, err := r.result(in.Context(), in.Querier())
	if err != nil {
		return nil, err
	}
	r.declare(out, f, reached)
	out.AsksHealth = r.HealthSeq == in.Index
	if r.Ended != 0 {
		out.PlaintextNodes = f.plaintextNodes()
	}
	return out, nil
}

// plaintextNodes have stores that are never renewed, and so would raise alerts.
func (f facts) plaintextNodes() (names []string) {
	for _, n := range f.nodes {
		if isPlaintext(n) {
			names = append(names, n.Node)
		}
	}
	return names
}

func (r *run) auditValues() events.Values {
	return events.Values{"state": r.State, "level": strconv.Itoa(r.Level), "note": r.Note}
}
