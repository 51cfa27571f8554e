package securing

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// readRolesFor leaves the rest of a request's time to the plan.
const readRolesFor = 10 * time.Second

// RingRoles is what system_auth holds now.
type RingRoles struct {
	Names []string
	// Keyspaces are those that are not Cassandra's own.
	Keyspaces []string
	// Logins have a password, and Superusers can log in. Neither includes cassandra, or a role whose password CSM has made.
	Logins, Superusers []string
	// HasOwnSuperuser is true if CSM can log in as its own superuser. Without one, LacksOwnSuperuser is false if that was a choice.
	HasOwnSuperuser, LacksOwnSuperuser, LacksChosenAccess bool
	// DefaultRoleActive is true if cassandra can log in or is a superuser.
	DefaultRoleActive bool
	Replicated        bool
}

// A RoleReader reads the roles with CSM's own login. Its error is a fault.NotFound if the cluster is not connected.
type RoleReader func(ctx context.Context, cluster string) (RingRoles, error)

func isOptionalStage(name string) bool { return slices.Contains(stageNames((*stage).isOptional), name) }

func checkSkipped(names []string) error {
	known := stageNames(func(x *stage) bool { return !x.isOptional() || x.isAccessStage() })
	for _, name := range names {
		if !slices.Contains(known, name) {
			return fault.New(fault.Invalid, "bad-stage", "%.40q is not a stage", name).Do("use %s", strings.Join(known, ", "))
		}
	}
	return nil
}

func (s Spec) checkAdded() error {
	addable := stageNames((*stage).canBeAdded)
	for _, name := range s.Add {
		if !slices.Contains(addable, name) {
			return fault.New(fault.Invalid, "bad-stage", "%.40q cannot be added", name).Do("use one of %s", strings.Join(addable, ", "))
		}
		if slices.Contains(s.Skip, name) {
			return fault.New(fault.Invalid, "bad-stage", "%s cannot be both added and skipped", name).Do("name it only once")
		}
	}

	if len(s.Add) > 0 && s.Goal != Secure {
		return fault.New(fault.Invalid, "bad-stage", "%s cannot be added to the goal %.40q", s.Add[0], s.Goal).Do("use `csm cluster secure`")
	}
	return nil
}

// seeRoles returns the stages whose results system_auth already shows. If it cannot be read, it relies on the agents' attempts.
func (d *draft) seeRoles(ctx context.Context, read RoleReader) []string {
	wasRetired := d.requires(nodeconfig.NoDefaultPassword)
	isSeen := map[string]bool{StageReplication: d.requires(nodeconfig.RoleReplicas), StageSuperuser: wasRetired,
		StageRetire: wasRetired && !d.cluster.HasLost(nodeconfig.NoDefaultPassword)}

	if read != nil {
		ctx, cancel := context.WithTimeout(ctx, readRolesFor)
		defer cancel()

		switch roles, err := read(ctx, d.cluster.Name); {
		case err == nil:
			hasSuperuser := len(roles.Superusers) > 0 && (!roles.DefaultRoleActive || d.requires(nodeconfig.LoginsRequired))
			d.roles = &roles
			isSeen = map[string]bool{StageReplication: roles.Replicated, StageSuperuser: hasSuperuser, StageRetire: hasSuperuser && !roles.DefaultRoleActive}
		case fault.Is(err, fault.NotFound): // a restore may have lost CSM's login, and a pending stage on roles makes a new one
			isSeen[StageReplication] = false
		}
	}
	return stageNames(func(x *stage) bool { return isSeen[x.name] })
}

func (f facts) requires(protection string) bool { return slices.Contains(f.required, protection) }

// chooseStages decides from the members' origins which of the other stages a new run has.
func (d *draft) chooseStages() {
	s := &securing{Alone: len(d.members) == 1, Stepwise: len(d.Spec.OptionalStages) > 0 && d.usesTLSLinks()}
	d.Secure = s
	if slices.Contains(d.Spec.OptionalStages, nodeconfig.RestorePort) {
		s.StoragePort = d.storagePort()
	}

	for i := range stages {
		switch x := &stages[i]; {
		case x.isOptional(), d.goesWithItsWhole(x):
		case d.hasWithParts(x), slices.Contains(d.Spec.Seen, x.name):
			s.Had = append(s.Had, x.name)
		case slices.Contains(d.Spec.Skip, x.name), slices.ContainsFunc(x.needs, s.skips), d.doesWithout(x):
			s.Skipped = append(s.Skipped, x.name)
		}
	}

	hasRetired := func(x *run) bool {
		return x.State == Done && slices.Contains(x.promised(), nodeconfig.NoDefaultPassword)
	}
	s.RetiresAgain = d.requires(nodeconfig.NoDefaultPassword) && s.runs(StageRetire) && slices.ContainsFunc(d.history, hasRetired)
}

func (s Spec) names(x *stage) bool {
	return slices.Contains(s.Skip, x.name) || slices.Contains(s.Add, x.name)
}

// goesWithItsWhole reports whether x is a part about which the operator has made no choice.
func (d *draft) goesWithItsWhole(x *stage) bool {
	return x.partOf != "" && !d.Spec.names(x) && !d.doesWithout(x)
}

// doesWithout reports whether the operator has chosen earlier to do without a part: the cluster lacks it, and keeps all that it needs.
func (d *draft) doesWithout(x *stage) bool {
	if x.partOf == "" {
		return false
	}
	if slices.Contains(d.Spec.Add, x.name) {
		return false
	}

	p := nodeconfig.ProtectionNamed(x.name)
	return d.requires(p.Needs) && !d.requires(p.Name) && !d.allShow(x, 0)
}

// hasWithParts reports whether the ring shows a stage, and the parts that go with it.
func (d *draft) hasWithParts(x *stage) bool {
	for i := range stages {
		if part := &stages[i]; part.partOf == x.name && d.goesWithItsWhole(part) && !d.allShow(part, 0) {
			return false
		}
	}
	return d.allShow(x, 0)
}

// chooseOptionalStages sets d.chosen. The run must be resolved without any.
func (d *draft) chooseOptionalStages() error {
	for i := range stages {
		x := &stages[i]
		isAdded := slices.Contains(d.Spec.Add, x.name)
		if isAdded && d.Secure.skips(x.name) {
			return fault.New(fault.Refused, "migration-blocked", "CSM cannot add %s", x.name).Do("%s", d.obstacleOf(x))
		}
		if !x.isOptional() {
			continue
		}

		obstacle := d.obstacleOf(x)
		isUseless := x.concerns != nil && !slices.ContainsFunc(d.members, func(m *member) bool { return x.concerns(d.run, d.facts, m) != 0 })
		isInPlace := isUseless && d.isRelease13 && x.isInPlace(d)
		// The line for the hybrid group can be there without any effect.
		has := x.shownBy != nil && d.allShow(x, 0) && (x.name != nodeconfig.PostQuantum || obstacle == "" || !d.cluster.HasLost(x.name))
		// A ring that has only begun to use the peer CA must finish, or its nodes could not link.
		hasBegun := x.name == nodeconfig.NodesOnly && !has && slices.ContainsFunc(d.members, usesPeerCA)

		switch {
		case slices.Contains(d.skip, x.name) && !hasBegun:
		case isInPlace:
			d.chosen = append(d.chosen, x.name)
		case isUseless && obstacle == "":
		case has, obstacle == "" && (isAdded || hasBegun || d.requires(x.name) || x.isDefault(d)):
			d.chosen = append(d.chosen, x.name)
		case isAdded:
			return fault.New(fault.Refused, "migration-blocked", "CSM cannot add %s", x.name).Do("%s", obstacle)
		}
	}
	return nil
}

func (d *draft) obstacleOf(x *stage) string {
	if at := slices.IndexFunc(x.needs, d.Secure.skips); at >= 0 {
		return "it needs the stage " + x.needs[at]
	}
	return x.obstacle(d)
}
