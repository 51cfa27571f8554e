package manual

import (
	"slices"
	"testing"
)

func TestATranscriptKeepsItsChoiceOfLines(t *testing.T) {
	const output = "plan 9f3c\nn1 restarts\nproved 2s ago\nrun this: csm x\n"
	const page = "$ prose\n```console\n$ old\nplan 0a1b\n…\nproved now\nrun this: …\n$ new\n```\n"
	const want = "$ prose\n```console\n$ old\nplan 9f3c\n…\nproved 2s ago\nrun this: …\n$ new\n" + output + "```\n"

	got := Page(page).Replay(func(e Exchange) []string {
		lines, err := e.Excerpt(output)
		if err != nil {
			t.Error(err)
		}
		return lines
	})
	if got != want {
		t.Errorf("got %q, want %q", got, want)
	}

	for _, shown := range [][]string{{"n1 failed"}, {"proved now", "n1 restarts"}} {
		if _, err := (Exchange{Shown: shown}).Excerpt(output); err == nil {
			t.Errorf("%q: got no error, want one", shown)
		}
	}
}

func TestAnExcerptHasNothingOfAnEarlierRun(t *testing.T) {
	const output = "at 12:07 r9 began, and more\nleft out\nfirst\n\nlast\n"

	got, err := Exchange{Shown: []string{"…", "at 09:30 r4 began, …", "first", "…", "last", "…"}}.Excerpt(output)
	if want := []string{"at 12:07 r9 began, …", "…", "first", "", "last"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q and error %v, want %q", got, err, want)
	}

	got, _ = Exchange{Shown: []string{"gone"}}.Excerpt("new\n")
	if want := []string{"new"}; !slices.Equal(got, want) {
		t.Errorf("after a mismatch: got %q, want %q", got, want)
	}
}
