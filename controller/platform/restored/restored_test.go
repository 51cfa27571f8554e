package restored

import "testing"

func TestTheIndexOfTheRestoredStateIsKnownForEachRelease(t *testing.T) {
	const want = 1842

	for _, s := range []Status{
		{Source: "backup 20261122t043000z-1842", Index: 1_798_000_000_000},
		{Source: DiskSource("csm-1", want), Index: 1_798_000_000_000},
		{Source: "the state of csm-1", Index: want + 1<<30},
	} {
		if got := s.SourceIndex(); got != want {
			t.Errorf("%s: got index %d, want %d", s.Source, got, want)
		}
	}
}
