package database

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/database/ringdb"
	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// The role that CSM creates for its controllers, and the one that Cassandra ships with.
const (
	DefaultRole      = "csm"
	DefaultSuperuser = "cassandra"
)

var eventSetUp = events.Type{Name: "database.set-up", Severity: events.Medium, Security: true,
	Doc: "CSM used a superuser's password to create its own roles on a ring."}

// Setup is a request to create CSM's roles.
type Setup struct {
	// Superuser and Password serve one session. The password is neither stored nor logged.
	Superuser, Password string
	// Role and Authority default to those of the present connection.
	Role, Authority string
	NewPassword     bool
	// Keyspaces are those to which CSM may give access. The default is all present ones, unless CSM has some already.
	Keyspaces []string
}

func takesPasswords(i instance) bool {
	return strings.Contains(i.Authenticator, "Password")
}

// describeSetup returns the roles for the versions that the agents report.
func (s *Service) describeSetup(ctx context.Context, c Connection, instances []instance) (out roles.Setup, err error) {
	out = roles.Setup{Role: c.Role, PasswordHash: c.passwordHash, Authorizer: !c.Status.NoAuthorizer,
		Version5: !slices.ContainsFunc(instances, func(i instance) bool { return strings.HasPrefix(i.CassandraVersion, "4.") })}
	if out.Version5 { // also under PasswordAuthenticator, so that the login survives a later change to certificates
		out.Identity, err = s.identity(ctx, c.Cluster)
	}
	return out, err
}

// CheckUnseen refuses a role whose printed statements could take over a superuser. c is zero before the first connection.
func (s *Service) CheckUnseen(ctx context.Context, cluster string, c Connection, role string, newPassword bool) error {
	own, err := s.ownsPassword(ctx, cluster, role)
	if err != nil {
		return err
	}

	switch used := role == c.Role && c.Status.Login != ""; {
	case role == DefaultSuperuser && (!used || newPassword):
		return roles.RefuseSuperuser(role)
	case newPassword && !used && !own:
		return fault.New(fault.Refused, "role-unchecked", "CSM has never logged in as %.128q, which may be a superuser", role).
			Do("leave out --new-password, or add --superuser so that CSM can check the role")
	}
	return nil
}

// Statements returns the CQL that a superuser runs once. CSM cannot see the ring's roles before that, so a role that exists
// keeps its password unless replacePassword is set or the password is CSM's own.
func (s *Service) Statements(ctx context.Context, c Connection, replacePassword bool, keyspaces []string) ([]string, error) {
	instances, err := s.instances(ctx, c.Cluster)
	if err != nil || allowsAll(instances) {
		return nil, err
	}

	own, err := s.ownsPassword(ctx, c.Cluster, c.Role)
	if err != nil {
		return nil, err
	}

	setup, err := s.describeSetup(ctx, c, instances)
	if !slices.ContainsFunc(instances, takesPasswords) {
		setup.PasswordHash = ""
	}
	setup.ReplacePassword, setup.Keyspaces = replacePassword || own, keyspaces
	return setup.Statements(), err
}

// SetUp connects a cluster, and runs the statements as a superuser. It returns the keyspaces that CSM was granted.
// A refusal changes nothing, and repeating the call is safe.
func (s *Service) SetUp(ctx context.Context, cluster string, request Setup, actor string) (keyspaces []string, err error) {
	return s.SetUpIn(ctx, nil, cluster, request, actor)
}

// SetUpIn is SetUp in an open session of the superuser. If conn is nil, it logs in.
func (s *Service) SetUpIn(ctx context.Context, conn *ringdb.Conn, cluster string, request Setup, actor string) ([]string, error) {
	if s.Rehearsal {
		return nil, restored.ErrRehearsal()
	}
	c, err := s.Connection(ctx, cluster)
	if err != nil && !fault.HasReason(err, NotConnected) {
		return nil, err
	}
	isFirst := err != nil
	c.Cluster, c.Role, c.Authority = cluster, cmp.Or(request.Role, c.Role, DefaultRole), cmp.Or(request.Authority, c.Authority)
	instances, err := s.instances(ctx, cluster)
	if err != nil {
		return nil, err
	}
	setup, err := s.describeSetup(ctx, c, instances)
	if err != nil {
		return nil, err
	}

	var actual *roles.Ring
	if conn != nil {
		actual, err = conn.Ring(ctx)
	} else if conn, actual, err = s.logInAsSuperuser(ctx, c, instances, request); err == nil {
		defer conn.Close()
	}
	if err != nil {
		return nil, err
	}

	setup.ReplacePassword, setup.Authorizer, setup.Keyspaces = request.NewPassword, actual.Authorizer, request.Keyspaces
	if len(setup.Keyspaces) == 0 && actual.Authorizer && !actual.GrantsData(c.Role) {
		setup.Keyspaces = actual.ApplicationKeyspaces()
	}
	if err := setup.Check(actual); err != nil {
		return nil, err
	}
	if c, err = s.reconnect(ctx, c, request.NewPassword, actor); err != nil {
		return nil, err
	}
	present, exists := actual.Roles[c.Role]
	setup.PasswordHash, setup.ReplacePassword = c.passwordHash, exists && present.PasswordHash != c.passwordHash
	for i, statement := range setup.Missing(actual) {
		err := conn.Exec(ctx, statement)
		if isFirst && i == 0 && ringdb.Refused(err) { // the ring has no role with the stored password
			return nil, s.forgetRefused(ctx, cluster, instances, actor, err)
		}
		if err != nil {
			return nil, err
		}
	}
	if request.NewPassword {
		if err := s.replaceSuperuserPassword(ctx, conn, c, actor); err != nil {
			return nil, err
		}
	}
	event := eventSetUp.On(Name(cluster)).With("superuser", request.Superuser).With("role", c.Role).
		With("keyspaces", strings.Join(setup.Keyspaces, ", "))
	event.Actor = actor
	s.Events.Record(ctx, event)
	return setup.Keyspaces, s.surveyUntilReady(ctx, cluster)
}

// forgetRefused removes a connection that could never log in, and returns the refusal.
func (s *Service) forgetRefused(ctx context.Context, cluster string, instances []instance, actor string, refusal error) error {
	if err := s.propose(ctx, cluster, actor, &clusterv1.DisconnectDatabase{Cluster: cluster}); err != nil {
		return fmt.Errorf("remove the connection after %q: %w", refusal.Error(), err)
	}
	if slices.ContainsFunc(instances, keepsLogins) {
		return fault.From(refusal).Do("CSM cannot manage the roles of this cluster; `csm bundle create APP --allow-unrevocable` makes a file without a login")
	}
	return refusal
}

// surveyUntilReady outlasts the nodes' default caches, which may still refuse the new login.
func (s *Service) surveyUntilReady(ctx context.Context, cluster string) error {
	for left := 5; ; left-- {
		if err := cmp.Or(s.Survey(ctx, cluster), s.Quorum.Linearize(ctx)); err != nil {
			return err
		}
		if c, err := s.Connection(ctx, cluster); err != nil || c.Status.Problem == "" || left == 0 {
			return err
		}
		select {
		case <-ctx.Done():
			return fault.From(ctx.Err())
		case <-s.Clock.After(time.Second):
		}
	}
}

// reconnect is Connect that returns what was stored.
func (s *Service) reconnect(ctx context.Context, c Connection, newPassword bool, actor string) (Connection, error) {
	if err := s.Connect(ctx, c.Cluster, c.Role, c.Authority, newPassword, actor); err != nil {
		return c, err
	}
	if err := s.Quorum.Linearize(ctx); err != nil {
		return c, err
	}
	return s.Connection(ctx, c.Cluster)
}

// logInAsSuperuser returns a session and the ring's roles. It tries a refused password on no second node, because an
// authenticator may lock the role.
func (s *Service) logInAsSuperuser(ctx context.Context, c Connection, instances []instance,
	request Setup) (*ringdb.Conn, *roles.Ring, error) {
	own := s.personLink(c.Cluster)
	login := ringdb.Login{Role: request.Superuser, Password: request.Password, Control: s.deps.DialControl,
		TLS: func(host string) *tls.Config { return s.tlsConfig(own, c, host) }}
	failure := fault.New(fault.Refused, "no-password-login", "no node takes a password over TLS; the cluster runs with %.100s",
		instances[0].Authenticator).Do("run `csm db connect > setup.cql`, and let a superuser run that file")
	for _, i := range instances {
		// Cassandra asks for no password when it takes the certificate as the login.
		if i.Authenticator == allowAllAuthenticator || strings.HasPrefix(i.Authenticator, "MutualTls") {
			continue
		}
		if ctx.Err() != nil {
			return nil, nil, fault.From(ctx.Err())
		}
		conn, err := ringdb.Dial(contactPoint(i), login)
		if ringdb.WrongPassword(err) {
			return nil, nil, fault.New(fault.Refused, "superuser-refused", "Cassandra refuses this password of %q", request.Superuser).
				Do("check the password, or name another role with --superuser").In("password")
		} else if err != nil {
			failure = fault.From(err).Do("check that the node runs with TLS for clients, and that the controllers reach its CQL port")
			continue
		}
		actual, err := conn.Ring(ctx)
		if ringdb.Refused(err) || err == nil && !actual.IsSuperuser(request.Superuser) {
			err = fault.New(fault.Refused, "superuser-refused", "%q is no superuser", request.Superuser).Do("name one with --superuser")
		}
		if err != nil {
			conn.Close()
		}
		return conn, actual, err
	}
	return nil, nil, failure
}

// OwnRole is one of CSM's login roles, as the tables of system_auth hold it.
type OwnRole struct {
	Name, PasswordHash string
	Superuser          bool
	Identities         []string
	// Permissions are by resource.
	Permissions map[string][]string
}

// OwnRoles connects a cluster, and returns CSM's roles as data. A ring without logins refuses CREATE ROLE, but takes rows.
func (s *Service) OwnRoles(ctx context.Context, cluster, actor string) ([]OwnRole, error) {
	c, err := s.Connection(ctx, cluster)
	if fault.HasReason(err, NotConnected) {
		c, err = s.reconnect(ctx, Connection{Cluster: cluster, Role: DefaultRole}, false, actor)
	}
	if err != nil {
		return nil, err
	}
	instances, err := s.instances(ctx, cluster)
	if err != nil {
		return nil, err
	}
	setup, err := s.describeSetup(ctx, c, instances)
	if err != nil {
		return nil, err
	}
	_, hash, err := s.agentPassword(ctx, c)
	agents, permissions := roles.AgentRole(c.Role), setup.Permissions()
	return []OwnRole{
		{Name: c.Role, PasswordHash: c.passwordHash, Identities: []string{setup.Identity}, Permissions: permissions[c.Role]},
		{Name: agents, PasswordHash: hash, Permissions: permissions[agents]}}, err
}
