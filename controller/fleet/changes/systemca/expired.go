package systemca

import (
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// absentFor is how long the replacement of an expired root waits for a controller that is down.
const absentFor = time.Hour

// rootExpired reports whether the active root has expired, or is too close to that to sign.
func rootExpired(sys *authority.Authority, now time.Time) bool {
	root := sys.ActiveRoot()
	return root != nil && sys.Signing("", now) == nil && !now.Before(root.Certificate.NotBefore)
}

// withoutOperator drops the obstacles that only an operator could clear, because none can log in while the root is expired.
// since is when the phase began.
func (v View) withoutOperator(since time.Time) View {
	v.Frozen, v.Paused = "", false
	late := !since.IsZero() && v.Now.Sub(since) > absentFor
	seen := func(x Identity) bool { return x.Kind == Controller && v.Now.Sub(x.Seen) <= reachableFor }
	v.Identities = slices.DeleteFunc(v.Identities, func(x Identity) bool { return x.Kind != Controller })
	present := slices.DeleteFunc(slices.Clone(v.Identities), func(x Identity) bool { return !seen(x) })
	if late && 2*len(present) > len(v.Identities) {
		v.Identities = present
	}
	return v
}

// checkRootSigns refuses a command that has made an expired root the active one. It runs in Apply, so it and rootExpired change
// only behind a gate.
func checkRootSigns(a *state.Apply) error {
	sys, err := authority.InState(a.Context(), a.Querier(), authority.SystemName)
	if err != nil {
		return err
	}
	if !rootExpired(sys, a.Now) {
		return nil
	}
	return fault.New(fault.Refused, "root-expired", "the old root has expired, so it cannot sign again").
		Do("finish the rotation: `csm rotation explain --system` shows what it waits for")
}
