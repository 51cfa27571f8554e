//go:build linux

package main

import (
	"os"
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

func TestThePageIsShortAndAnotherBuildKeepsNoneOfItsFigures(t *testing.T) {
	page := readPage(t)
	if words := len(strings.Fields(page)); words >= 2500 {
		t.Errorf("the page has %d words", words)
	}
	for part := range published {
		if !slices.Contains((&bench{}).partNames(), part) {
			t.Errorf("there is no part %s", part)
		}
	}

	page, err := moveToBuild(page, "another")
	if err != nil {
		t.Fatal(err)
	}
	if got := pageBuild.FindStringSubmatch(page)[1]; got != "another" {
		t.Errorf("build: got %q, want another", got)
	}
	for _, line := range regexp.MustCompile(`(?m)^\| .*\d.*$`).FindAllString(page, -1) {
		if !strings.HasSuffix(line, "| "+notMeasured+" |") {
			t.Errorf("no part measures %s", line)
		}
	}
}

func TestTheSameBuildKeepsItsFigures(t *testing.T) {
	page := readPage(t)

	got, err := moveToBuild(page, pageBuild.FindStringSubmatch(page)[1])
	if err != nil || got != page {
		t.Errorf("got %v and this page, want it unchanged:\n%s", err, got)
	}
}

func TestARunReplacesOnlyItsOwnRows(t *testing.T) {
	const kept = "Method.\n| Rate of others | 1/s |\n"
	got, err := fillPage(kept+"| Rate | old |\n| Time | old |\n", []row{{"Rate", "a"}, {"Time", "b"}}, []figure{
		{Name: "unpublished", Value: 1},
		{Name: "a", Value: 12345.6, Unit: "1/s", Peer: "HAProxy", PeerValue: num(99)},
		{Name: "b", Value: 0.12345, Unit: "s"},
	})
	want := kept + "| Rate | 12346/s (HAProxy: 99) |\n| Time | 0.123 s |\n"
	if err != nil || got != want {
		t.Errorf("got %v:\n%s", err, got)
	}
}

func TestARenamedFigureOrRowIsAnError(t *testing.T) {
	for _, r := range []row{{"Rate", "renamed"}, {"Renamed", "a"}} {
		if _, err := fillPage("\n| Rate | old |\n", []row{r}, []figure{{Name: "a"}}); err == nil {
			t.Errorf("%v was accepted", r)
		}
	}
}

func TestAShareWithFailuresIsNotShownAsComplete(t *testing.T) {
	for value, want := range map[float64]string{99.99221: "99.992", 99.99999: "99.999", 100: "100", 38.21: "38.2"} {
		if got := number(value); got != want {
			t.Errorf("number(%v): got %s, want %s", value, got, want)
		}
	}
}
