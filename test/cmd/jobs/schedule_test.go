//go:build linux

package main

import (
	"slices"
	"testing"
	"time"
)

func TestAJobStartsWhenTheMachineHasRoom(t *testing.T) {
	var (
		plain    = job{name: "controller/a", folder: "controller/a"}
		lone     = job{name: loneJobs[0], folder: "test/e2e/packages"}
		quiet    = job{name: "agent/agenttest", folder: "agent/agenttest"}
		idle     = job{name: "cross"}
		packaged = job{name: "test/e2e/packages/TestA", folder: "test/e2e/packages"}
	)
	started := func(j job) runningJob { return runningJob{job: j, expectedLoad: 1} }
	waits := func(j job) runningJob { return runningJob{j, 1, 5 * time.Minute, time.Second} }
	computes := func(j job) runningJob { return runningJob{j, 0.1, 5 * time.Minute, 10 * time.Minute} }

	for _, c := range []struct {
		name    string
		next    job
		load    float64
		running []runningJob
		want    bool
	}{
		{"a large job on an empty machine", plain, 8, nil, true},
		{"a second unknown job", plain, 1, []runningJob{started(plain)}, true},
		{"a third unknown job", plain, 1, []runningJob{started(plain), started(plain)}, false},
		{"beside jobs that turn out to wait", plain, 1, []runningJob{waits(plain), waits(plain), started(plain)}, true},
		{"beside a job that turns out to compute", plain, 1, []runningJob{computes(plain)}, false},
		{"a light job beside it", plain, 0.1, []runningJob{computes(plain)}, true},
		{"beside too many that wait", plain, 0.1, slices.Repeat([]runningJob{waits(plain)}, 6), false},
		{"beside a quiet job", plain, 0.1, []runningJob{waits(quiet)}, false},
		{"a quiet job beside another kind", quiet, 0.1, []runningJob{waits(plain)}, false},
		{"a quiet job beside a quiet one that waits", quiet, 1, []runningJob{waits(quiet)}, true},
		{"a quiet job beside a quiet one that works", quiet, 1, []runningJob{started(quiet)}, false},
		{"beside a lone job", plain, 0.1, []runningJob{waits(lone)}, false},
		{"a lone job beside another", lone, 0.1, []runningJob{waits(plain)}, false},
		{"beside an idle job", quiet, 1, []runningJob{computes(idle)}, true},
		{"an idle job on a full machine", idle, 2, []runningJob{computes(plain)}, true},
		{"a second idle job", idle, 2, []runningJob{waits(idle)}, false},
		{"a second job of a group", packaged, 0.1, []runningJob{waits(packaged)}, false},
	} {
		if got := mayStart(c.next, c.load, c.running, 2, 0); got != c.want {
			t.Errorf("%s: got %t, want %t", c.name, got, c.want)
		}
	}
}

func TestAFullMachineTakesOnlyAJobForEachCore(t *testing.T) {
	starved := runningJob{job{name: "a"}, 1, 5 * time.Minute, time.Second}

	for running, want := range map[int]bool{1: true, 2: false} {
		if got := mayStart(job{name: "b"}, 1, slices.Repeat([]runningJob{starved}, running), 2, 2); got != want {
			t.Errorf("beside %d jobs: got %t, want %t", running, got, want)
		}
	}
}

func TestQuietJobsGoFirstThenFailedOnesThenTurnTakersThenTheLongest(t *testing.T) {
	results := record{"short": {Result: passed, Seconds: 5}, "long": {Result: passed, Seconds: 900}, "hung": {Result: timedOut}}
	jobs := []job{{name: "new/package", folder: "new/package"}, {name: "short"}, {name: "new-drill"}, {name: "long"}, {name: "hung"},
		{name: "test-kms"}, {name: "drill-rotation"}}

	results.order(jobs)

	want := []string{"drill-rotation", "hung", "test-kms", "long", "new-drill", "short", "new/package"}
	if got := names(jobs); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestEachExceptionNamesAJob(t *testing.T) {
	jobs, err := findJobs("../../..")
	if err != nil {
		t.Fatal(err)
	}

	for _, name := range slices.Concat(quietJobs, loneJobs, turnTakers[0], turnTakers[1]) {
		if !slices.ContainsFunc(jobs, func(j job) bool { return j.name == name || j.folder == name }) {
			t.Errorf("%s: got no job of that folder or target, want one", name)
		}
	}
}

func TestAFailedJobIsExpectedToNeedAtLeastOneCore(t *testing.T) {
	for _, c := range []struct {
		name string
		last entry
		want float64
	}{
		{"never run", entry{}, 1},
		{"passed, and waited", entry{Result: passed, Seconds: 100, Processor: 25}, 0.25},
		{"failed, and waited", entry{Result: failed, Seconds: 100, Processor: 25}, 1},
		{"failed, and computed", entry{Result: failed, Seconds: 100, Processor: 150}, 1.5},
	} {
		if got := c.last.expectedLoad(); got != c.want {
			t.Errorf("%s: got %v, want %v", c.name, got, c.want)
		}
	}
}
