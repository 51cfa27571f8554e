package trust

import (
	"context"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// CheckTrustFirst refuses changes to a store that holds another CA's leaf, with two exceptions. Our anchors may be added
// after an operator has onboarded the cluster, and a rotation may take over the leaf. It is pure.
func CheckTrustFirst(n fleetdb.Node, s fleetdb.Store, l Lifecycle, kind agentv1.MoveKind) error {
	takeOver := kind == agentv1.MoveKind_MOVE_KIND_TAKE_OVER
	switch {
	case takeOver && (!s.Foreign() || s.Move != kind || s.Installed == 0 || s.Installed >= s.Generation):
		return fault.New(fault.Refused, "no-takeover", "nobody has asked to take over the certificate of store %s of %s",
			s.Store, resource.Short(n.Name)).Do("it is a rotation: `csm rotation plan`")
	case kind == agentv1.MoveKind_MOVE_KIND_GIVE_BACK && !s.MustRestoreLeaf():
		return fault.New(fault.Refused, "nothing-kept", "no certificate of another CA is to come back to store %s of %s",
			s.Store, resource.Short(n.Name)).Do("it is the way back of a take-over: `csm rotation rollback`")
	case !s.Foreign() || l.Onboarded == 0 && s.State != agentv1.InstallState_INSTALL_STATE_FOREIGN:
		return nil
	case l.Onboarded == 0:
		return fault.New(fault.Refused, "store-foreign", "the files of store %s of %s were not written by CSM", s.Store,
			resource.Short(n.Name)).
			Do("`csm cluster onboard %s` adds our CA beside theirs; for a node that has never run, move the files away",
				resource.Short(n.Cluster))
	case !ChangesOnlyTrust(kind) && !takeOver:
		return fault.New(fault.Refused, "leaf-theirs", "store %s of %s holds the certificate of another CA: only trust may change",
			s.Store, resource.Short(n.Name)).
			Do("taking over its certificate is a rotation")
	}
	return nil
}

func applyOnboardCluster(a *state.Apply, c *clusterv1.OnboardCluster) (*clusterv1.Empty, error) {
	l, err := LifecycleOf(a.Context(), a.Querier(), c.Cluster)
	switch {
	case err != nil:
		return nil, err
	case l.Released > 0:
		return nil, l.Refusal(c.Cluster)
	case l.Onboarded > 0:
		return &clusterv1.Empty{}, nil
	}
	if err := fleetdb.ScopeExists(a, c.Cluster); err != nil {
		return nil, err
	}
	if _, err := a.Exec(`INSERT INTO cluster_lives (cluster, onboarded_ms, onboarder, released_ms, releaser, reason) VALUES (?,?,?,0,'',?)`,
		c.Cluster, a.Now.UnixMilli(), a.Envelope.GetActor(), c.Reason); err != nil {
		return nil, err
	}
	return &clusterv1.Empty{}, SignalCluster(a, c.Cluster)
}

// Released is as loud as a lowered protection, because a release ends them all.
var Released = events.Type{Name: "cluster.release", Severity: events.High, Security: true,
	Doc: "CSM stopped managing a cluster, and keeps none of its protections."}

func applyReleaseCluster(a *state.Apply, c *clusterv1.ReleaseCluster) (*clusterv1.Empty, error) {
	l, err := LifecycleOf(a.Context(), a.Querier(), c.Cluster)
	if err != nil || l.Released > 0 {
		return &clusterv1.Empty{}, err
	}
	if err := fleetdb.ScopeExists(a, c.Cluster); err != nil {
		return nil, err
	}
	if _, err := a.Exec(`INSERT INTO cluster_lives (cluster, onboarded_ms, onboarder, released_ms, releaser, reason) VALUES (?,0,'',?,?,?)
		ON CONFLICT (cluster) DO UPDATE SET released_ms = excluded.released_ms, releaser = excluded.releaser, reason = excluded.reason`,
		c.Cluster, a.Now.UnixMilli(), a.Envelope.GetActor(), c.Reason); err != nil {
		return nil, err
	}
	if _, err := a.Exec(`UPDATE node_tokens SET revoked = 1, revision = ? WHERE cluster = ?`, a.Index, c.Cluster); err != nil {
		return nil, err
	}

	e := Released.On(c.Cluster)
	e.Reason = c.Reason
	a.Record(e)
	return &clusterv1.Empty{}, SignalCluster(a, c.Cluster)
}

// SignalCluster signals every agent of the cluster that its target changed.
func SignalCluster(a *state.Apply, cluster string) error {
	if _, err := a.Exec(`UPDATE clusters SET changed = ?, updated_ms = ?, revision = ? WHERE name = ?`, a.Index,
		a.Now.UnixMilli(), a.Index, cluster); err != nil {
		return err
	}
	a.Touch(state.Updated, cluster)
	fleetdb.SignalTarget(a, cluster)
	return nil
}

// Lifecycle records when a cluster was onboarded and released, in Unix milliseconds. 0 means never.
type Lifecycle struct {
	Onboarded, Released int64
	Releaser, Reason    string
}

// LifecycleOf returns when a cluster was onboarded and released.
func LifecycleOf(ctx context.Context, q state.Querier, cluster string) (l Lifecycle, err error) {
	_, err = state.Found(q.QueryRowContext(ctx,
		`SELECT onboarded_ms, released_ms, releaser, reason FROM cluster_lives WHERE cluster = ?`, cluster).
		Scan(&l.Onboarded, &l.Released, &l.Releaser, &l.Reason))
	return l, err
}

// Refusal returns the fault for a change of a released cluster.
func (l Lifecycle) Refusal(cluster string) error {
	return fault.New(fault.Refused, "cluster-released", "%s was let go by %s: %s", resource.Short(cluster), l.Releaser, l.Reason).
		Do("nothing on its nodes is changed any more; to manage it again, create a cluster of another name and let its nodes join that")
}
