package migration

import (
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/internal/podconfig"
	"github.com/cassandra-security-manager/csm/shared/tlschange"
)

// explainEarlyPatch replaces the waits while pods have the patch of a later pass. It is for readers, and changes no decision.
//
// The pods must come back one pass at a time, because two passes at once can split the ring.
func (r *run) explainEarlyPatch(f facts, waits []Reason) []Reason {
	later := r.laterPasses()
	var leads []int
	for _, m := range r.members {
		if f.isPod(m.node) {
			leads = append(leads, r.leadOf(f, m, later))
		}
	}
	if len(leads) == 0 || slices.Max(leads) == 0 {
		return waits
	}

	furthest := slices.Max(leads) - 1
	undo := podconfig.PatchFile(later[min(slices.Min(leads), furthest)], !r.Back)
	early := Reason{Code: "patch-early", NeedsPerson: true,
		Message: fmt.Sprintf("%s came too early; apply %s", podconfig.PatchFile(later[furthest], r.Back), undo),
		Remedy:  "let all pods restart with it before any other patch"}

	if r.State != Running {
		early.Remedy += "; when this wait has gone, run `csm migration resume --reason ...`"
	}
	return []Reason{early}
}

// laterPasses returns the passes that have not begun, in the order in which they will run.
func (r *run) laterPasses() (passes []int) {
	if r.Turning || r.Spec.Goal == Restart { // a rollback begins wherever the nodes are, and a restart has no patch
		return nil
	}

	ahead := *r
	for next, more := ahead.nextLevel(); more; next, more = ahead.nextLevel() {
		passes, ahead.Level = append(passes, r.passTo(next)), next
	}
	return passes
}

// leadOf returns how many of the later passes a pod's files already have.
func (r *run) leadOf(f facts, m *member, later []int) int {
	has := func(level int) bool { return tlschange.Same(fileSettings(f.node(m.node)), r.settingsAt(m, level)) }
	if has(r.Level) {
		return 0
	}

	return 1 + slices.IndexFunc(later, func(pass int) bool {
		if r.Back {
			return has(pass - 1)
		}
		return has(pass)
	})
}
