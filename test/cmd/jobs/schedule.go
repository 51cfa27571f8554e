//go:build linux

package main

import (
	"cmp"
	"slices"
	"time"
)

// quietJobs wait on real timers, or compare latencies. They run only beside each other, on half of the cores.
var quietJobs = []string{
	"agent/agenttest", "controller/platform/consensus", "controller/keys/hsm", "controller/keys/vault",
	"test/faults", "drill-rotation", "test/e2e/hsmfaults/TestCertificatesAreIssuedWhileHSMsFail",
}

// loneJobs run many busy JVMs or agents. Processor time cannot show how many threads wait, so they run only beside idle jobs.
var loneJobs = []string{"test/e2e/packages/TestAnHourUnderSystemd",
	"test/e2e/tools/TestToolsKeepWorkingThroughSecuringAndARotation", "test/e2e/fleet/TestALargeRingIsRenewedByAPlan"}

// idleJobs only compute, and have no timer that could fail them. They get the processor time that other jobs leave.
var idleJobs = []string{"cross", "analyse", "lint-deploy", "proto-tools", "test-kms"}

// turnTakers are groups of jobs that write the same files in build/, or use the machine's cgroups. One of each group runs at a time.
var turnTakers = [][]string{
	{"test/e2e/packages", "test/interop/images", "test/interop/kubernetes"},
	{"test-kms", "test/interop/kms"},
	idleJobs,
}

const (
	// jobsPerCore bounds the memory of the jobs that wait.
	jobsPerCore = 3
	// expectationWeight is the running time after which a job's own load counts as much as its expected load.
	expectationWeight = 20 * time.Second
	// unknownSeconds is the assumed length of a scenario or target that has never run.
	unknownSeconds = 300
)

// isAmong reports whether names has the job's folder or target.
func (j job) isAmong(names []string) bool { return slices.Contains(names, cmp.Or(j.folder, j.name)) }

// isQuiet leaves out the scenarios in the folder of a quiet job, which wait for a Cassandra or a compiler.
func (j job) isQuiet() bool { return slices.Contains(quietJobs, j.name) }

func (j job) isLone() bool { return slices.Contains(loneJobs, j.name) }

// isInProcess reports whether the job has the quick tests of a package.
func (j job) isInProcess() bool { return j.name == j.folder && !isScenarioFolder(j.folder) }

// expectedLoad is the number of cores that a job kept busy in its last run. One that has no measurement counts as one core.
// So does, at least, one that did not pass: it may have ended before its heavy part.
func (e entry) expectedLoad() float64 {
	load := float64(e.Processor) / float64(max(e.Seconds, 1))
	if e.Processor == 0 || e.Result != passed {
		return max(load, 1)
	}
	return load
}

// A runningJob is a job with what it has used so far.
type runningJob struct {
	job
	expectedLoad       float64
	elapsed, processor time.Duration
}

// load moves from the expected load to the job's own average.
func (r runningJob) load() float64 {
	assumed := r.expectedLoad * expectationWeight.Seconds()
	return (r.processor.Seconds() + assumed) / (r.elapsed + expectationWeight).Seconds()
}

// mayStart reports whether the machine has room for a job with the expected load. inUse is the machine's own recent load.
func mayStart(next job, load float64, running []runningJob, cores, inUse float64) bool {
	var others int
	var busy float64
	for _, r := range running {
		switch {
		case takeTurns(next, r.job):
			return false
		case r.isAmong(idleJobs) || next.isAmong(idleJobs):
			continue
		case r.isQuiet() != next.isQuiet() || r.isLone() || next.isLone():
			return false
		}

		others++
		busy += r.load()
	}

	if others == 0 {
		return true
	}
	if others >= int(cores)*jobsPerCore {
		return false
	}
	if others >= int(cores) { // jobs that get no processor look light
		busy = max(busy, inUse)
	}
	if next.isQuiet() {
		cores /= 2
	}

	// Half of the job must fit. To ask for all of it would leave most of a core idle.
	return busy+load/2 <= cores
}

func takeTurns(a, b job) bool {
	return slices.ContainsFunc(turnTakers, func(group []string) bool { return a.isAmong(group) && b.isAmong(group) })
}

// order puts the quiet and lone jobs first, because they need an empty machine. Those that failed follow, then those that
// take turns, whose chain is long, and then the longest.
func (r record) order(jobs []job) {
	rank := func(j job) int {
		switch result := r[j.name].Result; {
		case j.isQuiet() || j.isLone():
			return 0
		case result != passed && result != "":
			return 1
		case takeTurns(j, j):
			return 2
		}
		return 3
	}

	slices.SortStableFunc(jobs, func(a, b job) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(r.expectedSeconds(b), r.expectedSeconds(a)))
	})
}

func (r record) expectedSeconds(j job) int {
	if e, hasRun := r[j.name]; hasRun {
		return e.Seconds
	}

	if j.isInProcess() {
		return 0
	}
	return unknownSeconds
}
