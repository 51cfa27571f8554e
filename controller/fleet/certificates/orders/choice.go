package orders

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/signer"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// Choice is what a cluster has named for its CQL ports. The zero value means its own authority.
type Choice struct {
	// Authority signs. Clients already get the root of Announced.
	Authority, Announced string
	UpdateTime           time.Time
	Revision             uint64
}

// ReadChoice returns the choice of a cluster.
func ReadChoice(ctx context.Context, q state.Querier, cluster string) (c Choice, _ error) {
	_, err := state.Found(q.QueryRowContext(ctx, `SELECT authority, announced, update_ms, revision FROM cluster_signers WHERE cluster = ?`,
		cluster).Scan(&c.Authority, &c.Announced, state.Millis(&c.UpdateTime), &c.Revision))
	return c, err
}

// Clusters returns the clusters that have ever made a choice.
func Clusters(ctx context.Context, q state.Querier) ([]string, error) {
	return state.Collect(ctx, q, state.Text, `SELECT cluster FROM cluster_signers ORDER BY cluster`)
}

// ClustersOf returns the clusters that an authority signs for.
func ClustersOf(ctx context.Context, q state.Querier, authority string) ([]string, error) {
	return state.Collect(ctx, q, state.Text, `SELECT cluster FROM cluster_signers WHERE authority = ? ORDER BY cluster`, authority)
}

// Roots returns, in DER, the roots of other CAs that a cluster's clients need: those that it has named or announced, and
// those that a node still has a certificate under. A revoked root stays only for such a node.
func Roots(ctx context.Context, q state.Querier, cluster string) ([][]byte, error) {
	c, err := ReadChoice(ctx, q, cluster)
	if err != nil || c.Revision == 0 {
		return nil, err
	}

	for _, name := range []*string{&c.Authority, &c.Announced} {
		if isRevoked, err := hasRevokedRoot(ctx, q, *name); err != nil {
			return nil, err
		} else if isRevoked {
			*name = ""
		}
	}

	return state.Collect(ctx, q, state.Bytes, `SELECT DISTINCT i.certificate FROM signers g JOIN issuers i ON i.authority = g.name
		WHERE `+state.Below("g.name")+` AND i.kind = 'root' AND (g.name IN (?3, ?4) OR EXISTS (SELECT 1 FROM signer_orders o
			JOIN stores s ON s.node = o.node AND s.store = o.store AND o.leaf_sha256 IN (s.leaf_sha256, s.wanted_sha256)
			WHERE o.cluster = ?2 AND o.authority = g.name AND `+isEnrolled+`))
		ORDER BY i.sha256 LIMIT 16`, resource.Parent(cluster), cluster, c.Authority, c.Announced)
}

func hasRevokedRoot(ctx context.Context, q state.Querier, name string) (bool, error) {
	if name == "" {
		return false, nil
	}
	ca, err := authority.InState(ctx, q, name)
	return err == nil && pinnedRoot(ca).State == authority.Revoked, err
}

// IsForgotten reports whether a restore has lost the choice under which a node got a certificate below this root, given by its
// SHA-256. since is the index of the restore. A choice that an operator has made after it stands.
func IsForgotten(ctx context.Context, q state.Querier, cluster string, root []byte, since uint64) (bool, error) {
	c, err := ReadChoice(ctx, q, cluster)
	if err != nil {
		return false, err
	}
	if c.Revision >= since && c.Announced == "" {
		return false, nil
	}

	var isChosen bool
	err = q.QueryRowContext(ctx, `SELECT EXISTS (SELECT 1 FROM issuers WHERE authority = ? AND sha256 = ?)`, c.Authority, root).Scan(&isChosen)
	return !isChosen, err
}

// CheckUnused refuses to take the peer CA from a cluster that uses another CA, if both ports would then share a keystore.
func CheckUnused(ctx context.Context, q state.Querier, cluster string) error {
	roots, err := Roots(ctx, q, cluster)
	if err != nil || len(roots) == 0 {
		return err
	}

	var wouldShare bool
	err = q.QueryRowContext(ctx, `SELECT EXISTS (SELECT 1 FROM stores WHERE `+state.Below("node")+` AND store = ?2)`, cluster, sharedStore).
		Scan(&wouldShare)
	if err != nil || !wouldShare {
		return err
	}
	return fault.New(fault.Refused, "cql-ca-in-use", "the internode ports of %s would get the certificates that another CA signs for CQL",
		resource.Last(cluster)).Do("run `csm cluster set-cql-ca %s --own --reason WHY` first, and wait until all nodes have renewed", resource.Last(cluster))
}

// BundlesWithout returns the bundles of a cluster that have a working version without this root.
func BundlesWithout(ctx context.Context, q state.Querier, cluster string, root *authority.Issuer) (ids []string, _ error) {
	all, err := bundle.OfCluster(ctx, q, cluster)
	sum := certificate.Hex(certificate.Fingerprint(root.Certificate.Raw))
	for _, b := range all {
		for _, v := range b.Versions {
			if v.State.Live() && !v.Trusts([]string{sum}) {
				ids = append(ids, fmt.Sprintf("%s (version %d)", resource.Last(b.Name), v.Number))
			}
		}
	}
	return ids, err
}

func applySetCluster(a *state.Apply, c *clusterv1.SetClusterSigner) (*clusterv1.Empty, error) {
	if err := fleetdb.ScopeExists(a, c.Cluster); err != nil {
		return nil, err
	}
	next, err := ReadChoice(a.Context(), a.Querier(), c.Cluster)
	if err != nil {
		return nil, err
	}
	if c.Authority != "" {
		if err := checkChoice(a, c, next); err != nil {
			return nil, err
		}
	}

	if next.Announced = c.Authority; !c.Announce {
		next.Authority, next.Announced = c.Authority, ""
	}
	if _, err := a.Exec(`INSERT OR REPLACE INTO cluster_signers (cluster, authority, announced, update_ms, revision) VALUES (?,?,?,?,?)`,
		c.Cluster, next.Authority, next.Announced, a.Now.UnixMilli(), a.Index); err != nil {
		return nil, err
	}
	if _, err := a.Exec(`UPDATE clusters SET changed = ? WHERE name = ?`, a.Index, c.Cluster); err != nil {
		return nil, err
	}

	a.Record(clusterSet.On(c.Cluster).With("authority", cmp.Or(c.Authority, "own")).With("announce", strconv.FormatBool(c.Announce)).
		With("breakBundles", strconv.FormatBool(c.BreakBundles)))
	a.Touch(state.Updated, c.Cluster)
	a.Touch(state.Signalled, Signal)
	fleetdb.SignalTarget(a, c.Cluster)
	return &clusterv1.Empty{}, nil
}

func checkChoice(a *state.Apply, c *clusterv1.SetClusterSigner, before Choice) error {
	ctx, q, id := a.Context(), a.Querier(), resource.Last(c.Cluster)
	if resource.Parent(c.Authority) != resource.Parent(c.Cluster) {
		return fault.New(fault.Invalid, "wrong-tenant", "the CA and the cluster must belong to the same tenant")
	}
	settings, err := ReadSettings(ctx, q, c.Authority)
	if err != nil {
		return err
	}
	ca, err := authority.InState(ctx, q, c.Authority)
	if err != nil {
		return err
	}
	root := ca.ActiveRoot()
	if root == nil {
		return fault.New(fault.Refused, "issuer-not-active", "the root of %s is not active", resource.Last(c.Authority))
	}

	var isAnchor, hasPods bool
	sum := certificate.Fingerprint(root.Certificate.Raw)
	if err := a.QueryRow(`SELECT EXISTS (SELECT 1 FROM trust_anchors JOIN clusters USING (trust_domain) WHERE name = ?1 AND sha256 = ?2),
		EXISTS (SELECT 1 FROM pod_rules WHERE cluster = ?1)`, c.Cluster, sum[:]).Scan(&isAnchor, &hasPods); err != nil {
		return err
	}

	switch {
	case isAnchor:
		return fault.New(fault.Refused, "root-is-anchor", "the nodes of %s trust this root, so any certificate under it opens their CQL ports", id).
			Do("rotate the cluster to a CA with a root of its own first: `csm rotation plan -c %s --to CA`", id)
	case hasPods && settings.Signer == signer.Person:
		return fault.New(fault.Refused, "signer-too-slow", "a pod of %s needs a certificate at each start, and cannot wait for a person", id).
			Do("use a signer that answers by itself")
	case c.Announce || c.BreakBundles || before.Authority == c.Authority:
		return nil
	}

	lacking, err := BundlesWithout(ctx, q, c.Cluster, root)
	if err != nil || len(lacking) == 0 {
		return err
	}
	return fault.New(fault.Refused, "bundles-lack-root", "these bundles do not trust the root of %s: %s", resource.Last(c.Authority),
		clip.Ellipsis(strings.Join(lacking, ", "), 500)).
		Do("run this command with --announce, renew the bundles and revoke their old versions, then run it again; or add --break-bundles")
}
