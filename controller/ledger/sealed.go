package ledger

import (
	"context"
	"crypto/sha256"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/partial"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// common_name is a keyed hash. It comes first, so that reading it never follows the body to an overflow page.
const sealedSchema = `
CREATE TABLE sealed_certificates (
  seq INTEGER PRIMARY KEY,
  common_name BLOB NOT NULL,
  body BLOB NOT NULL
) STRICT;
CREATE INDEX sealed_certificates_common_name ON sealed_certificates (common_name);
`

// Unsealer opens the certificates of tenants that are bound to regions. Package sealing implements it.
type Unsealer interface {
	// SealedTenants returns the IDs of the tenants that may have sealed certificates.
	SealedTenants(ctx context.Context, q state.Querier) ([]string, error)
	// BlindCommonName returns the keyed hash of a common name. It fails if the tenant's key is shredded or elsewhere.
	BlindCommonName(ctx context.Context, tenant, commonName string) ([]byte, error)
	// RecordedScope returns the scope that an application's certificate is recorded under. A bound tenant's is blinded.
	RecordedScope(ctx context.Context, tenant, scope string) (string, error)
	// OpenCertificate returns the Der, Subject and Names in the body of the certificate with this SHA-256.
	OpenCertificate(ctx context.Context, sha256, body []byte) (*clusterv1.RecordCertificate, error)
}

// WithSealed returns a ledger that also reads and searches sealed certificates.
func (l *Replicated) WithSealed(u Unsealer) *Replicated {
	with := l.WithBodies(sealedSource{l.store, u})
	with.unsealer = u
	return with
}

// Fingerprint returns the SHA-256 of a record's certificate, sealed or not.
func Fingerprint(c *clusterv1.RecordCertificate) []byte {
	if c.Sealed != nil {
		return c.Sealed.Sha256
	}
	sum := sha256.Sum256(c.Der)
	return sum[:]
}

func insertSealed(a *state.Apply, s *clusterv1.SealedCertificate) error {
	if s == nil {
		return nil
	}
	_, err := a.Exec(`INSERT INTO sealed_certificates (seq, common_name, body) SELECT seq, ?, ? FROM certificates WHERE sha256 = ?`,
		bytesOf(s.CommonName), bytesOf(s.Body), s.Sha256)
	return err
}

func deleteSealed(a *state.Apply, seq int64) error {
	_, err := a.Exec(`DELETE FROM sealed_certificates WHERE seq = ?`, seq)
	return err
}

// countReadable counts in an index, which is many times quicker than reading each row. It reads only the rows that may not count:
// those of nodes, sealed ones, the issuers' own, and what roots and intermediates have signed.
var countReadable = `SELECT (SELECT count(*) FROM certificates WHERE ` + IssuedInSQL("?1") + `) - count(*)
	FROM certificates NOT INDEXED WHERE ` + IssuedInSQL("?1") + `
	AND (node <> '' OR template IN ('root', 'issuer') OR seq IN (SELECT seq FROM sealed_certificates))
	AND seq IN (
		SELECT seq FROM certificates WHERE cluster <> '' AND cluster > 'tenants/' || ?1 || '/' AND cluster < 'tenants/' || ?1 || '0'
		UNION ALL SELECT seq FROM sealed_certificates
		UNION ALL SELECT c.seq FROM issuers i CROSS JOIN certificates c ON c.sha256 = i.sha256
		UNION ALL SELECT c.seq FROM issuers i CROSS JOIN certificates c ON c.issuer = i.name WHERE i.kind IN ('root', 'intermediate'))`

// CountReadable counts a tenant's application certificates in the state that are not sealed.
func CountReadable(ctx context.Context, q state.Querier, tenant string) (n int64, err error) {
	err = q.QueryRowContext(ctx, countReadable, tenant).Scan(&n)
	return n, err
}

// withheld returns nil if err means that a read goes on without a tenant's sealed data.
func withheld(ctx context.Context, tenant string, err error) error {
	if fault.HasReason(err, "shredded") {
		return nil
	}
	return partial.Omit(ctx, tenant, err)
}

// sealedSource is the BodySource of the table sealed_certificates.
type sealedSource struct {
	store    Reader
	unsealer Unsealer
}

func (s sealedSource) Fill(ctx context.Context, missing []*Certificate) error {
	sums, bodies := make([][]byte, len(missing)), make([][]byte, len(missing))
	err := s.store.View(ctx, func(ctx context.Context, q state.Querier) (err error) {
		for i, c := range missing {
			if sums[i], err = fingerprint(c.Name); err != nil {
				return err
			}
			if _, err := state.Found(q.QueryRowContext(ctx, `SELECT s.body FROM certificates c JOIN sealed_certificates s ON s.seq = c.seq
				WHERE c.sha256 = ?`, sums[i]).Scan(&bodies[i])); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	unreadable := map[string]bool{}
	for i, c := range missing {
		if c.Sealed = bodies[i] != nil; !c.Sealed {
			continue
		}
		if !unreadable[c.Tenant] {
			opened, err := s.unsealer.OpenCertificate(ctx, sums[i], bodies[i])
			if err := withheld(ctx, c.Tenant, err); err != nil {
				return err
			}
			c.DER, c.Subject, unreadable[c.Tenant] = opened.GetDer(), opened.GetSubject(), opened == nil
		}
		c.Withheld = unreadable[c.Tenant]
	}
	return nil
}

// searchableTenants returns the tenants whose sealed certificates f may select by name, and this controller can open.
func (l *Replicated) searchableTenants(ctx context.Context, q state.Querier, f Filter) (readable []string, err error) {
	byName := f.NamePrefix+f.NameContains+f.Text != "" || f.Scopes != nil && len(f.Scopes.Names) > 0
	if l.unsealer == nil || !byName || f.System || f.OfNodes || f.Node+f.Cluster+f.Identity != "" {
		return nil, nil
	}
	tenants, err := l.unsealer.SealedTenants(ctx, q)
	if err != nil {
		return nil, err
	}
	for _, tenant := range tenants {
		if f.Tenant != "" && f.Tenant != tenant || !f.Scopes.touch(tenant) {
			continue
		}
		if _, err := l.unsealer.BlindCommonName(ctx, tenant, ""); err == nil {
			readable = append(readable, tenant)
		} else if err := withheld(ctx, tenant, err); err != nil {
			return nil, err
		}
	}
	return readable, nil
}

// searchSealed returns the keys of the sealed rows that f selects because of their names, which SQL cannot see. It opens
// the rows in the order of the list, from a position on, until it has limit matches. A limit of 0 means all.
func (l *Replicated) searchSealed(ctx context.Context, q state.Querier, f Filter, after *position, limit int) (seqs []int64, err error) {
	tenants, err := l.searchableTenants(ctx, q, f)
	if err != nil || len(tenants) == 0 {
		return nil, err
	}
	m := newMatcher(Filter{NamePrefix: f.NamePrefix, NameContains: f.NameContains, Text: f.Text, Scopes: f.Scopes})
	query, args, err := l.sealedRows(f, tenants, after)
	if err != nil {
		return nil, err
	}
	rows, err := q.QueryContext(ctx, query, args...)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	for (limit == 0 || len(seqs) < limit) && rows.Next() {
		var a archived
		var seq int64
		var body []byte
		if err := rows.Scan(&seq, &a.record.Tenant, &a.Sha256, &a.Serial, &body); err != nil {
			return nil, err
		}
		if m.match(&a) { // SQL has found it without its names
			continue
		}
		opened, err := l.unsealer.OpenCertificate(ctx, a.Sha256, body)
		if err != nil {
			return nil, err
		}
		for _, name := range opened.Names {
			a.Names = append(a.Names, strings.ToLower(name.Value))
		}
		if m.match(&a) {
			seqs = append(seqs, seq)
		}
	}
	return seqs, rows.Err()
}

// sealedRows returns the query for the sealed rows that pass the conditions of f that need no names.
func (l *Replicated) sealedRows(f Filter, tenants []string, after *position) (query string, args []any, err error) {
	f.NamePrefix, f.NameContains, f.Text, f.Scopes = "", "", "", nil
	w, err := l.where(f)
	if err != nil {
		return "", nil, err
	}
	order, err := f.Order.sql()
	if err != nil {
		return "", nil, err
	}
	w.add("c.tenant IN (SELECT value FROM json_each(?))", jsonList(tenants))
	by, from := strings.ReplaceAll(order.by, "c.seq", "s.seq"), strings.ReplaceAll(order.after, "c.seq", "s.seq")
	if after != nil && order.key == "" {
		w.add(from, int64(after.seq))
	} else if after != nil {
		w.add(from, after.expiry, int64(after.seq))
	}
	return `SELECT s.seq, c.tenant, c.sha256, c.serial, s.body FROM sealed_certificates s CROSS JOIN certificates c ON c.seq = s.seq` +
		w.String() + ` ORDER BY ` + by, w.args, nil
}

// addSealed merges the results of searchSealed into a page from SQL.
func (l *Replicated) addSealed(ctx context.Context, q state.Querier, s *archiveSearch, page []*Certificate) ([]*Certificate, error) {
	seqs, err := l.searchSealed(ctx, q, s.filter, s.after, s.limit)
	if err != nil || len(seqs) == 0 {
		return page, err
	}
	for _, seq := range seqs {
		c, err := l.scan(q.QueryRowContext(ctx, `SELECT `+columns+` FROM certificates c WHERE c.seq = ?`, seq))
		if err != nil {
			return nil, err
		}
		page = append(page, c)
	}
	slices.SortFunc(page, func(a, b *Certificate) int { return s.filter.Order.compare(positionOf(a), positionOf(b)) })
	return page[:min(len(page), s.limit)], nil
}

// asRecorded returns e with the scope under which Apply has seen its request.
func (l *Replicated) asRecorded(ctx context.Context, e Earlier) (_ Earlier, err error) {
	if l.unsealer != nil && e.Tenant != "" && e.Node == "" && e.RequestID != "" {
		e.Scope, err = l.unsealer.RecordedScope(ctx, e.Tenant, e.Scope)
	}
	return e, err
}

// addNewestSealed replaces the newest readable certificate with a common name by a newer sealed one, if there is one.
func (l *Replicated) addNewestSealed(ctx context.Context, q state.Querier, e Earlier, newest []*Certificate) ([]*Certificate, error) {
	tenants, err := l.searchableTenants(ctx, q, Filter{Tenant: e.Tenant, System: e.Tenant == "", Node: e.Node, NamePrefix: e.CommonName})
	if err != nil || len(tenants) == 0 {
		return newest, err
	}
	blinded, err := l.unsealer.BlindCommonName(ctx, e.Tenant, e.CommonName)
	if err != nil {
		return nil, err
	}
	found, err := state.Collect(ctx, q, l.scan, `SELECT `+columns+` FROM sealed_certificates s CROSS JOIN certificates c ON c.seq = s.seq
		WHERE s.common_name = ? AND `+earlier+` ORDER BY s.seq DESC LIMIT 1`, append([]any{blinded}, e.bounds()...)...)
	if len(found) == 0 || len(newest) > 0 && newest[0].Recorded > found[0].Recorded {
		return newest, err
	}
	return found, err
}
