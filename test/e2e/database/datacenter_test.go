//go:build linux && components

package database_test

import (
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/test/harness/ring"
	"github.com/cassandra-security-manager/csm/test/harness/rolering"
)

func TestARevocationWaitsForADataCentreThatIsDown(t *testing.T) {
	h := start(t, ring.Version, rolering.Options{Datacenters: []string{"dc1", "dc2"}, Certificates: true})
	h.apply(readerOnly + "  - {name: shop, login: true, member_of: [shop_reader], identities: [spiffe://example.net/shop]}\n")
	near, far := h.Ring.Nodes[0], h.Ring.Nodes[1]
	session := h.readerAs(near, "spiffe://example.net/shop")

	far.Kill()
	h.contains(h.exits(running, "db", "apply", "-f", h.write("roles.yaml", readerOnly), "--yes", "--timeout", "20s"), "still ending")
	r := h.await("shop", func(r role) bool { return strings.Contains(r.Problem, "dc2") })
	if t.Log(r.Problem); r.State != "ending" {
		t.Fatalf("the role is %s while dc2 is down", r.State)
	}
	h.contains(h.exits(differs, "db", "check"), "access-not-ended", "down or unreachable")

	h.must(far.Start())
	r = h.await("shop", is("ended"))
	if len(r.Proofs) != 2 || r.Proofs[1].Datacenter != "dc2" || r.Proofs[1].EndTime == "" {
		t.Errorf("proofs: %+v", r.Proofs)
	}
	h.isRefused(session)
	certificate, err := h.certificate("spiffe://example.net/shop")
	h.must(err)
	if _, err := client(far, certificate, "", "").CreateSession(); err == nil {
		t.Error("the data centre that was down still lets the role log in")
	}
}
