package upgrade

import "testing"

func TestEarlyReleasesAreNamedByTheirNumbers(t *testing.T) {
	for text, want := range map[string]string{
		"Upgrade csm1 from 0548a253, which leads": "Upgrade csm1 from 0.5, which leads",
		"(3 run 92579f9, 2 run 0e8e2e30)":         "(3 run 0.1, 2 run 0.2)",
		"18a3b28 and 4038dbab0546":                "0.3 and 0.4",
		"from 4859acb8":                           "from 1.0.0",
		"from 9231b420":                           "from 1.1.0",
		"0548a253-dirty":                          "0548a253-dirty",
		"0548a2 and 0548a254 and v1.0.0":          "0548a2 and 0548a254 and v1.0.0",
	} {
		if got := NumberReleases(text); got != want {
			t.Errorf("NumberReleases(%q): got %q, want %q", text, got, want)
		}
	}
}
