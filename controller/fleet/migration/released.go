package migration

import (
	"context"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/protection"
	"github.com/cassandra-security-manager/csm/controller/fleet/ring"
	"github.com/cassandra-security-manager/csm/controller/fleet/rollout"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/tlschange"
)

// Until an upgrade is finalized, Apply must decide exactly as the other controllers do. This file has what only that needs.

// The schema numbers that have changed a decision.
const (
	// schemaPeerGates compares a node's next settings with those that its peers run.
	schemaPeerGates = 9670
	// schemaSecure introduces the goal Secure, and schemaLocalLogins its stage of that name.
	schemaSecure, schemaLocalLogins = 9750, 9960
	// schemaUndoInOrder lets each run be undone once the later ones are.
	schemaUndoInOrder = 9975
	// schemaPatches gives a pod no step, and asks for a patch of its manifest instead.
	schemaPatches = 10020
	// schemaEachRestart judges clients and links before each restart, follows the size of the ring, and hashes no words.
	schemaEachRestart = 10040
	// schemaOneWatch restarts all canaries before it watches them, lets resume shorten the quiet period, and times the restarts.
	schemaOneWatch = 10060
	// schemaRacks widens restarts by rack gradually, goes on beside a node that is down, and waits for hints and wrong passwords.
	schemaRacks = 10070
)

// rules say which schema numbers are in force.
type rules struct {
	checksPeers, secures, keepsProtections, seesAuthReads, sparesRing, patchesPods, judgesEachRestart bool

	bearsRepairs, watchesTogether, restartsRacks, asksRing, isRelease13 bool

	// hidden are the options whose numbers are not in force.
	hidden []tlschange.Option
}

func readRules(ctx context.Context, q state.Querier) (r rules, err error) {
	for number, isInForce := range map[int]*bool{schemaPeerGates: &r.checksPeers, schemaSecure: &r.secures, protection.Schema: &r.keepsProtections,
		schemaLocalLogins: &r.seesAuthReads, ring.SchemaChanges: &r.sparesRing, schemaPatches: &r.patchesPods, schemaEachRestart: &r.judgesEachRestart,
		ring.SchemaRepairs: &r.bearsRepairs, schemaOneWatch: &r.watchesTogether, schemaRacks: &r.restartsRacks,
		state.Release12: &r.asksRing, state.Release13: &r.isRelease13} {
		if *isInForce, err = state.InForce(ctx, q, number); err != nil {
			return r, fmt.Errorf("read the schema: %w", err)
		}
	}

	for _, o := range tlschange.Options {
		if o.Since == 0 {
			continue
		}

		isInForce, err := state.InForce(ctx, q, o.Since)
		if err != nil {
			return r, fmt.Errorf("read the schema: %w", err)
		}
		if !isInForce {
			r.hidden = append(r.hidden, o)
		}
	}
	return r, nil
}

// hideOptions removes the options from the reports that earlier controllers do not see.
func (f *facts) hideOptions() {
	for i := range f.nodes {
		reported := f.nodes[i].Migration
		if !f.mustHide(reported.GetFile()) && !f.mustHide(reported.GetRunning()) {
			continue
		}

		reported = proto.CloneOf(reported) // other readers share it
		f.hide(reported.File)
		f.hide(reported.Running)
		f.nodes[i].Migration = reported
	}
}

func (r rules) mustHide(s *agentv1.TLSSettings) bool {
	isReported := func(o tlschange.Option) bool { return o.IsIn(s) }
	return slices.ContainsFunc(r.hidden, isReported) || !r.asksRing && s.GetJmxLogin()
}

func (r rules) hide(s *agentv1.TLSSettings) {
	for _, o := range r.hidden {
		o.Hide(s)
	}
	if s != nil && !r.asksRing {
		s.JmxLogin = false
	}
}

// checkWayBack refuses a rollback that would cut off a node, for as long as Apply does not check that.
func (m Migrations) checkWayBack(ctx context.Context, name string) error {
	if m.Store.InForce(schemaPeerGates) {
		return nil
	}

	return m.Store.View(ctx, func(ctx context.Context, q state.Querier) error {
		r, err := readRun(ctx, q, name)
		if err != nil || r.Back {
			return err
		}
		f, err := readFacts(ctx, q, r.Spec, m.Clock.Now())
		if err != nil {
			return err
		}

		r.followMembership(f)
		r.Back, f.checksPeers = true, true
		if next, more := r.nextLevel(); more {
			if lost := r.stepTo(f, next).lostLinks(); len(lost) > 0 {
				return state.NotUpgraded("%s", lost[0].Message)
			}
		}
		return nil
	})
}

// judgeOnlyNewest is judgeUndo before schemaUndoInOrder. It keeps the way back open while later runs have only restarted nodes.
func (r *run) judgeOnlyNewest(runs []*run, hasSuccessor bool) (superseded bool, err error) {
	switch last := slices.IndexFunc(runs, (*run).changesSettings); {
	case last < 0:
		return hasSuccessor, nil
	case slices.ContainsFunc(runs, (*run).isLive):
		return true, nil
	case runs[last].name == r.name:
		return false, nil
	case !r.changesSettings() && runs[last].Secure != nil && !runs[last].Back:
		return true, fault.New(fault.Refused, "migration-state", "%s has no pass to undo", resource.Last(r.name)).
			Do("to undo the securing, run `csm migration rollback %s -c %s --reason ...`", resource.Last(runs[last].name),
				resource.Last(r.Spec.Cluster))
	}
	return hasSuccessor, nil
}

// nextBatch is fillPlaces before schemaRacks: the first members of the first unfinished wave.
func (r *run) nextBatch(f facts) (next []*member) {
	for _, w := range rollout.Waves(f.nodes) {
		for _, n := range w.Nodes {
			if m := r.member(n.Node); f.needsStep(m) && len(next) < f.widthOf(r.Spec) {
				next = append(next, m)
			}
		}
		if len(next) > 0 {
			break
		}
	}
	return next
}

// noteGrowth does for a rollback what followSize does from schemaEachRestart on.
func (r *run) noteGrowth() {
	if r.Secure != nil && len(r.members) > 1 {
		r.Secure.Alone = false
	}
}
