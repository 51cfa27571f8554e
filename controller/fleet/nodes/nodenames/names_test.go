package nodenames_test

import (
	"context"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestNamesHaveOneForm(t *testing.T) {
	got, err := nodenames.Names{DNS: []string{"N2.Example", "n1.example", "n2.example"}, IPs: []string{"2001:DB8:0::1"}}.Normalise()
	if err != nil {
		t.Fatal(err)
	}

	want := nodenames.Names{DNS: []string{"n1.example", "n2.example"}, IPs: []string{"2001:db8::1"}}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("names (-want +got):\n%s", diff)
	}
}

func TestOnlyTheStoresThatClientsSeeGetSharedNames(t *testing.T) {
	fleet := newFleet(t)
	for store, want := range map[string][]string{"node": {"cql.gateway.example", "n1.db.example"}, "internode": {"n1.db.example"}} {
		got, err := state.Read(t.Context(), fleet, func(ctx context.Context, q state.Querier) (nodenames.Names, error) {
			return nodenames.Names{DNS: []string{"n1.db.example"}}.WithShared(ctx, q, prod, store)
		})
		if err != nil {
			t.Fatal(err)
		}
		if !slices.Equal(got.DNS, want) {
			t.Errorf("store %s: got %v, want %v", store, got.DNS, want)
		}
	}
}

func TestAMalformedRuleIsRefused(t *testing.T) {
	for _, rule := range []nodenames.Rule{{DNS: []string{""}}, {DNS: []string{"n[12].example"}}, {Networks: []string{"10.0.0.1"}},
		{FirstNodes: nodenames.EnoughPeers + 1}} {
		if _, err := rule.Normalise(); !fault.HasReason(err, "bad-rule") {
			t.Errorf("%+v: got %v, want bad-rule", rule, err)
		}
	}
}
