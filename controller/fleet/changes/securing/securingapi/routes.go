package securingapi

import (
	"cmp"
	"context"
	"encoding/hex"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

const base = "/v1/tenants/{tenant}/clusters/{cluster}/migrations"

type api struct {
	*rest.API
	migrations securing.Migrations
	writeRoles securing.RoleWriter
	isTrial    bool
}

// Migration is a migration with its etag.
type Migration struct {
	securing.Migration
	ETag string `json:"etag"`
}

func withETag(m securing.Migration) Migration { return Migration{m, rest.Etag(m.Revision)} }

// MigrationPath is the path of a migration.
type MigrationPath struct {
	rest.ClusterPath
	Migration string `path:"migration" maxLength:"63" example:"mutual-tls-1841"`
}

func (p MigrationPath) name() string { return p.ClusterPath.Name() + "/migrations/" + p.Migration }

// MigrationBody describes a requested migration.
type MigrationBody struct {
	Goal            string   `json:"goal,omitempty" enum:"mutual-tls,logins,restart" doc:"default mutual-tls"`
	Quiet           string   `json:"quiet,omitempty" maxLength:"32" example:"168h" doc:"how long no client may have been seen that a pass would cut off; default 24h, or 0s in a trial"`
	VerifyEndpoints bool     `json:"verifyEndpoints,omitempty" doc:"turn on require_endpoint_verification between nodes"`
	ByRack          bool     `json:"byRack,omitempty" doc:"restart up to 16 nodes of a rack at once"`
	WholeRacks      bool     `json:"wholeRacks,omitempty" doc:"like byRack, but up to all nodes of a rack"`
	Windows         []string `json:"windows,omitempty" maxItems:"32" example:"Mon-Fri 01:00-05:00" doc:"nodes restart only then, UTC"`
}

func (s api) spec(cluster string, b MigrationBody) (securing.Spec, error) {
	if s.isTrial && b.Quiet == "" {
		b.Quiet = "0s"
	}
	quiet, err := parseQuiet(cmp.Or(b.Quiet, "24h"))
	if err != nil {
		return securing.Spec{}, err
	}
	spec := securing.Spec{Cluster: cluster, Goal: cmp.Or(b.Goal, securing.MutualTLS), VerifyEndpoints: b.VerifyEndpoints,
		ByRack: b.ByRack || b.WholeRacks, WholeRacks: b.WholeRacks, Quiet: quiet.Truncate(time.Millisecond)}
	spec.Windows = append(spec.Windows, b.Windows...) // an empty list must hash like a missing one
	return spec, nil
}

// MigrationStart is the request to start a reviewed plan.
type MigrationStart struct {
	MigrationBody
	PlanHash string `json:"planHash" minLength:"64" maxLength:"64" doc:"of migrations:plan for the same body"`
	Reason   string `json:"reason" minLength:"1" maxLength:"1024"`
}

// MigrationControl is the body of pause, back and abort.
type MigrationControl struct {
	Reason string `json:"reason" minLength:"1" maxLength:"1024"`
}

// MigrationResume is the body of resume.
type MigrationResume struct {
	MigrationControl
	AllowClients []string `json:"allowClients,omitempty" maxItems:"256" example:"10.1.0.0/16" doc:"addresses or networks that do not block the next pass, all, or medusa"`
	Restart      []string `json:"restart,omitempty" maxItems:"1000" example:"n3" doc:"short names of nodes to restart once more"`
	Quiet        string   `json:"quiet,omitempty" maxLength:"32" example:"2h" doc:"a shorter quiet period for the rest of the migration"`
}

func (b MigrationControl) command() (*clusterv1.SetMigration, error) {
	return &clusterv1.SetMigration{Reason: b.Reason}, nil
}

func (b MigrationResume) command() (*clusterv1.SetMigration, error) {
	c := &clusterv1.SetMigration{Reason: b.Reason, AllowClients: b.AllowClients, Restart: b.Restart}
	if b.Quiet == "" {
		return c, nil
	}

	quiet, err := parseQuiet(b.Quiet)
	c.QuietMs = new(quiet.Milliseconds())
	return c, err
}

func parseQuiet(text string) (time.Duration, error) {
	quiet, err := duration.Parse(text)
	if err != nil {
		return 0, fault.New(fault.Invalid, "bad-quiet", "quiet: %q is not a time span", text).Do("write it like 24h")
	}
	return quiet, nil
}

func operation(id, method, path, summary string) huma.Operation {
	return huma.Operation{OperationID: id, Method: method, Path: base + path, Summary: summary, Tags: []string{"migrations"}}
}

func (s api) routes() {
	rest.Handle(s.API, s.Watchable(rest.Filtered(operation("listMigrations", http.MethodGet, "",
		"List the migrations of a cluster; use - as the cluster for all clusters"))), "migration:list", s.list)
	rest.Handle(s.API, operation("getMigration", http.MethodGet, "/{migration}",
		"Get a migration: its passes, nodes, links and plaintext clients, and what it waits for"), "migration:get",
		func(ctx context.Context, in *struct {
			MigrationPath
			rest.Read
		}) (*rest.One[Migration], error) {
			return s.one(ctx, in.name())
		})
	rest.Handle(s.API, rest.WorksWithoutQuorum(operation("planMigration", http.MethodPost, ":plan",
		"Show what each pass changes in each cassandra.yaml; nothing is changed or stored")), "migration:plan", s.plan)
	start := operation("startMigration", http.MethodPost, ":start", "Start a planned migration; refused as stale when the plan is outdated")
	start.DefaultStatus = http.StatusCreated
	rest.Handle(s.API, start, "migration:start", s.start)
	s.secureRoutes()

	verb[MigrationControl](s, securing.Pause, "Let no further node restart")
	verb[MigrationResume](s, securing.Resume, "Let a migration go on, allow clients, or restart a node once more",
		"nodes restart as planned, and those that failed are retried", "clients that you allow may lose access in the next pass")
	verb[MigrationControl](s, securing.Back, "Undo the passes in reverse order",
		"each node restarts once for each pass that it has made",
		"the ring ends with the settings that it had before, which may be plaintext without logins",
		"CSM no longer requires the protections that the migration turned on",
		"if that ends the logins, run `csm db disconnect` afterwards, or CSM reports that it cannot log in")
	verb[MigrationControl](s, securing.Abort, "End a migration and leave each node as it is",
		"nodes keep their cassandra.yaml, also where it has settings that Cassandra has not loaded yet")
}

func (s api) list(ctx context.Context, in *struct {
	rest.ClusterPath
	rest.List
}) (*rest.PageOutput[Migration], error) {
	if err := rest.PlainList(in.List, "migrations"); err != nil {
		return nil, err
	}
	reach, err := rest.ReachOf(ctx, "migration:list")
	if err != nil {
		return nil, err
	}
	all, err := s.migrations.List(ctx, func(cluster string) bool {
		return rest.Selects(in.ClusterPath.Name(), cluster) && reach.Covers(cluster)
	})
	return rest.Listed(ctx, s.API, in.List, all, err, withETag, func(m securing.Migration) string { return m.Name })
}

func (s api) plan(ctx context.Context, in *struct {
	rest.ClusterPath
	Body MigrationBody
}) (*rest.Body[securing.MigrationPlan], error) {
	spec, err := s.spec(in.Name(), in.Body)
	if err != nil {
		return nil, err
	}
	p, err := s.migrations.Plan(ctx, spec)
	return &rest.Body[securing.MigrationPlan]{Body: p}, err
}

func (s api) start(ctx context.Context, in *struct {
	rest.ClusterPath
	rest.Created
	Body MigrationStart
}) (*rest.One[Migration], error) {
	spec, err := s.spec(in.Name(), in.Body.MigrationBody)
	if err != nil {
		return nil, err
	}
	return s.begin(ctx, spec, in.Body.PlanHash, in.Body.Reason)
}

func (s api) begin(ctx context.Context, spec securing.Spec, planHash, reason string) (*rest.One[Migration], error) {
	hash, err := hex.DecodeString(planHash)
	if err != nil {
		return nil, fault.New(fault.Invalid, "bad-hash", "planHash is not hexadecimal").Do("use the planHash of migrations:plan")
	}
	name, err := s.migrations.Start(ctx, spec, hash, reason, rest.Actor(ctx))
	if err != nil {
		return nil, err
	}
	return s.one(ctx, name)
}

// verb registers the route of a verb. A verb with effects needs a confirmation.
func verb[B interface {
	command() (*clusterv1.SetMigration, error)
}](s api, verb, summary string, effects ...string) {
	id := verb + "Migration"
	rest.Handle(s.API, operation(id, http.MethodPost, "/{migration}:"+verb, summary), "migration:"+verb,
		func(ctx context.Context, in *struct {
			MigrationPath
			rest.Created
			Body B
		}) (*rest.One[Migration], error) {
			c, err := in.Body.command()
			if err != nil {
				return nil, err
			}

			c.Migration, c.Verb = in.name(), verb
			if err := rest.Effect(s.migrations.Set(ctx, c, rest.Actor(ctx))); err != nil {
				return nil, err
			}
			return s.one(ctx, in.name())
		})
	if len(effects) > 0 {
		// The ETag is no use as the version: each health request changes it, so a confirmation would soon be stale.
		s.Dangerous(rest.Danger{Effects: effects, Describe: func(ctx context.Context, c *rest.Call, p *plan.Plan) error {
			command, err := rest.BodyOf[B](c).command()
			if err != nil {
				return err
			}
			if command.QuietMs != nil {
				p.Add("all remaining quiet periods get shorter, so a client that connects more rarely may lose access unnoticed")
			}
			if slices.Contains(command.AllowClients, "all") {
				p.Add("the next pass checks no client, however many there are: each one that is not ready for it loses access")
			}

			m, err := s.migrations.Get(ctx, c.Name)
			p.Version = fmt.Sprint(m.State, m.Back, m.Passes)
			return err
		}}, id)
	}
}

func (s api) one(ctx context.Context, name string) (*rest.One[Migration], error) {
	m, err := s.migrations.Get(ctx, name)
	out := withETag(m)
	return &rest.One[Migration]{ETag: out.ETag, Body: out}, err
}
