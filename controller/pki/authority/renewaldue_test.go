package authority

import (
	"testing"
	"time"
)

func TestAnIssuingCAIsReplacedBeforeItCutsLeavesShort(t *testing.T) {
	t.Parallel()
	const day = 24 * time.Hour
	start := time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)
	for name, c := range map[string]struct {
		life, age, until time.Duration // of the issuer, and when a successor would end, all from its beginning
		want             bool
	}{
		"new":                                 {1095 * day, 0, 1095 * day, false},
		"a leaf of 398 days and a month fit":  {1095 * day, 667 * day, 1762 * day, false},
		"they do not":                         {1095 * day, 668 * day, 1763 * day, true},
		"expired":                             {1095 * day, 1100 * day, 2195 * day, true},
		"a short life, before its half":       {200 * day, 100 * day, 1195 * day, false},
		"a short life, after its half":        {200 * day, 101 * day, 1196 * day, true},
		"the root ends with it":               {1095 * day, 1000 * day, 1095 * day, false},
		"the root ends a week later":          {1095 * day, 1000 * day, 1102 * day, false},
		"the root ends half a year after it":  {1095 * day, 1000 * day, 1275 * day, true},
		"expired, and so has the root, or so": {1095 * day, 1100 * day, 1101 * day, false},
	} {
		if got := renewalDue(start, start.Add(c.life), start.Add(c.until), start.Add(c.age)); got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}
