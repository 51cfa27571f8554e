package peers

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/removal"
	"github.com/cassandra-security-manager/csm/controller/ledger/lookup"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// A FormerPeer is a node whose access has ended, and whose key may still work on the internode ports.
type FormerPeer struct {
	// Node is the full name. The node may be deleted, or live on with new keys.
	Node string
	// Why and Since are those of the newest end. A theft outranks the other causes.
	Why   removal.Cause
	Since time.Time
	// Certificates holds the SHA-256 of those that may work. Until is when the last one expires.
	Certificates [][]byte
	Until        time.Time
	// IsTrusted is true while a node has their CA in its truststore. Afterwards only a connection that is already open can work.
	IsTrusted bool
	// NewestTruster is when the last of those nodes joined.
	NewestTruster time.Time
}

// Former returns the former peers of a cluster, sorted by name. It covers only certificates of peer CAs. An entry stays until no
// truststore has that CA, and a rotation has then closed the old connections. Both Apply and readers may call it.
func Former(ctx context.Context, q state.Querier, cluster string, now time.Time) ([]FormerPeer, error) {
	ends, err := removal.Ends(ctx, q, cluster, now)
	if err != nil {
		return nil, err
	}
	return FormerAfter(ctx, q, ends, now)
}

// FormerAfter is Former for given ends of one cluster, such as one that a plan describes.
func FormerAfter(ctx context.Context, q state.Querier, ends []removal.End, now time.Time) (out []FormerPeer, _ error) {
	byNode := map[string][]removal.End{}
	for _, e := range ends {
		byNode[e.Node] = append(byNode[e.Node], e)
	}

	cas := map[string]acceptance{}
	for _, node := range slices.Sorted(maps.Keys(byNode)) {
		leaves, err := lookup.LeavesOfNode(ctx, q, node, now)
		if err != nil {
			return nil, fmt.Errorf("read the certificates of %s: %w", node, err)
		}

		for _, l := range leaves {
			if _, isRead := cas[l.Issuer]; isRead || !authority.IsPeerName(l.Issuer) {
				continue
			}
			if cas[l.Issuer], err = readAcceptance(ctx, q, resource.Parent(node), l.Issuer); err != nil {
				return nil, fmt.Errorf("find the nodes that trust %s: %w", l.Issuer, err)
			}
		}

		if p := judgeFormer(byNode[node], leaves, cas); len(p.Certificates) > 0 {
			out = append(out, p)
		}
	}
	return out, nil
}

// acceptance says how far the internode ports still accept a peer CA.
type acceptance struct {
	isTrusted     bool
	newestTruster time.Time
	// isUnswept is true if the CA is withdrawn, and no rotation has closed the old connections since.
	isUnswept bool
}

// judgeFormer takes the ends and the certificates of one node. It is pure.
func judgeFormer(ends []removal.End, leaves []lookup.NodeLeaf, cas map[string]acceptance) (p FormerPeer) {
	for _, l := range leaves {
		ca := cas[l.Issuer]
		if !ca.isTrusted && !ca.isUnswept {
			continue
		}

		isEnded := false
		for _, e := range ends {
			if l.Incarnation <= e.Incarnation && !l.Issued.After(e.Time) {
				isEnded = true
				p.noteEnd(e)
			}
		}
		if !isEnded {
			continue
		}

		p.Certificates, p.IsTrusted = append(p.Certificates, l.SHA256), p.IsTrusted || ca.isTrusted
		p.Until, p.NewestTruster = later(p.Until, l.NotAfter), later(p.NewestTruster, ca.newestTruster)
	}
	return p
}

func (p *FormerPeer) noteEnd(e removal.End) {
	wasStolen, isStolen := p.Why == removal.Stolen, e.Cause == removal.Stolen
	if isStolen && !wasStolen || isStolen == wasStolen && e.Time.After(p.Since) {
		p.Node, p.Why, p.Since = e.Node, e.Cause, e.Time
	}
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// lastSweep selects the index at which the cluster ?1 last finished a rotation that closes connections after its retire. An
// emergency does, unless an operator has turned that off. An automatic one counts even then, or it would be repeated for ever.
const lastSweep = `SELECT coalesce(max(generation), 0) FROM rotations r WHERE cluster = ?1 AND phase = 'done' AND iif(emergency,
	NOT EXISTS (SELECT 1 FROM rotation_exceptions x WHERE x.rotation = r.name AND x.client IN ('links', 'closing')), relaxed <> '[]')`

func readAcceptance(ctx context.Context, q state.Querier, cluster, issuer string) (a acceptance, _ error) {
	var joined int64
	_, err := state.Found(q.QueryRowContext(ctx, `SELECT
		coalesce((SELECT max(g.joined_ms) FROM stores s JOIN nodes n ON n.name = s.node JOIN agents g ON g.uid = n.uid AND g.incarnation = n.incarnation
			WHERE `+state.Below("s.node")+` AND g.state <> ?3 AND instr(s.facts, i.sha256)), 0),
		EXISTS (SELECT 1 FROM withdrawn_anchors w JOIN clusters c USING (trust_domain)
			WHERE c.name = ?1 AND w.sha256 IN (i.sha256, root.sha256) AND w.withdrawn > (`+lastSweep+`))
		FROM issuers i JOIN issuers root ON root.name = i.parent WHERE i.name = ?2`, cluster, issuer, fleetdb.Revoked).Scan(&joined, &a.isUnswept))

	a.isTrusted, a.newestTruster = joined > 0, state.Time(joined)
	return a, err
}
