package systemca

import (
	"encoding/hex"
	"encoding/json"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/ledger/lookup"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
)

// applySaw records sightings while a rotation runs. The ledger determines the owner and the issuer of each leaf. A
// controller may report its own identity only if it is the only controller.
func applySaw(a *state.Apply, c *clusterv1.SawIdentities) (*clusterv1.Empty, error) {
	if _, ok, err := runningRotation(a.Context(), a.Querier()); err != nil || !ok {
		return &clusterv1.Empty{}, err
	}
	all, err := members.List(a.Context(), a.Querier())
	if err != nil {
		return nil, err
	}
	others := slices.ContainsFunc(all, func(m members.Member) bool { return m.Trusted() && m.Name != c.By }) // joiners cannot report yet
	for _, s := range c.Seen {
		id, err := identity.Parse(s.Identity)
		if err != nil {
			return nil, err
		}
		if id.Kind == identity.Controller && id.Path == c.By && others {
			return nil, fault.New(fault.Refused, "own-witness", "%s is no witness of itself", c.By)
		}
		if len(s.LeafSha256) != 32 {
			return nil, fault.New(fault.Invalid, "bad-leaf", "a leaf is named by its SHA-256")
		}
		leaf, err := lookup.IdentityLeaf(a.Context(), a.Querier(), s.Identity, hex.EncodeToString(s.LeafSha256))
		if err != nil {
			return nil, err
		}
		if leaf.Issuer == "" {
			a.Touch(state.Updated, authority.SystemName) // its owner must renew: see DesiredRoots.Foreign
		}
		trusts, err := json.Marshal(sortedHex(s.Trusts))
		if err != nil {
			return nil, err
		}
		if _, err := a.Exec(`INSERT INTO identity_sightings (identity, issuer, leaf_sha256, trusts, by, seen_ms, revision) VALUES (?,?,?,?,?,?,?)
			ON CONFLICT (identity) DO UPDATE SET issuer = excluded.issuer, leaf_sha256 = excluded.leaf_sha256, trusts = excluded.trusts, by = excluded.by, seen_ms = excluded.seen_ms,
				revision = excluded.revision`,
			s.Identity, leaf.Issuer, s.LeafSha256, string(trusts), c.By, a.Now.UnixMilli(), int64(a.Index)); err != nil {
			return nil, err
		}
	}
	return &clusterv1.Empty{}, nil
}
