package cafinder

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/peers"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/authority/cadeps"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

var cannotRenew = health.Define(health.Kind{Type: "cannot-renew", Scope: health.Cluster, Severity: health.Error,
	Check: health.CheckControllers,
	Doc:   "The CA that must sign the next certificates of a cluster's nodes is lost, retired, revoked or expired, or its key does not sign."})

// A ring is a managed cluster with the CAs that sign for it.
type ring struct {
	name, region string
	ca           *authority.Authority
	// hasIssued is true if CSM has issued a certificate to one of its nodes.
	hasIssued bool
	// slots and peers are empty unless a node has a peer store. peers are the CAs that the internode ports must trust.
	slots []peers.Slot
	peers []authority.Issuer
}

// readRings returns the clusters c that an SQL condition selects, unless they are released.
func readRings(ctx context.Context, q state.Querier, now time.Time, where string, args ...any) ([]ring, error) {
	type row struct {
		ring
		authority string
	}
	rows, err := state.Collect(ctx, q, func(s state.Scanner) (r row, err error) {
		return r, s.Scan(&r.name, &r.region, &r.authority, &r.hasIssued)
	}, `SELECT name, region, authority, EXISTS (SELECT 1 FROM stores s WHERE s.node BETWEEN c.name || '/' AND c.name || '0' AND s.issuer <> '')
		FROM clusters c WHERE NOT EXISTS (SELECT 1 FROM cluster_lives WHERE cluster = c.name AND released_ms > 0) AND `+where+` ORDER BY name`, args...)
	if err != nil {
		return nil, fmt.Errorf("read the clusters: %w", err)
	}

	rings, cas := make([]ring, len(rows)), map[string]*authority.Authority{}
	for i, r := range rows {
		if cas[r.authority] == nil {
			if cas[r.authority], err = authority.InState(ctx, q, r.authority); err != nil {
				return nil, err
			}
		}

		rings[i], rings[i].ca = r.ring, cas[r.authority]
		if err := rings[i].readPeers(ctx, q, now); err != nil {
			return nil, err
		}
	}
	return rings, nil
}

func (r *ring) readPeers(ctx context.Context, q state.Querier, now time.Time) error {
	has, err := peers.HasStores(ctx, q, r.name)
	if err != nil || !has {
		return err
	}

	if r.slots, err = peers.Slots(ctx, q, r.name, now); err != nil {
		return err
	}
	r.peers, err = peers.Trusted(ctx, q, r.name, r.slots)
	return err
}

// internodePorts returns the clusters that trust a peer CA of the authority.
func (f *Finder) internodePorts(ctx context.Context, name string) ([]use, error) {
	return state.Read(ctx, f.Env.Store, func(ctx context.Context, q state.Querier) (out []use, _ error) {
		rings, err := readRings(ctx, q, f.Env.Clock.Now(), `trust_domain IN (SELECT t.trust_domain FROM trust_anchors t
			JOIN issuers i ON i.sha256 = t.sha256 WHERE i.authority = ?)`, name)
		for _, r := range rings {
			id := resource.Last(r.name)
			for _, peer := range r.peers {
				if peer.Authority == name {
					out = append(out, use{Kind: cadeps.Internode, Name: r.name, Permission: "cluster:get", Issuer: peer.Name,
						Detail:  fmt.Sprintf("ports of %s, by the peer CA %s", id, resource.Last(peer.Name)),
						Remedy:  "they move with their cluster; to replace only the peer CA: " + peers.ReplaceCommand(r.name),
						Command: health.StartRotation.Command(r.name, peers.ReplaceCommand(r.name))})
				}
			}
		}
		return out, err
	})
}

// Conditions reports each cluster whose next renewal must fail because of its CAs, however far off that renewal is.
func (f *Finder) Conditions(ctx context.Context) ([]health.Condition, error) {
	now := f.Env.Clock.Now()
	return state.Read(ctx, f.Env.Store, func(ctx context.Context, q state.Querier) (out []health.Condition, _ error) {
		rings, err := readRings(ctx, q, now, `1`)
		for _, r := range rings {
			if c, found := r.judge(now); found {
				out = append(out, c)
			} else if c, found := r.judgeKeys(f.lastKeyTests()); found {
				out = append(out, c)
			}
		}
		return out, err
	})
}

// judge returns why the ring's stores cannot be renewed. It is pure.
func (r ring) judge(now time.Time) (_ health.Condition, found bool) {
	id, ca := resource.Last(r.name), resource.Last(r.ca.Name)
	root := r.ca.AnchorOf(r.ca.Signing(r.region, now))
	if root == nil {
		return cannotRenew.On(r.name, "the nodes of %s cannot be renewed: no issuing CA of %s can sign", id, ca).
			Fix("{} shows why; create an issuing CA, or rotate to another CA", "csm ca get "+ca), r.hasIssued
	}

	const stopped = "the internode ports of %s cannot be renewed, and no node can be added: "
	for _, s := range r.slots {
		if len(s.Lost) > 0 {
			return cannotRenew.On(r.name, stopped+"they trust the peer CA %.8x, which the controllers do not have", id, s.Lost[0].Anchors[0]).
				Fix("restore a newer backup, or replace that CA without a restart: {}", "csm rotation plan --internode -c "+id).
				Via(health.StartRotation), true
		}
		if s.Root.Name != root.Name || s.Signer == nil {
			continue
		}

		i := slices.IndexFunc(r.ca.Issuers, func(i authority.Issuer) bool { return i.Name == s.Signer.Name })
		if peer := r.ca.Issuers[i]; peer.State != authority.Active {
			return cannotRenew.On(r.name, stopped+"their peer CA %s is %s", id, resource.Last(peer.Name), peer.State).
				Fix("replace it without a restart: {}", "csm rotation plan --internode -c "+id).Via(health.StartRotation), true
		}
	}
	return health.Condition{}, false
}
