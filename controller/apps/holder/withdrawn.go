package holder

import (
	"context"
	"errors"
	"fmt"

	"github.com/cassandra-security-manager/csm/controller/access/approval"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// A Selection is an SQL condition on a certificate c.
type Selection struct {
	condition string
	args      []any
}

// Withdrawn selects the certificates that are revoked for any reason but "superseded".
var Withdrawn = Selection{`c.state = 'revoked' AND c.reason <> ?`, []any{uint32(ledger.Superseded)}}

// WithName selects one certificate by its full name.
func WithName(name string) Selection {
	return Selection{`c.sha256 = unhex(?)`, []any{resource.Last(name)}}
}

// WithKey selects a tenant's certificates for a key, which is a SHA-256 in hex.
func WithKey(tenant, key string) Selection {
	return Selection{`c.tenant = ? AND c.key_sha256 = unhex(?)`, []any{tenant, key}}
}

// WithIssuer selects the certificates of an issuer, which is given by its full name.
func WithIssuer(issuer string) Selection { return Selection{`c.issuer = ?`, []any{issuer}} }

// Version is a version of a bundle, with its login role. Bundle and Cluster are full names.
type Version struct {
	Bundle, Cluster, Role string
	Number                uint32
}

// Versions returns the working versions of bundles that have a selected certificate: the one in use, or another of its lineage.
func (s Selection) Versions(ctx context.Context, store state.Viewer) ([]Version, error) {
	const own = `unhex(substr(v.certificate, -64))`
	return state.Select(ctx, store, func(row state.Scanner) (v Version, err error) {
		err = row.Scan(&v.Bundle, &v.Cluster, &v.Role, &v.Number)
		return v, err
	}, `SELECT b.name, b.cluster, v.role, v.number FROM bundle_versions v JOIN bundles b ON b.name = v.bundle
		WHERE v.state IN ('waiting', 'active') AND EXISTS (SELECT 1 FROM (SELECT `+own+` AS sha256
			UNION ALL SELECT l.sha256 FROM lineages same JOIN lineages l USING (origin) WHERE same.sha256 = `+own+`)
			CROSS JOIN certificates c USING (sha256) WHERE `+s.condition+`) ORDER BY 1, 4`, s.args...)
}

// EndWithdrawn revokes the versions that have a withdrawn certificate. Cassandra reads no revocation list, so only the end of a
// version's role locks its file out. The leader runs it, so it follows a revocation by any route.
func EndWithdrawn(ctx context.Context, env feature.Env) error {
	if !env.Store.InForce(state.Release13) {
		return nil
	}
	versions, err := Withdrawn.Versions(ctx, env.Store)
	if err != nil {
		return fmt.Errorf("find the bundles of revoked certificates: %w", err)
	}

	ctx = approval.Exempt(ctx) // the plan of the certificate's revocation, or of the upgrade, named these
	var failures []error
	for _, v := range versions {
		_, err := env.Log.Propose(ctx, state.Proposal{Command: &clusterv1.RevokeBundle{Name: v.Bundle, Number: v.Number}, Actor: "system",
			Tenant: events.TenantOf(v.Bundle), Reason: "its certificate is revoked"})
		failures = append(failures, err)
	}
	return errors.Join(failures...)
}
