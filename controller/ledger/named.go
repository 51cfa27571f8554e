package ledger

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/partial"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// NameSearch follows the valid certificates of a tenant that have one of some names, and are not a node's.
// Replicated.Continue reads each certificate at most once, so a caller can ask often.
type NameSearch struct {
	Tenant string
	// Names holds exact values in lower case. A wildcard matches only itself.
	Names map[string]bool

	// Found is the result, by Certificate.Recorded. It is complete if IsPartial is false.
	Found map[uint64]*Certificate
	// IsPartial means that this controller cannot read the names of some certificates.
	IsPartial bool

	// indexed and sealed are the newest rows that the search has passed in the index of names, and among the sealed.
	indexed, sealed int64
}

// isValidLeaf is the condition on a row c, with the tenant as ?1 and the time as ?2.
const isValidLeaf = `+c.tenant = ?1 AND +c.node = '' AND +c.state = 'active' AND +c.not_after >= ?2 AND c.template NOT IN ('root', 'issuer')`

// Continue brings a search up to date. After an error, the next call goes on where this one stopped.
func (l *Replicated) Continue(ctx context.Context, s *NameSearch) error {
	if s.Found == nil {
		s.Found = map[uint64]*Certificate{}
	}
	ctx = OptionalBodies(partial.Allow(ctx))

	err := l.store.View(ctx, func(ctx context.Context, q state.Querier) error {
		var newest int64
		if err := q.QueryRowContext(ctx, `SELECT coalesce(max(seq), 0) FROM certificates`).Scan(&newest); err != nil {
			return err
		}
		if err := l.continueIndexed(ctx, q, s, newest); err != nil {
			return err
		}
		if err := l.continueSealed(ctx, q, s, newest); err != nil {
			return err
		}
		return l.dropInvalid(ctx, q, s)
	})
	if err != nil {
		return fmt.Errorf("search the certificates of %s by name: %w", s.Tenant, err)
	}

	found := slices.Collect(maps.Values(s.Found))
	for _, c := range found {
		c.Withheld = false // its source may be back
	}
	if err := l.Fill(ctx, found); err != nil {
		return err
	}
	s.IsPartial = s.IsPartial || slices.ContainsFunc(found, func(c *Certificate) bool { return c.Withheld })
	return nil
}

func (l *Replicated) continueIndexed(ctx context.Context, q state.Querier, s *NameSearch, newest int64) error {
	if newest <= s.indexed {
		return nil
	}

	found, err := state.Collect(ctx, q, l.scan, `SELECT `+columns+` FROM certificates c WHERE `+isValidLeaf+` AND c.seq IN (
		SELECT u.seq FROM json_each(?3) v CROSS JOIN certificate_names n ON n.value = v.value
			CROSS JOIN certificate_name_uses u ON u.name = n.id AND u.seq > ?4
		UNION ALL SELECT seq FROM certificate_name_tail WHERE seq > ?4 AND value IN (SELECT value FROM json_each(?3)))`,
		s.Tenant, l.clock.Now().UnixMilli(), jsonList(slices.Collect(maps.Keys(s.Names))), s.indexed)
	if err != nil {
		return err
	}

	for _, c := range found {
		s.Found[c.Recorded] = c
	}
	s.indexed = newest
	return nil
}

// continueSealed opens the sealed certificates, whose names are in no index.
func (l *Replicated) continueSealed(ctx context.Context, q state.Querier, s *NameSearch, newest int64) error {
	readable, err := l.searchableTenants(ctx, q, Filter{Tenant: s.Tenant, NamePrefix: "any"})
	s.IsPartial = len(partial.Omitted(ctx)) > 0
	if err != nil || len(readable) == 0 {
		return err
	}

	rows, err := q.QueryContext(ctx, `SELECT s.seq, c.sha256, s.body FROM sealed_certificates s CROSS JOIN certificates c ON c.seq = s.seq
		WHERE s.seq > ?3 AND `+isValidLeaf+` ORDER BY s.seq`, s.Tenant, l.clock.Now().UnixMilli(), s.sealed)
	if err != nil {
		return err
	}
	defer rows.Close()

	for rows.Next() {
		var seq int64
		var sum, body []byte
		if err := rows.Scan(&seq, &sum, &body); err != nil {
			return err
		}
		opened, err := l.unsealer.OpenCertificate(ctx, sum, body)
		if err != nil {
			return err
		}

		if slices.ContainsFunc(opened.Names, func(n *clusterv1.CertificateName) bool { return s.Names[strings.ToLower(n.Value)] }) {
			c, err := l.scan(q.QueryRowContext(ctx, `SELECT `+columns+` FROM certificates c WHERE c.seq = ?`, seq))
			if err != nil {
				return err
			}
			s.Found[c.Recorded] = c
		}
		s.sealed = seq
	}
	if err := rows.Err(); err != nil {
		return err
	}

	s.sealed = max(s.sealed, newest)
	return nil
}

// dropInvalid forgets the certificates that have expired or were revoked since they were found.
func (l *Replicated) dropInvalid(ctx context.Context, q state.Querier, s *NameSearch) error {
	var seqs []string
	for seq := range s.Found {
		seqs = append(seqs, fmt.Sprint(seq))
	}

	invalid, err := state.Collect(ctx, q, scanID, `SELECT v.value FROM json_each(?3) v
		WHERE NOT EXISTS (SELECT 1 FROM certificates c WHERE c.seq = v.value AND `+isValidLeaf+`)`,
		s.Tenant, l.clock.Now().UnixMilli(), "["+strings.Join(seqs, ",")+"]")
	for _, seq := range invalid {
		delete(s.Found, seq)
	}
	return err
}
