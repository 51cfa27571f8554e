// Package firstroles prepares the roles of a ring that is being secured: it replicates system_auth, writes the first roles and
// grants, and retires the role cassandra. Package securing decides when.
//
// Each call reads the ring and does what is missing. On a ring that had logins, it never changes the password of a role that the ring
// already had. On any other, only the roles that the operator has chosen keep access. It retires cassandra only in a session of
// another superuser.
package firstroles

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/apps/database/ringdb"
	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Writer returns the function by which a migration works on roles.
func Writer(db *database.Service) securing.RoleWriter {
	write := func(ctx context.Context, work securing.RoleWork) ([]string, error) { return writer{db, work}.run(ctx) }
	all := &jobs{write: write, log: db.Logger, repaired: db.RepairPercent}
	return all.await
}

type writer struct {
	db *database.Service
	securing.RoleWork
}

// request is the work of one request in an open session. own are CSM's roles, and the first is that of the controllers.
type request struct {
	writer
	*session
	own     []database.OwnRole
	choices map[string]database.Choice
}

func (w writer) run(ctx context.Context) (covered []string, err error) {
	if err := checkLogins(w.New()); err != nil {
		return nil, err
	}
	if w.needsNoSuperuser(ctx) {
		return w.Covered, w.db.Replicate(ctx, w.Cluster, w.Actor, nil)
	}

	s, err := w.logIn(ctx)
	if err != nil {
		return nil, err
	}
	defer func() { s.conn.Close() }() // replicate may replace it
	if err := s.verify(ctx, w.Current); err != nil {
		return nil, err
	}

	// The caller has proved no password. Only the run that was started to create a superuser may give her one.
	if s.isOwn && w.Superuser != nil && !w.MakesSuperuser {
		w.warn(fmt.Sprintf("Cassandra refuses the password that you sent for %q; `csm db change-passwords` sets a new one", w.Superuser.Role))
		w.Superuser = nil
	}
	if w.Retire && cmp.Or(w.Superuser, s.login).Role == nodeconfig.DefaultRole {
		return nil, errNoSuperuser("the role cassandra cannot retire itself")
	}

	if w.Replicate {
		if err := w.replicate(ctx, s); err != nil {
			return nil, err
		}
		if err := s.readRepaired(ctx); err != nil {
			return nil, err
		}
	}

	r := &request{writer: w, session: s}
	if covered, err = r.writeRoles(ctx); err != nil {
		return nil, err
	}

	switch {
	case w.Finish:
		return covered, r.finish(ctx)
	case w.WasOpen:
		return covered, r.disableStrangers(ctx)
	case w.IsFirst && !w.RolesWritten:
		r.warnOfSuperusers()
	}
	return covered, nil
}

func (w writer) warn(text string) {
	if w.Warn != nil {
		w.Warn(text)
	}
}

func (w writer) sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return fault.From(ctx.Err())
	case <-w.db.Clock.After(d):
		return nil
	}
}

// warnOfSuperusers names those that the plan could not read without a login.
func (r *request) warnOfSuperusers() {
	isExpected := func(name string) bool {
		return name == r.login.Role || name == nodeconfig.DefaultRole || len(r.own) > 0 && roles.IsOwnRole(r.own[0].Name, name)
	}
	if others := slices.DeleteFunc(superusersOf(r.actual), isExpected); len(others) > 0 {
		r.warn("these superusers keep their access: " + listRoles(others))
	}
}

// replicate moves the session to another node if its own no longer knows the superuser.
func (w writer) replicate(ctx context.Context, s *session) error {
	err := w.db.Replicate(ctx, w.Cluster, w.Actor, s.conn)
	if !ringdb.Refused(err) || s.isOwn {
		return err
	}

	conn, err := w.db.ReplicateAs(ctx, w.Cluster, w.Actor, s.login.Role, s.login.Password)
	if err != nil {
		return err
	}
	s.conn.Close()
	s.conn = conn
	return nil
}

// needsNoSuperuser reports whether only the replication is due, and CSM's own role may change it.
func (w writer) needsNoSuperuser(ctx context.Context) bool {
	if !w.Replicate || w.Current != nil || len(w.New()) > 0 || w.KeepAccess || w.Finish {
		return false
	}
	if w.OwnSuperuser || w.Review {
		return false
	}
	actual, err := w.db.ReadRing(ctx, w.Cluster)
	return err == nil && actual.MayReplicate()
}

// ownRoles returns CSM's roles with the grant for the replication, or nil if the work leaves them alone.
func (w writer) ownRoles(ctx context.Context) ([]database.OwnRole, error) {
	if !w.Connect {
		if _, err := w.db.Connection(ctx, w.Cluster); !w.Replicate || fault.HasReason(err, database.NotConnected) {
			return nil, nil
		}
	}

	own, err := w.db.OwnRoles(ctx, w.Cluster, w.Actor)
	if err != nil {
		return nil, fmt.Errorf("describe CSM's roles: %w", err)
	}
	maps.Copy(own[0].Permissions, roles.ReplicationGrant())

	hash, err := w.db.SuperuserHash(ctx, w.Cluster)
	if err == nil && w.OwnSuperuser {
		hash, err = w.db.KeepSuperuser(ctx, w.Cluster, false, w.Actor)
	}
	if err != nil {
		return nil, fmt.Errorf("describe CSM's superuser: %w", err)
	}

	// An operator may have dropped it, so only its stage writes it again. A ring without logins has nothing to rely on.
	if w.OwnSuperuser || w.WasOpen && hash != "" {
		own = append(own, database.OwnRole{Name: roles.SuperuserRole(own[0].Name), PasswordHash: hash, Superuser: true})
	}
	return own, nil
}

func (r *request) writeRoles(ctx context.Context) (covered []string, err error) {
	if r.own, err = r.ownRoles(ctx); err != nil {
		return nil, err
	}
	if r.choices, err = r.db.Choices(ctx, r.Cluster); err != nil {
		return nil, err
	}

	work := r.RoleWork
	if r.verified && r.login == r.Superuser && !r.WasOpen { // the login has proved the role and its password
		work.Superuser = nil
	}
	p, err := missingRows(work, r.actual, r.own, r.choices)
	if err != nil {
		return nil, err
	}

	if r.Review {
		err := r.choose(ctx, func(choices map[string]database.Choice) {
			clear(choices)
			maps.Copy(choices, p.choices)
		})
		if err != nil {
			return nil, err
		}
	}

	if w := r.Superuser; w != nil {
		if err := r.db.KnowSuperusers(ctx, r.Cluster, []string{w.Role}, r.Actor); err != nil {
			return nil, err
		}
	}

	for _, row := range p.rows {
		if err := row.insert(ctx, r.conn, r.actual); err != nil {
			return nil, err
		}
		if row.warning != "" {
			r.warn(row.warning)
		}
	}
	return p.covered, nil
}

// insert writes what the ring lacks. The grants come first, so that a role that exists is complete.
func (r row) insert(ctx context.Context, conn *ringdb.Conn, actual *roles.Ring) error {
	for on, permissions := range r.grants {
		if !slices.ContainsFunc(permissions, func(p string) bool { return !slices.Contains(actual.Permissions[r.role][on], p) }) {
			continue
		}
		if err := conn.InsertGrant(ctx, r.role, on, permissions); err != nil {
			return err
		}
	}
	present := actual.Roles[r.role]
	isAlike := present.Login && present.Superuser == r.superuser
	if r.hash == "" || isAlike && present.PasswordHash == r.hash {
		return nil
	}
	return conn.InsertRole(ctx, r.role, r.hash, r.superuser)
}

// finish logs in with the new superuser's password from the request, if it has one. That proves that a person holds it.
func (r *request) finish(ctx context.Context) (err error) {
	if !r.verified {
		return fault.New(fault.Unavailable, "logins-off", "%s does not ask for a login yet", r.conn.Node.Address).
			Do("try again when it has restarted")
	}
	if err := r.becomeNewSuperuser(ctx); err != nil {
		return err
	}
	if r.actual, err = r.conn.Ring(ctx); err != nil {
		return fmt.Errorf("read the roles: %w", err)
	}

	if r.Review {
		if err := r.complete(ctx); err != nil {
			return err
		}
	}
	if _, err := r.db.SetUpIn(ctx, r.conn, r.Cluster, database.Setup{Superuser: r.login.Role}, r.Actor); err != nil {
		return err
	}

	// A role without a login was retired earlier, and may have kept the grants of a creator.
	shipped := r.actual.Roles[nodeconfig.DefaultRole]
	isRetired := !shipped.Login && !shipped.Superuser && heirOfDefaultRole(r.actual) == ""
	if r.Retire || r.Review && isRetired {
		if err := retire(ctx, r.conn, r.actual); err != nil {
			return err
		}
	}

	if !r.Review {
		return nil
	}
	return r.db.MarkReviewed(ctx, r.Cluster, r.Actor)
}

func (r *request) becomeNewSuperuser(ctx context.Context) error {
	if r.Superuser == nil || r.Superuser == r.login {
		return nil
	}

	conn, err := r.db.DialAs(ctx, r.Cluster, r.Superuser.Role, r.Superuser.Password)
	if ringdb.WrongPassword(err) {
		return fault.New(fault.Unavailable, "login-cached", "Cassandra does not accept the new password of %q yet", r.Superuser.Role).
			Do("try again after credentials_validity")
	} else if err != nil {
		return err
	}

	r.conn.Close()
	r.conn, r.login, r.isOwn = conn, r.Superuser, false
	return nil
}

// retire also takes the rights, because LOGIN = false alone would leave them to open sessions. The role has all rights on
// each keyspace and table that it has created.
func retire(ctx context.Context, conn *ringdb.Conn, actual *roles.Ring) error {
	shipped := actual.Roles[nodeconfig.DefaultRole]
	rights := correction{role: nodeconfig.DefaultRole, memberOf: shipped.MemberOf, grants: actual.Permissions[nodeconfig.DefaultRole],
		identities: actual.IdentitiesByRole()[nodeconfig.DefaultRole]}
	isActive := shipped.Login || shipped.Superuser
	if !isActive && len(rights.memberOf)+len(rights.grants)+len(rights.identities) == 0 {
		return nil
	}

	if heir := heirOfDefaultRole(actual); heir != "" {
		return fault.New(fault.Refused, "default-role-in-use", "%q has its rights through the role cassandra", heir).
			Do("grant it its own, run `REVOKE cassandra FROM %s`, and repeat this command", roles.Quote(heir))
	}
	if err := rights.write(ctx, conn, actual); err != nil || !isActive {
		return err
	}

	hash, err := hashPassword(rand.Text())
	if err != nil {
		return err
	}
	return conn.Exec(ctx, roles.SetPassword(nodeconfig.DefaultRole, hash)+" AND SUPERUSER = false AND LOGIN = false")
}
