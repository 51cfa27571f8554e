package examine

import (
	"fmt"
	"net/netip"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/catalog"
	"github.com/cassandra-security-manager/csm/internal/probe"
)

func TestAdviceNamesRealRulesAndEveryCauseIsShown(t *testing.T) {
	for id, a := range adviceByRule {
		if !slices.ContainsFunc(catalog.BuiltIn()[0].Rules, func(r catalog.Rule) bool { return r.ID == id }) {
			t.Errorf("got advice for %s, want a rule of the catalog", id)
		}

		causes := strings.Fields(a.causes)
		for i, cause := range causes {
			for deeper := range strings.FieldsSeq(adviceByRule[cause].causes) {
				if !slices.Contains(causes[:i], deeper) {
					t.Errorf("%s: got the causes %v, want %s before %s", id, causes, deeper, cause)
				}
			}
		}
	}
}

func TestARemoteNodeCannotNameLocalAddressesAsPeers(t *testing.T) {
	n := &Node{Ports: []Port{{Result: probe.Result{Service: probe.CQL}, ip: netip.MustParseAddr("192.0.2.1")}}}
	for address, want := range map[string]bool{"192.0.2.2": true, "127.0.0.1": false, "0.0.0.0": false, "fe80::1": false} {
		if got := n.mayName(netip.MustParseAddr(address)); got != want {
			t.Errorf("%s: got %t, want %t", address, got, want)
		}
	}
}

func TestUnreachablePrivateAddressesShareOneLine(t *testing.T) {
	var c Cluster
	for i := range 5 {
		n := newNode(Target{fmt.Sprint("10.0.0.", i+1), CQLPort})
		n.obstacles, c.Nodes = []string{whyUnreachable(n.cql, os.ErrDeadlineExceeded)}, append(c.Nodes, n)
	}

	want := "10.0.0.1, 10.0.0.2, 10.0.0.3 and 2 more: port 9042 of this private address is unreachable; run csm inside the cluster's network"
	if got := c.nodeObstacles(); !slices.Equal(got, []string{want}) {
		t.Errorf("got %q, want %q", got, want)
	}
}
