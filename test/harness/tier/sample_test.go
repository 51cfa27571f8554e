package tier

import (
	"slices"
	"testing"
)

func TestOnlyTheFullTierRunsMoreThanTheSample(t *testing.T) {
	for value, want := range map[string][]string{"": {"b"}, "1": {"a", "b", "c"}} {
		t.Setenv(Variable, value)

		var ran []string
		cases := Sample(t, "b")
		for _, name := range []string{"a", "b", "c"} {
			cases.Run(name, func(*testing.T) { ran = append(ran, name) })
		}

		if !slices.Equal(ran, want) {
			t.Errorf("%s=%s: got the cases %v, want %v", Variable, value, ran, want)
		}
	}
}
