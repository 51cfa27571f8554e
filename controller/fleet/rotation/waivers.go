package rotation

import (
	"context"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/rollout"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// From schemaWaivers on, an emergency waits neither for streams nor for an upgrade of Cassandra, and every rotation accepts the
// exceptions in waivers. It changes no table.
const schemaWaivers = 10080

// waivers are the exceptions that end a wait of the waves. An ordinary rotation accepts them too, because no emergency starts until it has ended.
var waivers = []string{rollout.WaiveStreams, rollout.WaiveHealth}

func isWaiver(exception string) bool { return slices.Contains(waivers, exception) }

// waives reports whether the rotation has given up a wait, as an emergency or by an exception.
func (v View) waives(waiver string) bool {
	return v.relaxes(waiver) || slices.Contains(v.Waived, waiver)
}

func (v View) waiversInEffect() []string {
	all := slices.DeleteFunc(slices.Clone(waivers), func(waiver string) bool { return !v.waives(waiver) })
	if v.Automatic {
		all = append(all, rollout.WaiveRevoked)
	}
	return all
}

func (s *viewLoader) addWaivers(v *View, exceptions map[string]bool) (err error) {
	v.Waived = slices.DeleteFunc(slices.Clone(waivers), func(waiver string) bool { return !exceptions[waiver] })
	v.MayWaive, err = state.InForce(s.ctx, s.q, schemaWaivers)
	return err
}

// waiveInWaves passes new exceptions on to waves that have begun.
func (m machine) waiveInWaves(a *state.Apply, r row, v View, exceptions []string) error {
	if !slices.ContainsFunc(exceptions, isWaiver) || !r.hasWaves() {
		return nil
	}

	v.Waived = slices.Concat(v.Waived, exceptions)
	return m.waves.Waive(a, r.rollout, v.waiversInEffect())
}

// checkWaivers names the cause where Apply, like older controllers, would take a waiver for an unknown client.
func (r *Rotations) checkWaivers(ctx context.Context, exceptions []string) error {
	at := slices.IndexFunc(exceptions, isWaiver)
	if at < 0 {
		return nil
	}

	return r.read.View(ctx, func(ctx context.Context, q state.Querier) error {
		if upgraded, err := state.InForce(ctx, q, schemaWaivers); err != nil || upgraded {
			return err
		}
		return state.NotUpgraded("a rotation accepts the exception %s once the upgrade is finalized", exceptions[at])
	})
}
