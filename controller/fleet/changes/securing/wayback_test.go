package securing_test

import (
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// finish takes a run to its end, and returns its name.
func (r *ring) finish(s securing.Spec) string {
	r.t.Helper()
	r.spec = s
	r.start()
	r.until(securing.Done)
	return r.name
}

func (r *ring) undo(name string) {
	r.t.Helper()
	r.name = name
	r.must(r.set(securing.Back, nil, nil))
	r.until(securing.RolledBack)
}

// refusesUndo checks that a rollback is refused with the command for the run next.
func (r *ring) refusesUndo(name, next string) {
	r.t.Helper()
	r.name = name
	want := "csm migration rollback " + resource.Last(next) + " "
	if err := r.set(securing.Back, nil, nil); err == nil || !strings.Contains(err.Error(), want) {
		r.t.Errorf("rollback of %s: got %v, want a refusal with %q", resource.Last(name), err, want)
	}
}

func TestEveryRunCanBeUndoneNewestFirst(t *testing.T) {
	r := withOptionalStages(t, stock)
	plain, restart := r.spec, securing.Spec{Cluster: r.spec.Cluster, Goal: securing.Restart}
	first := plain
	first.Skip = append([]string{"nodes-only", "jmx", "post-quantum"}, plain.Skip...)
	second, third := plain, plain
	second.Skip, third.Add = first.Skip[1:], []string{"post-quantum"}

	securing := r.finish(first)
	nodesOnly := r.finish(second)
	r.nodes[1].file.Client.Optional, r.nodes[1].running.Client.Optional = true, true
	r.turn()
	repair := r.finish(plain)
	postQuantum := r.finish(third)
	var lastRestart string
	for range 10 { // as many as the state keeps
		lastRestart = r.finish(restart)
	}

	for _, name := range []string{securing, nodesOnly, lastRestart} {
		r.refusesUndo(name, postQuantum)
	}
	if _, err := r.Get(t.Context(), repair); err == nil {
		t.Error("got the old repair, want it pruned")
	}

	r.undo(postQuantum)
	r.refusesUndo(postQuantum, nodesOnly)
	r.refusesUndo(securing, nodesOnly)

	r.undo(nodesOnly)
	r.allRun(stock.After(nodeconfig.Require, false))
	r.refusesUndo(lastRestart, securing)

	r.undo(securing)
	r.allRun(stock)
	if got := r.protections().Required(); len(got) > 0 {
		t.Errorf("got the protections %v, want none", got)
	}
}

func TestARunThatALaterRollbackHasUndoneRestartsNothing(t *testing.T) {
	r := withOptionalStages(t, stock)
	first := r.finish(r.spec)
	for _, n := range r.nodes {
		n.file, n.running = stock, stock
	}
	r.turn()
	r.undo(r.finish(r.spec))
	r.restarts = nil

	r.undo(first)
	r.restarted("")
	r.allRun(stock)
}

func TestASingleNodeThatHasGotAPeerGoesBackInThreePasses(t *testing.T) {
	r := toSecure(t, 1, stock, "audit", "logins", "replication", "superuser")
	securing := r.finish(r.spec)
	r.join(r.nodes[0].running)
	r.turn()
	r.restarts = nil

	r.undo(securing)
	r.allRun(stock)
	if got := len(r.restarts); got != 6 {
		t.Errorf("restarts: got %d, want 6", got)
	}
}

func TestARunOfADeletedClusterDoesNotTouchItsSuccessor(t *testing.T) {
	r := withOptionalStages(t, stock)
	old := r.finish(r.spec)
	for len(r.nodes) > 0 {
		node := r.nodes[len(r.nodes)-1].Node
		r.remove()
		r.must(r.w.Fleet.Forget(t.Context(), node, "test", "ada"))
	}
	r.must(r.w.Fleet.Forget(t.Context(), r.spec.Cluster, "test", "ada"))
	r.w.Log.Clock.Advance(time.Hour)

	r.w.Join(r.w.Cluster("prod"), "other")
	r.name = old
	if err := r.set(securing.Back, nil, nil); !fault.HasReason(err, "migration-state") {
		t.Errorf("the rollback: got %v, want a refusal", err)
	}
}
