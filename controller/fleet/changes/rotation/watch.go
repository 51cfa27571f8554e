package rotation

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/restoredrift"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/derived"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// Watch advances each rotation that has something to do. The leader calls it regularly, and decides again when it appends a command.
func (r *Rotations) Watch(ctx context.Context) error {
	var rows []row
	commands, err := state.Read(ctx, r.read, func(ctx context.Context, q state.Querier) (_ []dueCommand, err error) {
		if rows, err = queryRows(ctx, q, `WHERE ended_ms = 0 ORDER BY name`); err != nil {
			return nil, err
		}
		return r.lateMemberCommands(ctx, q)
	})
	for _, x := range rows {
		if err == nil {
			var more []dueCommand
			more, err = r.dueCommands(ctx, x.name, len(rows) <= rollout.MaxCached)
			commands = append(commands, more...)
		}
	}
	if err != nil {
		return err
	}

	for _, c := range commands { // a refusal in one cluster must not hold the others
		err = cmp.Or(err, r.propose(ctx, c.of, "rotation watch", "", c.command))
	}
	return err
}

// lateMemberCommands returns the commands for members that were set aside and have returned after their rotation ended.
func (r *Rotations) lateMemberCommands(ctx context.Context, q state.Querier) (out []dueCommand, err error) {
	ended, err := endedWithAsides(ctx, q)
	if err != nil {
		return nil, err
	}
	for _, x := range ended {
		switch here, err := x.asideAgentConnected(ctx, q); {
		case err != nil:
			return nil, err
		case !here:
			continue
		}
		v, err := newViewLoader(ctx, q, r.clock.Now(), x).phaseView(r.waves)
		if err != nil {
			return nil, err
		}
		pending, err := withoutHeld(ctx, q, r.waves, x.cluster, x.lateRequests(v))
		if err != nil {
			return nil, err
		}
		if len(pending.Requests)+len(x.caughtUp(v)) > 0 {
			out = append(out, dueCommand{x.name, &clusterv1.AdvanceRotation{Name: x.name}})
		}
	}
	return out, nil
}

// A dueCommand is a command to propose now. of names its resource.
type dueCommand struct {
	of      string
	command proto.Message
}

// dueCommands returns the commands for a running rotation.
func (r *Rotations) dueCommands(ctx context.Context, name string, cached bool) (out []dueCommand, err error) {
	known := false
	if cached {
		err = state.ViewCached(ctx, r.read, func(ctx context.Context, q state.Querier) (err error) {
			out, known, err = r.dueDuringWaves(ctx, q, name)
			return err
		})
	}
	if err != nil || known {
		return out, err
	}
	return state.Read(ctx, r.read, func(ctx context.Context, q state.Querier) ([]dueCommand, error) { return r.dueOfAll(ctx, q, name) })
}

func (r *Rotations) dueOfAll(ctx context.Context, q state.Querier, name string) ([]dueCommand, error) {
	x, err := getRow(ctx, q, name)
	if err != nil || x.phase.Ended() {
		return nil, err
	}
	// A wave would replace the renewals that follow a restore, and a move of trust fails with a leaf that the state does not know.
	// The rotation of a peer CA adopts such a leaf, because its renewal may need the new CA.
	adopts := x.kind == Peer && x.phase == phases.Distribute
	if wait, err := restoredrift.IsCatchingUp(ctx, q, x.cluster); err != nil || wait && x.rollout == "" && !adopts {
		return nil, err
	}
	v, err := newViewLoader(ctx, q, r.clock.Now(), x).phaseView(r.waves)
	if err != nil {
		return nil, err
	}
	return r.commandsFor(ctx, q, x, v)
}

// dueDuringWaves is like dueOfAll, but reads only a subset of the nodes. That is enough while waves run, because the
// phase cannot end then. known is false if the caller must use dueOfAll.
func (r *Rotations) dueDuringWaves(ctx context.Context, q state.Querier, name string) (out []dueCommand, known bool, err error) {
	x, err := getRow(ctx, q, name)
	if err != nil || x.phase.Ended() || x.phase == phases.Reissued {
		return nil, false, err
	}
	if runs, err := rollout.IsRunning(ctx, q, x.rollout); err != nil || !runs {
		return nil, false, err
	}
	s, _, err := r.gates.subsetLoader(ctx, q, r.clock.Now(), x)
	if err != nil || s == nil {
		return nil, false, err
	}
	v, err := s.ringView(nil)
	if err != nil || v.Rollout.State != "" { // the phase does not wait for these waves
		return nil, false, err
	}
	v.Rollout.State = rolloutRunning
	if out, err = r.commandsFor(ctx, q, x, v); err == nil && derived.Verifies(q) {
		all, err := r.dueOfAll(ctx, q, name)
		if err != nil || !slices.EqualFunc(out, all, func(a, b dueCommand) bool { return proto.Equal(a.command, b.command) }) {
			panic(fmt.Sprintf("rotation: a few nodes need %v, all need %v (%v)", out, all, err))
		}
	}
	return out, true, err
}

// commandsFor returns what the leader proposes for a view: at most one command.
func (r *Rotations) commandsFor(ctx context.Context, q state.Querier, x row, v View) ([]dueCommand, error) {
	d := r.gates.Decide(v)
	pending, err := withoutHeld(ctx, q, r.waves, x.cluster, x.lateRequests(v))
	if err != nil {
		return nil, err
	}
	if d.Action == Begin || d.Action == Enter || d.Action == Cycle || slices.ContainsFunc(v.Members, Member.hasReturned) ||
		len(pending.Requests) > 0 {
		return []dueCommand{{x.name, &clusterv1.AdvanceRotation{Name: x.name}}}, nil
	}
	if !slices.ContainsFunc(d.Reasons, Reason.OfRing) {
		return nil, nil
	}
	if again, err := ring.MayRequestHealth(ctx, q, x.cluster, r.clock.Now()); err != nil || !again {
		return nil, err
	}
	return []dueCommand{{x.cluster, &clusterv1.AskHealth{Cluster: x.cluster}}}, nil
}
