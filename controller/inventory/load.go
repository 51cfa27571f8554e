package inventory

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/access/rbac"
	"github.com/cassandra-security-manager/csm/controller/inventory/scan"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// entry is an item with its position.
type entry struct {
	Item
	key key
	der []byte
}

// loader fills entries with one query for each source.
type loader struct {
	tx state.Querier
	// entries are keyed by tenant and fingerprint. sums is the SQL list of the fingerprints in args.
	entries map[[2]string]*entry
	sums    string
	args    []any
}

// load returns the entries of those keys that exist, in the same order. They still need complete.
func load(ctx context.Context, tx state.Querier, keys []key, keyAges bool) (out []*entry, err error) {
	if len(keys) == 0 {
		return nil, nil
	}
	l := loader{tx: tx, entries: map[[2]string]*entry{}, sums: `(?` + strings.Repeat(`,?`, len(keys)-1) + `)`}
	for _, k := range keys {
		e := &entry{key: k, Item: Item{Tenant: k.Tenant, SHA256: hex.EncodeToString(k.SHA256), Status: Unmanaged}}
		l.entries[[2]string{k.Tenant, string(k.SHA256)}] = e
		l.args, out = append(l.args, k.SHA256), append(out, e)
	}
	steps := []func(context.Context) error{l.addLedger, l.addFiles, l.addEndpoints}
	if keyAges {
		steps = append(steps, l.addKeyAges)
	}
	for _, step := range steps {
		if err := step(ctx); err != nil {
			return nil, err
		}
	}
	out = slices.DeleteFunc(out, func(e *entry) bool { return e.Status == Unmanaged && len(e.Uses) == 0 })
	for _, e := range out {
		if len(e.der) == 0 && len(e.Uses) > 0 {
			if e.der, err = state.Bytes(tx.QueryRowContext(ctx, selectBody, e.key.SHA256)); err != nil {
				return nil, err
			}
		}
	}
	return out, nil
}

// complete adds the certificates and their applications. It drops sealed ones that this controller cannot open.
func complete(ctx context.Context, store state.Viewer, bodies ledger.BodySource, apps applications,
	entries []*entry) (out []*entry, err error) {
	missing := map[*entry]*ledger.Certificate{}
	for _, e := range entries {
		if len(e.der) == 0 {
			missing[e] = ledger.Unfilled(e.Tenant, e.key.SHA256)
		}
	}
	if len(missing) > 0 && bodies != nil {
		if err := bodies.Fill(ctx, slices.Collect(maps.Values(missing))); err != nil {
			return nil, err
		}
	}
	outlines, err := ledger.Outlines(ctx, store, slices.Collect(maps.Values(missing))...)
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		if c := missing[e]; c != nil {
			if o, ok := outlines[c.Name]; ok {
				e.Outline, e.Certificate, out = &o, o.Certificate, append(out, e)
			}
			if e.der, e.Sealed = c.DER, c.Sealed; c.Withheld {
				continue
			}
		}
		if e.Certificate, err = probe.ParseCertificate(e.der); err != nil {
			return nil, fmt.Errorf("parse the stored certificate %s: %w", e.SHA256, err)
		}
		out = append(out, e)
	}
	return out, store.View(ctx, func(ctx context.Context, tx state.Querier) error { return apps.assign(ctx, tx, out) })
}

const selectBody = `SELECT coalesce((SELECT der FROM served_bodies WHERE sha256 = ?1),
	(SELECT der FROM found_bodies WHERE sha256 = ?1), (SELECT der FROM certificates WHERE sha256 = ?1))`

// each runs a query whose first columns are tenant and fingerprint. It scans the other columns into dest, and calls add
// if the row belongs to an entry.
func (l loader) each(ctx context.Context, sql string, dest []any, add func(*entry) error) error {
	var tenant, sum string
	dest = append([]any{&tenant, &sum}, dest...)
	_, err := state.Collect(ctx, l.tx, func(row state.Scanner) (none struct{}, err error) {
		if err := row.Scan(dest...); err != nil {
			return none, err
		}
		if e := l.entries[[2]string{tenant, sum}]; e != nil {
			err = add(e)
		}
		return none, err
	}, sql, l.args...)
	return err
}

func (l loader) addLedger(ctx context.Context) error {
	var (
		row                     entry
		identity, status, store string
		created                 int64
	)
	dest := []any{&row.Issuer, &row.Cluster, &row.Node, &row.Template, &identity, &status, &created, &row.der, &store}
	return l.each(ctx, `SELECT c.tenant, c.sha256, c.issuer, c.cluster, c.node, c.template, c.identity, c.state, c.create_time,
		c.der, coalesce(s.store, '') FROM certificates c
		LEFT JOIN stores s ON s.name > c.node || '/' AND s.name < c.node || '0' AND +s.leaf_sha256 = c.sha256
		WHERE c.sha256 IN `+l.sums, dest, func(e *entry) error {
		e.Issuer, e.Cluster, e.Node, e.Template, e.der = row.Issuer, row.Cluster, row.Node, row.Template, row.der
		e.Status, e.IssueTime, e.Revoked = Issued, state.Time(created), status != "active"
		if e.Node != "" || identity != "" || e.Template == "root" || e.Template == "issuer" {
			e.Status = Managed
		}
		if store != "" {
			e.Uses = append(e.Uses, Use{Source: Store, Resource: e.Node, Location: store, HasKey: true, Since: e.IssueTime})
		}
		return nil
	})
}

func (l loader) addKeyAges(ctx context.Context) error {
	var since int64
	query := `SELECT c.tenant, c.sha256, ` + ledger.KeySinceSQL + ` FROM certificates c WHERE +c.key_sha256 <> x'' AND c.sha256 IN ` + l.sums
	return l.each(ctx, query, []any{&since}, func(e *entry) error {
		e.KeySince = state.Time(since)
		return nil
	})
}

func (l loader) addFiles(ctx context.Context) error {
	var u Use
	var since int64
	return l.each(ctx, `SELECT f.tenant, f.sha256, f.node, f.path, f.entry, f.has_private_key, f.mode,
		coalesce(s.since_ms, f.seen_time) FROM found_certificates f
		LEFT JOIN found_since s ON s.node = f.node AND s.sha256 = f.sha256
		WHERE f.sha256 IN `+l.sums, []any{&u.Resource, &u.Location, &u.Entry, &u.HasKey, &u.Mode, &since}, func(e *entry) error {
		if u.Source, u.Since = File, state.Time(since); resource.Segment(u.Resource, "clusters") == "" {
			u.Source = Import
		}
		e.Uses = append(e.Uses, u)
		return nil
	})
}

func (l loader) addEndpoints(ctx context.Context) error {
	var (
		u           = Use{Source: Network}
		since, seen int64
		result      []byte
		owner       string
		position    int
	)
	dest := []any{&u.Resource, &u.Location, &u.Entry, &position, &since, &seen, &result, &owner}
	return l.each(ctx, `SELECT c.tenant, c.sha256, c.scan, c.address, c.host, c.position, c.since_ms, e.seen_ms, e.result,
		s.owner FROM served_certificates c
		CROSS JOIN scan_endpoints e ON e.scan = c.scan AND e.host = c.host AND e.address = c.address
		CROSS JOIN scans s ON s.name = c.scan WHERE c.sha256 IN `+l.sums, dest, func(e *entry) error {
		var r scan.Record
		err := json.Unmarshal(result, &r)
		u.Since, u.SeenTime, u.Endpoint = state.Time(since), state.Time(seen), &r.Result
		u.HasKey, u.Missed = r.IsLeaf(position), r.Missed
		if u.HasKey && position > 0 && !r.AllKeyTypes {
			u.Missed = "the last run did not try all types of keys; run the scan with --deep"
		}
		e.Uses = append(e.Uses, u)
		if owner != "" && e.Status != Managed && !slices.Contains(e.Owners, owner) {
			e.Owners = append(e.Owners, owner)
		}
		return err
	})
}

// applications holds the index of each tenant that one pass over the inventory has met.
type applications map[string]*rbac.Index

// assign gives each leaf certificate that belongs to no node the application that has its names.
func (apps applications) assign(ctx context.Context, tx state.Querier, entries []*entry) error {
	for _, e := range entries {
		if e.Status == Managed {
			continue
		}

		if _, read := apps[e.Tenant]; !read {
			all, err := access.ApplicationsIn(ctx, tx, resource.Tenant(e.Tenant))
			if err != nil {
				return fmt.Errorf("read the applications of tenant %s: %w", e.Tenant, err)
			}
			apps[e.Tenant] = access.IndexByTenant(all)[e.Tenant]
		}

		if app := apps[e.Tenant].Owning(certificate.OfCertificate(e.Certificate), e.Certificate.Subject.CommonName); app != nil {
			e.Application, e.Owners = app.Name, app.Owners
		}
	}
	return nil
}
