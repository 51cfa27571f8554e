package ledger

import (
	"context"
	"encoding/hex"
	"math"
	"slices"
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
	// Before is Certificate.Recorded of the given certificate, or 0 if it is not recorded yet.
	Before uint64
	// SkipRing leaves out the archived certificates that are on Cassandra.
	SkipRing bool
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

// inArchive returns a search for the earlier certificates that f selects, newest first.
func (e Earlier) inArchive(l *Replicated, f Filter, also func(*archived) bool) archiveSearch {
	f.Tenant, f.System = e.Tenant, e.Tenant == ""
	return archiveSearch{ledger: l, filter: f, limit: 1, skipRing: e.SkipRing, also: func(c *archived) bool {
		return (e.Before == 0 || c.record.Key < e.Before) && c.Template != "probe" && (also == nil || also(c))
	}}
}

// KeyUses counts the certificates that were issued for the key.
func (l *Replicated) KeyUses(ctx context.Context, e Earlier) (n int64, err error) {
	if e, err = l.asRecorded(ctx, e); err != nil {
		return 0, err
	}
	search := e.inArchive(l, Filter{Key: hex.EncodeToString(e.Key)}, nil)
	err = l.store.View(ctx, func(ctx context.Context, q state.Querier) error {
		query := `SELECT count(*) FROM certificates c WHERE c.key_sha256 = ? AND ` + earlier
		if err := q.QueryRowContext(ctx, query, append([]any{e.Key}, e.bounds()...)...).Scan(&n); err != nil {
			return err
		}
		return search.selectSegments(ctx, q, nil)
	})
	if err != nil {
		return 0, err
	}
	archived, err := search.count(ctx)
	return n + archived, err
}

// newestByCommonName looks in the tail first, whose certificates are the newest. It takes the name and the bounds twice.
const newestByCommonName = `SELECT ` + columns + ` FROM certificates c WHERE c.seq = coalesce(
	(SELECT c.seq FROM certificate_name_tail n CROSS JOIN certificates c ON c.seq = n.seq
		WHERE ` + earlierApplication + ` ORDER BY n.id DESC LIMIT 1),
	(SELECT c.seq FROM certificate_names n JOIN certificate_name_uses u ON u.name = n.id JOIN certificates c ON c.seq = u.seq
		WHERE ` + earlierApplication + ` ORDER BY u.seq DESC LIMIT 1))`

const earlierApplication = `n.value = ? AND n.kind = 'cn' AND c.node = '' AND c.identity = '' AND ` + earlier

// Newest returns the latest certificate for the same node and store, or with the same common name. It returns nil if
// there is none. The result may lack its body, which no policy needs.
func (l *Replicated) Newest(ctx context.Context, e Earlier) (*Certificate, error) {
	e, err := l.asRecorded(ctx, e)
	if err != nil {
		return nil, err
	}
	query, args := `SELECT `+columns+` FROM certificates c WHERE c.node = ? AND c.node <> '' AND c.store = ? AND `+earlier+
		` ORDER BY c.seq DESC LIMIT 1`, []any{e.Node, e.Store}
	search := e.inArchive(l, Filter{Node: e.Node, Store: e.Store}, nil)
	if e.Node == "" {
		if e.CommonName == "" {
			return nil, nil
		}
		query, args = newestByCommonName, slices.Concat([]any{strings.ToLower(e.CommonName)}, e.bounds(),
			[]any{strings.ToLower(e.CommonName)})
		search = e.inArchive(l, Filter{NamePrefix: e.CommonName}, func(c *archived) bool {
			return c.Node == "" && c.Identity == "" && c.CommonName == strings.ToLower(e.CommonName)
		})
	}
	var found []*Certificate
	err = l.store.View(ctx, func(ctx context.Context, q state.Querier) (err error) {
		if found, err = state.Collect(ctx, q, l.scan, query, append(args, e.bounds()...)...); err != nil {
			return err
		}
		if found, err = l.addNewestSealed(ctx, q, e, found); err != nil {
			return err
		}
		return search.selectSegments(ctx, q, found)
	})
	if err == nil {
		found, err = search.merge(ctx, found)
	}
	if err != nil || len(found) == 0 {
		return nil, err
	}
	return found[0], nil
}
