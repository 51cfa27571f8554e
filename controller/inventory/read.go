package inventory

import (
	"bytes"
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"math"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// probeTemplate marks the ten-minute certificates with which agents test a neighbour's trust. They are never installed.
const probeTemplate = "probe"

// Query selects items. An expired, revoked or probe certificate is in the inventory only while it is used somewhere.
type Query struct {
	// Tenant is an ID. If it is empty, one pass reads all tenants, which is faster than one pass for each.
	Tenant string
	// Bodies is the ledger, which supplies the certificates that are not in their rows.
	Bodies ledger.BodySource
	// Now decides what has expired.
	Now time.Time
	// From and Before bound the time of expiry, unless they are zero.
	From, Before time.Time
	// Revoked adds the revoked certificates that are used nowhere, until they expire.
	Revoked bool
	// KeyAges fills Item.KeySince.
	KeyAges bool
	// Keep filters the items, and may change them. It is optional.
	Keep func(*Item) bool
}

// key is an item's position in the order of expiry. Items of the ledger follow its index, which ends with Seq. The others
// have Seq 0 and come first.
type key struct {
	NotAfter, Seq int64
	SHA256        []byte
	Tenant        string
	// listed is false for a row that only moves the cursor.
	listed bool
}

func (a key) compare(b key) int {
	return cmp.Or(cmp.Compare(a.NotAfter, b.NotAfter), cmp.Compare(a.Seq, b.Seq), bytes.Compare(a.SHA256, b.SHA256),
		cmp.Compare(a.Tenant, b.Tenant))
}

const (
	// chunkRows is how many rows of each source one transaction examines.
	chunkRows = 500
	// maxChunks bounds the work for one page.
	maxChunks = 200
)

// Each calls visit for every item, in order of expiry, until it returns an error. visit runs outside any transaction.
func Each(ctx context.Context, store state.Viewer, q Query, visit func(Item) error) error {
	apps := applications{}
	for after := q.start(); after != nil; {
		c, err := q.readChunk(ctx, store, apps, *after, chunkRows)
		if err != nil {
			return err
		}
		for _, e := range c.entries {
			if err := visit(e.Item); err != nil {
				return err
			}
		}
		after = c.next
	}
	return nil
}

// Page returns up to size items after a token, and the next token, which is empty at the end. If a query keeps few items,
// a page can be short or empty before the end.
func Page(ctx context.Context, store state.Viewer, q Query, size int, token string) (items []Item, next string, err error) {
	after, apps := q.start(), applications{}
	if token != "" {
		if b, err := base64.RawURLEncoding.DecodeString(token); err != nil || json.Unmarshal(b, after) != nil {
			return nil, "", fault.New(fault.Invalid, "bad-page-token", "the page token cannot be read").Do("begin without one")
		}
	}

	// Most queries keep most items, so the first chunk is little more than a page.
	rows := min(size+size/4+1, chunkRows)
	for range maxChunks {
		c, err := q.readChunk(ctx, store, apps, *after, rows)
		if err != nil {
			return nil, "", err
		}
		rows = chunkRows

		for _, e := range c.entries {
			if len(items) == size {
				return items, after.token(), nil
			}
			items, after = append(items, e.Item), &e.key
		}
		if after = c.next; after == nil {
			return items, "", nil
		}
	}
	return items, after.token(), nil
}

// Get returns the item with a full SHA-256, even if it has expired and is unused.
func Get(ctx context.Context, store state.Viewer, bodies ledger.BodySource, tenant string, sha256 []byte) (Item, error) {
	entries, err := state.Read(ctx, store, func(ctx context.Context, q state.Querier) ([]*entry, error) {
		return load(ctx, q, []key{{SHA256: sha256, Tenant: tenant}}, false)
	})
	if err == nil {
		entries, err = complete(ctx, store, bodies, applications{}, entries)
	}
	if err != nil {
		return Item{}, err
	}
	if len(entries) == 0 {
		return Item{}, fault.New(fault.NotFound, "no-certificate", "the inventory has no certificate %x", sha256).
			Do("`csm inventory list` shows them")
	}
	return entries[0].Item, nil
}

func (a key) token() string {
	b, _ := json.Marshal(a) // numbers, bytes and strings always encode
	return base64.RawURLEncoding.EncodeToString(b)
}

func (q Query) start() *key {
	if q.From.IsZero() {
		return &key{NotAfter: math.MinInt64}
	}
	return &key{NotAfter: q.From.UnixMilli()}
}

// chunk is the result of one transaction. next is nil at the end.
type chunk struct {
	entries []*entry
	next    *key
}

func (q Query) readChunk(ctx context.Context, store state.Viewer, apps applications, after key, rows int) (c chunk, err error) {
	err = store.View(ctx, func(ctx context.Context, tx state.Querier) error {
		var keys []key
		if keys, c.next, err = q.readKeys(ctx, tx, after, rows); err == nil {
			c.entries, err = load(ctx, tx, keys, q.KeyAges)
		}
		return err
	})
	if err != nil {
		return c, err
	}
	c.entries = slices.DeleteFunc(c.entries, func(e *entry) bool {
		return len(e.Uses) == 0 && (e.Revoked && !q.Revoked || e.Template == probeTemplate || state.Time(e.key.NotAfter).Before(q.Now))
	})
	c.entries, err = complete(ctx, store, q.Bodies, apps, c.entries)
	c.entries = slices.DeleteFunc(c.entries, func(e *entry) bool { return q.Keep != nil && !q.Keep(&e.Item) })
	return c, err
}

// The queries below return the keys after (?1, ?2, ?3, ?4) that expire before ?5, up to ?6 of them. ?7 is the tenant, or empty.
// issuedKeys ignores it: its index lacks the tenant, so a filter could read the whole table in one transaction.
//
// SQLite seeks a row value only by its first column if the next is the rowid, so issuedKeys has two parts.
const issuedKeys = `
SELECT * FROM (SELECT not_after, seq, sha256, tenant, true FROM certificates
	WHERE not_after = ?1 AND seq > ?2 AND not_after < ?5 ORDER BY seq LIMIT ?6)
UNION ALL
SELECT * FROM (SELECT not_after, seq, sha256, tenant, true FROM certificates
	WHERE not_after > ?1 AND not_after < ?5 ORDER BY not_after, seq LIMIT ?6)
ORDER BY 1, 2 LIMIT ?6`

// smallTenantKeys replaces issuedKeys if ledger.IsSmallTenant.
var smallTenantKeys = `SELECT not_after, seq, sha256, tenant, true FROM certificates WHERE seq IN (
	SELECT seq FROM certificates WHERE ` + ledger.IssuedInSQL("?7") + ` AND (+not_after, +seq) > (?1, ?2) AND +not_after < ?5
	ORDER BY +not_after, seq LIMIT ?6) ORDER BY +not_after, seq`

func seenKeys(table string) string {
	return `SELECT not_after, 0, sha256, tenant,
		NOT EXISTS (SELECT 1 FROM certificates c WHERE c.sha256 = x.sha256 AND +c.tenant = x.tenant)
		FROM ` + table + ` x WHERE (not_after, sha256, tenant) > (?1 + (?2 > 0), iif(?2 > 0, x'', coalesce(?3, x'')), ?4)
		AND not_after < ?5 AND ?7 IN ('', tenant) GROUP BY not_after, sha256, tenant ORDER BY not_after, sha256, tenant LIMIT ?6`
}

// readKeys merges the next keys of the three sources, up to the last key to which all of them have been read.
func (q Query) readKeys(ctx context.Context, tx state.Querier, after key, rows int) (keys []key, next *key, err error) {
	before := int64(math.MaxInt64)
	if !q.Before.IsZero() {
		before = q.Before.UnixMilli()
	}

	issued := issuedKeys
	if small, err := ledger.IsSmallTenant(ctx, tx, q.Tenant); err != nil {
		return nil, nil, err
	} else if small {
		issued = smallTenantKeys
	}

	for _, sql := range []string{issued, seenKeys("found_certificates"), seenKeys("served_certificates")} {
		some, err := state.Collect(ctx, tx, func(row state.Scanner) (k key, err error) {
			err = row.Scan(&k.NotAfter, &k.Seq, &k.SHA256, &k.Tenant, &k.listed)
			return k, err
		}, sql, after.NotAfter, after.Seq, after.SHA256, after.Tenant, before, rows, q.Tenant)
		if err != nil {
			return nil, nil, err
		}
		if len(some) == rows && (next == nil || some[rows-1].compare(*next) < 0) {
			next = &some[rows-1]
		}
		keys = append(keys, some...)
	}
	keys = slices.DeleteFunc(keys, func(k key) bool {
		return !k.listed || k.Tenant == "" || q.Tenant != "" && k.Tenant != q.Tenant || next != nil && k.compare(*next) > 0
	})
	slices.SortFunc(keys, key.compare)
	return slices.CompactFunc(keys, func(a, b key) bool { return a.compare(b) == 0 }), next, nil
}
