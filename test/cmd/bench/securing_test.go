//go:build linux

package main

import (
	"maps"
	"testing"
)

func TestTheOutputOfGoTestIsReadWithAndWithoutTheProcessors(t *testing.T) {
	got := parseBenchmarks("goos: linux\n" +
		"BenchmarkSecuring/by-rack/100-2   \t       1\t61000000000 ns/op\t         5.250 hours\t        64.00 rounds\n" +
		"BenchmarkSecuring/whole-racks/1000 \t       1\t9000 ns/op\t 412.5 processor-s\nPASS\n")

	want := map[string]float64{"by-rack/100 ns/op": 61e9, "by-rack/100 hours": 5.25, "by-rack/100 rounds": 64,
		"whole-racks/1000 ns/op": 9000, "whole-racks/1000 processor-s": 412.5}
	if !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
