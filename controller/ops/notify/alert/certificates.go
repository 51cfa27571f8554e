package alert

import (
	"context"
	"crypto/x509"
	"fmt"
	"slices"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/duty"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// ExpiryTracker turns certificates that expire soon into alerts. It is not safe for concurrent use.
type ExpiryTracker struct {
	Store state.Viewer
	Log   state.Log
	Clock clockwork.Clock
	// Bodies is the ledger, which supplies the certificates that are not in their rows.
	Bodies ledger.BodySource
	// Application returns the full name of the application that owns a certificate, or "".
	Application func(ctx context.Context, tenant string, c *x509.Certificate) (string, error)

	// lineages caches, by ledger position, the hash that a certificate shares with its renewals.
	lineages map[int64]lineage
}

type lineage [16]byte

// scanPage is how many rows one read transaction examines.
const scanPage = 2000

// Run examines all certificates once, and announces those that have passed a threshold. Only the certificates of
// applications need their tenant's key. The leader examines all others, so their alerts outlast a tenant's regions.
func (t *ExpiryTracker) Run(ctx context.Context, thresholds []time.Duration) error {
	now := t.Clock.Now()
	w := window{now: now, from: now.Add(-expiredFor), to: now.Add(slices.Max(thresholds))}
	var all []Certificate
	sources := []func(context.Context, window) ([]Certificate, error){t.issued}
	if duty.Covers(ctx, "system") {
		sources = append(sources, t.onNodes, t.found, t.served)
	}
	for _, source := range sources {
		certs, err := source(ctx, w)
		if err != nil {
			return err
		}
		all = append(all, certs...)
	}
	open, err := List(ctx, t.Store, "")
	if err != nil {
		return err
	}
	open = slices.DeleteFunc(open, func(a Alert) bool {
		if a.Type == IssuedExpiry {
			return !duty.Covers(ctx, a.Resource)
		}
		return !duty.Covers(ctx, "system")
	})
	for _, c := range compareExpiry(all, open, thresholds, now) {
		if err := propose(ctx, t.Log, c); err != nil {
			return err
		}
	}
	return nil
}

// window is the range of expiry times that can cause a warning.
type window struct{ now, from, to time.Time }

// managedNode is the SQL condition that the node x.node has not been removed.
const managedNode = `EXISTS (SELECT 1 FROM nodes n JOIN agents a ON a.uid = n.uid AND a.incarnation = n.incarnation
	WHERE n.name = x.node AND a.state <> 'revoked')`

// onNodes returns the certificates that CSM issued and that are installed in nodes' stores. A node's certificate counts
// as renewed only when its successor is installed.
func (t *ExpiryTracker) onNodes(ctx context.Context, w window) ([]Certificate, error) {
	return state.Select(ctx, t.Store, func(row state.Scanner) (Certificate, error) {
		var node, store string
		var sum []byte
		var notBefore, notAfter int64
		err := row.Scan(&node, &store, &sum, &notBefore, &notAfter)
		c := Certificate{Type: NodeExpiry, Group: resource.Parent(node), Label: resource.Short(node) + ", store " + store,
			NotBefore: state.Time(notBefore), NotAfter: state.Time(notAfter)}
		copy(c.SHA256[:], sum)
		return c, err
	}, `SELECT x.node, x.store, c.sha256, c.not_before, c.not_after
		FROM stores x CROSS JOIN certificates c ON c.sha256 = x.leaf_sha256
		WHERE c.not_after BETWEEN ? AND ? AND c.node <> '' AND `+managedNode, w.from.UnixMilli(), w.to.UnixMilli())
}

// found returns the certificates in nodes' files, once for each cluster, and the imported ones, once for each tenant. It
// leaves out those that CSM issued to nodes.
func (t *ExpiryTracker) found(ctx context.Context, w window) ([]Certificate, error) {
	return state.Select(ctx, t.Store, func(row state.Scanner) (Certificate, error) {
		var node, path, subject string
		var sum, der []byte
		var notAfter, copies int64
		if err := row.Scan(&node, &path, &subject, &notAfter, &copies, &sum, &der); err != nil {
			return Certificate{}, err
		}
		c := Certificate{Type: FoundExpiry, Group: resource.Parent(node), SHA256: [32]byte(sum),
			NotAfter: state.Time(notAfter),
			Label:    fmt.Sprintf("%s in %s on %s", fit(subject, 120), path, resource.Short(node))}
		if source := resource.Segment(node, "imports"); source != "" {
			c.Label = fmt.Sprintf("%s, imported as %s", fit(subject, 120), source)
		}
		if copies > 1 {
			c.Label += fmt.Sprintf(" (%d copies)", copies)
		}
		if parsed, err := x509.ParseCertificate(der); err == nil { // otherwise it counts as long-lived
			c.NotBefore = parsed.NotBefore
		}
		return c, nil
	}, `SELECT min(x.node), x.path, x.subject, x.not_after, count(*), x.sha256,
		coalesce((SELECT der FROM found_bodies WHERE sha256 = x.sha256), (SELECT der FROM certificates WHERE sha256 = x.sha256))
		FROM found_certificates x NOT INDEXED WHERE x.not_after BETWEEN ? AND ?
		AND (x.node LIKE x.cluster || '/imports/%' OR `+managedNode+`)
		AND NOT EXISTS (SELECT 1 FROM certificates c WHERE c.sha256 = x.sha256 AND c.node <> '')
		GROUP BY x.cluster, x.sha256`, w.from.UnixMilli(), w.to.UnixMilli())
}
