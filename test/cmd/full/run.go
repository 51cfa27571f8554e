//go:build linux

package main

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// tailLines is how much of a failed job's log is printed. A hosted runner shows nothing else.
const tailLines = 40

// A runner keeps its record and logs in dir.
type runner struct {
	dir, commit string
	// saved is the path of a record from other machines. The runner only reads it, so that the checkout stays unchanged.
	saved string
	// budget is the time after which no job starts, or 0.
	budget time.Duration
	out    io.Writer

	prepared map[string]bool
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
	folder, err := os.Open(r.dir)
	if err != nil {
		return err
	}
	defer folder.Close()

	if err := syscall.Flock(int(folder.Fd()), syscall.LOCK_EX); err != nil {
		return fmt.Errorf("lock %s: %w", r.dir, err)
	}

	results, err := r.readResults()
	if err != nil {
		return err
	}

	results[j.name] = e
	return results.write(r.recordPath())
}

func (r *runner) plan(all []job, c choice) ([]job, record, error) {
	chosen, err := c.choose(all)
	if err != nil {
		return nil, nil, err
	}
	results, err := r.readResults()
	if err != nil {
		return nil, nil, err
	}

	results.order(chosen)
	return chosen, results, nil
}

func (r *runner) print(j job, e entry) {
	fmt.Fprintf(r.out, "%-9s %5d s  %-14s %s\n", cmp.Or(e.Result, "never ran"), e.Seconds, e.Commit, j.name)
}

func (r *runner) list(all []job, c choice) error {
	chosen, results, err := r.plan(all, c)
	for _, j := range chosen {
		r.print(j, results[j.name])
	}
	return err
}

// run continues an earlier run of the same commit, unless the jobs are asked for by name.
func (r *runner) run(ctx context.Context, all []job, c choice) error {
	chosen, results, err := r.plan(all, c)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Join(r.dir, "logs"), 0o755); err != nil {
		return err
	}

	began, left := time.Now(), slices.Clone(chosen)
	if c.only == "" {
		left = slices.DeleteFunc(left, func(j job) bool { return results.hasPassed(j, r.commit) })
	}

	for len(left) > 0 && (r.budget == 0 || time.Since(began) < r.budget) {
		j := left[0]
		e := r.runJob(ctx, j)
		if ctx.Err() != nil { // an interrupted job has no result
			break
		}

		results[j.name], left = e, left[1:]
		if err := r.addResult(j, e); err != nil {
			return fmt.Errorf("record %s: %w", j.name, err)
		}
	}
	return cmp.Or(r.summarize(chosen, left, results), ctx.Err())
}

func (r *runner) runJob(ctx context.Context, j job) entry {
	limited, cancel := context.WithTimeout(ctx, j.limit)
	defer cancel()

	began := time.Now()
	err := r.execute(limited, j)
	log, _ := os.ReadFile(r.logPath(j)) // err says why there is none

	e := entry{Commit: r.commit, Result: passed, Seconds: int(time.Since(began).Seconds()), Time: began.UTC()}
	switch {
	case ctx.Err() != nil:
		return entry{}
	case limited.Err() != nil:
		e.Result = timedOut
	case err != nil:
		e.Result = failed
	case bytes.Contains(log, []byte("--- SKIP: ")):
		e.Result = skipped
	}

	r.print(j, e)
	if e.Result != passed {
		lines := slices.Collect(bytes.Lines(log))
		fmt.Fprintf(r.out, "%s(%v; see %s)\n", bytes.Join(lines[max(len(lines)-tailLines, 0):], nil), err, r.logPath(j))
	}
	return e
}

func (r *runner) execute(ctx context.Context, j job) error {
	log, err := os.Create(r.logPath(j))
	if err != nil {
		return err
	}
	defer log.Close()

	if r.prepared == nil {
		r.prepared = map[string]bool{}
	}
	for _, command := range j.prepare {
		text := strings.Join(command, " ")
		if r.prepared[text] {
			continue
		}
		if err := runGroup(ctx, "", command, log); err != nil {
			return fmt.Errorf("%s: %w", text, err)
		}
		r.prepared[text] = true
	}
	return runGroup(ctx, j.dir, j.command, log)
}

// runGroup ends all processes of the command, so that none disturbs the next job. SIGQUIT makes a Go program print its stacks.
func runGroup(ctx context.Context, dir string, command []string, log *os.File) error {
	c := exec.CommandContext(ctx, command[0], command[1:]...)
	c.Dir, c.Stdout, c.Stderr, c.Env = dir, log, log, append(os.Environ(), tier.Variable+"=1")
	c.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	c.Cancel, c.WaitDelay = func() error { return syscall.Kill(-c.Process.Pid, syscall.SIGQUIT) }, 5*time.Second

	if err := c.Start(); err != nil {
		return err
	}
	err := c.Wait()
	_ = syscall.Kill(-c.Process.Pid, syscall.SIGKILL) // mostly none is left
	return err
}

// summarize returns an error if a job of this run has not passed. left are the jobs that it did not reach.
func (r *runner) summarize(chosen, left []job, results record) error {
	var bad []job
	seconds := 0
	for _, j := range chosen {
		if slices.ContainsFunc(left, func(l job) bool { return l.name == j.name }) {
			continue
		}

		seconds += results[j.name].Seconds
		if results[j.name].Result != passed {
			bad = append(bad, j)
		}
	}

	for _, group := range []struct {
		title string
		jobs  []job
	}{{"Not run, with their last results:", left}, {"Not passed:", bad}} {
		if len(group.jobs) > 0 {
			fmt.Fprintf(r.out, "\n%s\n", group.title)
		}
		for _, j := range group.jobs {
			r.print(j, results[j.name])
		}
	}

	fmt.Fprintf(r.out, "\n%d jobs on %s: %d passed, %d did not pass, %d have not run; %s\n", len(chosen), r.commit,
		len(chosen)-len(bad)-len(left), len(bad), len(left), time.Duration(seconds)*time.Second)
	if len(bad) > 0 {
		return fmt.Errorf("%d of %d jobs did not pass", len(bad), len(chosen))
	}
	return nil
}
