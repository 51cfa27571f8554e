package ledger

import (
	"context"
	"math"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// Earlier asks what was issued before a certificate. RequestID and Scope leave out what the same request was given when it was asked the first time.
type Earlier struct {
	Tenant, Scope, RequestID string
	// Node and Store, or the CommonName of an application.
	Node, Store, CommonName string
	// Key is the SHA-256 of the SubjectPublicKeyInfo.
	Key []byte
	// Before is the revision of a certificate that is recorded; 0 for one that is not.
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

// Newest is the last certificate of the same store of the node, or with the same common name; nil when there is none.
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
