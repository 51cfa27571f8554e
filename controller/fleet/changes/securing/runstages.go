package securing

import (
	"cmp"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/protection"
)

func (x *stage) isOptional() bool { return x.obstacle != nil }

// isAccessStage reports whether the stage is one of accessStages.
func (x *stage) isAccessStage() bool { return x.isOptional() && x.writesRoles }

// canBeAdded reports whether --add takes the stage.
func (x *stage) canBeAdded() bool { return x.isOptional() || x.partOf != "" }

func (x *stage) wayBack() string { return cmp.Or(x.back, "`csm migration rollback`") }

// stageNames returns the names of the stages that match.
func stageNames(matches func(*stage) bool) (names []string) {
	for i := range stages {
		if matches(&stages[i]) {
			names = append(names, stages[i].name)
		}
	}
	return names
}

// has reports whether the ring is to end with a stage's result.
func (r *run) has(x *stage) bool {
	if x.isOptional() {
		return slices.Contains(r.Spec.OptionalStages, x.name)
	}
	return r.Secure != nil && !r.Secure.skips(x.name) && !r.Secure.skips(x.partOf)
}

// adds reports whether the ring lacked that result at the start.
func (r *run) adds(x *stage) bool {
	if x.canBeAdded() {
		return r.has(x) && !r.allShow(x, 0)
	}
	return r.has(x) && r.Secure.runs(x.name)
}

// withStages returns the settings s as the run's stages make them for a member at a level.
func (r *run) withStages(s settings, m *member, level int) settings {
	for i := range stages {
		x := &stages[i]
		if x.set != nil && r.has(x) && (x.from == nil || *x.from(m) != 0 && level >= *x.from(m)) {
			s = x.set(r, s, level)
		}
	}
	return s
}

// allShow reports whether the settings of all members have a stage's result at a level.
func (r *run) allShow(x *stage, level int) bool {
	lacks := func(m *member) bool {
		if x.from != nil {
			return level < *x.from(m)
		}
		return x.shownBy == nil || !x.shownBy(*r.settingsAt(m, level))
	}
	return len(r.members) > 0 && !slices.ContainsFunc(r.members, lacks)
}

// roleStages returns the stages for which a controller must log in to the ring.
func (r *run) roleStages() []string {
	return stageNames(func(x *stage) bool { return x.writesRoles && r.adds(x) })
}

// promised returns the protections that the cluster has at the end of a run with the goal Secure.
func (r *run) promised() (names []string) {
	for i := range stages {
		x := &stages[i]
		isLeftOut := slices.Contains(r.Spec.Skip, x.name) || slices.Contains(r.Spec.Skip, x.partOf)
		if r.has(x) && !isLeftOut {
			names = append(names, x.protections...)
		}
	}
	return protection.Effective(names)
}

// enforcedStages returns the stages that the last pass is named after. The optional ones count only if there is no other.
func (r *run) enforcedStages() []string {
	isEnforced := func(x *stage) bool { return x.set != nil && x.name != StageCertificates && r.adds(x) }
	if names := stageNames(func(x *stage) bool { return isEnforced(x) && !x.canBeAdded() }); len(names) > 0 {
		return names
	}
	return stageNames(isEnforced)
}
