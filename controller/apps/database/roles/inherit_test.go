package roles

import (
	"slices"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestAMemberKeepsTheLimitsOfAllItsRoles(t *testing.T) {
	t.Parallel()
	r := &Ring{Datacenters: LimitTable{Enforced: true, ByRole: map[string][]string{"both": {"eu", "us"}, "eu": {"eu"}, "us": {"us"}}},
		Networks: LimitTable{Enforced: true, ByRole: map[string][]string{"login": {"office"}}}}
	limits, err := r.CommonLimits([]string{"both", "free", "eu"})
	const want = "ALTER ROLE 'login' WITH ACCESS TO DATACENTERS {'eu'} AND ACCESS FROM ALL CIDRS"
	if got := r.AlterLimits("login", limits); err != nil || got != want || r.AlterLimits("eu", limits) != "" {
		t.Errorf("%q, %v", got, err)
	}
	if _, err := r.CommonLimits([]string{"eu", "us"}); !fault.HasReason(err, "limits-disjoint") {
		t.Errorf("no common data centre: %v", err)
	}
}

func TestWhatALoginCreatedGoesToItsApplicationAndNeverToASharedRole(t *testing.T) {
	t.Parallel()
	whole := applicable("data/k", false)
	r := &Ring{Manager: "csm", Authorizer: true, Resources: map[string]bool{"data/k": true, "data/k/t": true},
		Roles: map[string]Actual{"v1": {MemberOf: []string{"events"}}, "v2": {MemberOf: []string{"events"}}},
		Permissions: map[string]map[string][]string{"csm": {"data": whole}, "events": {"data": {"CREATE"}},
			"v1": {"data/k": whole, "data/k/t": applicable("data/k/t", false)}}}
	check := func(application string, want ...Handover) {
		t.Helper()
		if got := r.Handovers("v1", application, []string{"v1", "v2"}); !slices.Equal(got, want) {
			t.Errorf("%v, want %v", got, want)
		}
	}
	const grant = `GRANT ALTER, AUTHORIZE, CREATE, DROP, MODIFY, SELECT ON KEYSPACE "k" TO `
	check("events", Handover{grant + "'events'", true, false})
	check("another", Handover{grant + "'v2'", true, false})
	r.Permissions["csm"]["data"] = []string{"AUTHORIZE", "SELECT"}
	check("events", Handover{grant + "'events'", false, false})
	r.HasSuperuser = true
	check("events", Handover{grant + "'events'", true, true})
	r.Permissions["events"]["data/k"] = whole
	check("events")
}

func TestALoginLosesWhatItCreatedWithTheRightToCreate(t *testing.T) {
	t.Parallel()
	owned := []string{"ALTER", "AUTHORIZE", "DROP"}
	r := &Ring{Manager: "csm", Authorizer: true, Resources: map[string]bool{"data/k": true, "data/k/t": true},
		Roles: map[string]Actual{"csm": {}, "events": {}, "v1": {Login: true, MemberOf: []string{"events"}}},
		Permissions: map[string]map[string][]string{
			"csm":    {"data": {"AUTHORIZE", "CREATE", "MODIFY", "SELECT"}, "roles/events": owned, "roles/v1": owned},
			"events": {"data/k": {"CREATE", "SELECT"}}, "v1": {"data/k/t": applicable("data/k/t", false)}}}

	for name, p := range map[string]Plan{"revoked": Diff(r, []Role{{Spec: Spec{Name: "events"}}}, nil), "dropped": Diff(r, nil, []string{"events"})} {
		if got, want := p.Statements[0].Text, `REVOKE AUTHORIZE, MODIFY, SELECT ON TABLE "k"."t" FROM 'v1'`; got != want {
			t.Errorf("%s: first statement: got %s, want %s", name, got, want)
		}
		if got, want := p.Losses()[0].Kept, []string{`ALTER, DROP ON TABLE "k"."t"`}; !slices.Equal(got, want) {
			t.Errorf("%s: kept: got %q, want %q", name, got, want)
		}
	}
}
