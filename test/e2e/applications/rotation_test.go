//go:build linux && components

package applications_test

import (
	"regexp"
	"testing"

	"github.com/cassandra-security-manager/csm/test/harness/ring"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

var planHash = regexp.MustCompile(`plan:? +([0-9a-f]{16,})`)

func TestARootRotationWaitsForALiveBundle(t *testing.T) {
	tier.Full(t)
	r := prepare(t, ring.Release{Version: ring.Version}, true)
	r.follow(r.alice, "Create a bundle")
	old := r.connect("orders.zip")
	r.admin.Run(t, "csm ca create next --region eu")

	const rotation = " -c prod --to next"
	plan := r.await("csm rotation plan"+rotation, "live bundles: 1; versions that would break: 1")
	t.Log(plan)
	// The agent has no login here, so it cannot list the clients that have no bundle.
	r.prints(r.admin, "csm rotation start --bake 0s --reason test --except unseen --plan "+planHash.FindStringSubmatch(plan)[1]+rotation, 0)

	t.Log(r.await("csm rotation explain -c prod", "version 1 of the bundle orders-prod"))
	r.await("csm status -o wide", "was made before the cluster prod got its present CA")
	r.connect("orders.zip") // the gateway and the node still serve what the old file trusts

	r.prints(r.alice, "csm bundle renew orders-prod --out next.zip", 0)
	renewed := r.connect("next.zip")
	r.must(old.Read(t.Context()))
	r.prints(r.alice, "csm bundle revoke orders-prod --version 1 --yes --wait", 0)

	// The gateway and the controller get certificates of the new CA by themselves.
	r.await("csm rotation explain -c prod | tee why; grep -q by-hand why && ! grep -qF -e 'would break' -e '[clients]' why && echo all clear", "all clear")
	r.connect("next.zip")
	plan = r.await("csm rotation retire -c prod --reason test --dry-run", "plan")
	r.prints(r.admin, "csm rotation retire -c prod --reason test --plan "+planHash.FindStringSubmatch(plan)[1], 0)
	r.await("csm rotation list -c prod", "done")

	r.must(renewed.Read(t.Context()))
	r.connect("next.zip")
	r.ended(old, "orders.zip")
}
