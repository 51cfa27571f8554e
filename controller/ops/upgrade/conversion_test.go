package upgrade

import "testing"

func TestOnlyAStateBeforeAFinalized120NeedsAConversion(t *testing.T) {
	unfinalized := UpgradePlan{State: Rolling, Opens: []string{"a feature"}}
	for name, c := range map[string]struct {
		plan           UpgradePlan
		author, target string
		want           bool
	}{
		"1.1":                           {plan: UpgradePlan{State: Ready}, author: "v1.1.0", target: "v1.3.0", want: true},
		"1.1 on its way to 1.2.0":       {plan: UpgradePlan{State: Ready}, author: "v1.1.0", target: "1.2.0"},
		"1.2.0 that waits":              {plan: UpgradePlan{State: Waiting}, author: "3e461f37", target: "dev", want: true},
		"unfinalized, beside a new one": {plan: unfinalized, author: "v1.2.0", target: "v1.3.0", want: true},
		"finalized, beside a new one":   {plan: UpgradePlan{State: Rolling}, author: "v1.2.0", target: "v1.3.0"},
		"a new controller's own plan":   {plan: unfinalized, author: "v1.3.0", target: "v1.3.0"},
	} {
		if got := c.plan.NeedsConversion(c.author, c.target); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
