// Package peers keeps one peer CA for each root that a cluster trusts, once a node of the cluster has a peer store.
//
// A peer CA signs only for the internode ports of its cluster. It follows its root through the trust bundle, so a rotation
// replaces it under the same gates. README.md explains the design.
package peers

import (
	"context"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/record"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/certificate"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/tlschange"
)

// SignerOf returns the cluster whose peer CA signs for a store of a node, or "" if an ordinary CA does.
func SignerOf(node, store string) string {
	if tlschange.PeerTrustOfStore(store) < tlschange.ServePeerCA {
		return ""
	}
	return resource.Parent(node)
}

// A missingCA is a peer CA that a cluster needs. Both fields are full names.
type missingCA struct{ name, root string }

// read returns the cluster's peer CAs in DER, and those that it still needs.
func read(ctx context.Context, q state.Querier, cluster string, now time.Time) (anchors [][]byte, missing []missingCA, _ error) {
	// Several authorities may stand under one company's root, and a rotation between them changes no anchor.
	roots, err := authority.ReadIssuers(ctx, q, state.Below("name")+` AND kind = 'root' AND sha256 IN
		(SELECT sha256 FROM trust_anchors JOIN clusters c USING (trust_domain) WHERE c.name = ?2)`, resource.Parent(cluster), cluster)
	if err != nil {
		return nil, nil, fmt.Errorf("read the roots of %s: %w", cluster, err)
	}

	for _, root := range roots {
		peer, next, err := readPeer(ctx, q, root, cluster)
		switch {
		case err != nil:
			return nil, nil, fmt.Errorf("read a peer CA of %s: %w", cluster, err)
		case peer != nil:
			anchors = append(anchors, peer.Certificate.Raw)
		case root.State == authority.Active && now.Before(root.Certificate.NotAfter):
			missing = append(missing, missingCA{next, root.Name})
		}
	}
	return anchors, missing, nil
}

// readPeer returns the cluster's peer CA for a root, or else the name for a new one. That of a deleted cluster of the same name
// counts only while a node may trust it: a running ring that has joined again could not link under another.
func readPeer(ctx context.Context, q state.Querier, root authority.Issuer, cluster string) (_ *authority.Issuer, next string, _ error) {
	all, err := authority.ReadIssuers(ctx, q, `authority = ? AND name GLOB ?`, root.Authority, fmt.Sprintf("*/peers-%.32s-*", resource.Last(cluster)))
	if err != nil {
		return nil, "", err
	}
	peer, next := authority.NewestPeer(all, root.Name, cluster)
	if peer == nil {
		return nil, next, nil
	}

	var created int64
	if err := q.QueryRowContext(ctx, `SELECT created_ms FROM clusters WHERE name = ?`, cluster).Scan(&created); err != nil {
		return nil, "", err
	}
	if peer.CreateTime.UnixMilli() >= created {
		return peer, next, nil
	}

	if trusted, err := mayBeTrusted(ctx, q, peer, cluster); err != nil || !trusted {
		return nil, next, err
	}
	return peer, next, nil
}

// mayBeTrusted reports whether a peer store of the cluster has this CA, or has a truststore that its agent cannot read.
func mayBeTrusted(ctx context.Context, q state.Querier, peer *authority.Issuer, cluster string) (bool, error) {
	rows, err := state.Collect(ctx, q, state.Bytes, `SELECT facts FROM stores WHERE `+state.Below("node")+` AND store GLOB 'peers*'`, cluster)
	if err != nil {
		return false, err
	}

	sum := certificate.Fingerprint(peer.Certificate.Raw)
	for _, data := range rows {
		f := &agentv1.StoreFacts{}
		if err := proto.Unmarshal(data, f); err != nil {
			return false, err
		}
		if record.Contains(f.Anchors, sum[:]) || len(f.TruststoreSha256) > 0 && len(f.Anchors) == 0 {
			return true, nil
		}
	}
	return false, nil
}

// Anchors returns the peer CAs that a store must trust, or none for an ordinary store. It fails while one is missing.
func Anchors(ctx context.Context, db state.Viewer, cluster, store string, now time.Time) ([][]byte, error) {
	if tlschange.PeerTrustOfStore(store) == tlschange.NoPeerCA {
		return nil, nil
	}

	return state.Read(ctx, db, func(ctx context.Context, q state.Querier) ([][]byte, error) {
		anchors, missing, err := read(ctx, q, cluster, now)
		if len(missing) > 0 {
			return nil, fault.New(fault.Unavailable, "no-peer-ca", "the controllers have not created the peer CA of %s yet", resource.Last(cluster)).
				Do("they create it once a node has the store peers; if this lasts, `csm doctor` says why")
		}
		return anchors, err
	})
}
