package upgrade

import (
	"slices"
	"testing"
)

func TestControllersWhoseRestartCostsNoVoteGoFirst(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		change func(all []Controller)
		want   string
	}{
		"one does not vote":  {func(all []Controller) { all[2].Voter = false }, "csm3:now csm2:later csm1:later"},
		"one is down":        {func(all []Controller) { all[1].Voter, all[2].Reachable = false, false }, "csm3:now csm2:later csm1:later"},
		"another one leads":  {func(all []Controller) { all[0].Leader, all[1].Leader = false, true }, "csm1:now csm3:later csm2:later"},
		"versions by number": {func(all []Controller) { all[2].Version = "v1.10.0" }, "csm3:done csm2:now csm1:later"},
		"the upgraded one is down": {func(all []Controller) { all[2].Version, all[2].Reachable = "v1.3.0", false },
			"csm3:now csm2:later csm1:later"},
		"the upgraded one does not vote yet": {func(all []Controller) { all[2].Version, all[2].Voter = "v1.3.0", false },
			"csm3:now csm2:later csm1:later"},
	} {
		p := Make(system(func(f *Facts) { c.change(f.Controllers) }))
		if got, want := short(p), p.State+" backup:done "+c.want+" finalize:later"; got != want {
			t.Errorf("%s:\n got %s\nwant %s", name, got, want)
		}
	}
}

func TestFinalizingAlwaysWarnsThatThereIsNoWayBack(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		plan  UpgradePlan
		warns bool
	}{
		{UpgradePlan{State: Ready}, false},
		{UpgradePlan{State: Waiting}, true},
		{UpgradePlan{State: Rolling, Opens: []string{"gateways"}}, true},
		{UpgradePlan{State: Rolling, Copies: []UpgradeCopy{{Table: "certificates"}}}, true},
	} {
		if got := c.plan.Effects(); slices.Contains(got, "the old release cannot be installed any more") != c.warns {
			t.Errorf("%+v: %q", c.plan, got)
		}
	}
}
