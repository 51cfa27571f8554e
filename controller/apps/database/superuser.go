package database

import (
	"context"
	"crypto/rand"
	"fmt"

	"golang.org/x/crypto/bcrypt"

	"github.com/cassandra-security-manager/csm/controller/apps/database/ringdb"
	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const securingTables = `
CREATE TABLE database_superusers (
  cluster TEXT PRIMARY KEY,
  sealed_password BLOB NOT NULL,
  password_hash TEXT NOT NULL
) STRICT, WITHOUT ROWID;
CREATE TABLE database_choices (
  cluster TEXT NOT NULL,
  role TEXT NOT NULL,
  choice TEXT NOT NULL,
  PRIMARY KEY (cluster, role)
) STRICT, WITHOUT ROWID;
CREATE TABLE database_reviews (cluster TEXT PRIMARY KEY) STRICT, WITHOUT ROWID;`

// NoSuperuser is the reason of the fault for a cluster on which CSM has no working superuser.
const NoSuperuser = "no-own-superuser"

// A Task is a purpose for which CSM logs in as its own superuser. There is no other way to that login.
type Task string

// The tasks. README.md lists the permission that each one needs.
const (
	TaskSecure        Task = "secure"
	TaskSetLogins     Task = "set-logins"
	TaskGrant         Task = "grant"
	TaskPassOn        Task = "pass-on"
	TaskPersonalLogin Task = "personal-login"
)

var (
	eventKeepSuperuser = events.Type{Name: "database.keep-superuser", Severity: events.Medium, Security: true,
		Doc: "CSM made a password for its own superuser on a ring."}
	eventForgetSuperuser = events.Type{Name: "database.forget-superuser", Severity: events.Medium, Security: true,
		Doc: "An operator confirmed that CSM is to do without its own superuser on a ring."}
	eventUseSuperuser = events.Type{Name: "database.use-superuser", Severity: events.Low, Security: true,
		Doc: "CSM logged in to a ring as its own superuser, for the task that the event names."}
)

// keptSuperuser is zero if CSM keeps none.
type keptSuperuser struct {
	sealedPassword []byte
	passwordHash   string
}

func superuserSealedFor(cluster string) string { return Name(cluster) + "/superuser" }

func (s *Service) keptSuperuser(ctx context.Context, cluster string) (keptSuperuser, error) {
	return state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) (k keptSuperuser, err error) {
		_, err = state.Found(q.QueryRowContext(ctx, `SELECT sealed_password, password_hash FROM database_superusers WHERE cluster = ?`,
			cluster).Scan(&k.sealedPassword, &k.passwordHash))
		return k, err
	})
}

// isIn reports whether a ring has the superuser with this password.
func (k keptSuperuser) isIn(actual *roles.Ring, manager string) bool {
	role := actual.Roles[roles.SuperuserRole(manager)]
	return k.passwordHash != "" && role.PasswordHash == k.passwordHash && role.Login && role.Superuser
}

// KeepSuperuser returns the hash of the password of CSM's superuser. It makes a password if there is none, or newPassword is set.
// The caller writes the role.
func (s *Service) KeepSuperuser(ctx context.Context, cluster string, newPassword bool, actor string) (hash string, err error) {
	kept, err := s.keptSuperuser(ctx, cluster)
	if err != nil || kept.passwordHash != "" && !newPassword {
		return kept.passwordHash, err
	}

	password := []byte(rand.Text())
	hashed, err := bcrypt.GenerateFromPassword(password, bcrypt.DefaultCost)
	if err != nil {
		return "", fmt.Errorf("hash the password of CSM's superuser: %w", err)
	}
	sealed, err := s.deps.Keyring.SealFor(ctx, cluster, superuserSealedFor(cluster), keyring.NewSecret(password))
	if err != nil {
		return "", fmt.Errorf("seal the password of CSM's superuser: %w", err)
	}

	command := &clusterv1.KeepDatabaseSuperuser{Cluster: cluster, SealedPassword: sealed, PasswordHash: string(hashed), NewPassword: newPassword}
	if err := s.propose(ctx, cluster, actor, command); err != nil {
		return "", err
	}
	if err := s.Quorum.Linearize(ctx); err != nil { // another controller may have stored one first
		return "", err
	}
	kept, err = s.keptSuperuser(ctx, cluster)
	return kept.passwordHash, err
}

// SuperuserHash returns the hash of the password of CSM's superuser, or "" if CSM keeps none.
func (s *Service) SuperuserHash(ctx context.Context, cluster string) (string, error) {
	kept, err := s.keptSuperuser(ctx, cluster)
	return kept.passwordHash, err
}

// RenewSuperuser makes a new password for CSM's superuser, and returns the statement that gives it to the ring. It returns none if
// the ring does not have that role.
func (s *Service) RenewSuperuser(ctx context.Context, c Connection, actor string) ([]string, error) {
	if !c.Status.HasSuperuser {
		return nil, nil
	}

	hash, err := s.KeepSuperuser(ctx, c.Cluster, true, actor)
	return []string{roles.SetPassword(roles.SuperuserRole(c.Role), hash)}, err
}

// forgetSuperuser refuses while a personal login may exist, because only that superuser could drop it.
func (s *Service) forgetSuperuser(ctx context.Context, cluster, actor string) error {
	left, err := s.roles(ctx, `cluster = ? AND source = ? AND state IN ('pending', 'active', 'ending')`, cluster, FromShell)
	if err != nil {
		return fmt.Errorf("read the personal logins: %w", err)
	}
	if len(left) > 0 {
		return fault.New(fault.Refused, NoSuperuser, "without its superuser, CSM cannot end the personal login %q", left[0].Name).
			Do("run `DROP ROLE %s` in `csm db shell --passwords FILE`, wait for the login's end, and repeat this command", roles.Quote(left[0].Name))
	}
	return s.propose(ctx, cluster, actor, &clusterv1.KeepDatabaseSuperuser{Cluster: cluster})
}

// replaceSuperuserPassword does nothing if CSM keeps no superuser. conn is the session of another superuser.
func (s *Service) replaceSuperuserPassword(ctx context.Context, conn *ringdb.Conn, c Connection, actor string) error {
	hash, err := s.SuperuserHash(ctx, c.Cluster)
	if err != nil || hash == "" {
		return err
	}

	if hash, err = s.KeepSuperuser(ctx, c.Cluster, true, actor); err != nil {
		return err
	}
	return conn.InsertRole(ctx, roles.SuperuserRole(c.Role), hash, true)
}

// DialSuperuser opens a session of CSM's own superuser, and records that in the audit log. The caller closes the session.
func (s *Service) DialSuperuser(ctx context.Context, cluster string, task Task, actor string) (*ringdb.Conn, error) {
	if s.Rehearsal {
		return nil, restored.ErrRehearsal()
	}
	c, err := s.Connection(ctx, cluster)
	if err != nil {
		return nil, err
	}
	kept, err := s.keptSuperuser(ctx, cluster)
	if err != nil {
		return nil, fmt.Errorf("read CSM's superuser: %w", err)
	}
	if kept.passwordHash == "" {
		return nil, errNoSuperuser(cluster)
	}

	password, err := s.deps.Keyring.Open(ctx, superuserSealedFor(cluster), kept.sealedPassword)
	if err != nil {
		return nil, err
	}
	defer password.Zero()

	conn, err := s.DialAs(ctx, cluster, roles.SuperuserRole(c.Role), string(password.Reveal()))
	if ringdb.WrongPassword(err) {
		return nil, errNoSuperuser(cluster)
	} else if err != nil {
		return nil, err
	}

	event := eventUseSuperuser.On(Name(cluster)).With("task", string(task))
	event.Actor = actor
	s.Events.Record(ctx, event)
	return conn, nil
}

func errNoSuperuser(cluster string) error {
	id := resource.Last(cluster)
	return fault.New(fault.Refused, NoSuperuser, "CSM has no working superuser of its own on %s", id).
		Do("run `csm cluster secure %s --add csm-superuser` once, with the passwords file or with --superuser", id)
}

// superuserSession logs in at its first statement, because most rounds of the leader need no superuser.
type superuserSession struct {
	service *Service
	cluster string
	byTask  map[Task]*ringdb.Conn
}

func (s *Service) newSuperuserSession(cluster string) *superuserSession {
	return &superuserSession{service: s, cluster: cluster, byTask: map[Task]*ringdb.Conn{}}
}

func (x *superuserSession) exec(ctx context.Context, task Task, cql string) error {
	if x.byTask[task] == nil {
		conn, err := x.service.DialSuperuser(ctx, x.cluster, task, systemActor)
		if err != nil {
			return err
		}
		x.byTask[task] = conn
	}
	return x.byTask[task].Exec(ctx, cql)
}

func (x *superuserSession) close() {
	for _, conn := range x.byTask {
		conn.Close()
	}
}

func applyKeepSuperuser(a *state.Apply, c *clusterv1.KeepDatabaseSuperuser) (*clusterv1.Empty, error) {
	if _, err := ReadConnection(a.Context(), a.Querier(), c.Cluster); err != nil {
		return nil, err
	}

	a.Touch(state.Updated, Name(c.Cluster))
	if c.PasswordHash == "" {
		a.Record(eventForgetSuperuser.On(Name(c.Cluster)))
		_, err := a.Exec(`DELETE FROM database_superusers WHERE cluster = ?`, c.Cluster)
		return &clusterv1.Empty{}, err
	}

	a.Record(eventKeepSuperuser.On(Name(c.Cluster)))
	_, err := a.Exec(`INSERT INTO database_superusers VALUES (?1, ?2, ?3) ON CONFLICT DO UPDATE SET sealed_password = ?2, password_hash = ?3
		WHERE ?4`, c.Cluster, c.SealedPassword, c.PasswordHash, c.NewPassword)
	return &clusterv1.Empty{}, err
}
