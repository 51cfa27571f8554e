package securingapi

import (
	"context"
	"net/http"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

// SecureBody describes how a ring is to be secured.
type SecureBody struct {
	Skip    []string `json:"skip,omitempty" maxItems:"16" example:"audit" doc:"stages to leave out, with those that need them"`
	Add     []string `json:"add,omitempty" maxItems:"16" example:"jmx" doc:"stages that cost further restarts or cut off a user of JMX"`
	Quiet   string   `json:"quiet,omitempty" maxLength:"32" example:"168h" doc:"default 24h; 0s in a trial, or for one node without clients and keyspaces"`
	Windows []string `json:"windows,omitempty" maxItems:"32" example:"Mon-Fri 01:00-05:00" doc:"nodes restart only then, UTC"`

	ByRack     bool `json:"byRack,omitempty" doc:"restart up to 16 nodes of a rack at once"`
	WholeRacks bool `json:"wholeRacks,omitempty" doc:"like byRack, but up to all nodes of a rack"`
}

// SecureStart is the request to secure a ring by a reviewed plan.
type SecureStart struct {
	SecureBody
	PlanHash string `json:"planHash" minLength:"64" maxLength:"64" doc:"of migrations:planSecure for the same body"`
	Reason   string `json:"reason" minLength:"1" maxLength:"1024"`
}

func (s api) secureRoutes() {
	rest.Handle(s.API, rest.WorksWithoutQuorum(operation("planSecureMigration", http.MethodPost, ":planSecure",
		"Show the stages and restarts that would secure a ring, and what its clients must do")), "migration:plan", s.planSecure)
	start := operation("secureMigration", http.MethodPost, ":secure", "Start the migration that secures a ring")
	start.DefaultStatus = http.StatusCreated
	rest.Handle(s.API, start, "migration:secure", s.secure)
	s.Dangerous(rest.Approvable(plan.ReachData, "secure", "the nodes restart, and the requester becomes a superuser of the ring"),
		"secureMigration")
	rest.Handle(s.API, operation("setMigrationLogins", http.MethodPost, "/{migration}:setLogins",
		"Write the roles of a ring that is being secured; the passwords are not stored"), "migration:secure", s.setLogins)

	rest.Handle(s.API, operation("takeOverMigration", http.MethodPost, "/{migration}:takeOver",
		"Become the person who sends the passwords of a ring that is being secured"), "migration:secure", s.takeOver)
	s.Dangerous(rest.Approvable(plan.ReachData, "take over", "the requester becomes a superuser of the ring"), "takeOverMigration")

	export := operation("getSecuredSettings", http.MethodGet, "", "Get the security settings that each node's cassandra.yaml must have")
	export.Path = "/v1/tenants/{tenant}/clusters/{cluster}/securedSettings"
	rest.Handle(s.API, export, "migration:get", s.securedSettings)
}

func (s api) takeOver(ctx context.Context, in *struct {
	MigrationPath
	rest.Created
	Body MigrationControl
}) (*rest.One[Migration], error) {
	if err := rest.Effect(s.migrations.TakeOver(ctx, in.name(), in.Body.Reason, rest.Actor(ctx))); err != nil {
		return nil, err
	}
	return s.one(ctx, in.name())
}

func (s api) securedSettings(ctx context.Context, in *struct {
	rest.ClusterPath
	rest.Read
}) (*rest.Body[securing.SecuredSettings], error) {
	settings, err := s.migrations.SecuredSettings(ctx, in.Name())
	return &rest.Body[securing.SecuredSettings]{Body: settings}, err
}

func (s api) secureSpec(ctx context.Context, cluster string, b SecureBody) (securing.Spec, error) {
	isUnused, err := s.migrations.IsUnused(ctx, cluster)
	if err != nil {
		return securing.Spec{}, err
	}
	if isUnused && b.Quiet == "" {
		b.Quiet = "0s"
	}
	spec, err := s.spec(cluster, MigrationBody{Goal: securing.Secure, Quiet: b.Quiet, Windows: b.Windows, ByRack: b.ByRack,
		WholeRacks: b.WholeRacks})
	spec.Skip = slices.Compact(slices.Sorted(slices.Values(b.Skip)))
	spec.Add = slices.Compact(slices.Sorted(slices.Values(b.Add)))
	return spec, err
}

func (s api) planSecure(ctx context.Context, in *struct {
	rest.ClusterPath
	Body SecureBody
}) (*rest.Body[securing.MigrationPlan], error) {
	spec, err := s.secureSpec(ctx, in.Name(), in.Body)
	if err != nil {
		return nil, err
	}
	p, err := s.migrations.Plan(ctx, spec)
	return &rest.Body[securing.MigrationPlan]{Body: p}, err
}

func (s api) secure(ctx context.Context, in *struct {
	rest.ClusterPath
	rest.Created
	Body SecureStart
}) (*rest.One[Migration], error) {
	spec, err := s.secureSpec(ctx, in.Name(), in.Body.SecureBody)
	if err != nil {
		return nil, err
	}
	return s.begin(ctx, spec, in.Body.PlanHash, in.Body.Reason)
}

func (s api) setLogins(ctx context.Context, in *struct {
	MigrationPath
	rest.Created
	Body securing.RingLogins
}) (*rest.One[Migration], error) {
	write := func(ctx context.Context, work securing.RoleWork) ([]string, error) {
		work.Warn = func(text string) { rest.AddWarning(ctx, text) }
		return s.writeRoles(ctx, work)
	}

	if err := s.migrations.SetLogins(ctx, in.name(), in.Body, write, rest.Actor(ctx)); err != nil {
		return nil, err
	}
	return s.one(ctx, in.name())
}
