package peers

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// ReplaceCommand returns the command that plans the replacement of a cluster's peer CA.
func ReplaceCommand(cluster string) string {
	return fmt.Sprintf("csm rotation plan --internode -c %s -T %s", resource.Last(cluster), resource.Segment(cluster, "tenants"))
}

// Anchors returns the peer CAs that a new store must trust, or none for an ordinary store. It fails if the ring would refuse that store.
func Anchors(ctx context.Context, db state.Viewer, cluster, store string, now time.Time) ([][]byte, error) {
	return AnchorsForClaim(ctx, db, cluster, &agentv1.ClaimMoveRequest{Store: store}, now)
}

// AnchorsForClaim is like Anchors, but lets an existing store take part in the rotation that replaces a lost peer CA.
func AnchorsForClaim(ctx context.Context, db state.Viewer, cluster string, r *agentv1.ClaimMoveRequest, now time.Time) ([][]byte, error) {
	if !IsStore(r.Store) {
		return nil, nil
	}

	return state.Read(ctx, db, func(ctx context.Context, q state.Querier) (anchors [][]byte, _ error) {
		slots, err := Slots(ctx, q, cluster, now)
		if err != nil {
			return nil, err
		}
		running, err := readReplacement(ctx, q, cluster)
		if err != nil {
			return nil, err
		}

		for _, s := range slots {
			if err := s.checkClaim(cluster, running, r); err != nil {
				return nil, err
			}
			for _, peer := range s.trusted(running) {
				anchors = append(anchors, peer.Certificate.Raw)
			}
		}
		return anchors, nil
	})
}

// Trusted returns the peer CAs that the nodes of a cluster must trust now.
func Trusted(ctx context.Context, q state.Querier, cluster string, slots []Slot) (all []authority.Issuer, _ error) {
	running, err := readReplacement(ctx, q, cluster)
	for _, s := range slots {
		all = append(all, s.trusted(running)...)
	}
	return all, err
}

// A replacement is the running rotation of a peer CA. Its sums are JSON arrays of SHA-256 in hex.
type replacement struct {
	phase         phases.Phase
	before, after []string // SHA-256 sums, in hex
}

func readReplacement(ctx context.Context, q state.Querier, cluster string) (r replacement, _ error) {
	var before, after []byte
	found, err := state.Found(q.QueryRowContext(ctx, `SELECT phase, sums_before, sums_after FROM rotations
		WHERE cluster = ? AND ended_ms = 0 AND kind = 'peer'`, cluster).Scan(&r.phase, &before, &after))
	if found {
		err = errors.Join(json.Unmarshal(before, &r.before), json.Unmarshal(after, &r.after))
	}
	if err != nil {
		return r, fmt.Errorf("read the rotation of %s: %w", cluster, err)
	}
	return r, nil
}

// among returns the slot's peer CAs that a list of sums names.
func (s Slot) among(sums []string) []authority.Issuer {
	return slices.DeleteFunc(slices.Clone(s.All), func(i authority.Issuer) bool { return !slices.Contains(sums, hex.EncodeToString(Sum(&i))) })
}

func (s Slot) trusted(r replacement) []authority.Issuer {
	isChanging := len(s.among(r.after)) > 0 && r.phase != phases.Retire && r.phase != phases.Withdrawing
	switch {
	case isChanging:
		return s.among(slices.Concat(r.before, r.after))
	case s.Signer != nil && len(s.Lost) == 0:
		return []authority.Issuer{*s.Signer}
	}
	return nil
}

// checkClaim refuses a move that would leave a store which the ring refuses. It is pure.
func (s Slot) checkClaim(cluster string, r replacement, claim *agentv1.ClaimMoveRequest) error {
	id, isLost := resource.Last(cluster), len(s.Lost) > 0
	if len(s.among(r.after)) == 0 {
		switch {
		case isLost:
			return fault.New(fault.Refused, "peer-ca-lost", "the nodes of %s trust a peer CA that the controllers do not have", id).
				Do("restore a newer backup, or replace that CA: `%s`", ReplaceCommand(cluster))
		case s.isMissing():
			return fault.New(fault.Unavailable, "no-peer-ca", "the controllers have not created the peer CA of %s yet", id).
				Do("they create it once a node has the store peers; if this lasts, `csm doctor` says why")
		}
		return nil
	}

	// A new store cannot get the certificate of an unknown CA, so it would refuse the nodes that still use that one.
	hasUnknown := len(s.among(r.before)) < len(r.before)
	isInUse := r.phase == phases.Distribute || r.phase == phases.Reissue
	isNew := len(claim.KeystoreSha256) == 0
	if hasUnknown && isInUse && isNew || isLost && claim.Kind == agentv1.MoveKind_MOVE_KIND_RENEW {
		return fault.New(fault.Unavailable, "peer-ca-lost", "the nodes of %s still use a peer CA that the controllers do not have", id).
			Do("wait for the rotation that replaces it: `csm rotation status -c %s`", id)
	}
	return nil
}
