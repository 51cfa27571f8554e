// Package restoredrift compares a restored state with what nodes have installed since its backup, and refuses the claims that
// would act on the older knowledge. It only reads.
package restoredrift

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/orders"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Reason marks the renewal that replaces a leaf of the lost period. It is stored.
const Reason = "changed after the backup"

const (
	// urgentWithin is the remaining lifetime below which an agent renews by itself.
	urgentWithin = 21 * 24 * time.Hour
	retryAfter   = 15 * time.Second
)

// Store compares one store's record with its agent's last report.
type Store struct {
	Node, Store string
	// Changed is true if the agent has installed something that the state does not know.
	Changed bool
	// Foreign is true if the state holds the leaf to be another CA's.
	Foreign bool
	// Requested is true if a move from before the restore is pending, and Renewing if a later one is.
	Requested, Renewing bool
	// Trusted are the anchors in the truststore. Retired are the cluster's anchors that CSM has removed from it. Both are SHA-256.
	Trusted, Retired [][]byte
	// OtherRoot is the SHA-256 of the root outside CSM that the leaf is under, or empty.
	OtherRoot []byte
	// Due is when the leaf needs a renewal. It is in the past if there is no leaf.
	Due time.Time
}

// NeedsRenewal reports whether the state has yet to ask for a leaf that it knows.
func (s Store) NeedsRenewal() bool { return s.Changed && !s.Foreign && !s.Renewing }

// HasForgottenCA reports whether the store serves a certificate of another CA that its cluster named only after the backup.
// Its clients may trust no other root.
func (s Store) HasForgottenCA(ctx context.Context, q state.Querier, since uint64) (bool, error) {
	if !s.Changed || len(s.OtherRoot) == 0 {
		return false, nil
	}
	return orders.IsForgotten(ctx, q, resource.Parent(s.Node), s.OtherRoot, since)
}

// ForgottenCARemedy says how to end the wait of such stores.
func ForgottenCARemedy(cluster string) string {
	return fmt.Sprintf("repeat your newest set-signer command, if it is newer than the backup; then run "+
		"`%s`; --own gives the port CSM's certificate", ForgottenCACommand(cluster))
}

// ForgottenCACommand returns the command of ForgottenCARemedy.
func ForgottenCACommand(cluster string) string {
	return "csm cluster set-cql-ca " + resource.Last(cluster) + " --ca CA --reason WHY"
}

type anchor struct {
	sum   []byte
	added uint64
}

// Stores returns the stores below scope, which is the cluster or one of its nodes. since is restored.Status.Index.
func Stores(ctx context.Context, q state.Querier, cluster, scope string, since uint64) ([]Store, error) {
	anchors, err := state.Collect(ctx, q, func(r state.Scanner) (a anchor, err error) { return a, r.Scan(&a.sum, &a.added) },
		`SELECT t.sha256, t.added FROM trust_anchors t JOIN clusters c USING (trust_domain) WHERE c.name = ? ORDER BY 1`, cluster)
	if err != nil {
		return nil, err
	}
	return state.Collect(ctx, q, func(r state.Scanner) (s Store, err error) {
		var generation, installed uint64
		var wanted, encoded []byte
		var given bool
		var renewAt, notAfter time.Time
		var f agentv1.StoreFacts
		if err := r.Scan(&s.Node, &s.Store, &generation, &installed, &wanted, &given, state.Millis(&renewAt),
			state.Millis(&notAfter), &encoded); err != nil {
			return s, err
		}
		if err := proto.Unmarshal(encoded, &f); err != nil {
			return s, err
		}
		s.Foreign = f.State == agentv1.InstallState_INSTALL_STATE_FOREIGN || len(wanted) == 0 && installed > 0 && !given
		moved := installed < f.Generation && f.Generation < since
		s.Changed = moved || !s.Foreign && !given && f.Generation > 0 && f.Generation < since && !bytes.Equal(f.LeafSha256, wanted)
		s.Requested, s.Renewing = installed < generation && generation < since, installed < generation && generation >= since
		s.OtherRoot = f.OtherCa.GetRootSha256()
		if len(f.PeerRoots) > 0 {
			f.Anchors = f.PeerRoots
		}
		if s.Trusted = f.Anchors; moved {
			s.Retired = retiredAnchors(&f, anchors)
		}
		if s.Due = notAfter.Add(-urgentWithin); !s.Changed && !renewAt.IsZero() {
			s.Due = renewAt
		}
		return s, nil
	}, `SELECT node, store, generation, installed, wanted_sha256, `+fleetdb.GivenLeaf+`, renew_at_ms, not_after_ms, facts
		FROM stores WHERE name BETWEEN ?1 || '/' AND ?1 || '0' ORDER BY name`, scope)
}

// ChangedStores returns the stores of a cluster that hold a leaf of the lost period, and the restore that lost it. It costs little
// once the cluster has caught up.
func ChangedStores(ctx context.Context, q state.Querier, cluster string) ([]Store, restored.Status, error) {
	status, err := restored.Read(ctx, q)
	if err != nil || status.Index == 0 {
		return nil, status, err
	}

	var isAhead bool
	err = q.QueryRowContext(ctx, `SELECT EXISTS (SELECT 1 FROM stores WHERE `+state.Below("name")+`
		AND installed < ?2 AND leaf_sha256 IS NOT wanted_sha256)`, cluster, status.Index).Scan(&isAhead)
	if err != nil || !isAhead {
		return nil, status, err
	}

	stores, err := Stores(ctx, q, cluster, cluster, status.Index)
	return slices.DeleteFunc(stores, func(s Store) bool { return !s.Changed }), status, err
}

// retiredAnchors relies on every move installing all anchors of its target. An older anchor that is missing was thus removed.
func retiredAnchors(f *agentv1.StoreFacts, anchors []anchor) (sums [][]byte) {
	for _, a := range anchors {
		if len(f.Anchors) > 0 && a.added <= f.Generation && !fleetdb.Contains(f.Anchors, a.sum) {
			sums = append(sums, a.sum)
		}
	}
	return sums
}

// CheckClaim refuses a move that would bring back a retired anchor. During a hold, it also refuses the moves that the backup
// asks for, unless the leaf is due. outdated is true if the store needs a new generation first, because an agent installs no
// generation below its own.
func CheckClaim(ctx context.Context, q state.Querier, r *agentv1.ClaimMoveRequest, now time.Time) (outdated bool, err error) {
	status, err := restored.Read(ctx, q)
	if err != nil || status.Index == 0 {
		return false, err
	}
	cluster, scope := resource.Parent(r.Node), r.Node
	if status.Held { // a peer that has retired the CA would refuse the new leaf
		scope = cluster
	}
	stores, err := Stores(ctx, q, cluster, scope, status.Index)
	i := slices.IndexFunc(stores, func(s Store) bool { return s.Node == r.Node && s.Store == r.Store })
	if err != nil || i < 0 {
		return false, err
	}
	hasForgottenCA, err := stores[i].HasForgottenCA(ctx, q, status.Index)
	if err != nil {
		return false, err
	}

	var refusal *fault.Error
	switch own := stores[i]; {
	case hasForgottenCA:
		refusal = fault.New(fault.Refused, "cql-ca-since-backup", "the CQL port has a certificate of a CA that the cluster named after the backup").
			Do("%s", ForgottenCARemedy(cluster))
	case slices.ContainsFunc(stores, func(s Store) bool { return len(s.Retired) > 0 }):
		refusal = fault.New(fault.Refused, "ca-retired-since-backup", "the cluster has retired a CA that the restored state still uses").
			Do("%s", restored.Remedy)
	case status.Held && now.Before(own.Due) && (own.Requested || own.NeedsRenewal()):
		refusal = restored.ErrLocked()
	default:
		return own.NeedsRenewal(), nil
	}
	refusal.RetryAfter = retryAfter
	return false, refusal
}

// IsCatchingUp reports whether a connected node of the cluster has yet to replace a leaf of the lost period.
func IsCatchingUp(ctx context.Context, q state.Querier, cluster string) (yes bool, err error) {
	if status, err := restored.Read(ctx, q); err != nil || status.Index == 0 {
		return false, err
	}
	err = q.QueryRowContext(ctx, `SELECT EXISTS (SELECT 1 FROM nodes n JOIN stores s ON s.node = n.name
		JOIN agents g ON g.uid = n.uid AND g.incarnation = n.incarnation
		WHERE n.cluster = ? AND s.reason = ? AND s.installed < s.generation AND g.connected = 1)`, cluster, Reason).Scan(&yes)
	return yes, err
}
