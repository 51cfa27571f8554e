//go:build linux

package main

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"time"
)

const (
	// tailLines is how much of a failed job's log is printed. A hosted runner shows nothing else.
	tailLines = 100
	// costliestShown is the number of jobs that the summary names for their processor time.
	costliestShown = 10
)

func (r *runner) print(j job, e entry) {
	fmt.Fprintf(r.out, "%-9s %5d s, processor %5d s  %-14s %s\n", cmp.Or(e.Result, "never ran"), e.Seconds, e.Processor, e.Commit, j.name)
}

func (r *runner) printEnd(a *attempt, log []byte) {
	lines := slices.Collect(bytes.Lines(log))
	end := bytes.Join(lines[max(len(lines)-tailLines, 0):], nil)
	fmt.Fprintf(r.out, "%s(%v; see %s)\n", end, a.err, r.logPath(a.job))
}

func (r *runner) printGroup(title string, jobs []job, results record) {
	if len(jobs) > 0 {
		fmt.Fprintf(r.out, "\n%s\n", title)
	}
	for _, j := range jobs {
		r.print(j, results[j.name])
	}
}

// summarize returns an error if a job of this run has not passed. left are the jobs that it did not reach.
func (r *runner) summarize(chosen, left []job, results record, took time.Duration) error {
	var good, bad []job
	var seconds, processor time.Duration
	for _, j := range chosen {
		if slices.ContainsFunc(left, func(l job) bool { return l.name == j.name }) {
			continue
		}

		e := results[j.name]
		seconds += time.Duration(e.Seconds) * time.Second
		processor += time.Duration(e.Processor) * time.Second
		if e.Result == passed {
			good = append(good, j)
		} else {
			bad = append(bad, j)
		}
	}

	if len(good) > costliestShown {
		slices.SortFunc(good, func(a, b job) int { return cmp.Compare(results[b.name].Processor, results[a.name].Processor) })
		r.printGroup("Most processor time:", good[:costliestShown], results)
	}
	r.printGroup("Not run, with their last results:", left, results)
	r.printGroup("Not passed:", bad, results)

	fmt.Fprintf(r.out, "\n%d jobs on %s: %d passed, %d did not pass, %d have not run\n", len(chosen), r.commit, len(good), len(bad), len(left))
	fmt.Fprintf(r.out, "This run took %s. The jobs add up to %s, with %s of processor time.\n", took.Round(time.Second), seconds, processor)

	if len(bad) > 0 {
		return fmt.Errorf("%d of %d jobs did not pass", len(bad), len(chosen))
	}
	return nil
}
