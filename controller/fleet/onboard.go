package fleet

import (
	"context"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Onboard lets CSM add our anchors to the cluster's foreign stores, one node at a time (trust first). Their leaves and
// their existing anchors stay in place.
func (f *Fleet) Onboard(ctx context.Context, cluster, reason, actor string) error {
	if reason == "" {
		return fault.NoReason()
	}
	_, err := f.propose(ctx, cluster, actor, reason, &clusterv1.OnboardCluster{Cluster: cluster, Reason: reason})
	return err
}

// Release stops managing a cluster: its agents make no more changes, its nodes get no certificates, and no node can
// join. This is final for the cluster name.
func (f *Fleet) Release(ctx context.Context, cluster, reason, actor string) error {
	if reason == "" {
		return fault.NoReason()
	}
	_, err := f.propose(ctx, cluster, actor, reason, &clusterv1.ReleaseCluster{Cluster: cluster, Reason: reason})
	return err
}

// trustFirst refuses changes to a store that holds another CA's leaf, with two exceptions. Our anchors may be added
// after an operator has onboarded the cluster, and a rotation may take over the leaf. It is pure.
func trustFirst(n nodeRow, s storeRow, l life, kind agentv1.MoveKind) error {
	takeOver := kind == agentv1.MoveKind_MOVE_KIND_TAKE_OVER
	switch {
	case takeOver && (!s.theirs() || s.move != kind || s.installed == 0 || s.installed >= s.generation):
		return fault.New(fault.Refused, "no-takeover", "nobody has asked to take over the certificate of store %s of %s", s.store, resource.Short(n.name)).Do("it is a rotation: `csm rotation plan`")
	case kind == agentv1.MoveKind_MOVE_KIND_GIVE_BACK && !s.goesBack():
		return fault.New(fault.Refused, "nothing-kept", "no certificate of another CA is to come back to store %s of %s", s.store, resource.Short(n.name)).Do("it is the way back of a take-over: `csm rotation rollback`")
	case !s.theirs() || l.onboarded == 0 && s.state != agentv1.InstallState_INSTALL_STATE_FOREIGN:
		return nil
	case l.onboarded == 0:
		return fault.New(fault.Refused, "store-foreign", "the files of store %s of %s were not written by CSM", s.store, resource.Short(n.name)).
			Do("`csm cluster onboard %s` adds our CA beside theirs; for a node that has never run, move the files away", resource.Short(n.cluster))
	case !trustAlone(kind) && !takeOver:
		return fault.New(fault.Refused, "leaf-theirs", "store %s of %s holds the certificate of another CA: only trust may change", s.store, resource.Short(n.name)).
			Do("taking over its certificate is a rotation")
	}
	return nil
}

// theirs reports whether the installed leaf belongs to another CA: the files were reported as foreign, or they hold a
// leaf and CSM never issued one. A leaf that CSM issued is always ours, even if an agent that lost its state folder
// reports it as foreign.
func (s storeRow) theirs() bool {
	return !s.given && (s.state == agentv1.InstallState_INSTALL_STATE_FOREIGN ||
		len(s.leaf) > 0 && len(s.wanted) == 0 && (s.installed > 0 || s.state == agentv1.InstallState_INSTALL_STATE_FAILED))
}

func applyOnboardCluster(a *state.Apply, c *clusterv1.OnboardCluster) (*clusterv1.Empty, error) {
	l, err := lifeOf(a.Context(), a.Querier(), c.Cluster)
	switch {
	case err != nil:
		return nil, err
	case l.released > 0:
		return nil, l.refusal(c.Cluster)
	case l.onboarded > 0:
		return &clusterv1.Empty{}, nil
	}
	if err := scopeExists(a, c.Cluster); err != nil {
		return nil, err
	}
	if _, err := a.Exec(`INSERT INTO cluster_lives (cluster, onboarded_ms, onboarder, released_ms, releaser, reason) VALUES (?,?,?,0,'',?)`,
		c.Cluster, a.Now.UnixMilli(), a.Envelope.GetActor(), c.Reason); err != nil {
		return nil, err
	}
	return &clusterv1.Empty{}, clusterMoved(a, c.Cluster)
}

func applyReleaseCluster(a *state.Apply, c *clusterv1.ReleaseCluster) (*clusterv1.Empty, error) {
	l, err := lifeOf(a.Context(), a.Querier(), c.Cluster)
	if err != nil || l.released > 0 {
		return &clusterv1.Empty{}, err
	}
	if err := scopeExists(a, c.Cluster); err != nil {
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
	return &clusterv1.Empty{}, clusterMoved(a, c.Cluster)
}

// clusterMoved signals every agent of the cluster that its target changed.
func clusterMoved(a *state.Apply, cluster string) error {
	if _, err := a.Exec(`UPDATE clusters SET changed = ?, updated_ms = ?, revision = ? WHERE name = ?`, a.Index, a.Now.UnixMilli(), a.Index, cluster); err != nil {
		return err
	}
	a.Touch(state.Updated, cluster)
	signalTarget(a, cluster)
	return nil
}

// life records when a cluster was onboarded and released, in Unix milliseconds. 0 means never.
type life struct {
	onboarded, released int64
	releaser, reason    string
}

func lifeOf(ctx context.Context, q state.Querier, cluster string) (l life, err error) {
	_, err = state.Found(q.QueryRowContext(ctx, `SELECT onboarded_ms, released_ms, releaser, reason FROM cluster_lives WHERE cluster = ?`, cluster).Scan(&l.onboarded, &l.released, &l.releaser, &l.reason))
	return l, err
}

func (l life) refusal(cluster string) error {
	return fault.New(fault.Refused, "cluster-released", "%s was let go by %s: %s", resource.Short(cluster), l.releaser, l.reason).
		Do("nothing on its nodes is changed any more; to manage it again, create a cluster of another name and let its nodes join that")
}

// live fills in Onboarded and Released.
func (c *Cluster) live(ctx context.Context, q state.Querier) error {
	l, err := lifeOf(ctx, q, c.Name)
	if err != nil {
		return err
	}
	c.Onboarded = state.Time(l.onboarded)
	if l.released > 0 {
		c.Released = &Release{Actor: l.releaser, Reason: l.reason, Time: state.Time(l.released)}
	}
	return nil
}
