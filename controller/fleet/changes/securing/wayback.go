package securing

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// keepUndoable bounds the runs that the state keeps for their way back, beyond keepMigrations.
const keepUndoable = 40

// isUndoable reports whether nodes may still have settings that the run gave them.
func (r *run) isUndoable() bool { return r.State != RolledBack && r.changesSettings() }

// undoableRuns returns the runs that a rollback can undo, in their order.
func undoableRuns(newestFirst []*run) []*run {
	return slices.DeleteFunc(slices.Clone(newestFirst), func(r *run) bool { return !r.isUndoable() })
}

// judgeWayBack decides whether an ended run may go back.
func (r *run) judgeWayBack(in *state.Deciding, hasSuccessor bool) (superseded bool, err error) {
	runs, err := readHistory(in.Context(), in.Querier(), r.Spec.Cluster)
	if err != nil {
		return false, err
	}
	return r.judgeUndo(runs, hasSuccessor)
}

// judgeUndo lets the runs go back one by one. runs are those of its cluster, newest first.
func (r *run) judgeUndo(runs []*run, hasSuccessor bool) (superseded bool, err error) {
	id, undoable := resource.Last(r.name), undoableRuns(runs)
	if !slices.ContainsFunc(runs, func(x *run) bool { return x.name == r.name }) { // its cluster was deleted
		return true, nil
	}
	if i := slices.IndexFunc(runs, (*run).isLive); i >= 0 {
		return true, r.errWrongState(Back, resource.Last(runs[i].name)+" has not ended")
	}

	switch {
	case len(undoable) == 0:
		return hasSuccessor, nil
	case undoable[0].name == r.name:
		return false, nil
	case r.State == RolledBack:
		return true, errUndoOther(id+" is already rolled back", undoable)
	case r.changesSettings():
		return true, errUndoOther(id+" is not the newest migration that has changed settings", undoable)
	case r.Secure != nil && undoable[0].Secure == nil: // it has secured only the roles
		return hasSuccessor, nil
	}
	return true, errUndoOther(id+" has no pass to undo", undoable)
}

// errUndoOther names the run that must go back next.
func errUndoOther(why string, undoable []*run) error {
	var ids []string
	for _, r := range undoable {
		ids = append(ids, resource.Last(r.name))
	}

	purpose := "to undo " + ids[0]
	if len(ids) > 1 {
		purpose = "the way back is " + strings.Join(ids, ", then ") + "; to begin"
	} else if undoable[0].Secure != nil {
		purpose = "to undo the securing"
	}
	return fault.New(fault.Refused, "migration-state", "%s", why).
		Do("%s, run `csm migration rollback %s -c %s --reason ...`", purpose, ids[0], resource.Last(undoable[0].Spec.Cluster))
}

// skipUndonePasses lowers the level of an ended run to where its nodes are. A later run may have begun on a ring that had lost
// settings, and its rollback has then undone passes of this run too.
func (r *run) skipUndonePasses(f facts) {
	level := r.highestLevel(f, runningSettings, fileSettings)

	isElsewhere := func(m *member) bool {
		n, want := f.node(m.node), r.settingsAt(m, level)
		return !n.Connected || !nodeconfig.Same(fileSettings(n), want) || !nodeconfig.Same(runningSettings(n), want)
	}
	if !slices.ContainsFunc(r.members, isElsewhere) {
		r.Level = min(r.Level, level)
	}
}

// withoutUndoable removes from names the runs that the cluster's way back needs.
func withoutUndoable(in *state.Deciding, cluster string, names []string) ([]string, error) {
	if len(names) == 0 {
		return names, nil
	}

	runs, err := readHistory(in.Context(), in.Querier(), cluster)
	if err != nil {
		return nil, fmt.Errorf("read the migrations of %s: %w", cluster, err)
	}

	kept := undoableRuns(runs)
	kept = kept[:min(len(kept), keepUndoable)]
	return slices.DeleteFunc(names, func(name string) bool {
		return slices.ContainsFunc(kept, func(r *run) bool { return r.name == name })
	}), nil
}

// beganWithoutPeerCA reports whether a rollback could give an internode port the keystore of the CQL port again.
func (r *run) beganWithoutPeerCA() bool {
	return r.Secure != nil && slices.ContainsFunc(r.members, func(m *member) bool {
		return m.Origin.Internode.AcceptsTLS() && m.Origin.Internode.Peers == nodeconfig.NoPeerCA
	})
}
