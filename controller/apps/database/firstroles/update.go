package firstroles

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/crypto/bcrypt"

	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/apps/database/ringdb"
	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// EventUpdate is the audit event of Update.
var EventUpdate = events.Type{Name: "database.set-logins", Severity: events.High, Security: true,
	Doc: "CSM used a superuser to add the roles of applications, or to change passwords."}

// maxCost bounds the work for a hash that any client may have written. Each step doubles the time.
const maxCost = 14

// LoginChanges change the roles of the passwords file after the cluster is secured.
type LoginChanges struct {
	Add    []securing.RingLogin `json:"add,omitempty" maxItems:"50" doc:"applications to create"`
	Grants []securing.RingGrant `json:"grants,omitempty" maxItems:"50" doc:"the keyspaces of those; an application gets no others"`
	Change []securing.RingLogin `json:"change,omitempty" maxItems:"257" doc:"existing roles with their new passwords"`
}

// Update makes the changes that the ring lacks, so it can be repeated. It checks all of them before the first.
// If superuser is nil, it uses CSM's own.
func Update(ctx context.Context, db *database.Service, cluster string, superuser *securing.RingLogin, c LoginChanges, actor string) error {
	if err := checkLogins(slices.Concat(c.Add, c.Change)); err != nil {
		return err
	}
	connection, err := db.Connection(ctx, cluster)
	if err != nil {
		return err
	}

	next, err := state.Read(ctx, db.Store, func(ctx context.Context, q state.Querier) (securing.Upcoming, error) {
		return securing.ReadUpcoming(ctx, q, cluster)
	})
	if err != nil {
		return err
	}
	if next.Logins && len(c.Change) > 0 { // the command that waits for the run would find its passwords gone
		return fault.New(fault.Refused, "migration-runs", "the cluster is being secured with the present passwords").
			Do("change them when `csm cluster secure` has ended")
	}

	s, err := logInToUpdate(ctx, db, cluster, superuser, actor)
	if err != nil {
		return err
	}
	defer s.conn.Close()

	if err := s.verify(ctx, superuser); err != nil {
		return err
	}
	rows, err := updatedRows(c, s.actual, connection.Role, s.login.Role)
	if err != nil || state.OnlyTries(ctx) {
		return err
	}

	written, err := s.write(ctx, rows)
	if len(written) > 0 {
		event := EventUpdate.On(database.Name(cluster)).With("superuser", s.login.Role).With("roles", strings.Join(written, " "))
		event.Actor = actor
		db.Events.Record(ctx, event)
	}
	if err != nil {
		return err
	}

	// All of Change count, because an earlier request may have failed after its writes.
	s.conn.Close()
	if err := db.EndSessions(ctx, cluster, rolesOf(c.Change), actor); err != nil {
		return err
	}

	for _, l := range c.Add {
		if err := db.Redeclare(ctx, cluster, l.Role, actor); err != nil {
			return err
		}
	}
	if err := db.Survey(ctx, cluster); err != nil || len(c.Change) == 0 { // from now on, an earlier password is an old one
		return err
	}
	return awaitPasswords(ctx, db, cluster, c.Change)
}

func rolesOf(logins []securing.RingLogin) (names []string) {
	for _, l := range logins {
		names = append(names, l.Role)
	}
	return names
}

// awaitPasswords waits for the end of the old sessions. One of them may have set a password of its own meanwhile.
func awaitPasswords(ctx context.Context, db *database.Service, cluster string, changed []securing.RingLogin) error {
	if err := db.AwaitSessions(ctx, cluster); err != nil {
		return err
	}

	actual, err := db.ReadRing(ctx, cluster)
	if err != nil {
		return fmt.Errorf("read the roles again: %w", err)
	}
	for _, l := range changed {
		if actual.Roles[l.Role].Superuser && !hasPassword(actual, l) {
			return fault.New(fault.Conflict, "ring-refused", "another session has just replaced the new password of %q", l.Role).
				Do("repeat the command")
		}
	}
	return nil
}

func logInToUpdate(ctx context.Context, db *database.Service, cluster string, superuser *securing.RingLogin, actor string) (*session, error) {
	if superuser == nil {
		return logInAsOwn(ctx, db, cluster, database.TaskSetLogins, actor)
	}

	s, err := logInAs(ctx, db, cluster, superuser)
	if ringdb.WrongPassword(err) {
		return nil, fault.New(fault.Refused, "superuser-refused", "Cassandra refuses this password of %q", superuser.Role).
			Do("name a file with its present password in --password-file")
	}
	return s, err
}

// write returns the roles that it has sent a password for. It reads them back, because Cassandra ignores a write with an earlier timestamp.
func (s *session) write(ctx context.Context, rows []row) (written []string, err error) {
	for _, r := range rows {
		if err := r.insert(ctx, s.conn, s.actual); err != nil {
			return written, fmt.Errorf("write the role %s: %w", r.role, err)
		}
		if r.hash != "" {
			written = append(written, r.role)
		}
	}

	after, err := s.conn.Ring(ctx)
	if err != nil {
		return written, fmt.Errorf("read the roles again: %w", err)
	}
	for _, r := range rows {
		if r.hash != "" && after.Roles[r.role].PasswordHash != r.hash {
			return written, fault.New(fault.Conflict, "ring-refused", "Cassandra has kept another password of %q", r.role).
				Do("check the clocks of the controllers and the nodes, and repeat the command")
		}
	}
	return written, nil
}

// updatedRows puts the superuser's own password last, so that the same request can be repeated after a failure.
func updatedRows(c LoginChanges, actual *roles.Ring, manager, superuser string) (rows []row, err error) {
	named, err := namedKeyspaces(actual, c.Grants)
	if err != nil {
		return nil, err
	}
	isAdded := func(role string) bool {
		return slices.ContainsFunc(c.Add, func(l securing.RingLogin) bool { return l.Role == role })
	}
	if err := checkNamed(named, isAdded); err != nil {
		return nil, err
	}

	for _, l := range c.Add {
		_, exists := actual.Roles[l.Role]
		if hasPassword(actual, l) {
			continue
		}
		if exists || roles.IsOwnRole(manager, l.Role) {
			return nil, errNameTaken(l.Role)
		}

		hash, err := hashPassword(l.Password)
		if err != nil {
			return nil, err
		}
		rows = append(rows, row{role: manager, grants: ownership(l.Role)},
			row{role: l.Role, hash: hash, grants: accessTo(actual, withToolDefault(l.Role, named[l.Role]))})
	}

	var last []row
	for _, l := range c.Change {
		if why := whyPasswordStays(actual, manager, l.Role); why != "" {
			return nil, fault.New(fault.Invalid, "bad-login", "role %.60q: %s", l.Role, why).Do("take it out of the passwords file")
		}
		if hasPassword(actual, l) {
			continue
		}

		r := row{role: l.Role, superuser: actual.Roles[l.Role].Superuser}
		if r.hash, err = hashPassword(l.Password); err != nil {
			return nil, err
		}
		if l.Role == superuser {
			last = append(last, r)
		} else {
			rows = append(rows, r)
		}
	}
	return append(rows, last...), nil
}

func whyPasswordStays(actual *roles.Ring, manager, role string) string {
	switch {
	case !actual.Roles[role].Login:
		return "the cluster has no such role that can log in"
	case roles.IsOwnRole(manager, role):
		return "CSM logs in with it"
	case strings.HasPrefix(role, bundle.RolePrefix):
		return "it belongs to a bundle"
	}
	return ""
}

func hasPassword(actual *roles.Ring, l securing.RingLogin) bool {
	hash := []byte(actual.Roles[l.Role].PasswordHash)
	if cost, _ := bcrypt.Cost(hash); cost > maxCost {
		return false
	}
	return bcrypt.CompareHashAndPassword(hash, []byte(l.Password)) == nil
}
