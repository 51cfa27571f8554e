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
