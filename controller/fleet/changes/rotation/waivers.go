package rotation

import (
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
)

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
