package holder

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/x509"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/login/username"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Lineage is one requested certificate with all its self-renewals, on any host.
type Lineage struct {
	// Origin is the SHA-256 of the requested certificate.
	Origin []byte
	// Requester is the subject of the user who requested it, or else the actor.
	Requester string
}

// renewedByEarlierRelease is an SQL condition on a certificate. It selects the stored renewals whose actor is the previous
// certificate, and not a holder.
const renewedByEarlierRelease = `actor LIKE 'tenants/%/certificates/%'`

// Held is an SQL condition on the table certificates: holders account for the row, so its names need not be followed.
const Held = `EXISTS (SELECT 1 FROM lineages WHERE lineages.sha256 = certificates.sha256 AND held)`

// Tag returns what the serial numbers of the lineage's renewals have in common.
func (l Lineage) Tag() issuance.SerialTag { return issuance.SerialTag(l.Origin) }

// LineageOf returns the lineage of a certificate in the state, which is given by its full name.
func LineageOf(ctx context.Context, q state.Querier, name string) (l Lineage, err error) {
	found, err := state.Found(q.QueryRowContext(ctx, `SELECT origin, requester FROM lineages WHERE sha256 = unhex(?)`,
		resource.Last(name)).Scan(&l.Origin, &l.Requester))
	if found || err != nil {
		return l, err
	}

	// The origin is the last certificate of this key that was requested. If that one is archived, it is the first renewal.
	if err := q.QueryRowContext(ctx, `SELECT c.sha256, c.actor FROM certificates own
		JOIN certificates c ON c.key_sha256 = own.key_sha256 AND c.tenant = own.tenant AND c.subject = own.subject AND c.seq <= own.seq
		WHERE own.sha256 = unhex(?) ORDER BY iif(c.`+renewedByEarlierRelease+`, c.seq, -c.seq) LIMIT 1`,
		resource.Last(name)).Scan(&l.Origin, &l.Requester); err != nil {
		return l, fmt.Errorf("find the origin of %s: %w", name, err)
	}
	l.Requester, err = requesterOf(ctx, q, l.Requester)
	return l, err
}

// Relatives returns the full names of recorded certificates that may share a lineage with one that a restore has lost, newest
// first. They have its key, or the origin in its serial number. The caller must have verified the leaf's signature.
func Relatives(ctx context.Context, q state.Querier, tenant string, leaf *x509.Certificate) ([]string, error) {
	tag, key := issuance.TagOf(leaf.SerialNumber), sha256.Sum256(leaf.RawSubjectPublicKeyInfo)
	last := slices.Concat(tag[:], bytes.Repeat([]byte{0xff}, sha256.Size))
	return state.Collect(ctx, q, state.Text, `SELECT `+certificateName+` FROM certificates c WHERE tenant = ?4 AND sha256 IN (
		SELECT sha256 FROM lineages WHERE origin BETWEEN ?1 AND ?2
		UNION SELECT sha256 FROM certificates WHERE sha256 BETWEEN ?1 AND ?2 OR key_sha256 = ?3) ORDER BY seq DESC LIMIT 10`,
		tag[:], last, key[:], tenant)
}

// certificateName selects the full name of a tenant's certificate c.
const certificateName = `'tenants/' || c.tenant || '/certificates/' || lower(hex(c.sha256))`

// Valid returns the full names of the lineage's certificates that are neither revoked nor expired.
func (l Lineage) Valid(ctx context.Context, q state.Querier, now time.Time) ([]string, error) {
	return state.Collect(ctx, q, state.Text, `SELECT `+certificateName+` FROM lineages l CROSS JOIN certificates c USING (sha256)
		WHERE origin = ? AND state = 'active' AND not_after > ? ORDER BY seq`, l.Origin, now.UnixMilli())
}

// Check returns why the lineage gets no more certificates. Any revocation but "superseded" ends it, because a thief may have
// renewed the revoked certificate. Apply runs it too.
func (l Lineage) Check(ctx context.Context, q state.Querier) error {
	var revoked bool
	if err := q.QueryRowContext(ctx, `SELECT EXISTS (SELECT 1 FROM (SELECT ?1 AS sha256 UNION ALL SELECT sha256 FROM lineages
		WHERE origin = ?1) CROSS JOIN certificates USING (sha256) WHERE state = 'revoked' AND reason <> ?2)`,
		l.Origin, uint32(ledger.Superseded)).Scan(&revoked); err != nil {
		return fmt.Errorf("read the revocations of a lineage: %w", err)
	}
	if revoked {
		return ErrRevoked()
	}
	return checkRequester(ctx, q, l.Requester)
}

// ErrRevoked returns the refusal of a lineage with a revoked certificate.
func ErrRevoked() error {
	return fault.New(fault.Refused, "certificate-revoked", "a certificate of these files, or of a copy of them, is revoked").
		Do("get a new bundle, or a certificate for a new key")
}

// Guard is the ledger.Guard that records lineages. It refuses a renewal whose lineage has ended since the signer looked.
func Guard(a *state.Apply, c *clusterv1.RecordCertificate) error {
	if c.Tenant == "" || c.Node != "" {
		return nil
	}
	name, isHolder := nameOfActor(c.Tenant, a.Envelope.GetActor())
	if !isHolder {
		return recordOrigin(a, c)
	}

	h, err := Kind.Read(a.Context(), a.Querier(), name)
	if err != nil {
		return err
	}
	if err := h.Check(a.Context(), a.Querier()); err != nil {
		return err
	}
	return h.insert(a, c, true)
}

// recordOrigin remembers the user behind a certificate that may renew itself, because an API key or a user's name may not last.
func recordOrigin(a *state.Apply, c *clusterv1.RecordCertificate) error {
	renews, err := state.Recall(a, "self-renewal "+c.Tenant, func() (renews bool, err error) {
		err = a.QueryRow(`SELECT EXISTS (SELECT 1 FROM applications WHERE scope = ? AND self_renewal)`,
			resource.Tenant(c.Tenant)).Scan(&renews)
		return renews, err
	})
	if err != nil || !renews {
		return err
	}

	requester, err := requesterOf(a.Context(), a.Querier(), a.Envelope.GetActor())
	if err != nil || username.IDOfSubject(requester) == "" {
		return err
	}
	return Lineage{ledger.Fingerprint(c), requester}.insert(a, c, false)
}

func (l Lineage) insert(a *state.Apply, c *clusterv1.RecordCertificate, held bool) error {
	_, err := a.Exec(`INSERT OR IGNORE INTO lineages VALUES (?,?,?,?,?)`,
		ledger.Fingerprint(c), c.Tenant, l.Origin, l.Requester, state.Flag(held))
	return err
}
