package holder

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/approval"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// Exposure lists the certificates and bundle versions that must be revoked if a private key has leaked.
type Exposure struct {
	// Certificates are the full names of the valid application certificates with the key, and of those in their lineages.
	Certificates []string
	// Bundles has a command to revoke each waiting or active bundle version whose certificate has the key, or is in such a lineage.
	Bundles []*clusterv1.RevokeBundle
}

// ExposureOf returns the exposure of a key in a tenant. The key is a SHA-256 in hex.
func ExposureOf(ctx context.Context, store state.Viewer, tenant, key string, now time.Time) (Exposure, error) {
	return readExposure(ctx, store, `VALUES (unhex(?2), ?3)`, now.UnixMilli(), key, tenant)
}

// readExposure takes a query for keys, each with a tenant or NULL for all. The first argument is the present time.
func readExposure(ctx context.Context, store state.Viewer, keys string, args ...any) (Exposure, error) {
	exposed := `WITH keys (key, tenant) AS (` + keys + `),
		leaked AS (SELECT sha256 FROM keys k CROSS JOIN certificates c ON key_sha256 = key AND c.tenant = coalesce(k.tenant, c.tenant)),
		origins AS (SELECT origin FROM lineages WHERE sha256 IN leaked),
		exposed AS (SELECT ` + certificateName + ` AS name, state FROM certificates c
			WHERE sha256 IN (SELECT * FROM leaked UNION SELECT sha256 FROM lineages WHERE origin IN origins)
			AND +not_after > ?1 AND tenant <> '' AND node = '' AND template NOT IN ('root', 'issuer')) `

	return state.Read(ctx, store, func(ctx context.Context, q state.Querier) (e Exposure, err error) {
		e.Certificates, err = state.Collect(ctx, q, state.Text, exposed+`SELECT name FROM exposed WHERE state = 'active' ORDER BY 1`, args...)
		if err != nil {
			return e, fmt.Errorf("read the certificates of compromised keys: %w", err)
		}

		e.Bundles, err = state.Collect(ctx, q, func(row state.Scanner) (*clusterv1.RevokeBundle, error) {
			c := &clusterv1.RevokeBundle{}
			return c, row.Scan(&c.Name, &c.Number)
		}, exposed+`SELECT bundle, number FROM bundle_versions
			WHERE state IN ('waiting', 'active') AND certificate IN (SELECT name FROM exposed) ORDER BY 1, 2`, args...)
		return e, err
	})
}

// blockedKeys selects the compromised keys for readExposure.
const blockedKeys = `SELECT key_sha256, tenant FROM tenant_compromised_keys UNION ALL SELECT key_sha256, NULL FROM compromised_keys`

// RevokeExposed revokes the exposure of all compromised keys. The leader runs it, so it follows a revocation by any route.
func RevokeExposed(ctx context.Context, env feature.Env, issuer *issuance.Issuance) error {
	e, err := readExposure(ctx, env.Store, blockedKeys, env.Clock.Now().UnixMilli())
	if err != nil {
		return err
	}

	ctx = approval.Exempt(ctx) // the plan of the first revocation, or of the upgrade, named these
	byTenant := map[string][]string{}
	for _, name := range e.Certificates {
		byTenant[events.TenantOf(name)] = append(byTenant[events.TenantOf(name)], name)
	}

	var failures []error
	for tenant, names := range byTenant {
		_, err := issuer.RevokeAll(ctx, tenant, names, ledger.KeyCompromise, "system")
		failures = append(failures, err)
	}
	for _, c := range e.Bundles {
		_, err := env.Log.Propose(ctx, state.Proposal{Command: c, Actor: "system", Tenant: events.TenantOf(c.Name),
			Reason: ledger.KeyCompromise.String()})
		failures = append(failures, err)
	}
	return errors.Join(failures...)
}
