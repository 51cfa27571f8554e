package firstroles

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"golang.org/x/crypto/bcrypt"

	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/apps/database/ringdb"
	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// session is a connection that may write roles, and the ring as it was last read.
type session struct {
	conn   *ringdb.Conn
	login  *securing.RingLogin
	actual *roles.Ring
	// verified is set if Cassandra checked the login. A node without logins accepts any.
	verified bool
	// isOwn is set if the login is CSM's own superuser. It has no password then.
	isOwn bool
}

// logIn returns a session with the first login that the ring accepts.
func (w writer) logIn(ctx context.Context) (*session, error) {
	if w.Superuser != nil {
		if s, err := logInAs(ctx, w.db, w.Cluster, w.Superuser); !ringdb.WrongPassword(err) {
			return s, err
		}
	}

	if w.Current == nil {
		s, err := logInAsOwn(ctx, w.db, w.Cluster, database.TaskSecure, w.Actor)
		if !fault.HasReason(err, database.NoSuperuser) && !fault.HasReason(err, database.NotConnected) {
			return s, err
		}
	}

	current := cmp.Or(w.Current, &securing.RingLogin{Role: nodeconfig.DefaultRole, Password: nodeconfig.DefaultRole})
	if s, err := logInAs(ctx, w.db, w.Cluster, current); !ringdb.WrongPassword(err) {
		return s, err
	}

	why := fmt.Sprintf("Cassandra refuses the login of %q", current.Role)
	if w.Superuser == nil || w.Current != nil {
		return nil, errNoSuperuser(why)
	}

	// The password was lost. The ring may have no other superuser, because Cassandra creates its own only if no role exists.
	if slices.Contains(w.Created, w.Superuser.Role) {
		return nil, errNoSuperuser(why).Do("run the command again with the first passwords file, or with --superuser ROLE " +
			"--password-file FILE. If you have neither and this run turned on logins, run `csm migration rollback --reason ...`, " +
			"and secure the cluster again")
	}

	if actual, err := w.db.ReadRing(ctx, w.Cluster); err == nil && actual.IsSuperuser(w.Superuser.Role) {
		return nil, errOtherPassword(w.Superuser.Role)
	}
	return nil, errNoSuperuser(why)
}

func logInAs(ctx context.Context, db *database.Service, cluster string, l *securing.RingLogin) (*session, error) {
	conn, err := db.DialAs(ctx, cluster, l.Role, l.Password)
	return &session{conn: conn, login: l}, err
}

func logInAsOwn(ctx context.Context, db *database.Service, cluster string, task database.Task, actor string) (*session, error) {
	conn, err := db.DialSuperuser(ctx, cluster, task, actor)
	if err != nil {
		return nil, err
	}
	return &session{conn: conn, login: &securing.RingLogin{Role: conn.Role()}, isOwn: true}, nil
}

// verify reads the ring, and refuses a login that is not a superuser's. current may be nil.
func (s *session) verify(ctx context.Context, current *securing.RingLogin) error {
	settings, err := s.conn.Settings(ctx)
	if err == nil {
		s.actual, err = s.conn.Ring(ctx)
	}
	if ringdb.Refused(err) {
		return errNoSuperuser(fmt.Sprintf("%q cannot read system_auth", s.login.Role))
	} else if err != nil {
		return fmt.Errorf("read the roles: %w", err)
	}

	s.verified = settings.Authenticator != "AllowAllAuthenticator"
	switch {
	case s.verified && !s.actual.IsSuperuser(s.login.Role):
		return errNoSuperuser(fmt.Sprintf("%q is no superuser", s.login.Role))
	case !s.verified && current != nil:
		return checkSuperuser(s.actual, *current)
	}
	return nil
}

// readRepaired reads the ring again, because a replica may have lacked roles before the repair. Its cache may still lack them.
func (s *session) readRepaired(ctx context.Context) (err error) {
	s.actual, err = s.conn.Ring(ctx)

	switch {
	case ringdb.Refused(err):
		return fault.New(fault.Unavailable, "login-cached", "%s has not loaded the repaired role %q yet", s.conn.Node.Address, s.login.Role).
			Do("try again after roles_validity")
	case err != nil:
		return fmt.Errorf("read the repaired roles: %w", err)
	}
	return nil
}

// checkSuperuser does the check that a node without logins leaves out.
func checkSuperuser(actual *roles.Ring, l securing.RingLogin) error {
	role := actual.Roles[l.Role]
	if !role.Login || !actual.IsSuperuser(l.Role) {
		return errNoSuperuser(fmt.Sprintf("%q is no superuser that can log in", l.Role))
	}
	if bcrypt.CompareHashAndPassword([]byte(role.PasswordHash), []byte(l.Password)) != nil {
		return errNoSuperuser(fmt.Sprintf("the password of %q is wrong", l.Role))
	}
	return nil
}

func errNoSuperuser(why string) *fault.Error {
	return fault.New(fault.Refused, "superuser-needed", "CSM needs a superuser to write the roles: %s", why).
		Do("run the command again with --superuser ROLE --password-file FILE")
}

func errOtherPassword(role string) error {
	return fault.New(fault.Conflict, "role-exists", "the superuser %q exists already, with another password", role).
		Do("run the command again with --superuser %s --password-file FILE", role)
}
