package erasure

import "testing"

func TestTheNextStep(t *testing.T) {
	const large, plenty = maxLiveRewrite + 1, 1 << 40
	for name, c := range map[string]struct {
		facts facts
		want  step
	}{
		"a new system":          {facts{}, done},
		"hashes are unsealed":   {facts{isNeeded: true, rewritten: 5, free: plenty}, awaitSealing},
		"a small state":         {facts{isNeeded: true, through: 9, size: 1, free: plenty, isRunning: true}, rewriteState},
		"a large state":         {facts{isNeeded: true, through: 9, size: large, free: plenty, isRunning: true}, awaitRestart},
		"a large one at start":  {facts{isNeeded: true, through: 9, size: large, free: plenty}, rewriteState},
		"a full disk":           {facts{isNeeded: true, through: 9, size: 10, free: 29}, awaitSpace},
		"a late unsealed hash":  {facts{isNeeded: true, through: 9, rewritten: 8, free: plenty}, rewriteState},
		"only the log is left":  {facts{isNeeded: true, through: 9, rewritten: 9, hasHistory: true, free: plenty}, dropHistory},
		"an old folder is left": {facts{isNeeded: true, through: 9, rewritten: 9, aside: []string{"aside-1"}}, awaitDeletion},
		"erased on a full disk": {facts{isNeeded: true, through: 9, rewritten: 9, size: 10}, done},
	} {
		if got := c.facts.next(); got != c.want {
			t.Errorf("%s: got step %d, want %d", name, got, c.want)
		}
	}
}
