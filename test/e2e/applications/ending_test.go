//go:build linux && components

package applications_test

import (
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/test/harness/manual"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// TestAccessEndsWithAPersonAFileAndAnApplication rehearses the runbooks person-leaves and file-leaked.
func TestAccessEndsWithAPersonAFileAndAnApplication(t *testing.T) {
	tier.Full(t)
	r := prepare(t, ring.Release{Version: ring.Version}, false)
	leaves, leaked := manual.Read(t, "runbooks/person-leaves.md").Blocks("sh"), manual.Read(t, "runbooks/file-leaked.md").Blocks("sh")
	const refreshCopy = "csm app refresh copy.zip --once --force --exec true"

	r.prints(r.alice, "csm bundle create orders -c prod --out orders.zip && cp orders.zip copy.zip", 0)
	first := r.connect("orders.zip")
	r.prints(r.admin, leaves[0].Text, 0, "has seen: version 1 of the bundle orders-prod", "csm bundle renew orders-prod --leaked")
	r.prints(r.alice, "csm bundle list", 7)
	r.prints(r.admin, refreshCopy, 0, "renewed=true")
	copied := r.connect("copy.zip")

	r.prints(r.admin, "csm bundle revoke orders-prod --dry-run", 0, "open connections from 127.", "--leaked")
	r.prints(r.admin, leaked[0].Text, 0, "leaked; active")
	r.prints(r.admin, refreshCopy, 3, "was replaced")
	r.must(first.Read(t.Context()))
	second := r.connect("orders.zip")
	r.prints(r.admin, leaked[1].Text, 0)
	r.ended(copied, "copy.zip")
	r.must(second.Read(t.Context()))
	r.prints(r.admin, leaked[2].Text, 0, "proved on every node")
	if out := r.prints(r.admin, leaves[1].Text, 0); strings.Contains(out, "has seen") {
		t.Error("the person still knows a secret")
	}

	r.prints(r.admin, "csm app delete orders --dry-run", 0, "ends the role orders, the bundle orders-prod", "open connection")
	r.prints(r.admin, "csm app delete orders --yes", 0)
	r.await("csm bundle list", "revoked")
	r.ended(second, "orders.zip")
	r.await("csm db roles orders -c prod", "ended")
	r.prints(r.admin, "csm db roles support -c prod", 0, "active")
}
