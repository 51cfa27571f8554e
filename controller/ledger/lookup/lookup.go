// Package lookup answers small questions from the ledger's rows in the state. It never reads the archive or Cassandra,
// so Apply may call it.
package lookup

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// IssuerOf returns the full name of the issuer of the certificate with this SHA-256, or "" if it is not in the ledger.
func IssuerOf(ctx context.Context, q state.Querier, sha256 []byte) (issuer string, err error) {
	err = q.QueryRowContext(ctx, `SELECT issuer FROM certificates WHERE sha256 = ?`, sha256).Scan(&issuer)
	if errors.Is(err, sql.ErrNoRows) {
		err = nil
	}
	return issuer, err
}

// IsRevoked reports whether the certificate with this SHA-256 was revoked.
func IsRevoked(ctx context.Context, q state.Querier, sha256 []byte) (revoked bool, err error) {
	err = q.QueryRowContext(ctx, `SELECT EXISTS (SELECT 1 FROM certificates WHERE sha256 = ? AND state = 'revoked')`, sha256).Scan(&revoked)
	return revoked, err
}

// HasLiving says whether an issuer signed a certificate that is neither revoked nor expired.
func HasLiving(ctx context.Context, q state.Querier, issuer string, now time.Time) (living bool, err error) {
	err = q.QueryRowContext(ctx, `SELECT EXISTS (SELECT 1 FROM certificates WHERE issuer = ? AND not_after > ? AND state = 'active')`,
		issuer, now.UnixMilli()).Scan(&living)
	return living, err
}

// CompromisedLeaf is a node's certificate whose key was revoked as compromised.
type CompromisedLeaf struct {
	Node, Store string
	SHA256      []byte
}

// CompromisedLeaves returns the unexpired node certificates that were revoked for key compromise, oldest first.
func CompromisedLeaves(ctx context.Context, q state.Querier, now time.Time) (out []CompromisedLeaf, err error) {
	rows, err := q.QueryContext(ctx, `SELECT node, store, sha256 FROM certificates
		WHERE state = 'revoked' AND state <> 'active' AND reason = ? AND node <> '' AND not_after > ? ORDER BY seq`,
		uint32(ledger.KeyCompromise), now.UnixMilli())
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	for rows.Next() {
		var l CompromisedLeaf
		if err := rows.Scan(&l.Node, &l.Store, &l.SHA256); err != nil {
			return nil, err
		}
		out = append(out, l)
	}
	return out, rows.Err()
}

// issuersAtOnce limits the number of fingerprints in one query.
const issuersAtOnce = 200

// IssuersOf maps each SHA-256 to the certificate's issuer, or to "" if it is not in the ledger.
func IssuersOf(ctx context.Context, q state.Querier, sums [][]byte) (map[string]string, error) {
	out := make(map[string]string, len(sums))
	for some := range slices.Chunk(sums, issuersAtOnce) {
		args := make([]any, len(some))
		for i, s := range some {
			args[i], out[string(s)] = s, ""
		}
		rows, err := q.QueryContext(ctx,
			`SELECT sha256, issuer FROM certificates WHERE sha256 IN (?`+strings.Repeat(",?", len(some)-1)+`)`, args...)
		if err != nil {
			return nil, err
		}
		for rows.Next() {
			var sum []byte
			var issuer string
			if err := rows.Scan(&sum, &issuer); err != nil {
				rows.Close()
				return nil, err
			}
			out[string(sum)] = issuer
		}
		err = rows.Err()
		rows.Close()
		if err != nil {
			return nil, err
		}
	}
	return out, nil
}

// Living is a certificate of an application that can still be used.
type Living struct {
	SHA256   []byte
	Subject  string
	Cluster  string
	Template string
	NotAfter time.Time
	// Internal is true if a controller has issued it to itself.
	Internal bool
}

// LivingOf lists up to limit certificates of an issuer, sorted by subject. It includes those that are neither revoked
// nor expired, belong to no node or system identity, and belong to the given cluster or to none.
func LivingOf(ctx context.Context, q state.Querier, issuer, cluster string, now time.Time, limit int) ([]Living, error) {
	rows, err := q.QueryContext(ctx,
		`SELECT sha256, subject, cluster, template, not_after, actor = 'system' FROM certificates
		WHERE issuer = ? AND not_after > ? AND state = 'active'
		AND node = '' AND identity = '' AND template NOT IN ('root', 'issuer') AND cluster IN ('', ?) ORDER BY subject, sha256 LIMIT ?`,
		issuer, now.UnixMilli(), cluster, limit)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	var out []Living
	for rows.Next() {
		var l Living
		var end int64
		if err := rows.Scan(&l.SHA256, &l.Subject, &l.Cluster, &l.Template, &end, &l.Internal); err != nil {
			return nil, err
		}
		l.NotAfter, l.Subject = state.Time(end), cmp.Or(l.Subject, ledger.LabelOf(l.SHA256))
		out = append(out, l)
	}
	return out, rows.Err()
}
