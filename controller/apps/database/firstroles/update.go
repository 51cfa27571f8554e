package firstroles

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/crypto/bcrypt"

	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/apps/database/ringdb"
	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/fleet/bundle"
	"github.com/cassandra-security-manager/csm/controller/fleet/migration"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// EventUpdate is the audit event of Update.
var EventUpdate = events.Type{Name: "database.set-logins", Severity: events.High, Security: true,
	Doc: "CSM used a superuser's password to add the roles of applications, or to change passwords."}

// defaultCredentialsValidity is how long a stock node takes a role's previous password, and refuses its new one.
const defaultCredentialsValidity = 2 * time.Second

// LoginChanges change the roles of the passwords file after the cluster is secured.
type LoginChanges struct {
	Superuser migration.RingLogin   `json:"superuser" doc:"with its present password"`
	Add       []migration.RingLogin `json:"add,omitempty" maxItems:"50" doc:"applications to create, with access to all keyspaces"`
	Change    []migration.RingLogin `json:"change,omitempty" maxItems:"257" doc:"existing roles with their new passwords"`
}

// Update makes the changes that the ring lacks, so it can be repeated. It checks all of them before the first.
func Update(ctx context.Context, db *database.Service, cluster string, c LoginChanges, actor string) error {
	if err := checkLogins(slices.Concat(c.Add, c.Change)); err != nil {
		return err
	}
	connection, err := db.Connection(ctx, cluster)
	if err != nil {
		return err
	}

	next, err := state.Read(ctx, db.Store, func(ctx context.Context, q state.Querier) (migration.Upcoming, error) {
		return migration.ReadUpcoming(ctx, q, cluster)
	})
	if err != nil {
		return err
	}
	if next.Logins && len(c.Change) > 0 { // the command that waits for the run would find its passwords gone
		return fault.New(fault.Refused, "migration-runs", "the cluster is being secured with the present passwords").
			Do("change them when `csm cluster secure` has ended")
	}

	conn, err := db.DialAs(ctx, cluster, c.Superuser.Role, c.Superuser.Password)
	if ringdb.WrongPassword(err) {
		return fault.New(fault.Refused, "superuser-refused", "Cassandra refuses this password of %q", c.Superuser.Role).
			Do("name a file with its present password in --password-file")
	} else if err != nil {
		return err
	}
	defer conn.Close()

	s := &session{conn: conn, login: &c.Superuser}
	if err := s.verify(ctx, s.login); err != nil {
		return err
	}
	rows, err := updatedRows(c, s.actual, connection.Role)
	if err != nil || state.OnlyTries(ctx) {
		return err
	}

	written, err := s.write(ctx, rows)
	if len(written) > 0 {
		event := EventUpdate.On(database.Name(cluster)).With("superuser", c.Superuser.Role).With("roles", strings.Join(written, " "))
		event.Actor = actor
		db.Events.Record(ctx, event)
	}
	if err != nil {
		return err
	}
	if err := db.Survey(ctx, cluster); err != nil { // from now on, an earlier password is an old one
		return err
	}
	if len(c.Change) == 0 {
		return nil
	}

	select {
	case <-ctx.Done():
		return fault.From(ctx.Err())
	case <-db.Clock.After(defaultCredentialsValidity):
		return nil
	}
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
func updatedRows(c LoginChanges, actual *roles.Ring, manager string) (rows []row, err error) {
	for _, l := range c.Add {
		_, exists := actual.Roles[l.Role]
		if hasPassword(actual, l) {
			continue
		}
		if exists {
			return nil, errNameTaken(l.Role)
		}

		hash, err := hashPassword(l.Password)
		if err != nil {
			return nil, err
		}
		rows = append(rows, ownershipRow(manager, l.Role), row{role: l.Role, hash: hash, grants: broadAccess(actual)})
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
		if l.Role == c.Superuser.Role {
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
	case role == manager, role == roles.AgentRole(manager):
		return "CSM logs in with it"
	case strings.HasPrefix(role, bundle.RolePrefix):
		return "it belongs to a bundle"
	}
	return ""
}

func hasPassword(actual *roles.Ring, l migration.RingLogin) bool {
	return bcrypt.CompareHashAndPassword([]byte(actual.Roles[l.Role].PasswordHash), []byte(l.Password)) == nil
}
