package rotation_test

import (
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/rotation"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/algorithm"
)

// The tests of package commands run whole rotations of a peer CA.
func TestAPeerCAIsReplacedOnlyWhenAllControllersKnowHow(t *testing.T) {
	t.Parallel()
	w := emptyWorld(t, statetest.Released, "", rotation.Rollouts{}, algorithm.P384)
	w.grow(2)

	_, err := w.rotations.Plan(ctx, rotation.Wanted{Cluster: cluster, Peers: true})
	wantReason(t, err, "not-upgraded")
	wantReason(t, w.raw(&clusterv1.StartRotation{Cluster: cluster, Peers: true, Reason: "raw"}), "not-upgraded")

	w.log.Upgrade(t)
	_, err = w.rotations.Plan(ctx, rotation.Wanted{Cluster: cluster, Peers: true})
	w.must(err)
}
