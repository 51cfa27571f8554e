package ledger

import (
	"cmp"
	"context"
	"database/sql"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"hash/fnv"
	"slices"
	"strconv"
	"strings"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/ledger/archive"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Replicated is the Ledger of the state machine, and of the archive that old certificates move to.
type Replicated struct {
	store Reader
	clock clockwork.Clock
	// archive is nil if only the state is read.
	archive *archive.Archive
	// sources hold the bodies that are not in their rows. unsealer is nil if sealed certificates are not read.
	sources  []BodySource
	unsealer Unsealer
}

var _ Ledger = (*Replicated)(nil)

// NewReplicated reads from store; clock tells which certificates have expired.
func NewReplicated(store Reader, clock clockwork.Clock) *Replicated {
	return &Replicated{store: store, clock: clock}
}

// WithArchive returns a ledger that also reads archived certificates.
func (l *Replicated) WithArchive(a *archive.Archive) *Replicated {
	with := *l
	with.archive = a
	return &with
}

func notFound(name string) error {
	return fault.New(fault.NotFound, "no-certificate", "there is no certificate %.200q", name).
		Do("list what there is with `csm certificate list`")
}

// fingerprint is the SHA-256 at the end of a certificate's name.
func fingerprint(name string) ([]byte, error) {
	sum, err := hex.DecodeString(name[strings.LastIndexByte(name, '/')+1:])
	if err != nil || len(sum) != 32 {
		return nil, notFound(name)
	}
	return sum, nil
}

const columns = `c.seq, c.sha256, c.serial, c.tenant, c.zone, c.issuer, c.cluster, c.node, c.store, c.incarnation, c.identity, c.template, c.template_version,
	c.algorithm, c.key_sha256, c.subject, c.actor, c.not_before, c.not_after, c.renew_at, c.create_time, c.state, c.revoke_time,
	c.reason, c.revision, c.request_id, c.der`

// Get returns one certificate.
func (l *Replicated) Get(ctx context.Context, name string) (*Certificate, error) {
	sum, err := fingerprint(name)
	if err != nil {
		return nil, err
	}
	c, err := state.Read(ctx, l.store, func(ctx context.Context, q state.Querier) (*Certificate, error) {
		return l.scan(q.QueryRowContext(ctx, `SELECT `+columns+` FROM certificates c WHERE c.sha256 = ?`, sum))
	})
	if errors.Is(err, sql.ErrNoRows) {
		c, err = l.getArchived(ctx, resource.Segment(name, "tenants"), sum)
	}
	if err == nil && (c == nil || c.Name != name) {
		return nil, notFound(name)
	}
	if err == nil {
		err = l.Fill(ctx, []*Certificate{c})
	}
	if err != nil {
		return nil, err
	}
	return c, nil
}

func (l *Replicated) scan(row state.Scanner) (*Certificate, error) {
	c, err := scanCertificate(row)
	if err == nil {
		l.complete(c)
	}
	return c, err
}

// complete sets the fields that are not stored.
func (l *Replicated) complete(c *Certificate) {
	if c.State == Active && l.clock.Now().After(c.NotAfter) {
		c.State = Expired
	}
	if len(c.DER) == 0 {
		return
	}
	if p, err := c.Parsed(); err == nil {
		c.Names = certificate.OfCertificate(p)
	}
}

func scanCertificate(row state.Scanner) (*Certificate, error) {
	var (
		c                                    Certificate
		seq, nb, na, ra, ct, rt, incarnation int64
		sum, serial, key                     []byte
	)
	err := row.Scan(&seq, &sum, &serial, &c.Tenant, &c.Zone, &c.Issuer, &c.Cluster, &c.Node, &c.Store, &incarnation,
		&c.Identity, &c.Template, &c.TemplateVersion, &c.Algorithm, &key, &c.Subject, &c.Actor, &nb, &na, &ra, &ct, &c.State,
		&rt, &c.Reason, &c.Revision, &c.RequestID, &c.DER)
	if err != nil {
		return nil, err
	}
	c.Name, c.Serial, c.KeySHA256 = Name(c.Tenant, sum), hex.EncodeToString(serial), hex.EncodeToString(key)
	c.Incarnation, c.Recorded = uint64(incarnation), uint64(seq)
	c.NotBefore, c.NotAfter, c.RenewAt = state.Time(nb), state.Time(na), state.Time(ra)
	c.CreateTime, c.RevokeTime = state.Time(ct), state.Time(rt)
	return &c, nil
}

// List returns one page.
func (l *Replicated) List(ctx context.Context, f Filter, p Page) ([]Certificate, string, error) {
	size, err := p.size()
	if err != nil {
		return nil, "", err
	}
	w, err := l.where(f)
	if err != nil {
		return nil, "", err
	}
	order, err := f.Order.sql()
	if err != nil {
		return nil, "", err
	}
	id := queryID(w.String(), w.args, order.by)
	search := archiveSearch{ledger: l, filter: f, limit: size + 1}
	if p.Token != "" {
		key, seq, err := openToken(p.Token, id)
		if err != nil {
			return nil, "", err
		}
		search.after = &position{expiry: key, seq: uint64(seq)}
		if order.key == "" {
			w.add(order.after, seq)
		} else {
			w.add(order.after, key, seq)
		}
	}
	found, err := l.searchRecent(ctx, &search)
	if err == nil && found == nil {
		found, err = l.searchIndexes(ctx, &search, w, order)
	}
	if err != nil {
		return nil, "", err
	}
	if found, err = search.merge(ctx, found); err != nil {
		return nil, "", err
	}
	next := ""
	if len(found) > size {
		found = found[:size]
		next = makeToken(found[size-1].NotAfter.UnixMilli(), int64(found[size-1].Recorded), id)
	}
	if err := l.Fill(ctx, found); err != nil {
		return nil, "", err
	}
	var out []Certificate
	for _, c := range found {
		out = append(out, *c)
	}
	return out, next, nil
}

// searchIndexes returns the state's part of a page, and selects the segments that may add to it.
func (l *Replicated) searchIndexes(ctx context.Context, s *archiveSearch, w *where, order ordering) ([]*Certificate, error) {
	return state.Read(ctx, l.store, func(ctx context.Context, q state.Querier) ([]*Certificate, error) {
		if order.key == "" || s.filter.Authority != "" {
			if err := l.inOrder(ctx, q, s.filter, w); err != nil {
				return nil, err
			}
		}
		if err := narrowToTenant(ctx, q, s.filter, w); err != nil {
			return nil, err
		}
		query := `SELECT ` + columns + ` FROM certificates c` + w.String() + ` ORDER BY ` + order.by + ` LIMIT ` + strconv.Itoa(s.limit)
		found, err := state.Collect(ctx, q, l.scan, query, w.args...)
		if err != nil {
			return nil, err
		}
		if found, err = l.addSealed(ctx, q, s, found); err != nil {
			return nil, err
		}
		return found, s.selectSegments(ctx, q, found)
	})
}

// sortedAtMost is the largest number of a CA's certificates that SQLite may sort to produce one page.
const sortedAtMost = 5000

// inOrder stops SQLite from sorting all certificates of a large CA. It makes SQLite scan in list order until the page
// is full. The issuer index does not help, because it orders by expiry within one issuer.
func (l *Replicated) inOrder(ctx context.Context, q state.Querier, f Filter, w *where) error {
	ca, err := l.where(Filter{Issuer: f.Issuer, Authority: f.Authority})
	if err != nil || len(ca.parts) == 0 {
		return err
	}
	var n int
	if err := q.QueryRowContext(ctx,
		`SELECT count(*) FROM (SELECT 1 FROM certificates c`+ca.String()+` LIMIT `+strconv.Itoa(sortedAtMost+1)+`)`, ca.args...).
		Scan(&n); err != nil {
		return err
	}
	if n > sortedAtMost {
		w.withoutIndex("c.issuer")
	}
	return nil
}

// Count returns the number of certificates that match f.
func (l *Replicated) Count(ctx context.Context, f Filter) (int64, error) {
	w, err := l.where(f)
	if err != nil {
		return 0, err
	}
	var n int64
	search := archiveSearch{ledger: l, filter: f}
	err = l.store.View(ctx, func(ctx context.Context, q state.Querier) error {
		if err := q.QueryRowContext(ctx, `SELECT count(*) FROM certificates c`+w.String(), w.args...).Scan(&n); err != nil {
			return err
		}
		sealed, err := l.searchSealed(ctx, q, f, nil, 0)
		n += int64(len(sealed))
		return cmp.Or(err, search.selectSegments(ctx, q, nil))
	})
	if err != nil {
		return 0, err
	}
	archived, err := search.count(ctx)
	return n + archived, err
}

type ordering struct{ key, by, after string }

func (o Order) sql() (ordering, error) {
	switch o {
	case "", ByNewest:
		return ordering{by: "c.seq DESC", after: "c.seq < ?"}, nil
	case ByOldest:
		return ordering{by: "c.seq", after: "c.seq > ?"}, nil
	case ByExpiry:
		return ordering{key: "not_after", by: "c.not_after, c.seq", after: "(c.not_after, c.seq) > (?, ?)"}, nil
	case ByExpiryLast:
		return ordering{key: "not_after", by: "c.not_after DESC, c.seq DESC", after: "(c.not_after, c.seq) < (?, ?)"}, nil
	}
	return ordering{}, fault.New(fault.Invalid, "bad-order", "certificates cannot be ordered by %.40q", string(o)).
		Do("order by one of newest, oldest, expiry, expiry-last")
}

func (p Page) size() (int, error) {
	switch {
	case p.Size == 0:
		return 100, nil
	case p.Size < 0 || p.Size > 1000:
		return 0, fault.New(fault.Invalid, "bad-page-size", "a page of %d is not given", p.Size).Do("ask for 1 to 1000")
	}
	return p.Size, nil
}

// makeToken encodes where the page ended and the ID of its query, so that using the token with another filter or order
// is an error.
func makeToken(key, seq int64, id string) string {
	return base64.RawURLEncoding.EncodeToString([]byte(fmt.Sprintf("%d.%d.%s", key, seq, id)))
}

func badToken() error {
	return fault.New(fault.Invalid, "bad-page-token", "the page token does not belong to this list").Do("begin again without a page token")
}

func openToken(token, id string) (key, seq int64, err error) {
	if len(token) > 200 {
		return 0, 0, badToken()
	}
	b, err := base64.RawURLEncoding.DecodeString(token)
	parts := strings.Split(string(b), ".")
	if err != nil || len(parts) != 3 || parts[2] != id {
		return 0, 0, badToken()
	}
	key, err = strconv.ParseInt(parts[0], 10, 64)
	if err != nil {
		return 0, 0, badToken()
	}
	if seq, err = strconv.ParseInt(parts[1], 10, 64); err != nil {
		return 0, 0, badToken()
	}
	return key, seq, nil
}

// queryID identifies a query across its pages. It leaves out the times, which are the arguments of type int64, because
// those of state=active and notAfter<30d move with the clock.
func queryID(where string, args []any, order string) string {
	args = slices.DeleteFunc(slices.Clone(args), func(arg any) bool { _, isTime := arg.(int64); return isTime })
	h := fnv.New64a()
	fmt.Fprintf(h, "%s\x00%v\x00%s", where, args, order)
	return strconv.FormatUint(h.Sum64(), 36)
}
