package databaseapi

import (
	"cmp"
	"context"
	"net/http"

	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Database is the login of the controllers to a ring, and what they last saw there.
type Database struct {
	Name       string              `json:"name" example:"tenants/default/clusters/prod-eu/database"`
	Role       string              `json:"role" example:"csm" doc:"Cassandra role of the controllers"`
	Authority  string              `json:"authority,omitempty" doc:"signs their client certificate; default: the cluster's"`
	Setup      []string            `json:"setup" doc:"CQL that a superuser runs once"`
	State      string              `json:"state" enum:"unchecked,ready,unreachable"`
	Login      string              `json:"login,omitempty" enum:"certificate,password,none" doc:"how clients log in"`
	EndsWithin float64             `json:"endsWithinSeconds" doc:"how long the nodes' caches may delay the end of access"`
	Roles      database.RoleCounts `json:"roles"`
	Conditions []health.Condition  `json:"conditions,omitempty"`
	Keyspaces  []string            `json:"keyspaces,omitempty" doc:"only in the answer to setUp: the keyspaces that it granted to CSM"`

	HasSuperuser  bool                    `json:"hasSuperuser,omitempty" doc:"the latest survey found CSM's own superuser"`
	Superusers    []string                `json:"superusers,omitempty" doc:"those with a password that the latest survey found, without CSM's and personal ones"`
	UnknownLogins []database.UnknownLogin `json:"unknownLogins,omitempty" doc:"the first logins that wait for a confirmation"`
}

// DatabaseLogin is the body of a request to connect.
type DatabaseLogin struct {
	Role        string   `json:"role,omitempty" maxLength:"128" example:"csm" doc:"default: the present one, or csm"`
	Authority   string   `json:"authority,omitempty" maxLength:"63" doc:"ID of the tenant's authority that signs the client certificate"`
	NewPassword bool     `json:"newPassword,omitempty" doc:"replace the password; CSM cannot log in until the new setup has run"`
	Keyspaces   []string `json:"keyspaces,omitempty" maxItems:"100" doc:"keyspaces to which CSM may give access; * for all"`
}

// DatabaseSetup is the body of a request to connect that also runs the statements.
type DatabaseSetup struct {
	DatabaseLogin
	Superuser string `json:"superuser,omitempty" maxLength:"128" example:"admin" doc:"default: cassandra"`
	Password  string `json:"password" minLength:"1" maxLength:"1024" example:"secret" doc:"the superuser's; neither stored nor logged"`
}

type (
	getRequest struct {
		rest.ClusterPath
		rest.Read
	}
	changeRequest struct {
		rest.ClusterPath
		rest.Created
	}
	connectRequest struct {
		rest.ClusterPath
		rest.Created
		Body DatabaseLogin
	}
	setUpRequest struct {
		rest.ClusterPath
		rest.Created
		Body DatabaseSetup
	}
)

func (s api) connectionRoutes() {
	rest.Handle(s.API, operation("getDatabase", http.MethodGet, "/database", "Get CSM's login to a ring and the status of its roles"),
		"database:get", func(ctx context.Context, in *getRequest) (*rest.One[Database], error) {
			return s.database(ctx, in.Name(), DatabaseLogin{})
		})
	rest.Handle(s.API, operation("connectDatabase", http.MethodPost, "/database:connect", "Create CSM's login to a ring"),
		"database:connect", s.connect)
	rest.Handle(s.API, operation("setUpDatabase", http.MethodPost, "/database:setUp", "Create CSM's roles with a superuser's password"),
		"database:connect", s.setUp)
	rest.Handle(s.API, operation("checkDatabase", http.MethodPost, "/database:check", "Survey a ring and read its directory groups now"),
		"database:check", s.check)
	rest.Handle(s.API, operation("disconnectDatabase", http.MethodPost, "/database:disconnect", "Stop managing the roles of a ring"),
		"database:disconnect", func(ctx context.Context, in *changeRequest) (*struct{}, error) {
			return nil, s.db.Disconnect(ctx, in.Name(), rest.Actor(ctx))
		})
	s.Dangerous(rest.Danger{Grave: true, Describe: s.describeDisconnect}, "disconnectDatabase")
}

// clusterOf returns the cluster that a call's resource belongs to.
func clusterOf(c *rest.Call) string {
	return resource.Cluster(c.Tenant, resource.Segment(c.Name, "clusters"))
}

func (s api) describeDisconnect(ctx context.Context, c *rest.Call, p *plan.Plan) error {
	all, err := s.db.Counts(ctx)
	counts := all[clusterOf(c)]
	p.Add("CSM deletes its password and its records of the ring's roles")
	p.Add("%d roles stay on the ring and keep their access; CSM gives up ending %d more, which may keep theirs",
		counts.Pending+counts.Active, counts.Ending)
	p.Version = p.Effects[1]
	if err != nil {
		return err
	}

	useless, err := s.db.UselessBundles(ctx, clusterOf(c))
	for _, name := range useless {
		p.Add("the bundle %s is revoked, because the cluster asks for no logins", resource.Last(name))
	}
	return err
}

// database describes a connection, with the statements that asked needs.
func (s api) database(ctx context.Context, cluster string, asked DatabaseLogin) (*rest.One[Database], error) {
	c, err := s.db.Connection(ctx, cluster)
	if err != nil {
		return nil, err
	}
	counts, err := s.db.Counts(ctx)
	if err != nil {
		return nil, err
	}
	setup, err := s.db.Statements(ctx, c, asked.NewPassword, asked.Keyspaces)
	if err != nil && !fault.Is(err, fault.NotFound) { // all nodes may have been removed
		return nil, err
	}
	d := Database{Name: database.Name(cluster), Role: c.Role, Authority: c.Authority, Setup: append([]string{}, setup...), State: "ready",
		Login: c.Status.Login, EndsWithin: c.Status.EndsWithin.Seconds(), Roles: counts[cluster], Conditions: c.Conditions(counts[cluster]),
		HasSuperuser: c.Status.HasSuperuser, Superusers: c.Status.Superusers(), UnknownLogins: c.UnknownLogins()}

	sessions, err := s.db.OldSessionConditions(ctx, cluster)
	if err != nil {
		return nil, err
	}
	d.Conditions = append(d.Conditions, sessions...)

	if c.Status.Problem != "" {
		d.State = "unreachable"
	} else if c.Status.Login == "" {
		d.State = "unchecked"
	}
	return &rest.One[Database]{Body: d}, nil
}

func (s api) connect(ctx context.Context, in *connectRequest) (*rest.One[Database], error) {
	present, err := s.db.Connection(ctx, in.Name())
	if err != nil && !fault.HasReason(err, database.NotConnected) {
		return nil, err
	}
	authority, err := s.authority(ctx, in.Tenant, in.Body.Authority)
	if err != nil {
		return nil, err
	}
	role := cmp.Or(in.Body.Role, present.Role, database.DefaultRole)
	if err := s.db.CheckUnseen(ctx, in.Name(), present, role, in.Body.NewPassword); err != nil {
		return nil, err
	}
	if err := s.db.Connect(ctx, in.Name(), role, cmp.Or(authority, present.Authority), in.Body.NewPassword, rest.Actor(ctx)); err != nil {
		return nil, err
	}

	out, err := s.database(ctx, in.Name(), in.Body)
	if err != nil || !in.Body.NewPassword {
		return out, err
	}

	statements, err := s.db.RenewSuperuser(ctx, present, rest.Actor(ctx))
	out.Body.Setup = append(out.Body.Setup, statements...)
	return out, err
}

// setUp is no dangerous operation, because an approval would store its body.
func (s api) setUp(ctx context.Context, in *setUpRequest) (*rest.One[Database], error) {
	rest.RequestOf(ctx).Idempotency = "" // a key would store the hash of the body, by which the password could be guessed
	b := in.Body
	authority, err := s.authority(ctx, in.Tenant, b.Authority)
	if err != nil {
		return nil, err
	}
	keyspaces, err := s.db.SetUp(ctx, in.Name(), database.Setup{Superuser: cmp.Or(b.Superuser, database.DefaultSuperuser),
		Password: b.Password, Role: b.Role, Authority: authority, NewPassword: b.NewPassword, Keyspaces: b.Keyspaces}, rest.Actor(ctx))
	if err != nil {
		return nil, err
	}
	d, err := s.database(ctx, in.Name(), DatabaseLogin{})
	if err == nil {
		d.Body.Keyspaces = keyspaces
	}
	return d, err
}

// authority returns the full name of an authority that the caller may use, or "" for no ID.
func (s api) authority(ctx context.Context, tenant, id string) (string, error) {
	if id == "" {
		return "", nil
	}
	name := resource.Authority(tenant, id)
	if err := cmp.Or(resource.CheckID("authority", id), rest.Authorize(ctx, "database:connect", name)); err != nil {
		return "", err
	}
	return name, s.Lookup(ctx, name)
}

func (s api) check(ctx context.Context, in *changeRequest) (*rest.One[Database], error) {
	if err := s.db.SyncGroups(ctx, in.Name()); err != nil {
		return nil, err
	}
	if err := s.db.Survey(ctx, in.Name()); err != nil {
		return nil, err
	}
	return s.database(ctx, in.Name(), DatabaseLogin{})
}
