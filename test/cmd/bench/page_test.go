//go:build linux

package main

import (
	"os"
	"testing"
)

func TestEveryPartHasABlockOnThePage(t *testing.T) {
	page, err := os.ReadFile("../../../docs/bench.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range (&bench{}).parts() {
		if _, err := fillPage(string(page), p.name, nil); err != nil && p.name != partOfBackup {
			t.Error(err)
		}
	}
}

func TestARunReplacesOnlyItsOwnBlock(t *testing.T) {
	const other = "<!-- figures: web -->\nkept\n<!-- end -->\n"
	got, err := fillPage("Method.\n<!-- figures: scan -->\nold\n<!-- end -->\n"+other, "scan",
		[]figure{{Name: "a | b", Value: 12345.6, Unit: "ms", Goal: "< 1", Holds: yes(false)}, {Name: "c", Value: 0.12345}})
	want := "Method.\n<!-- figures: scan -->\n| Figure | Value | Goal | Holds |\n| --- | --- | --- | --- |\n" +
		"| a \\| b | 12346 ms | < 1 | no |\n| c | 0.123 |  |  |\n<!-- end -->\n" + other
	if err != nil || got != want {
		t.Errorf("got %v:\n%s", err, got)
	}
}

func TestEachLoadIsWrittenOnce(t *testing.T) {
	idle, busy := figure{Name: "a", Value: 1, Load: "idle"}, figure{Name: "b", Value: 2, Load: "busy"}
	for _, test := range []struct {
		figures []figure
		want    string
	}{
		{[]figure{idle, idle}, "| Figure | Value |\n| --- | --- |\n| a | 1 |\n| a | 1 |\n\nLoad: idle\n"},
		{[]figure{idle, busy, idle}, "| Figure | Value | Load |\n| --- | --- | --- |\n" +
			"| a | 1 | 1 |\n| b | 2 | 2 |\n| a | 1 | 1 |\n\nLoads:\n1. idle\n2. busy\n"},
	} {
		if got := table(test.figures); got != test.want {
			t.Errorf("got:\n%s\nwant:\n%s", got, test.want)
		}
	}
}
