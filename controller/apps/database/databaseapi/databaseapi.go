// Package databaseapi serves the roles of rings over REST.
package databaseapi

import (
	"context"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/apps/database/firstroles"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

var permissions = rest.Permissions{
	"database:get databaseRole:list databaseRole:get":             rest.Readers,
	"database:plan database:check":                                rest.SecurityOfficer | rest.Operator,
	"database:connect database:disconnect database:apply":         rest.SecurityOfficer | rest.Operator,
	"databaseRole:create databaseRole:update databaseRole:delete": rest.SecurityOfficer | rest.Operator,
	administer: rest.AdministratorOnly,
}

type api struct {
	*rest.API
	db *database.Service
}

// Feature returns the routes, loops, conditions and metrics of database roles.
func Feature(db *database.Service) feature.Feature {
	s := &api{db: db}
	return feature.Feature{
		Permissions: permissions,
		Events:      append([]events.Type{firstroles.EventUpdate, firstroles.EventCorrect}, database.Events...),
		Routes: func(a *rest.API) {
			s.API = a
			s.connectionRoutes()
			s.loginRoutes()
			s.planRoutes()
			s.roleRoutes()
			s.applicationRoutes()
		},
		Loops: append(db.Loops(), feature.Loop{Name: "end the personal logins of former administrators", AfterRestore: feature.Live,
			Leader: true, Every: 5 * time.Second, Run: s.endUnpermitted}),
		Conditions: db.Conditions,
		Metrics:    []feature.Metrics{metrics(db)},
	}
}

func operation(id, method, path, summary string) huma.Operation {
	return huma.Operation{OperationID: id, Method: method, Path: "/v1/tenants/{tenant}/clusters/{cluster}" + path, Summary: summary,
		Tags: []string{"database roles"}}
}

var (
	roleCount = feature.Desc("csm_database_roles", "Cassandra roles that CSM owns, by state: pending, active or ending.", "cluster", "state")
	drifted   = feature.Desc("csm_database_roles_drifted", "Owned roles that were changed outside CSM.", "cluster")
	unknown   = feature.Desc("csm_database_unknown_logins", "Superusers and other logins that wait for a confirmation, up to 40 of each.", "cluster")
	reachable = feature.Desc("csm_database_reachable", "1 if the latest survey could read the ring's roles.", "cluster")
)

func metrics(db *database.Service) feature.Metrics {
	collect := func(ctx context.Context, to chan<- prometheus.Metric) error {
		connections, err := db.Connections(ctx)
		if err != nil {
			return err
		}
		all, err := db.Counts(ctx)
		if err != nil {
			return err
		}
		for _, c := range connections {
			counts, up := all[c.Cluster], 0.0
			if c.Status.Problem == "" && c.Status.Login != "" {
				up = 1
			}
			feature.Gauge(to, roleCount, float64(counts.Pending), c.Cluster, database.Pending)
			feature.Gauge(to, roleCount, float64(counts.Active), c.Cluster, database.Active)
			feature.Gauge(to, roleCount, float64(counts.Ending), c.Cluster, database.Ending)
			feature.Gauge(to, drifted, float64(counts.Drifted), c.Cluster)
			feature.Gauge(to, unknown, float64(len(c.UnknownLogins())), c.Cluster)
			feature.Gauge(to, reachable, up, c.Cluster)
		}
		return nil
	}
	return feature.Metrics{Descs: []*prometheus.Desc{roleCount, drifted, unknown, reachable}, Collect: collect}
}
