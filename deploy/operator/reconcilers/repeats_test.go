package reconcilers

import (
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/types"
)

func TestACertificateCannotRenewInALoop(t *testing.T) {
	const day = 24 * time.Hour
	for name, c := range map[string]struct {
		lifetime, every time.Duration
		want            int
	}{
		"due at once":        {90 * day, time.Minute, 2 * maxRepeats},
		"short, and on time": {time.Hour, 40 * time.Minute, 72},
	} {
		var limit repeats
		got, start := 0, time.Unix(0, 0)
		for now := start; now.Sub(start) < 2*day; now = now.Add(c.every) {
			var r certificateRequest
			r.UID, r.Annotations = types.UID(now.String()), map[string]string{certificateAnnotation: "orders"}
			if limit.check(&r, now) == nil {
				got++
				limit.record(&r, now, now.Add(c.lifetime))
			}
		}

		if got != c.want {
			t.Errorf("%s: got %d certificates in two days, want %d", name, got, c.want)
		}
	}
}
