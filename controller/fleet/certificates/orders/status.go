package orders

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// SignerStatus says how far a cluster has come with its choice. The lists hold full names of nodes.
type SignerStatus struct {
	Choice
	// Roots is the result of the function Roots.
	Roots [][]byte
	// Nodes are enrolled. Serving are proved to serve a certificate of the chosen CA, which may be the cluster's own.
	Nodes, Serving []string
	// Unable have no store that serves only CQL. Trusting have one of Roots in a truststore.
	Unable, Trusting []string
	// Blocked have such a store, but cannot order.
	Blocked []Blocked
	// Nameless have no name of their own to order, so their certificates name only a gateway.
	Nameless []string
	// Shared is as in Adoption.
	Shared []string
	// Weak describes the weakest part of one installed chain, or is empty.
	Weak string
	// UnderRevoked have a chain with a revoked CA, whichever CA the cluster names now. RevokedCA is that of the first.
	UnderRevoked []string
	RevokedCA    *authority.Issuer
	// CutShort have a chain in which a CA ends before the node's own certificate, or with it.
	CutShort []ShortChain
	// Crossed serve a cross-certificate of the pinned root. End is that of the certificates that lead to the other root.
	Crossed []ShortChain
}

// ShortChain is a chain of another CA on a node. Node and Authority are full names.
type ShortChain struct {
	Node, Authority string
	End             time.Time
}

// noteChain adds a node if the chain of its order has a revoked CA or a cross-certificate. known caches the authorities.
func (s *SignerStatus) noteChain(ctx context.Context, q state.Querier, o Order, known map[string]*authority.Authority) (err error) {
	if o.Authority == "" {
		return nil
	}
	if known[o.Authority] == nil {
		if known[o.Authority], err = authority.InState(ctx, q, o.Authority); err != nil {
			return err
		}
	}

	if revoked := revokedIn(known[o.Authority], o.Chain); revoked != nil {
		s.UnderRevoked, s.RevokedCA = append(s.UnderRevoked, o.Node), cmp.Or(s.RevokedCA, revoked)
	}

	chain, err := o.certificates()
	if err != nil {
		return err
	}
	if end := crossEnd(chain, pinnedRoot(known[o.Authority]).Certificate); !end.IsZero() {
		s.Crossed = append(s.Crossed, ShortChain{o.Node, o.Authority, end})
	}
	return nil
}

// noteBlocked adds a node if it cannot order, or only for a gateway's name. column holds its names as the table of nodes does.
func (s *SignerStatus) noteBlocked(ctx context.Context, q state.Querier, settings Settings, node, column string, f *agentv1.StoreFacts) error {
	if !settings.DNSOnly {
		return nil
	}

	names, err := NamesFor(ctx, q, settings, resource.Parent(node), column)
	if err != nil {
		return fmt.Errorf("read the names of %s: %w", node, err)
	}
	if names.Empty() {
		s.Blocked = append(s.Blocked, Blocked{Node: node, Store: f.Store})
		return nil
	}

	own, err := nodenames.FromColumn(column)
	if err != nil {
		return fmt.Errorf("read the names of %s: %w", node, err)
	}
	if len(own.DNS) == 0 {
		s.Nameless = append(s.Nameless, node)
	}
	return nil
}

// ReadBlocked returns SignerStatus.Blocked. It reads no store if the signer asks for nothing that a node can lack.
func ReadBlocked(ctx context.Context, q state.Querier, cluster string) ([]Blocked, error) {
	choice, err := ReadChoice(ctx, q, cluster)
	if err != nil || choice.Authority == "" {
		return nil, err
	}
	settings, err := ReadSettings(ctx, q, choice.Authority)
	if err != nil {
		return nil, err
	}
	if !settings.DNSOnly {
		return nil, nil
	}

	s, err := ReadSignerStatus(ctx, q, cluster)
	return s.Blocked, err
}

// ReadSignerStatus reads the standing of a cluster.
func ReadSignerStatus(ctx context.Context, q state.Querier, cluster string) (s SignerStatus, err error) {
	if s.Choice, err = ReadChoice(ctx, q, cluster); err != nil {
		return s, err
	}
	if s.Roots, err = Roots(ctx, q, cluster); err != nil {
		return s, err
	}
	if s.Nodes, err = state.Collect(ctx, q, state.Text, `SELECT n.name FROM nodes n JOIN agents a USING (uid, incarnation)
		WHERE n.cluster = ? AND a.state <> ? ORDER BY n.name`, cluster, fleetdb.Revoked); err != nil {
		return s, err
	}

	stores, err := readOrderedStores(ctx, q, cluster)
	if err != nil {
		return s, fmt.Errorf("read the stores of %s: %w", cluster, err)
	}
	var settings Settings
	if s.Authority != "" {
		if settings, err = ReadSettings(ctx, q, s.Authority); err != nil {
			return s, err
		}
	}

	able, cas := map[string]bool{}, map[string]*authority.Authority{}
	for _, x := range stores {
		if _, enrolled := slices.BinarySearch(s.Nodes, x.node); !enrolled {
			continue
		}
		if err := s.noteChain(ctx, q, Order{Node: x.node, Authority: x.authority, Chain: x.chain}, cas); err != nil {
			return s, err
		}
		if !x.cutAt.IsZero() {
			s.CutShort = append(s.CutShort, ShortChain{x.node, x.authority, x.cutAt})
		}
		if trustsAny(x.facts, s.Roots) {
			s.Trusting = append(s.Trusting, x.node)
		}
		if !slices.ContainsFunc(x.facts.Ports, isCQL) {
			continue
		}

		if able[x.node] = x.isSeparate && len(x.facts.Ports) == 1; able[x.node] {
			if err := s.noteBlocked(ctx, q, settings, x.node, x.names, x.facts); err != nil {
				return s, err
			}
		}
		isProved := len(x.proven) > 0 && bytes.Equal(x.proven, x.facts.LeafSha256)
		if x.isManaged && isProved && x.authority == s.Authority {
			s.Serving = append(s.Serving, x.node)
		}
		s.Weak = max(s.Weak, x.weak)
	}

	s.Trusting = slices.Compact(s.Trusting)
	if s.Authority == "" {
		return s, nil
	}

	s.Unable = slices.DeleteFunc(slices.Clone(s.Nodes), func(node string) bool { return able[node] })
	if len(s.Unable) > 0 {
		s.Shared, err = sharingNodes(ctx, q, cluster)
	}
	return s, err
}

// orderedStore is a store, its node's names, and the order whose certificate it holds.
type orderedStore struct {
	node, names            string
	authority, chain, weak string
	proven                 []byte
	isSeparate, isManaged  bool
	facts                  *agentv1.StoreFacts
	cutAt                  time.Time // the end of the order's chain, if a CA sets it
}

func readOrderedStores(ctx context.Context, q state.Querier, cluster string) ([]orderedStore, error) {
	return state.Collect(ctx, q, func(r state.Scanner) (x orderedStore, _ error) {
		return x, r.Scan(&x.node, &x.names, state.Proto(&x.facts), &x.proven, &x.authority, &x.chain, &x.weak, &x.isManaged, &x.isSeparate,
			state.Millis(&x.cutAt))
	}, `SELECT s.node, coalesce((SELECT names FROM nodes WHERE name = s.node), ''), coalesce(s.facts, x''), s.proven_sha256,
		coalesce(o.authority, ''), coalesce(o.chain, ''), coalesce(o.weak, ''), s.wanted_sha256 IS NOT NULL,
		s.store = 'client' OR o.name IS NOT NULL OR EXISTS (SELECT 1 FROM stores p WHERE p.node = s.node AND p.store = 'peers'),
		coalesce((SELECT s.not_after_ms FROM certificates c WHERE c.sha256 = o.leaf_sha256 AND (s.not_after_ms < c.not_after
			OR s.not_after_ms = (SELECT i.not_after FROM issuers i WHERE i.name = c.issuer))), 0)
		FROM stores s LEFT JOIN signer_orders o ON o.node = s.node AND o.store = s.store AND o.leaf_sha256 = s.leaf_sha256
		WHERE `+state.Below("s.node")+` ORDER BY s.node`, cluster)
}

func isCQL(p *agentv1.Port) bool { return p.Kind == agentv1.PortKind_PORT_KIND_CQL }

func trustsAny(f *agentv1.StoreFacts, roots [][]byte) bool {
	return slices.ContainsFunc(roots, func(root []byte) bool {
		sum := certificate.Fingerprint(root)
		return fleetdb.Contains(f.Anchors, sum[:])
	})
}
