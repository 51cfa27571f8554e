package jobscli

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const (
	barWidth = 24
	// A job saves its progress once a second. Reading it again works through a change of controller, and needs no
	// permission beyond job:get.
	readEvery   = 500 * time.Millisecond
	readTimeout = 10 * time.Second
)

// progressBar draws the progress. It shows the bare count if the total is unknown.
func progressBar(p api.JobProgress, width int) string {
	if p.Total <= 0 {
		if p.Done <= 0 {
			return ""
		}
		return fmt.Sprintf("%d done", p.Done)
	}
	share := min(max(float64(p.Done)/float64(p.Total), 0), 1)
	filled := int(share * float64(width))
	return fmt.Sprintf("[%s%s] %3d%%", strings.Repeat("#", filled), strings.Repeat("-", width-filled), int(share*100))
}

// Follow shows a job's progress until it has finished, and then prints it. It returns an error unless the job succeeded.
func Follow(s *cli.Session, name string) error {
	j, err := wait(s, name)
	if err != nil {
		return err
	}
	if err := show(s, j); err != nil || j.State == "succeeded" {
		return err
	}
	return failure(j, name)
}

// Await is like Follow for a command that prints a result of its own.
func Await(s *cli.Session, name string) error {
	j, err := wait(s, name)
	if err != nil || j.State == "succeeded" {
		return err
	}
	return failure(j, name)
}

// Watch tells a command that follows the result of a job when that job has failed.
type Watch struct {
	// Job is empty if the controllers record no jobs yet.
	Job string

	refused bool
}

// Failure returns an error if the job has ended without success. A caller without job:get learns that only from
// knownFailed, the failed jobs that the result names. Other errors leave the question to the next call.
func (w *Watch) Failure(s *cli.Session, knownFailed []string) error {
	if w.Job != "" && !w.refused {
		j, raw, err := cli.Get(s, op.GetJob(w.Job))
		if err == nil && !j.EndTime.IsZero() && j.State != "succeeded" {
			return failure(job{j, raw}, w.Job)
		}
		w.refused = fault.Is(err, fault.Refused)
	}

	if slices.Contains(knownFailed, w.Job) {
		id := resource.Last(w.Job)
		return fault.New(fault.Internal, "job-failed", "job %s failed or was cancelled", id).
			Do("`csm job get %s` shows why; it needs the permission job:get", id)
	}
	return nil
}

func failure(j job, name string) error {
	id := resource.Last(name)
	if j.Error == nil {
		return fault.New(fault.Internal, "job-cancelled", "job %s was cancelled", id).Do("continue it with `csm job retry %s`", id)
	}
	return fault.New(fault.Internal, "job-failed", "job %s failed: %s", id, j.Error.Message).
		Do("correct that, then run `csm job retry %s`", id)
}

// wait draws a progress bar on stderr until the job has finished, or until --timeout if that is given.
func wait(s *cli.Session, name string) (job, error) {
	ctx, cancel := s.WaitContext()
	defer cancel()
	line, id := s.Progress(), resource.Last(name)
	defer line.Done()
	for {
		var j job
		within, stop := context.WithTimeout(ctx, readTimeout)
		err := cli.Refresh(within, s, op.GetJob(name), &j.Job, &j.raw)
		stop()
		switch {
		case err == nil && !j.EndTime.IsZero():
			line.Show("%s", j.line())
			return j, nil
		case err == nil:
			line.Show("%s", j.line())
		case ctx.Err() != nil:
		case fault.From(err).Code == fault.Unavailable:
			line.Show("%s  no controller answers; trying again", id)
		default:
			return j, err
		}
		if cli.Pause(ctx, readEvery) == nil {
			continue
		}
		if err := s.Cmd.Context().Err(); err != nil {
			return j, fmt.Errorf("interrupted; job %s continues: %w", id, err)
		}
		return j, fault.New(fault.Running, "job-continues", "job %s has not finished yet", id).
			Do("follow it with `csm job watch %s`", id)
	}
}

func (j job) line() string {
	status := j.status()
	if j.State == "running" {
		status += " on " + j.Controller
	}
	if j.Attempts > 1 {
		status += fmt.Sprintf(" (attempt %d)", j.Attempts)
	}
	parts := []string{resource.Last(j.Name), progressBar(j.Progress, barWidth), status, j.Progress.Step}
	return strings.TrimSpace(strings.Join(parts, "  "))
}
