//go:build linux

package main

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

var measuredOn = time.Date(2001, 2, 3, 0, 0, 0, 0, time.UTC)

func TestThePageIsShortAndARunFillsAllItsRows(t *testing.T) {
	text, err := os.ReadFile("../../../docs/bench.md")
	if err != nil {
		t.Fatal(err)
	}
	page := string(text)
	if words := len(strings.Fields(page)); words >= 2500 {
		t.Errorf("the page has %d words", words)
	}
	for part, rows := range published {
		if !slices.Contains((&bench{}).partNames(), part) {
			t.Errorf("there is no part %s", part)
		}
		for _, r := range rows {
			if page, err = fillPage(page, []row{r}, []figure{{Name: r.figure}}, measuredOn); err != nil {
				t.Fatal(err)
			}
		}
	}
	for _, line := range regexp.MustCompile(`(?m)^\| .*\d.*$`).FindAllString(page, -1) {
		if !strings.HasSuffix(line, "| 2001-02-03 |") {
			t.Errorf("no part measures %s", line)
		}
	}
}

func TestARunReplacesOnlyItsOwnRows(t *testing.T) {
	const kept = "Method.\n| Rate of others | 1/s | 2000-01-01 |\n"
	got, err := fillPage(kept+"| Rate | old | old |\n| Time | old | old |\n", []row{{"Rate", "a"}, {"Time", "b"}}, []figure{
		{Name: "unpublished", Value: 1},
		{Name: "a", Value: 12345.6, Unit: "1/s", Peer: "HAProxy", PeerValue: num(99)},
		{Name: "b", Value: 0.12345, Unit: "s"},
	}, measuredOn)
	want := kept + "| Rate | 12346/s (HAProxy: 99) | 2001-02-03 |\n| Time | 0.123 s | 2001-02-03 |\n"
	if err != nil || got != want {
		t.Errorf("got %v:\n%s", err, got)
	}
}

func TestARenamedFigureOrRowIsAnError(t *testing.T) {
	for _, r := range []row{{"Rate", "renamed"}, {"Renamed", "a"}} {
		if _, err := fillPage("\n| Rate | old | old |\n", []row{r}, []figure{{Name: "a"}}, measuredOn); err == nil {
			t.Errorf("%v was accepted", r)
		}
	}
}
