// Package peers keeps one peer CA for each root that a cluster trusts, once a node of the cluster has a peer store.
//
// A peer CA signs only for the internode ports of its cluster. It follows its root through the trust bundle, and a rotation can
// also replace it alone. The package never creates one in place of a peer CA that the ring trusts. README.md explains the design.
package peers

import (
	"context"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// IsStore reports whether a store trusts peer CAs.
func IsStore(store string) bool { return nodeconfig.PeerTrustOfStore(store) != nodeconfig.NoPeerCA }

// SignerOf returns the cluster whose peer CA signs for a store of a node, or "" if an ordinary CA does.
func SignerOf(node, store string) string {
	if nodeconfig.PeerTrustOfStore(store) < nodeconfig.ServePeerCA {
		return ""
	}
	return resource.Parent(node)
}

// Sum returns the SHA-256 of an issuer's certificate.
func Sum(i *authority.Issuer) []byte {
	sum := certificate.Fingerprint(i.Certificate.Raw)
	return sum[:]
}

// A Slot is the place of one root on the internode ports of a cluster. Issuers have their stored state, which is never Revoked.
type Slot struct {
	Root authority.Issuer
	// All holds the peer CAs that the slot has had, the oldest first. Next is the full name for another one.
	All  []authority.Issuer
	Next string
	// Signer signs for the stores, and Standby is ready to succeed it. Each may be nil.
	Signer, Standby *authority.Issuer
	// Lost holds the stores that trust a peer CA which the state does not know, and not Signer.
	Lost []Stranger

	isValid bool
}

// isMissing reports whether the slot needs its first peer CA.
func (s Slot) isMissing() bool { return s.isValid && s.Signer == nil && len(s.Lost) == 0 }

// HasStores reports whether a node of the cluster has a peer store.
func HasStores(ctx context.Context, q state.Querier, cluster string) (yes bool, err error) {
	err = q.QueryRowContext(ctx, `SELECT EXISTS (SELECT 1 FROM stores WHERE `+state.Below("node")+` AND store GLOB 'peers*')`,
		cluster).Scan(&yes)
	return yes, err
}

// Slots returns a slot for each root that the cluster trusts.
func Slots(ctx context.Context, q state.Querier, cluster string, now time.Time) ([]Slot, error) {
	// Several authorities may stand under one company's root, and a rotation between them changes no anchor.
	roots, err := authority.ReadIssuers(ctx, q, state.Below("name")+` AND kind = 'root' AND sha256 IN
		(SELECT sha256 FROM trust_anchors JOIN clusters c USING (trust_domain) WHERE c.name = ?2)`, resource.Parent(cluster), cluster)
	if err != nil {
		return nil, fmt.Errorf("read the roots of %s: %w", cluster, err)
	}

	slots := make([]Slot, len(roots))
	for i, root := range roots {
		slots[i] = Slot{Root: root, isValid: root.State == authority.Active && now.Before(root.Certificate.NotAfter)}
		if err := slots[i].read(ctx, q, cluster); err != nil {
			return nil, fmt.Errorf("read a peer CA of %s: %w", cluster, err)
		}
	}
	return slots, nil
}

// SlotOf returns the slot whose peer CA signs while the cluster uses the authority ca. It is nil if that authority cannot sign.
func SlotOf(ctx context.Context, q state.Querier, cluster string, ca *authority.Authority, now time.Time) (*Slot, error) {
	var region string
	if err := q.QueryRowContext(ctx, `SELECT region FROM clusters WHERE name = ?`, cluster).Scan(&region); err != nil {
		return nil, fmt.Errorf("read the region of %s: %w", cluster, err)
	}

	root := ca.AnchorOf(ca.Signing(region, now))
	slots, err := Slots(ctx, q, cluster, now)
	if i := slices.IndexFunc(slots, func(s Slot) bool { return root != nil && s.Root.Name == root.Name }); i >= 0 {
		return &slots[i], nil
	}
	return nil, err
}

func (s *Slot) read(ctx context.Context, q state.Querier, cluster string) error {
	issuers, err := authority.ReadIssuers(ctx, q, `authority = ? AND name GLOB ?`, s.Root.Authority,
		fmt.Sprintf("*/peers-%.32s-*", resource.Last(cluster)))
	if err != nil {
		return err
	}
	s.All, s.Next = authority.PeersOf(issuers, s.Root.Name, cluster)

	var created int64
	if err := q.QueryRowContext(ctx, `SELECT created_ms FROM clusters WHERE name = ?`, cluster).Scan(&created); err != nil {
		return err
	}
	isOwn := func(i *authority.Issuer) bool { return i.CreateTime.UnixMilli() >= created }
	if n := len(s.All) - 1; n >= 0 && s.All[n].Standby && s.All[n].State == authority.Active && isOwn(&s.All[n]) {
		s.Standby = &s.All[n]
	}

	// The CA of a deleted cluster of the same name counts only while a node may trust it: a running ring that has joined again
	// could not link under another.
	if s.Signer = authority.SigningPeer(s.All); s.Signer != nil && !isOwn(s.Signer) {
		trusted, err := mayBeTrusted(ctx, q, s.Signer, cluster)
		if err != nil {
			return err
		}
		if !trusted {
			s.Signer = nil
		}
	}

	if s.isValid {
		s.Lost, err = strangersWithout(ctx, q, cluster, s.Signer)
		s.Lost = slices.DeleteFunc(s.Lost, func(x Stranger) bool { return !fleetdb.Contains(x.roots, Sum(&s.Root)) })
	}
	return err
}

// mayBeTrusted reports whether a peer store of the cluster has this CA, or has a truststore that its agent cannot read.
func mayBeTrusted(ctx context.Context, q state.Querier, peer *authority.Issuer, cluster string) (bool, error) {
	rows, err := state.Collect(ctx, q, state.Bytes, `SELECT facts FROM stores WHERE `+state.Below("node")+` AND store GLOB 'peers*'`, cluster)
	if err != nil {
		return false, err
	}

	for _, data := range rows {
		f := &agentv1.StoreFacts{}
		if err := proto.Unmarshal(data, f); err != nil {
			return false, err
		}
		if fleetdb.Contains(f.Anchors, Sum(peer)) || len(f.TruststoreSha256) > 0 && len(f.Anchors) == 0 {
			return true, nil
		}
	}
	return false, nil
}
