package restart

import "testing"

func TestANodeAwaitsItsRetryFromTheFailureUntilTheRetryIsDone(t *testing.T) {
	for name, c := range map[string]struct {
		step   step
		failed *step
		want   bool
	}{
		"a first step":           {step: step{ID: 1, Phase: ready}},
		"it has just failed":     {step: step{ID: 1, Phase: failed}, want: true},
		"it has no new step yet": {failed: &step{ID: 1, Phase: failed}, want: true},
		"the retry is ready":     {step: step{ID: 2, Phase: ready, IsRetry: true}, want: true},
		"the retry is done":      {step: step{ID: 2, Phase: done, IsRetry: true}},
	} {
		var r Runner
		r.Step, r.Failed = c.step, c.failed

		if got := r.awaitsRetry(); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
