package sealing

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const schema = `CREATE TABLE blinding_keys (tenant TEXT PRIMARY KEY, sealed BLOB NOT NULL) STRICT, WITHOUT ROWID;`

// Module returns the table and the command of the blinding keys.
func Module() state.Module {
	return state.Module{
		Name:       "sealing",
		Migrations: []state.Migration{{Number: 1341, SQL: schema}},
		Commands: func(r *state.Registry) {
			state.Handle(r, addBlindingKey)
			r.Routine(&clusterv1.AddBlindingKey{})
		},
		TenantData: []state.TenantData{{Tables: "blinding_keys",
			Protected: "The key that hides the common names of application certificates",
			Kept:      "the shredding of the tenant's keys makes them unreadable"}},
	}
}

func addBlindingKey(a *state.Apply, c *clusterv1.AddBlindingKey) (*clusterv1.Empty, error) {
	_, err := a.Exec(`INSERT INTO blinding_keys (tenant, sealed) VALUES (?, ?) ON CONFLICT DO NOTHING`, c.Tenant, c.Sealed)
	return &clusterv1.Empty{}, err
}

// blindingKey hashes the names that must be compared without being read. A plain hash would not do, because host names
// can be guessed. The key never changes, so the hashes outlast the rotation of a data encryption key.
type blindingKey []byte

func blindingAAD(tenant string) string { return "csm blinding key v1 " + tenant }

func (k blindingKey) hash(text string) []byte {
	mac := hmac.New(sha256.New, k)
	mac.Write([]byte(text))
	return mac.Sum(nil)[:16]
}

func (k blindingKey) commonName(name string) []byte { return k.hash("cn " + strings.ToLower(name)) }

// scope hides the common name in the scope of request IDs and of the hourly cap.
func (k blindingKey) scope(tenant, scope string) string {
	return resource.Tenant(tenant) + "/sealed/" + hex.EncodeToString(k.hash("scope "+scope))
}

// blindingKey returns nil if the tenant has none.
func (r Reader) blindingKey(ctx context.Context, tenant string) (blindingKey, error) {
	sealed, err := state.Read(ctx, r.Store, func(ctx context.Context, q state.Querier) (sealed []byte, err error) {
		_, err = state.Found(q.QueryRowContext(ctx, `SELECT sealed FROM blinding_keys WHERE tenant = ?`, tenant).Scan(&sealed))
		return sealed, err
	})
	if err != nil || sealed == nil {
		return nil, err
	}
	key, err := r.Keyring.Open(ctx, blindingAAD(tenant), sealed)
	if err != nil {
		return nil, err
	}
	return key.Reveal(), nil
}

func (l *Log) ensureBlindingKey(request context.Context, tenant string) (blindingKey, error) {
	if key, err := l.blindingKey(request, tenant); key != nil || err != nil {
		return key, err
	}
	// The request may be a dry run, whose context would keep the key from being stored.
	ctx, cancel := context.WithTimeout(context.Background(), 2*state.DefaultTimeout)
	defer cancel()
	fresh := make([]byte, sha256.Size)
	rand.Read(fresh)
	sealed, err := l.Keyring.SealFor(ctx, resource.Tenant(tenant), blindingAAD(tenant), keyring.NewSecret(fresh))
	if err != nil {
		return nil, err
	}
	add := &clusterv1.AddBlindingKey{Tenant: tenant, Sealed: sealed}
	if _, err := l.inner.Propose(ctx, state.Proposal{Command: add, Actor: "system", Tenant: tenant}); err != nil {
		return nil, err
	}
	return l.blindingKey(ctx, tenant) // another controller may have been faster
}

// SealedTenants implements ledger.Unsealer. A tenant gets its blinding key before its first sealed certificate.
func (r Reader) SealedTenants(ctx context.Context, q state.Querier) ([]string, error) {
	return state.Collect(ctx, q, state.Text, `SELECT tenant FROM blinding_keys ORDER BY tenant`)
}

// BlindCommonName implements ledger.Unsealer.
func (r Reader) BlindCommonName(ctx context.Context, tenant, commonName string) ([]byte, error) {
	key, err := r.blindingKey(ctx, tenant)
	return key.commonName(commonName), err
}

// RecordedScope implements ledger.Unsealer.
func (r Reader) RecordedScope(ctx context.Context, tenant, scope string) (string, error) {
	regions, err := state.Read(ctx, r.Store, func(ctx context.Context, q state.Querier) ([]string, error) {
		return keyring.RegionsOf(ctx, q, tenant)
	})
	if err != nil || len(regions) == 0 {
		return scope, err
	}
	key, err := r.blindingKey(ctx, tenant)
	return key.scope(tenant, scope), err
}
