package ledger

import (
	"context"
	"math"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// Earlier is a query for the certificates issued before a given one. RequestID and Scope exclude the certificate that
// an earlier attempt of the same request got.
type Earlier struct {
	Tenant, Scope, RequestID string
	// Node and Store, or the CommonName of an application.
	Node, Store, CommonName string
	// Key is the SHA-256 of the SubjectPublicKeyInfo.
	Key []byte
	// Before is the revision of the given certificate, or 0 if it is not recorded yet.
	Before uint64
}

func (e Earlier) bounds() []any {
	if e.Before == 0 {
		e.Before = math.MaxInt64
	}
	own := requestKey(e.Scope, e.RequestID)
	if own == nil {
		own = []byte{0} // no certificate has it
	}
	return []any{e.Tenant, int64(e.Before), own}
}

const earlier = `c.tenant = ? AND c.seq < ? AND c.request IS NOT ? AND c.template NOT IN ('root', 'issuer', 'probe')`

// KeyUses counts the certificates that were issued for the key.
func (l *Replicated) KeyUses(ctx context.Context, e Earlier) (int64, error) {
	return state.Read(ctx, l.store, func(ctx context.Context, q state.Querier) (n int64, err error) {
		err = q.QueryRowContext(ctx, `SELECT count(*) FROM certificates c WHERE c.key_sha256 = ? AND `+earlier, append([]any{e.Key}, e.bounds()...)...).Scan(&n)
		return n, err
	})
}

// Newest returns the latest certificate for the same node and store, or with the same common name. It returns nil if
// there is none.
func (l *Replicated) Newest(ctx context.Context, e Earlier) (*Certificate, error) {
	query, args := `SELECT `+columns+` FROM certificates c WHERE c.node = ? AND c.node <> '' AND c.store = ? AND `+earlier+` ORDER BY c.seq DESC LIMIT 1`, []any{e.Node, e.Store}
	if e.Node == "" {
		if e.CommonName == "" {
			return nil, nil
		}
		query, args = `SELECT `+columns+` FROM certificate_names n JOIN certificate_name_uses u ON u.name = n.id JOIN certificates c ON c.seq = u.seq
			WHERE n.value = ? AND n.kind = 'cn' AND c.node = '' AND c.identity = '' AND `+earlier+` ORDER BY u.seq DESC LIMIT 1`, []any{strings.ToLower(e.CommonName)}
	}
	return state.Read(ctx, l.store, func(ctx context.Context, q state.Querier) (*Certificate, error) {
		c, _, err := l.scan(q.QueryRowContext(ctx, query, append(args, e.bounds()...)...))
		if found, err := state.Found(err); !found {
			return nil, err
		}
		return c, nil
	})
}
