//go:build linux

package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
)

const securingLoad = "1,000 simulated nodes in three data centres of three racks, on a simulated clock, with repairs and a node down for an hour"

// securing runs BenchmarkSecuring, which shares the simulated ring of the tests in test/model/securing.
func (b *bench) securing(ctx context.Context) error {
	command := exec.CommandContext(ctx, "go", "test", "-run=^$", "-bench=Securing", "-benchtime=1x", "-timeout=2h", "./test/model/securing")
	command.Env, command.Stderr = append(os.Environ(), "TMPDIR=/dev/shm"), os.Stderr

	out, err := command.Output()
	if err != nil {
		return fmt.Errorf("run the benchmark: %w: %s", err, out)
	}
	measured := parseBenchmarks(string(out))

	for _, x := range []struct {
		name, pace, metric, unit string
		goal                     float64
	}{
		{"securing by rack: restarts in a row", "by-rack", "rounds", "", 250},
		{"securing by rack: time", "by-rack", "hours", "h", 0},
		{"securing whole racks: restarts in a row", "whole-racks", "rounds", "", 60},
		{"securing whole racks: time", "whole-racks", "hours", "h", 0},
		{"securing by rack: the controller's processor time", "by-rack", "processor-s", "s", 12 * measured["by-rack/100 processor-s"]},
		{"securing whole racks: the controller's processor time", "whole-racks", "processor-s", "s", 12 * measured["whole-racks/100 processor-s"]},
		{"renewing all nodes at the widest safe width", "by-rack", "renewal-min", "min", 20},
	} {
		large, hasLarge := measured[x.pace+"/1000 "+x.metric]
		small, hasSmall := measured[x.pace+"/100 "+x.metric]
		if !hasLarge || !hasSmall {
			return fmt.Errorf("the benchmark printed no %s for %s: %s", x.metric, x.pace, out)
		}

		f := figure{Name: x.name, Value: large, Unit: x.unit, Peer: "a tenth of the nodes", PeerValue: num(small), Load: securingLoad}
		if x.goal > 0 {
			f.Goal, f.Holds = fmt.Sprintf("<= %.0f", x.goal), yes(large <= x.goal)
		}
		b.add(f)
	}
	return nil
}

// benchmarkLine matches a result of go test, which may append the number of processors to the name.
var benchmarkLine = regexp.MustCompile(`(?m)^BenchmarkSecuring/(\S+/\d+)(?:-\d+)?\s+1\s+(.*)$`)

// parseBenchmarks returns the values by keys such as "by-rack/100 rounds".
func parseBenchmarks(output string) map[string]float64 {
	values := map[string]float64{}
	for _, line := range benchmarkLine.FindAllStringSubmatch(output, -1) {
		words := strings.Fields(line[2])
		for i := 0; i+1 < len(words); i += 2 {
			if value, err := strconv.ParseFloat(words[i], 64); err == nil {
				values[line[1]+" "+words[i+1]] = value
			}
		}
	}
	return values
}
