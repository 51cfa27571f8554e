package peers

import (
	"context"
	"encoding/hex"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/cassandra/peerca"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// A Stranger is a store that trusts a peer CA which the state does not know. A restore from an older backup causes that.
type Stranger struct {
	Node string
	// Anchors holds the SHA-256 of its unknown anchors. Agents do not say which of them are peer CAs, so one that an operator has
	// added is among them.
	Anchors [][]byte
	// HasKnown is true if it also trusts a known peer CA for the same root.
	HasKnown bool

	// roots are the SHA-256 of the roots for which the unknown peer CAs stand.
	roots [][]byte
}

// Strangers returns the stores of a cluster that trust an unknown peer CA.
func Strangers(ctx context.Context, q state.Querier, cluster string) ([]Stranger, error) {
	return strangersWithout(ctx, q, cluster, nil)
}

// UnknownAnchors returns the anchors of the strangers, sorted and without duplicates.
func UnknownAnchors(strangers []Stranger) (sums [][]byte) {
	for _, s := range strangers {
		sums = append(sums, s.Anchors...)
	}
	slices.SortFunc(sums, slices.Compare)
	return slices.CompactFunc(sums, slices.Equal)
}

// strangersWithout skips the stores that trust signer, which may be nil. A sound ring thus costs no decoding.
func strangersWithout(ctx context.Context, q state.Querier, cluster string, signer *authority.Issuer) (out []Stranger, _ error) {
	type store struct {
		node  string
		facts []byte
	}
	var trusted []byte
	if signer != nil {
		trusted = Sum(signer)
	}
	stores, err := state.Collect(ctx, q, func(r state.Scanner) (s store, err error) { return s, r.Scan(&s.node, &s.facts) },
		`SELECT s.node, s.facts FROM stores s JOIN nodes n ON n.name = s.node JOIN agents g ON g.uid = n.uid AND g.incarnation = n.incarnation
		WHERE `+state.Below("s.node")+` AND s.store GLOB 'peers*' AND (?2 IS NULL OR NOT instr(s.facts, ?2)) AND g.state <> ?3 AND s.state <> ?4
		ORDER BY s.node`, cluster, fleetdb.Nullable(trusted), fleetdb.Revoked, int(agentv1.InstallState_INSTALL_STATE_FOREIGN))
	if err != nil || len(stores) == 0 {
		return nil, err
	}

	known, err := readKnown(ctx, q, cluster)
	if err != nil {
		return nil, fmt.Errorf("read the known CAs: %w", err)
	}
	for _, s := range stores {
		f := &agentv1.StoreFacts{}
		if err := proto.Unmarshal(s.facts, f); err != nil {
			return nil, fmt.Errorf("read the stores of %s: %w", s.node, err)
		}
		if x := known.judge(f); len(x.roots) > 0 && len(x.Anchors) > 0 {
			x.Node = s.node
			out = append(out, x)
		}
	}
	return out, nil
}

// knownCAs holds anchors by their SHA-256 in hex.
type knownCAs map[string]knownCA

type knownCA struct {
	// standsFor is the SHA-256 of a peer CA's root.
	standsFor []byte
	isRoot    bool
}

func readKnown(ctx context.Context, q state.Querier, cluster string) (knownCAs, error) {
	known := knownCAs{}
	_, err := state.Collect(ctx, q, func(r state.Scanner) (struct{}, error) {
		var sum, peerDER []byte
		var ca knownCA
		if err := r.Scan(&sum, &peerDER, &ca.isRoot); err != nil {
			return struct{}{}, err
		}
		if peer, err := certificate.Parse(peerDER); err == nil {
			ca.standsFor = peerca.RootOf(peer)
		}
		known[hex.EncodeToString(sum)] = ca
		return struct{}{}, nil
	}, `SELECT sha256, NULL, 0 FROM withdrawn_anchors JOIN clusters c USING (trust_domain) WHERE c.name = ?1
		UNION ALL SELECT sha256, iif(kind = 'peer', certificate, NULL), kind = 'root' FROM issuers WHERE kind IN ('root', 'peer')`, cluster)
	return known, err
}

// judge finds the roots for which a store has more peer CAs than the state knows. It is pure.
func (known knownCAs) judge(f *agentv1.StoreFacts) (s Stranger) {
	s.roots = slices.Clone(f.PeerRoots)
	var accounted [][]byte
	for _, sum := range f.Anchors {
		switch ca, found := known[hex.EncodeToString(sum)]; {
		case !found:
			s.Anchors = append(s.Anchors, sum)
		case ca.standsFor != nil:
			accounted = append(accounted, ca.standsFor)
		case ca.isRoot && nodeconfig.PeerTrustOfStore(f.Store) != nodeconfig.OnlyPeerCA: // such a store gets each root with its peer CA
			s.roots = append(s.roots, sum)
		}
	}

	for _, root := range accounted {
		if i := slices.IndexFunc(s.roots, func(r []byte) bool { return slices.Equal(r, root) }); i >= 0 {
			s.roots = slices.Delete(s.roots, i, i+1)
		}
	}
	s.HasKnown = slices.ContainsFunc(s.roots, func(root []byte) bool { return fleetdb.Contains(accounted, root) })
	return s
}
