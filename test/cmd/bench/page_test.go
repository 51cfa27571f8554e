//go:build linux

package main

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func readPage(t *testing.T) string {
	text, err := os.ReadFile("../../../docs/bench.md")
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestThePageIsShortAndEachRowHasAPartAndABuild(t *testing.T) {
	page := readPage(t)
	if words := len(strings.Fields(page)); words >= 2700 {
		t.Errorf("the page has %d words", words)
	}
	for part := range published {
		if !slices.Contains((&bench{}).partNames(), part) {
			t.Errorf("there is no part %s", part)
		}
	}

	const unmeasured = "no figure"
	for _, line := range regexp.MustCompile(`(?m)^\| .*\d.*$`).FindAllString(page, -1) {
		if !regexp.MustCompile("\\| `[0-9a-f]{8}` \\|$").MatchString(line) {
			t.Errorf("this row names no build: %s", line)
		}
	}

	for _, rows := range published {
		for _, r := range rows {
			var err error
			if page, err = setRow(page, r.label, unmeasured); err != nil {
				t.Fatal(err)
			}
		}
	}
	for _, line := range regexp.MustCompile(`(?m)^\| .*\d.*$`).FindAllString(page, -1) {
		if !strings.HasSuffix(line, "| "+unmeasured+" |") {
			t.Errorf("no part measures %s", line)
		}
	}
}

func TestARunReplacesOnlyItsOwnRows(t *testing.T) {
	const kept = "Method.\n| Rate of others | 1/s | `first` |\n"
	got, err := fillPage(kept+"| Rate | old |\n| Time | old |\n", "next", []row{{"Rate", "a"}, {"Time", "b"}}, []figure{
		{Name: "unpublished", Value: 1},
		{Name: "a", Value: 12345.6, Unit: "1/s", Peer: "HAProxy", PeerValue: num(99)},
		{Name: "b", Value: 0.12345, Unit: "s"},
	})
	want := kept + "| Rate | 12346/s (HAProxy: 99) | `next` |\n| Time | 0.123 s | `next` |\n"
	if err != nil || got != want {
		t.Errorf("got %v:\n%s", err, got)
	}
}

func TestARenamedFigureOrRowIsAnError(t *testing.T) {
	for _, r := range []row{{"Rate", "renamed"}, {"Renamed", "a"}} {
		if _, err := fillPage("\n| Rate | old |\n", "next", []row{r}, []figure{{Name: "a"}}); err == nil {
			t.Errorf("%v was accepted", r)
		}
	}
}

func TestAShareWithFailuresIsNotShownAsComplete(t *testing.T) {
	for value, want := range map[float64]string{99.99221: "99.992 %", 99.99999: "99.999 %", 100: "100 %", 38.21: "38.2 %"} {
		if got := valueCell(figure{Value: value, Unit: "%"}); got != want {
			t.Errorf("%v: got %s, want %s", value, got, want)
		}
	}

	if got, want := valueCell(figure{Value: 99.995, Unit: "kB"}), "100 kB"; got != want {
		t.Errorf("a size: got %s, want %s", got, want)
	}
}

func TestWhichRunsWriteTheirRows(t *testing.T) {
	failure := errors.New("a later step failed")
	freeze := figure{Name: published["fleet"][0].figure, Value: 1234, Unit: "s"}
	restart := figure{Name: published["fleet"][1].figure, Value: 5678, Unit: "s"}

	for _, c := range []struct {
		name    string
		bench   bench
		figures []figure
		err     error
		want    bool
	}{
		{name: "a whole run", figures: []figure{freeze, restart}, want: true},
		{name: "a failure after the last row", figures: []figure{freeze, restart}, err: failure, want: true},
		{name: "a failure before the last row", figures: []figure{freeze}, err: failure},
		{name: "another size of the fleet", bench: bench{agents: 100}, figures: []figure{freeze, restart}},
	} {
		t.Run(c.name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "bench.md")
			if err := os.WriteFile(path, []byte(readPage(t)), 0o600); err != nil {
				t.Fatal(err)
			}

			run := func(context.Context) error {
				c.bench.figures = c.figures
				return c.err
			}
			if err := c.bench.measure(t.Context(), part{"fleet", run}, path); !errors.Is(err, c.err) {
				t.Errorf("error: got %v, want %v", err, c.err)
			}

			page, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			if got := strings.Contains(string(page), "| 1234 s |"); got != c.want {
				t.Errorf("row written: got %t, want %t", got, c.want)
			}
		})
	}
}
