package examine

import (
	"fmt"
	"net/netip"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/catalog"
	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
)

func builtInRule(id string) *catalog.Rule {
	rules := catalog.BuiltIn()[0].Rules
	return &rules[slices.IndexFunc(rules, func(r catalog.Rule) bool { return r.ID == id })]
}

func TestEveryCauseIsShown(t *testing.T) {
	for _, r := range catalog.BuiltIn()[0].Rules {
		if r.Examine == nil {
			continue
		}

		causes := r.Examine.Follows
		for i, cause := range causes {
			for _, deeper := range builtInRule(cause).Examine.Follows {
				if !slices.Contains(causes[:i], deeper) {
					t.Errorf("%s: got the causes %v, want %s before %s", r.ID, causes, deeper, cause)
				}
			}
		}
	}
}

func TestNoRuleOfTheBaselineIsLeftOutByMistake(t *testing.T) {
	needsCSM := strings.Fields("ring-renewed authority-not-expiring certificate-key-age key-age node-restarted node-tls-settings node-private-ca")
	for _, control := range catalog.BuiltIn()[0].Controls {
		for _, id := range control.Rules {
			if got, want := builtInRule(id).Examine != nil, !slices.Contains(needsCSM, id); got != want {
				t.Errorf("%s has the key examine: got %t, want %t", id, got, want)
			}
		}
	}
}

func TestTheOtherAddressesOfANameAreUnknownUnlessTheyWereExamined(t *testing.T) {
	first, second := netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("192.0.2.2")
	c := Cluster{Nodes: []*Node{{Ports: []Port{{Result: probe.Result{Service: probe.CQL}, ip: first}}}}}

	if got, want := c.unexamined([]netip.Addr{first, second}), []string{second.String()}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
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
