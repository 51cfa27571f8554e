//go:build components

package commands_test

import (
	"context"
	"encoding/json"
	"testing"
	"time"
)

func TestAHandOverNeedsASuperuserThatStays(t *testing.T) {
	t.Parallel()
	u, _ := withDatabase(t)
	const release = "cluster release prod --reason moved --out ~/prod.json --dry-run "

	u.prints(3, release+"--passwords ~/missing.json", "does not exist", "--keep-roles")
	u.prints(3, release+"--superuser csm_superuser --password-file "+u.file("password", "secret\r\n"), "ends with the hand-over")
	u.prints(0, release+"--keep-roles", "CSM's own roles stay on the ring: csm_superuser, csm_agents, csm")
	u.prints(0, "db status", "ready")
}

func TestAHandOverLeavesTheApplicationsTheirLoginsAndCSMNone(t *testing.T) {
	t.Parallel()
	u, ring := withDatabase(t)
	u.prints(0, "db grant --app orders --keyspace shop")
	u.prints(0, "bundle create orders --out ~/orders.zip")
	u.prints(0, "bundle renew orders-prod --leaked --out ~/next.zip --reason leaked --yes")

	const release = "cluster release prod --reason moved --out ~/prod.json --keep-certificates --keep-roles"
	u.prints(3, release+" --dry-run", "csm bundle revoke orders-prod --version 1")
	u.prints(0, "bundle revoke orders-prod --version 1 --reason leaked --yes")
	u.confirms(release)

	var h struct{ Bundles []struct{ Role string } }
	u.must(json.Unmarshal(u.read(u.path("prod.json")), &h))
	if len(h.Bundles) != 1 || !ring.has(h.Bundles[0].Role) || !ring.has("alice") {
		t.Errorf("got the bundles %+v, want one whose role stays, beside alice", h.Bundles)
	}

	u.prints(4, "bundle revoke orders-prod --reason late --yes")
	u.prints(3, "bundle create orders --out ~/later.zip", "let go")
	u.prints(3, "db connect", "let go")
	u.prints(4, "db status", "new owner")

	u.confirms(release)
	h.Bundles = nil
	u.must(json.Unmarshal(u.read(u.path("prod.json")), &h))
	if len(h.Bundles) != 1 {
		t.Errorf("a second run left the bundles %+v, want the one of the first", h.Bundles)
	}
}

func TestAReleaseThroughRESTGivesNoMoreAccess(t *testing.T) {
	t.Parallel()
	u, _ := withDatabase(t)
	u.prints(3, `api POST /v1/tenants/default/clusters/prod:handOver -d {}`, "csm cluster release prod")
	const release, why = "tenants/default/clusters/prod:release", `{"reason":"moved"}`
	u.prints(0, "api POST /v1/"+release+" -d "+why+" --plan "+u.planOf(release, why).Hash)

	u.prints(3, "db grant --role support --keyspace shop", "let go")
	u.confirms("cluster release prod --reason moved --out ~/prod.json --keep-roles")
	u.prints(4, "db status")
}

func TestALeavingClusterGivesItsBundlesALongLife(t *testing.T) {
	t.Parallel()
	u, _ := withDatabase(t)
	u.prints(0, "db grant --app orders --keyspace shop")
	u.prints(0, "bundle create orders --ttl 30d --out ~/orders.zip", "in 29d")
	u.prints(0, "cluster release prod --reason moved --out ~/prod.json --keep-roles --dry-run", "orders-prod-last.zip")

	u.prints(0, "api POST /v1/tenants/default/clusters/prod:prepareRelease")
	u.prints(0, "bundle renew orders-prod --out ~/next.zip", "in 397d")
	u.prints(0, "db grant --app carts --keyspace shop")
	u.prints(0, "bundle create carts --ttl 30d --out ~/carts.zip", "in 29d")
}

func TestAReleaseWaitsForTheLastCertificatesOfTheNodes(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.w.Join(u.w.Cluster("prod"), "n1").Install()
	release := "cluster release prod --reason moved --out ~/prod.json"
	u.confirms("cluster freeze prod --reason audit")
	u.prints(3, release+" --dry-run", "is frozen")
	u.confirms("cluster unfreeze prod --reason done")
	release += " --plan " + u.find(`--plan (\w+)`, u.run(u.words(release+" --dry-run")...).err)

	ctx, interrupt := context.WithCancel(t.Context())
	ended := make(chan result, 1)
	go func() { ended <- u.runIn(ctx, u.words(release)...) }()
	u.awaits("rollout list -c prod", "running")
	interrupt()
	u.wantText((<-ended).err, "CSM still manages the cluster")

	u.prints(0, release+" --keep-certificates", "the agent of prod/n1 has not confirmed the release")
}

func TestAHostRenewsItsBundleOnceBeforeARelease(t *testing.T) {
	t.Parallel()
	u, _ := withDatabase(t)
	u.prints(0, "db grant --app orders --keyspace shop")
	u.prints(0, "bundle create orders --ttl 30d --out ~/orders.zip")
	const refresh = "app refresh ~/orders.zip --exec true --once"
	u.omits(refresh, "replaced the files")

	u.w.Pass(time.Second)
	u.prints(0, "api POST /v1/tenants/default/clusters/prod:prepareRelease")
	u.prints(0, refresh, "replaced the files")
	u.prints(0, "bundle get orders-prod", "in 397d")
	u.prints(0, refresh+" --dry-run", "would_renew=false")
}
