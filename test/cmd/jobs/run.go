//go:build linux

package main

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/process"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// measureEvery is the pause between two measurements of the running jobs.
const measureEvery = time.Second

// A runner keeps its record and logs in dir.
type runner struct {
	dir, commit string
	// saved is the path of a record from other machines. The runner only reads it, so that the checkout stays unchanged.
	saved string
	// budget is the time after which no job starts, or 0.
	budget time.Duration
	cores  float64
	out    io.Writer

	// isFullTier makes a test that skips count as not passed.
	isFullTier bool
	// continues leaves out the jobs that have passed on this commit.
	continues bool
	// hasChanged, if set, reports whether the sources now differ from commit. Jobs read them while they run.
	hasChanged func() bool
	// isolates gives each job its own network, which needs root.
	isolates bool

	env     []string
	machine gauge
}

// An attempt is a job from its start until its result is recorded.
type attempt struct {
	job
	began   time.Time
	meter   meter
	process *child

	// These are set before the attempt is sent as ended.
	err      error
	timedOut bool
}

func (r *runner) recordPath() string { return filepath.Join(r.dir, "record.json") }

func (r *runner) logPath(j job) string {
	return filepath.Join(r.dir, "logs", strings.ReplaceAll(j.name, "/", "-")+".log")
}

// readResults returns the newest result of each job, from this machine or another.
func (r *runner) readResults() (record, error) {
	results, err := readRecord(r.recordPath())
	if err != nil {
		return nil, err
	}
	saved, err := readRecord(r.saved)
	if err != nil {
		return nil, err
	}

	results.merge(saved)
	return results, nil
}

// addResult reads the record again under a lock, because another run may add to it at any time.
func (r *runner) addResult(j job, e entry) error {
	unlock, err := process.Lock(r.recordPath() + ".lock")
	if err != nil {
		return err
	}
	defer unlock()

	results, err := r.readResults()
	if err != nil {
		return err
	}

	results[j.name] = e
	return results.write(r.recordPath())
}

func (r *runner) list(jobs []job) error {
	results, err := r.readResults()
	if err != nil {
		return err
	}

	results.order(jobs)
	for _, j := range jobs {
		r.print(j, results[j.name])
	}
	return nil
}

func (r *runner) run(ctx context.Context, chosen []job) error {
	results, err := r.readResults()
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Join(r.dir, "logs"), 0o755); err != nil {
		return fmt.Errorf("create the folder for the logs: %w", err)
	}

	began := time.Now()
	left := slices.DeleteFunc(slices.Clone(chosen), func(j job) bool { return r.continues && results.hasPassed(j, r.commit) })
	results.order(left)

	if r.isFullTier {
		r.env = append(r.env, tier.Variable+"=1")
	}
	if err := r.build(ctx, left); err != nil {
		return err
	}

	left, err = r.runSideBySide(ctx, left, results, began)
	return cmp.Or(err, r.summarize(chosen, left, results, time.Since(began)), ctx.Err())
}

// runSideBySide starts each job as soon as the machine has room for it, and adds its result. It returns the jobs without a result.
func (r *runner) runSideBySide(ctx context.Context, waiting []job, results record, began time.Time) (left []job, _ error) {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)

	ticker := time.NewTicker(measureEvery)
	defer ticker.Stop()

	var running []*attempt
	ended := make(chan *attempt)
	for {
		isOverBudget := r.budget > 0 && time.Since(began) > r.budget
		if ctx.Err() != nil || isOverBudget {
			left, waiting = append(left, waiting...), nil
		}

		if next := r.pick(waiting, running, results); next >= 0 {
			running = append(running, r.begin(ctx, waiting[next], ended))
			waiting = slices.Delete(waiting, next, next+1)
			continue
		}
		if len(running) == 0 {
			return left, context.Cause(ctx)
		}

		select {
		case <-ticker.C:
			if err := cmp.Or(measure(running), r.machine.measure()); err != nil {
				fail(err)
			}

		case a := <-ended:
			running = slices.DeleteFunc(running, func(other *attempt) bool { return other == a })
			if ctx.Err() != nil { // an interrupted job has no result
				left = append(left, a.job)
				continue
			}

			results[a.name] = r.judge(a)
			if err := r.addResult(a.job, results[a.name]); err != nil {
				fail(fmt.Errorf("record %s: %w", a.name, err))
			}
		}
	}
}

// pick returns the index of the first waiting job that may start, or -1.
func (r *runner) pick(waiting []job, attempts []*attempt, results record) int {
	var running []runningJob
	for _, a := range attempts {
		running = append(running, runningJob{a.job, results[a.name].expectedLoad(), time.Since(a.began), a.meter.total})
	}

	return slices.IndexFunc(waiting, func(j job) bool {
		return mayStart(j, results[j.name].expectedLoad(), running, r.cores, r.machine.inUse)
	})
}

func measure(running []*attempt) error {
	table, err := readProcesses()
	if err != nil {
		return err
	}

	for _, a := range running {
		if a.process == nil {
			continue
		}
		if used := table.usedBelow(a.process.command.Process.Pid); used > 0 { // zero once it has ended
			a.meter.observe(used)
		}
	}
	return nil
}

// begin starts a job, and sends its attempt when it has ended or failed to start.
func (r *runner) begin(ctx context.Context, j job, ended chan<- *attempt) *attempt {
	ctx, cancel := context.WithTimeout(ctx, j.limit)

	a := &attempt{job: j, began: time.Now()}
	a.process, a.err = r.startLogged(ctx, j)

	go func() {
		defer cancel()
		if a.err == nil {
			a.err = a.process.wait()
		}

		a.timedOut = ctx.Err() != nil
		ended <- a
	}()
	return a
}

func (r *runner) startLogged(ctx context.Context, j job) (*child, error) {
	log, err := os.Create(r.logPath(j))
	if err != nil {
		return nil, fmt.Errorf("create the log: %w", err)
	}
	defer log.Close()

	p, err := startProcess(ctx, j, r.env, log, r.isolates)
	if err != nil {
		return nil, err
	}
	return p, nil
}

// judge returns and prints the result of an ended attempt.
func (r *runner) judge(a *attempt) entry {
	if a.process != nil {
		a.meter.observe(a.process.used())
	}
	log, _ := os.ReadFile(r.logPath(a.job)) // a.err says why there is none

	e := entry{Commit: r.commit, Result: passed, Time: a.began.UTC()}
	e.Seconds = int(math.Round(time.Since(a.began).Seconds()))
	e.Processor = int(math.Round(a.meter.total.Seconds()))
	if r.hasChanged != nil && r.hasChanged() {
		e.Commit = strings.TrimSuffix(r.commit, dirty) + dirty
	}

	switch {
	case a.timedOut:
		e.Result = timedOut
	case a.err != nil:
		e.Result = failed
	case r.isFullTier && bytes.Contains(log, []byte("--- SKIP: ")):
		e.Result = skipped
	}

	r.print(a.job, e)
	if e.Result != passed {
		r.printEnd(a, log)
	}
	return e
}
