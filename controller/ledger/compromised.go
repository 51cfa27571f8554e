package ledger

import (
	"context"
	"database/sql"
	"errors"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// compromisedSchema is a separate table, so that a key stays blocked after its revoked certificate leaves the ledger.
const compromisedSchema = `
CREATE TABLE compromised_keys (
  key_sha256 BLOB PRIMARY KEY,
  time INTEGER NOT NULL
) WITHOUT ROWID;
`

// blockKeys blocks the keys that were revoked before the alteration: with keyCompromise (1), or for a CA's own key with
// cACompromise (2).
const blockKeys = `
INSERT INTO compromised_keys (key_sha256, time)
  SELECT key_sha256, min(revoke_time) FROM certificates
  WHERE ` + revokedAsCompromised + `
  GROUP BY key_sha256 ORDER BY key_sha256
`

const revokedAsCompromised = `state = 'revoked' AND state <> 'active' AND key_sha256 <> x'' AND ` +
	`(reason = 1 OR reason = 2 AND template IN ('root', 'issuer'))`

// A revocation blocks a key only in its own tenant. Certificates and requests are public, so a tenant can get a certificate for a key
// that it does not hold. compromised_keys holds the keys that are blocked in all tenants.
const tenantBlocksSchema = `
CREATE TABLE tenant_compromised_keys (
  key_sha256 BLOB NOT NULL,
  tenant TEXT NOT NULL,
  time INTEGER NOT NULL,
  PRIMARY KEY (key_sha256, tenant)
) STRICT, WITHOUT ROWID;
`

// narrowBlocks limits earlier blocks to the tenants that caused them. A key stays blocked everywhere if its first revocation
// has left the ledger, because that tenant is not known.
const narrowBlocks = `
INSERT INTO tenant_compromised_keys (key_sha256, tenant, time)
  SELECT key_sha256, tenant, min(revoke_time) FROM certificates
  WHERE ` + revokedAsCompromised + `
  GROUP BY key_sha256, tenant ORDER BY key_sha256, tenant;
DELETE FROM compromised_keys AS k
  WHERE EXISTS (SELECT 1 FROM tenant_compromised_keys t WHERE t.key_sha256 = k.key_sha256 AND t.time <= k.time);
`

// Compromises reports whether this reason means that the key of a certificate with the given template is compromised.
// cACompromise refers to the CA's key, so on a leaf it says nothing about the leaf's own key.
func (r Reason) Compromises(template string) bool {
	return r == KeyCompromise || r == CACompromise && (template == "root" || template == "issuer")
}

// settle completes a revocation: it blocks the key if it is compromised, and notifies watchers.
func (r revocable) settle(a *state.Apply, name string, why Reason) error {
	a.KeepTime() // revocation lists are dated by it
	if why.Compromises(r.template) && len(r.key) > 0 {
		if err := r.block(a); err != nil {
			return err
		}
	}
	a.Touch(state.Updated, name)
	a.Touch(state.Signalled, r.issuer+"/crls")
	if a.InForce(state.Release13) && why != Superseded {
		a.Touch(state.Signalled, WithdrawalSignal)
	}
	return nil
}

// WithdrawalSignal is signalled whenever a certificate is revoked for a reason other than Superseded, since state.Release13.
const WithdrawalSignal = "system/withdrawnCertificates"

// CompromiseSignal is signalled whenever a revocation blocks a key.
const CompromiseSignal = "system/compromisedKeys"

func (r revocable) block(a *state.Apply) error {
	a.Touch(state.Signalled, CompromiseSignal)
	_, err := a.Exec(`INSERT INTO tenant_compromised_keys VALUES (?,?,?) ON CONFLICT DO NOTHING`, r.key, r.tenant, a.Now.UnixMilli())
	return err
}

// KeyBlocked is the event of the command BlockKey.
var KeyBlocked = events.Type{Name: "certificate.block-key", Severity: events.Medium, Security: true,
	Doc: "A key was blocked in all tenants at its holder's request."}

func blockKey(a *state.Apply, c *clusterv1.BlockKey) (*clusterv1.Empty, error) {
	sum, err := fingerprint(c.Certificate)
	if err != nil {
		return nil, err
	}
	r, err := readRevocable(a, resource.Segment(c.Certificate, "tenants"), sum)
	if errors.Is(err, sql.ErrNoRows) {
		err = notFound(c.Certificate)
	}
	if err != nil {
		return nil, err
	}
	a.Touch(state.Updated, c.Certificate)
	_, err = a.Exec(`INSERT INTO compromised_keys (key_sha256, time) VALUES (?, ?) ON CONFLICT DO NOTHING`, r.key, a.Now.UnixMilli())
	return &clusterv1.Empty{}, err
}

// checkKey refuses a key that is blocked in the tenant, for every requester and kind of certificate.
func checkKey(a *state.Apply, tenant string, key []byte) error {
	some, err := state.Recall(a, "compromised keys", func() (some bool, err error) {
		err = a.QueryRow(`SELECT EXISTS (SELECT 1 FROM compromised_keys) OR EXISTS (SELECT 1 FROM tenant_compromised_keys)`).
			Scan(&some)
		return some, err
	})
	if err != nil || !some {
		return err
	}
	return CheckKey(a.Context(), a.Querier(), tenant, key)
}

// CheckKey refuses a blocked key, by its SHA-256. Offline signing calls it, because no command records that certificate.
func CheckKey(ctx context.Context, q state.Querier, tenant string, key []byte) error {
	var at int64
	err := q.QueryRowContext(ctx, `SELECT time FROM compromised_keys WHERE key_sha256 = ?1
		UNION ALL SELECT time FROM tenant_compromised_keys WHERE key_sha256 = ?1 AND tenant = ?2 ORDER BY 1`, key, tenant).Scan(&at)
	if errors.Is(err, sql.ErrNoRows) {
		return nil
	}
	if err != nil {
		return err
	}
	return fault.New(fault.Refused, "key-compromised", "this key was revoked as compromised at %s and gets no new certificate",
		state.Time(at).Format(time.RFC3339)).
		Do("make a new key pair and request the certificate with it")
}
