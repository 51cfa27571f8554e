package ledger_test

import (
	"testing"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// These certificates are in no index of names, so only the search of recent rows can find them.
func TestACommonNameIsFoundAmongTheNewestRowsInAnyCase(t *testing.T) {
	f := newArchiveFixture(t)
	var orders []string
	for _, host := range []string{"orders", "orders", "billing", "orders"} {
		if c := f.issue(host, day, func(c *clusterv1.RecordCertificate) { c.Names = nil }); host == "orders" {
			orders = append(orders, c.Name)
		}
	}
	found, _, err := f.ledger.List(t.Context(), ledger.Filter{Text: "ERS.example"}, ledger.Page{Size: 2})
	if err != nil || len(found) != 2 || found[0].Name != orders[2] || found[1].Name != orders[1] {
		t.Errorf("found %d certificates, %v", len(found), err)
	}
}
