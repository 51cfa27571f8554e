//go:build linux

package reserve

import (
	"os"
	"testing"
)

const mib = 1 << 20

func TestAStartGetsWhatItLacksAndNoMore(t *testing.T) {
	for name, c := range map[string]struct{ free, held, want int64 }{
		"room enough":      {50 * mib, Size, 0},
		"full":             {0, Size, startBytes},
		"nearly full":      {3 * mib, Size, mib},
		"reserve runs out": {0, mib, mib},
		"no reserve":       {0, 0, 0},
	} {
		if got := toRelease(usage{c.free, 1000 * mib}, c.held); got != c.want {
			t.Errorf("%s: releases %d bytes, want %d", name, got, c.want)
		}
	}
}

func TestTheReserveNeverFillsTheDisk(t *testing.T) {
	for name, c := range map[string]struct {
		disk usage
		held int64
		want bool
	}{
		"room enough":          {usage{500 * mib, 1000 * mib}, 0, true},
		"already full size":    {usage{500 * mib, 1000 * mib}, Size, false},
		"would leave 9 %":      {usage{106 * mib, 1000 * mib}, 0, false},
		"only a part is short": {usage{106 * mib, 1000 * mib}, Size - startBytes, true},
		"just released":        {usage{startBytes, 30 * mib}, Size - startBytes, false},
	} {
		if got := shouldRefill(c.disk, c.held); got != c.want {
			t.Errorf("%s: refill is %v", name, got)
		}
	}
}

func TestASparseCopyDoesNotCountAsReserve(t *testing.T) {
	dir := t.TempDir()
	f, err := os.Create(Path(dir))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if err := f.Truncate(Size); err != nil {
		t.Fatal(err)
	}
	if _, held, err := measure(dir); err != nil || held >= Size {
		t.Errorf("a sparse file holds %d bytes, %v", held, err)
	}
	if err := allocate(f, Size); err != nil {
		t.Fatal(err)
	}
	if _, held, err := measure(dir); err != nil || held != Size {
		t.Errorf("an allocated file holds %d bytes, %v", held, err)
	}
}
