package rotation_test

import (
	"context"
	"crypto/sha256"
	"fmt"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/agents/joining"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/removal"
	"github.com/cassandra-security-manager/csm/controller/ledger/lookup"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// The tests of package commands run whole automatic rotations.
func TestTheUpgradeFindsTheNodesThatWereRemovedOrReplacedBefore(t *testing.T) {
	t.Parallel()
	w := emptyWorld(t, statetest.Released, "", rotation.Rollouts{}, algorithm.P384)
	for i := range 4 {
		m := w.join(fmt.Sprint("n", i+1), i+1)
		w.log.Clock.Advance(time.Hour)
		m.firstInstall()
		w.nodes = append(w.nodes, m)
	}
	joinWith := func(token string, _ joining.Token, err error) {
		w.must(err)
		_, err = w.joining.Join(ctx, joining.JoinSpec{Token: token, Key: sha256.Sum256([]byte(token)), Cluster: "prod",
			Agent: &agentv1.AgentFacts{}, Instance: &agentv1.InstanceFacts{ClusterName: "ring"}})
		w.must(err)
	}

	joinWith(w.joining.CreateToken(ctx, cluster, joining.TokenSpec{Node: "n2", Rejoin: true}, ann))
	joinWith(w.joining.Replace(ctx, w.nodes[2].name, nodenames.Names{}, 0, "lost", ann))
	w.must(w.fleet.Revoke(ctx, w.nodes[3].name, "gone", ann))
	w.log.Upgrade(t)

	var got []string
	w.must(w.log.Store.View(ctx, func(ctx context.Context, q state.Querier) error {
		ends, err := removal.Ends(ctx, q, cluster, w.log.Clock.Now())
		for _, e := range ends {
			got = append(got, resource.Last(e.Node), string(e.Cause))

			leaves, err := lookup.LeavesOfNode(ctx, q, e.Node, w.log.Clock.Now())
			w.must(err)
			if issued := leaves[0].Issued; issued.After(e.Time) {
				t.Errorf("%s: got an end at %s, want one that covers the certificate of %s", e.Node, e.Time, issued)
			}
		}
		return err
	}))
	if want := "[n3 replaced n4 removed]"; fmt.Sprint(got) != want {
		t.Errorf("got the ends %v, want %s", got, want)
	}
}
