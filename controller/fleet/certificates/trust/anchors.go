package trust

import (
	"context"
	"crypto/sha256"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// WithdrawnSchema holds our anchors that nodes must stop trusting. They are kept because a rollback adds them again,
// and because a node that was offline for a long time needs to know which anchors to remove.
const WithdrawnSchema = `
CREATE TABLE withdrawn_anchors (
	trust_domain TEXT NOT NULL,
	sha256 BLOB NOT NULL,
	der BLOB NOT NULL,
	withdrawn INTEGER NOT NULL,
	PRIMARY KEY (trust_domain, sha256)
) STRICT, WITHOUT ROWID;
`

// maxWithdrawn limits the withdrawn anchors in a target. The newest come first.
const maxWithdrawn = 64

// MaxBundle limits our anchors in one trust domain. More would not fit in a message, and each anchor is a CA that can
// impersonate every node.
const MaxBundle = 16

// AddAnchors adds anchors (DER) to a cluster's trust domain, notifies its nodes and returns the number of new anchors.
// It moves no store: that happens when a wave opens. Adding a withdrawn anchor restores it.
func AddAnchors(a *state.Apply, cluster string, ders [][]byte) (added int64, err error) {
	trustDomain, err := trustDomainOf(a, cluster)
	if err != nil {
		return 0, err
	}
	if added, err = InsertAnchors(a, trustDomain, ders); err != nil || added == 0 {
		return 0, err
	}
	var held int
	if err := a.QueryRow(`SELECT count(*) FROM trust_anchors WHERE trust_domain = ?`, trustDomain).Scan(&held); err != nil {
		return 0, err
	}
	if held > MaxBundle {
		return 0, fault.New(fault.Refused, "bundle-full", "%s would have %d anchors, at most %d are allowed",
			resource.Short(cluster), held, MaxBundle).
			Do("finish a rotation first: its last step takes the old anchors out")
	}
	for _, der := range ders {
		sum := sha256.Sum256(der)
		if _, err := a.Exec(`DELETE FROM withdrawn_anchors WHERE trust_domain = ? AND sha256 = ?`, trustDomain, sum[:]); err != nil {
			return 0, err
		}
	}
	return added, signalNewBundle(a, cluster, trustDomain)
}

// WithdrawAnchors removes anchors, identified by SHA-256, from a trust domain and lists them as withdrawn in the nodes'
// targets. It moves no store: that happens when a wave opens. It is idempotent. It refuses to remove an unknown anchor
// or the last one. The caller must check that no leaf in use still chains to these anchors.
func WithdrawAnchors(a *state.Apply, trustDomain string, sums [][]byte) error {
	var cluster string
	if ok, err := state.Found(a.QueryRow(`SELECT name FROM clusters WHERE trust_domain = ?`, trustDomain).Scan(&cluster)); err != nil {
		return err
	} else if !ok {
		return fault.New(fault.NotFound, "no-trust-domain", "there is no trust domain %.200q", trustDomain).
			Do("see `csm cluster trust list`: each cluster has one of its name")
	}
	gone := 0
	for _, sum := range sums {
		var der []byte
		held, err := state.Found(a.QueryRow(`SELECT der FROM trust_anchors WHERE trust_domain = ? AND sha256 = ?`, trustDomain, sum).
			Scan(&der))
		if err != nil {
			return err
		}
		if !held {
			if err := requireWithdrawn(a, trustDomain, sum); err != nil {
				return err
			}
			continue
		}
		if _, err := a.Exec(`INSERT INTO withdrawn_anchors (trust_domain, sha256, der, withdrawn) VALUES (?,?,?,?)`,
			trustDomain, sum, der, a.Index); err != nil {
			return err
		}
		if _, err := a.Exec(`DELETE FROM trust_anchors WHERE trust_domain = ? AND sha256 = ?`, trustDomain, sum); err != nil {
			return err
		}
		gone++
	}
	if gone == 0 {
		return nil
	}
	var left int
	if err := a.QueryRow(`SELECT count(*) FROM trust_anchors WHERE trust_domain = ?`, trustDomain).Scan(&left); err != nil {
		return err
	}
	if left == 0 {
		return fault.New(fault.Refused, "last-anchor", "%s would be left without an anchor: its nodes could trust nobody",
			resource.Short(cluster)).Do("add the new anchors first")
	}
	return signalNewBundle(a, cluster, trustDomain)
}

// WithdrawPeers lists peer CAs, identified by SHA-256, as withdrawn in the targets of a cluster's nodes. They are in no bundle, and the
// state may not have their certificates. An agent removes only anchors that it has added.
func WithdrawPeers(a *state.Apply, cluster string, sums [][]byte) error {
	trustDomain, err := trustDomainOf(a, cluster)
	if err != nil {
		return err
	}

	for _, sum := range sums {
		if _, err := a.Exec(`INSERT INTO withdrawn_anchors (trust_domain, sha256, der, withdrawn) VALUES (?,?,x'',?) ON CONFLICT DO NOTHING`,
			trustDomain, sum, a.Index); err != nil {
			return err
		}
	}
	return SignalCluster(a, cluster)
}

// ClustersTrusting returns the clusters, in all tenants, whose bundle contains one of these anchors (SHA-256).
func ClustersTrusting(ctx context.Context, q state.Querier, sums [][]byte) (out []string, err error) {
	for _, sum := range sums {
		names, err := state.Collect(ctx, q, state.Text,
			`SELECT c.name FROM clusters c JOIN trust_anchors t ON t.trust_domain = c.trust_domain WHERE t.sha256 = ?`, sum)
		if err != nil {
			return nil, err
		}
		out = append(out, names...)
	}
	slices.Sort(out)
	return slices.Compact(out), nil
}

func requireWithdrawn(a *state.Apply, trustDomain string, sum []byte) error {
	var n int
	if err := a.QueryRow(`SELECT count(*) FROM withdrawn_anchors WHERE trust_domain = ? AND sha256 = ?`, trustDomain, sum).
		Scan(&n); err != nil || n > 0 {
		return err
	}
	return fault.New(fault.NotFound, "no-anchor", "%.200s has no anchor %.64s of ours", trustDomain, fleetdb.HexText(sum)).
		Do("see `csm cluster trust get`; anchors that others placed are never taken out")
}

func trustDomainOf(a *state.Apply, cluster string) (trustDomain string, err error) {
	ok, err := state.Found(a.QueryRow(`SELECT trust_domain FROM clusters WHERE name = ?`, cluster).Scan(&trustDomain))
	if err == nil && !ok {
		err = fleetdb.NoCluster(cluster)
	}
	return trustDomain, err
}

func signalNewBundle(a *state.Apply, cluster, trustDomain string) error {
	if _, err := a.Exec(`UPDATE clusters SET bundle_version = ? WHERE name = ?`, a.Index, cluster); err != nil {
		return err
	}
	a.Touch(state.Updated, trustDomain)
	return SignalCluster(a, cluster)
}

// WithdrawnAnchors returns the SHA-256 of each withdrawn anchor of a trust domain, newest first.
func WithdrawnAnchors(ctx context.Context, q state.Querier, trustDomain string) ([][]byte, error) {
	return state.Collect(ctx, q, state.Bytes,
		`SELECT sha256 FROM withdrawn_anchors WHERE trust_domain = ? ORDER BY withdrawn DESC, sha256 LIMIT ?`, trustDomain, maxWithdrawn)
}

// HasShrunk reports whether a store has completed a shrink move at generation since or later. If so, any withdrawn anchor
// that is still in the truststore was not put there by CSM.
func HasShrunk(ctx context.Context, q state.Querier, node, store string, since uint64) (bool, error) {
	var n int
	err := q.QueryRowContext(ctx,
		`SELECT count(*) FROM moves WHERE node = ? AND store = ? AND kind = ? AND outcome IN (?,?) AND generation >= ?`, node, store,
		int(agentv1.MoveKind_MOVE_KIND_SHRINK), int(agentv1.MoveOutcome_MOVE_OUTCOME_PROVEN),
		int(agentv1.MoveOutcome_MOVE_OUTCOME_UNPROVEN), since).Scan(&n)
	return n > 0, err
}

// RenewedAfter reports whether a store installed a new leaf after the given time.
func RenewedAfter(ctx context.Context, q state.Querier, node, store string, after time.Time) (bool, error) {
	var n int
	err := q.QueryRowContext(ctx,
		`SELECT count(*) FROM moves WHERE node = ? AND store = ? AND outcome IN (?,?) AND after_sha256 = issued_sha256 AND closed_ms > ?`,
		node, store,
		int(agentv1.MoveOutcome_MOVE_OUTCOME_PROVEN), int(agentv1.MoveOutcome_MOVE_OUTCOME_UNPROVEN), after.UnixMilli()).Scan(&n)
	return n > 0, err
}

// ChangesOnlyTrust reports whether a move of this kind leaves the leaf unchanged.
func ChangesOnlyTrust(k agentv1.MoveKind) bool {
	return k == agentv1.MoveKind_MOVE_KIND_TRUST || k == agentv1.MoveKind_MOVE_KIND_SHRINK
}

// CheckShrink refuses a shrink move if no anchor was withdrawn.
func CheckShrink(a *state.Apply, n fleetdb.Node, kind agentv1.MoveKind) error {
	if kind != agentv1.MoveKind_MOVE_KIND_SHRINK {
		return nil
	}
	trustDomain, err := trustDomainOf(a, n.Cluster)
	if err != nil {
		return err
	}
	list, err := WithdrawnAnchors(a.Context(), a.Querier(), trustDomain)
	if err == nil && len(list) == 0 {
		err = fault.New(fault.Refused, "nothing-withdrawn", "no anchor of %s was withdrawn", resource.Short(n.Cluster)).
			Do("anchors go as the last step of a rotation")
	}
	return err
}

// InsertAnchors adds anchors to a trust domain and returns how many were new. It notifies no node.
func InsertAnchors(a *state.Apply, trustDomain string, anchors [][]byte) (added int64, err error) {
	for _, der := range anchors {
		sum := sha256.Sum256(der)
		res, err := a.Exec(`INSERT INTO trust_anchors (trust_domain, sha256, der, added) VALUES (?,?,?,?) ON CONFLICT DO NOTHING`,
			trustDomain, sum[:], der, a.Index)
		if err != nil {
			return 0, err
		}
		n, err := res.RowsAffected()
		if err != nil {
			return 0, err
		}
		added += n
	}
	return added, nil
}

// Trust holds a cluster's anchors and the authority that signs for its nodes.
type Trust struct {
	TrustDomain, Authority, Region string
	// Anchors are the SHA-256 of our anchors.
	Anchors [][]byte
	// Released is true if the cluster is no longer managed.
	Released bool
}

// TrustOf reads the trust of a cluster.
func TrustOf(ctx context.Context, q state.Querier, cluster string) (t Trust, err error) {
	ok, err := state.Found(q.QueryRowContext(ctx, `SELECT trust_domain, authority, region FROM clusters WHERE name = ?`, cluster).
		Scan(&t.TrustDomain, &t.Authority, &t.Region))
	switch {
	case err != nil:
		return t, err
	case !ok:
		return t, fleetdb.NoCluster(cluster)
	}
	l, err := LifecycleOf(ctx, q, cluster)
	if err != nil {
		return t, err
	}
	t.Released = l.Released > 0
	t.Anchors, err = state.Collect(ctx, q, state.Bytes, `SELECT sha256 FROM trust_anchors WHERE trust_domain = ? ORDER BY sha256`,
		t.TrustDomain)
	return t, err
}

// ClusterAuthority returns the default authority of a cluster's stores.
func ClusterAuthority(ctx context.Context, q state.Querier, cluster string) (string, error) {
	t, err := TrustOf(ctx, q, cluster)
	return t.Authority, err
}

// SetClusterAuthority sets the default authority of a cluster's stores. It moves no store.
func SetClusterAuthority(a *state.Apply, cluster, authority string) error {
	_, err := a.Exec(`UPDATE clusters SET authority = ?, updated_ms = ?, revision = ? WHERE name = ?`, authority,
		a.Now.UnixMilli(), a.Index, cluster)
	a.Touch(state.Updated, cluster)
	return err
}
