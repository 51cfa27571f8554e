package securing

import (
	"cmp"
	"context"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/hostnames"
	"github.com/cassandra-security-manager/csm/controller/fleet/protection"
	"github.com/cassandra-security-manager/csm/controller/platform/health/older"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// SecuredSettings is what the nodes' cassandra.yaml must contain in a secured cluster.
type SecuredSettings struct {
	InForce bool           `json:"inForce" doc:"if false, a node must get them only through the passes of a migration"`
	Nodes   []NodeSettings `json:"nodes"`

	NeedsPasses bool `json:"needsPasses,omitempty" doc:"no node is known to have the internode settings any more; one restart with them could split the ring"`
}

// NodeSettings are all keys in which a secured node's security settings differ from Apache's file.
type NodeSettings struct {
	Node string                 `json:"node"`
	Keys []nodeconfig.KeyChange `json:"keys"`
}

// SecuredSettings returns the required settings. Before and during securing, it returns those after the last pass.
func (m Migrations) SecuredSettings(ctx context.Context, cluster string) (SecuredSettings, error) {
	d, err := m.readDraft(ctx, Spec{Cluster: cluster, Goal: Secure})
	if err != nil {
		return SecuredSettings{}, err
	}

	isUnderWay := d.isLive() && d.Secure != nil && !d.Back && !d.Secure.Finishing
	out := SecuredSettings{InForce: len(d.required) > 0 && !isUnderWay, Nodes: []NodeSettings{}}
	out.NeedsPasses = out.InForce && d.needsPasses()

	// The operator's own audit log keeps its categories.
	hasOurAuditLog := slices.ContainsFunc(append(d.history, d.run), func(x *run) bool { return x.Secure != nil && x.Secure.runs(StageAudit) })
	target := d.run
	if !isUnderWay {
		target = &run{Spec: d.Spec, Secure: &securing{StoragePort: d.storagePort()}}
	}

	err = m.Store.View(ctx, func(ctx context.Context, q state.Querier) error {
		for i := range d.nodes {
			n := &d.nodes[i]
			want := cmp.Or(runningSettings(n), fileSettings(n), new(nodeconfig.Shipped())).Raised(d.requiredOf(n.Node), d.facts.model)
			if !out.InForce {
				want = target.withStages(want, cmp.Or(d.member(n.Node), &member{}), nodeconfig.Require)
			}

			stores, err := protection.ReadStores(ctx, q, n.Node)
			if err != nil {
				return err
			}
			keys := protection.AllKeys(d.inheritAuthReads(n.Node, want), pathsOf(n).StoreFolder, stores, hasOurAuditLog)
			out.Nodes = append(out.Nodes, NodeSettings{n.Node, d.withDailyFiles(n, changesOn(n, keys))})
		}
		return nil
	})
	return out, err
}

// withDailyFiles adds the key that an agent writes when it turns the audit log on. A template without it would shorten the retention.
func (d *draft) withDailyFiles(n *storeupdate.NodeStatus, keys []nodeconfig.KeyChange) []nodeconfig.KeyChange {
	last := slices.IndexFunc(keys, func(k nodeconfig.KeyChange) bool {
		return k.Section == nodeconfig.AuditSection && k.Key == "included_categories" // only a log that CSM turns on has it
	})
	if last < 0 || d.hasOwnRetention(n) {
		return keys
	}
	return slices.Insert(keys, last+1, nodeconfig.DailyAuditFiles)
}

// hasOwnRetention reports whether a node's audit log has another retention than the one that CSM gives.
func (d *draft) hasOwnRetention(n *storeupdate.NodeStatus) bool {
	if reported := n.Migration.GetDoors(); reported != nil && reported.OwnAuditRetention != nil {
		return *reported.OwnAuditRetention
	}

	at := slices.IndexFunc(d.reported, func(x hostnames.Host) bool { return x.Name == n.Node })
	return at >= 0 && slices.ContainsFunc(d.reported[at].Instance.Findings, func(f *agentv1.Finding) bool {
		return f.Code == "audit-retention" && !older.KeepsDailyAuditFiles(f.Message)
	})
}
