package restart

import (
	"bytes"
	"context"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// giveUp undoes the step's edit of cassandra.yaml. If the hook took the node down, it calls the hook once more.
func (r *Runner) giveUp(ctx context.Context, v View, why string) (changedFile bool) {
	s := &r.Step
	s.Phase, s.Detail = failed, why
	if !r.Site.ManageYAML || s.Want == nil || s.Before == nil || nodeconfig.Same(s.Before, s.Want) {
		return false
	}

	if r.wouldStopLastNode(v) {
		r.leaveAlone(why + ". No other node accepts a connection, so the agent leaves this one running. Resume when they are back")
		return false
	}

	if err := r.restore(ctx, r.Host.Restore); err != nil {
		s.Detail += ". Restoring cassandra.yaml failed: " + describe(err)
		return false
	}
	s.Detail += r.describeCopies() + ". The previous settings are back in cassandra.yaml"

	if s.Hooked && (r.process() != s.Process || !v.Up) {
		r.restartRestored(ctx, v)
	}
	return true
}

// wouldStopLastNode reports whether an undo would restart the only node that serves. No setting of this node closes a peer's port,
// so the undo could not bring the ring back either.
func (r *Runner) wouldStopLastNode(v View) bool {
	hasRestarted := r.Step.Hooked && r.process() != r.Step.Process
	if !hasRestarted || !v.Up {
		return false
	}
	return v.PeersDown != nil && v.PeersDown()
}

func (r *Runner) restore(ctx context.Context, how func(context.Context, nodeconfig.Settings) error) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), helperFor)
	defer cancel()
	return how(ctx, *r.Step.Before)
}

// describeCopies returns a sentence that names the copies that the helper has kept since the step last looked, or "".
func (r *Runner) describeCopies() string {
	known := r.Step.Copies
	r.Step.Copies = r.Site.keptCopies()

	added := slices.DeleteFunc(slices.Sorted(maps.Keys(r.Step.Copies)), func(path string) bool {
		return r.Step.Copies[path] == known[path]
	})
	if len(added) == 0 {
		return ""
	}
	return ". Other edits of cassandra.yaml could not stay in it; take them from " + strings.Join(added, " and ")
}

func (r *Runner) restartRestored(ctx context.Context, v View) {
	s := &r.Step
	s.Phase, s.Deadline = restoring, v.Now.Add(r.Site.Timeout)
	s.Start = newStart(s.Start.Log, r.process())

	_ = r.save() // logged; bringing the node back matters more
	r.startHook(ctx)
}

func (r *Runner) awaitRestored(ctx context.Context, v View) (changedFile bool) {
	s := &r.Step
	runs, err := r.hookResult()
	r.noteProgress(v)

	switch {
	case runs:
		return false
	case err != nil:
		s.Detail += ", but the restart with it failed too: " + describe(err)
	case v.Up && nodeconfig.Same(r.running(), s.Before):
		s.Detail += ", and Cassandra runs with it"
	case r.isOverdue(v) && r.isStarting(v):
		s.Detail += ", and Cassandra is still starting with it"
	case r.isOverdue(v):
		s.Detail += ", but Cassandra has not come back with it either"
	case r.whyDead(v) != "":
		s.Detail += ", but Cassandra does not start with it either"
	default:
		return false
	}

	s.Phase = failed
	isDown := !v.Up && !r.isStarting(v)
	return isDown && r.dropOtherEdits(ctx, v)
}

// dropOtherEdits starts Cassandra with the whole file from before the step's edit, because a later edit may be what stops it.
func (r *Runner) dropOtherEdits(ctx context.Context, v View) (changedFile bool) {
	s := &r.Step
	if s.RestoredWhole {
		return false
	}
	s.RestoredWhole = true

	tried, _ := os.ReadFile(r.Site.Config) // the helper reports a file that it cannot read
	if err := r.restore(ctx, r.Host.RestoreWhole); err != nil {
		s.Detail += ". Restoring the whole previous file failed: " + describe(err)
		return false
	}
	whole, _ := os.ReadFile(r.Site.Config)
	copies := r.describeCopies()
	if bytes.Equal(whole, tried) && copies == "" {
		return false
	}

	s.Detail += copies + ". The whole previous cassandra.yaml is back"
	r.restartRestored(ctx, v)
	return true
}
