package upgrade

import "testing"

func TestOnlyAStateBeforeAFinalized120NeedsAConversion(t *testing.T) {
	mixed, feature := []string{"v1.2.0", "v1.3.0"}, []string{"a feature"}
	for name, c := range map[string]struct {
		plan    UpgradePlan
		running []string
		target  string
		want    bool
	}{
		"1.1":                           {plan: UpgradePlan{State: Ready}, running: []string{"v1.1.0"}, target: "v1.3.0", want: true},
		"1.1 on its way to 1.2.0":       {plan: UpgradePlan{State: Ready}, running: []string{"v1.1.0"}, target: "1.2.0"},
		"on its way to 1.2.0's commit":  {plan: UpgradePlan{State: Ready}, running: []string{"9231b420"}, target: "3e461f37"},
		"1.2.0 that waits":              {plan: UpgradePlan{State: Waiting}, running: []string{"dev"}, target: "dev", want: true},
		"unfinalized, beside a new one": {plan: UpgradePlan{State: Rolling, Opens: feature}, running: mixed, target: "v1.3.0", want: true},
		"finalized, beside a new one":   {plan: UpgradePlan{State: Rolling}, running: mixed, target: "v1.3.0"},
		"a new controller's own plan":   {plan: Make(Facts{Phase: Rolling, Opens: feature}), running: mixed, target: "v1.3.0"},
	} {
		if got := c.plan.NeedsConversion(c.running, c.target); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
