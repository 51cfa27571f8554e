// Package cafinder is the one place that knows what depends on a CA, and how to move each use to another one. Plans, backups, the
// review after a restore, expiry and the hand-over of a cluster all ask it.
//
// It reads the tables of several features, and writes nothing.
package cafinder

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/cassandra-security-manager/csm/controller/inventory/appcerts"
	"github.com/cassandra-security-manager/csm/controller/pki/authority/cadeps"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/server/settings"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

type use = cadeps.AuthorityUse

// references are the resources that name an authority. Each query takes its full name, and returns those of the resources.
var references = []struct {
	kind, situation, permission, remedy string
	action                              health.Action
	query                               string
}{
	{"cluster", "", "cluster:get", "csm rotation plan -c ID --to NEW", health.StartRotation, `SELECT name FROM clusters c WHERE authority = ?1
		AND NOT EXISTS (SELECT 1 FROM cluster_lives WHERE cluster = c.name AND released_ms > 0)
		AND NOT EXISTS (SELECT 1 FROM rotations WHERE cluster = c.name AND ended_ms = 0)`},
	{"cluster", "rotation", "cluster:get", "csm rotation explain -c ID", health.OpenCluster,
		`SELECT cluster FROM rotations WHERE ended_ms = 0 AND ?1 IN (authority_before, authority_after)`},
	{"cluster", "cql-ca", "cluster:get", "csm cluster set-cql-ca ID --ca NEW --reason WHY", health.OpenCluster,
		`SELECT cluster FROM cluster_signers WHERE ?1 IN (authority, announced)`},
	{"acme-directory", "", "acmeDirectory:get", "csm acme update ID --ca NEW", health.Action{},
		`SELECT name FROM acme_directories WHERE CAST(spec AS TEXT) ->> 'authority' = ?1`},
	{"application", "", "application:get", "csm app update ID --ca NEW", health.Action{}, `SELECT name FROM applications WHERE authority = ?1`},
	{"database", "", "database:get", "csm db connect -c ID --ca NEW", health.ConnectDatabase, `SELECT cluster FROM databases WHERE authority = ?1`},
}

// Finder finds the uses of authorities. It is safe for concurrent use.
type Finder struct {
	Env      feature.Env
	Config   settings.Config
	AppCerts *appcerts.Index

	keyTests atomic.Pointer[keyTests]
}

// Find is a cadeps.Finder.
func (f *Finder) Find(ctx context.Context, ca string) ([]cadeps.AuthorityUse, error) {
	if resource.Segment(ca, "issuers") != "" {
		return f.ofIssuer(ctx, ca)
	}
	return f.ofAuthority(ctx, ca)
}

// selectSystemUses selects the controllers, and the agents of each cluster.
const selectSystemUses = `SELECT 'controller', 'system/controllers/' || name, 0 FROM members
	UNION ALL SELECT 'agents', n.cluster, count(*) FROM nodes n JOIN agents a ON a.uid = n.uid AND a.incarnation = n.incarnation
	WHERE a.state <> 'revoked' GROUP BY n.cluster ORDER BY 1 DESC, 2`

func (f *Finder) ofSystem(ctx context.Context) ([]use, error) {
	return state.Select(ctx, f.Env.Store, func(row state.Scanner) (use, error) {
		var agents int
		u := use{Permission: "controller:get", Remedy: "csm rotation plan --system"}
		err := row.Scan(&u.Kind, &u.Name, &agents)
		if agents > 0 {
			u.Permission, u.Detail = "cluster:get", fmt.Sprintf("of %s (%d)", resource.Last(u.Name), agents)
		}
		return u, err
	}, selectSystemUses)
}

func (f *Finder) ofAuthority(ctx context.Context, authority string) ([]use, error) {
	if resource.Segment(authority, "tenants") == "" {
		return f.ofSystem(ctx)
	}

	stored, err := f.resources(ctx, authority)
	if err != nil {
		return nil, err
	}
	internode, err := f.internodePorts(ctx, authority)
	if err != nil {
		return nil, err
	}
	ports, certificates, err := f.certificates(ctx, authority)
	// Ports come first, because the rotation of a cluster waits for their certificates.
	return slices.Concat(f.controllers(authority, ports), stored, internode, certificates), err
}

func (f *Finder) resources(ctx context.Context, authority string) (out []use, err error) {
	for _, r := range references {
		found, err := state.Select(ctx, f.Env.Store, func(row state.Scanner) (use, error) {
			u := use{Kind: r.kind, Case: r.situation, Permission: r.permission}
			err := row.Scan(&u.Name)
			u.Remedy = strings.Replace(r.remedy, "ID", resource.Last(u.Name), 1) + " -T " + resource.Segment(u.Name, "tenants")
			if cluster := resource.Segment(resource.Parent(u.Name), "clusters"); cluster != "" {
				u.Remedy += " -c " + cluster
			}
			u.Command = r.action.Command(u.Name, u.Remedy)
			return u, err
		}, r.query+` ORDER BY 1`, authority)
		if err != nil {
			return nil, err
		}
		out = append(out, found...)
	}
	return out, nil
}

// controllers returns the uses in controller.yaml. Those of other controllers are known only by their certificates, as ports.
func (f *Finder) controllers(authority string, ports []string) (out []use) {
	add := func(kind, controller, key string) {
		out = append(out, use{Kind: kind, Name: resource.Controller(controller), Permission: "controller:get",
			Remedy: fmt.Sprintf("set %s to NEW in controller.yaml of %s, and restart it", key, controller)})
	}
	if c := f.Config.APITLS.Authority; c == authority || resource.Authority(resource.DefaultTenant, c) == authority {
		ports = append(ports, f.Env.Controller)
	}
	slices.Sort(ports)
	for _, controller := range slices.Compact(ports) {
		add("port", controller, "api_tls.authority")
	}
	if c := f.Config.Ledger.TLS; resource.Authority(c.Tenant, c.Authority) == authority {
		add("ledger", f.Env.Controller, "ledger.tls.authority")
	}
	return out
}
