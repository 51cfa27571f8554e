package database

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// A restore of system_auth brings back roles, grants, identities and passwords that CSM has ended. Restored rows keep their
// timestamps, which tell them from what an administrator has written since.

var accessRevived = health.Define(health.Kind{Type: "access-revived", Scope: health.Cluster, Severity: health.Error, Advice: true,
	Check: health.CheckControllers,
	Doc:   "A database role may give access that CSM has ended or never declared, as it does after a restore of Cassandra."})

// judgeEnded ends a role again that a restore has brought back. It only reports one that was written after its end, because an
// administrator may be handing a new role of that name over to CSM.
func (r Role) judgeEnded(ring *roles.Ring) (phase string, _ Progress) {
	actual, exists := ring.Roles[r.Name]
	isOwned := ring.Owns(r.Name)
	isOlderThanItsEnd := !r.ActiveTime.IsZero() && actual.Written.Before(r.EndTime)

	switch {
	case !exists:
	case isOlderThanItsEnd, isOwned && r.Source == FromBundle, r.Source == FromShell: // such a name is never used again
		return Ending, Progress{}
	case isOwned:
		const problem = "it exists again, although CSM has ended it; drop it, or declare it"
		return Ended, Progress{Proofs: r.Proofs, Problem: problem, Revived: problem}
	}
	return Ended, Progress{Proofs: r.Proofs}
}

// passwordTimeIn is zero for a bundle, whose password is part of its declaration.
func (r Role) passwordTimeIn(ring *roles.Ring) time.Time {
	if r.isOneTimeLogin() {
		return time.Time{}
	}
	return ring.Roles[r.Name].Written
}

// oldPasswordIn describes a password that is older than one that CSM has seen, or returns "".
func (r Role) oldPasswordIn(ring *roles.Ring) string {
	actual := ring.Roles[r.Name]
	if actual.PasswordHash == "" || !actual.Written.Before(r.PasswordTime) {
		return ""
	}
	return fmt.Sprintf("its password is from before the change of %s; set a new one with ALTER ROLE", r.PasswordTime.Format(time.RFC3339))
}

// maxSeenPasswords keeps a survey's status within its command.
const maxSeenPasswords = 200

// A SeenPassword is the password of a role that CSM has no record of.
type SeenPassword struct {
	// Newest is the latest write that a survey has seen. IsOld is true if the ring now has an earlier one.
	Newest time.Time `json:"newest"`
	IsOld  bool      `json:"isOld,omitempty"`
	// IsOwned is false for a superuser.
	IsOwned bool `json:"isOwned,omitempty"`
}

// seePasswords follows the superusers, and the applications that CSM owns without a record. Those are the roles of the passwords file.
func seePasswords(before map[string]SeenPassword, ring *roles.Ring, recorded []Role) map[string]SeenPassword {
	isRecorded := map[string]bool{}
	for _, r := range recorded {
		isRecorded[r.Name] = r.Live() || r.isOneTimeLogin()
	}

	now := map[string]SeenPassword{}
	for _, name := range slices.Sorted(maps.Keys(ring.Roles)) {
		actual, newest := ring.Roles[name], before[name].Newest
		switch {
		case !actual.Login, actual.PasswordHash == "", isRecorded[name], name == roles.SuperuserRole(ring.Manager):
		case !actual.Superuser && !ring.Owns(name):
		case len(now) == maxSeenPasswords, roles.NameProblem(name) != "":
		case actual.Written.Before(newest):
			now[name] = SeenPassword{Newest: newest, IsOld: true, IsOwned: !actual.Superuser}
		default:
			now[name] = SeenPassword{Newest: actual.Written, IsOwned: !actual.Superuser}
		}
	}
	return now
}

func (s Status) rolesWithOldPasswords() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s.Passwords)), func(name string) bool { return !s.Passwords[name].IsOld })
}

// Superusers returns those whose passwords people hold.
func (s Status) Superusers() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s.Passwords)), func(name string) bool { return s.Passwords[name].IsOwned })
}

// excessAccess describes, by role, the first access that a plan would take away.
func excessAccess(plan roles.Plan) map[string]string {
	excess := map[string]string{}
	for _, s := range plan.Statements {
		if s.Effect == roles.Takes && excess[s.Role] == "" {
			excess[s.Role] = "it has more access than declared, and needs " + s.Text
		}
	}
	return excess
}

// revivedConditions is apart from Conditions, which decides the exit code of `csm db check`.
func (c Connection) revivedConditions(counts RoleCounts) []health.Condition {
	flag := " -c " + resource.Last(c.Cluster)
	switch old := c.Status.rolesWithOldPasswords(); {
	case c.Status.LoginRefused:
		return []health.Condition{accessRevived.On(Name(c.Cluster), "the cluster refuses the password of CSM's role %s, as it does after "+
			"a restore of Cassandra, so CSM cannot tell whether ended roles are back", c.Role).Fix("run {}", "csm db connect"+flag).
			Via(health.ConnectDatabase)}
	case len(old) > 0:
		return []health.Condition{accessRevived.On(Name(c.Cluster), "roles with a password that had been replaced, as after a restore of "+
			"Cassandra: %s", firstFew(old)).
			Fix("run {}", "csm db change-passwords"+flag).Via(health.OpenDatabase)}
	case counts.revived > 0:
		return []health.Condition{accessRevived.On(Name(c.Cluster), "roles that may give access that has ended: %d, such as %s",
			counts.revived, counts.firstRevived).
			Fix("`csm db roles` shows each cause, and {} takes undeclared access away", "csm db apply"+flag+" -f FILE").Via(health.ApplyRoles)}
	}
	return nil
}
