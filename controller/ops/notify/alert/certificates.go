package alert

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/tenantscope"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// ExpiryTracker turns certificates that expire soon into alerts. It is not safe for concurrent use.
type ExpiryTracker struct {
	Store *state.Store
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
func (t *ExpiryTracker) Run(ctx context.Context, thresholds []time.Duration, d Delays) error {
	now := t.Clock.Now()
	// The extra day lets compareExpiry tell an abandoned certificate from a renewed one.
	w := window{now: now, from: now.Add(-expiredFor - day), to: now.Add(slices.Max(thresholds))}
	var all []Certificate
	var failures []error
	examined := map[string]bool{}
	for kind, source := range map[string]func(context.Context, window) ([]Certificate, error){
		IssuedExpiry: t.issued, NodeExpiry: t.onNodes, FoundExpiry: t.found, ServedExpiry: t.served,
	} {
		if kind != IssuedExpiry && !tenantscope.Covers(ctx, "system") {
			continue
		}
		// A source that fails keeps its alerts as they are, and does not stop the others.
		if certs, err := source(ctx, w); err != nil {
			failures = append(failures, err)
		} else {
			all, examined[kind] = append(all, certs...), true
		}
	}
	open, err := List(ctx, t.Store, "")
	if err != nil {
		return err
	}
	open = slices.DeleteFunc(open, func(a Alert) bool {
		return !examined[a.Type] || a.Type == IssuedExpiry && !tenantscope.Covers(ctx, a.Resource)
	})
	return errors.Join(append(failures, announce(ctx, t.Store, t.Log, compareExpiry(all, open, thresholds, now), d, now))...)
}

// window is the range of expiry times that can cause a warning. from applies only to the certificates of applications.
type window struct{ now, from, to time.Time }

// managedNode is the SQL condition that the node x.node has not been removed, nor its cluster released.
const managedNode = `EXISTS (SELECT 1 FROM nodes n JOIN agents a ON a.uid = n.uid AND a.incarnation = n.incarnation
	WHERE n.name = x.node AND a.state <> 'revoked'
	AND NOT EXISTS (SELECT 1 FROM cluster_lives l WHERE l.cluster = n.cluster AND l.released_ms > 0))`

// onNodes returns the certificates in nodes' stores, from any CA. A node's certificate counts as renewed only when its
// successor is installed.
func (t *ExpiryTracker) onNodes(ctx context.Context, w window) ([]Certificate, error) {
	return state.Select(ctx, t.Store, func(row state.Scanner) (c Certificate, err error) {
		var node string
		var sum, der []byte
		err = row.Scan(&node, &c.Store, &sum, state.Millis(&c.RenewAt), state.Millis(&c.NotBefore), state.Millis(&c.NotAfter),
			&der, &c.unread)
		c.Type, c.Group, c.Label = NodeExpiry, resource.Parent(node), resource.Short(node)+", store "+resource.Last(c.Store)
		copy(c.SHA256[:], sum)
		if foreign, err := x509.ParseCertificate(der); err == nil {
			c.NotBefore, c.NotAfter, c.Label = foreign.NotBefore, foreign.NotAfter, c.Label+", "+fit(foreign.Subject.String(), 120)
		}
		return c, err
	}, `SELECT x.node, x.name, x.leaf_sha256, x.renew_at_ms, coalesce(c.not_before, 0),
		coalesce(nullif(x.not_after_ms, 0), c.not_after, 0), (SELECT der FROM found_bodies WHERE sha256 = x.leaf_sha256 AND c.seq IS NULL),
		x.not_after_ms = 0 FROM stores x LEFT JOIN certificates c ON c.sha256 = x.leaf_sha256
		WHERE x.not_after_ms <= max(?, ?) AND `+managedNode, w.to.UnixMilli(), w.now.Add(health.LeafWarning).UnixMilli())
}

// found returns the certificates in nodes' files, once for each cluster, and the imported ones, once for each tenant. It
// leaves out those that CSM issued to nodes, those that onNodes returns, and the CAs that CSM itself puts into the stores.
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
		FROM found_certificates x NOT INDEXED WHERE x.not_after <= ?1
		AND (x.node LIKE x.cluster || '/imports/%' OR `+managedNode+`)
		AND NOT EXISTS (SELECT 1 FROM certificates c WHERE c.sha256 = x.sha256 AND c.node <> '')
		AND (x.cluster, x.sha256) NOT IN (SELECT c.name, i.sha256 FROM clusters c
			JOIN trust_anchors t ON t.trust_domain = c.trust_domain JOIN issuers r ON r.sha256 = t.sha256
			JOIN issuers i ON i.authority = r.authority)
		AND (x.node LIKE x.cluster || '/imports/%' OR (x.cluster, x.sha256) NOT IN (SELECT n.cluster, s.leaf_sha256
			FROM stores s JOIN nodes n ON n.name = s.node WHERE s.leaf_sha256 IS NOT NULL AND s.not_after_ms <= ?1))
		GROUP BY x.cluster, x.sha256`, w.to.UnixMilli())
}
