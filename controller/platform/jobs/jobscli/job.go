// Package jobscli is `csm job`.
package jobscli

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// job is a job with its form for -o json.
type job struct {
	api.Job
	raw json.RawMessage
}

func (j job) status() string {
	if j.Cancelling {
		return "cancelling"
	}
	return j.State
}

// Command returns the `csm job` command.
func Command(a *cli.App) *cobra.Command {
	return cli.Group("job", "Long-running work, such as backups and key rotations", list(a), get(a), watch(a), cancel(a), retry(a))
}

func list(a *cli.App) *cobra.Command {
	var kind, state string
	c := &cobra.Command{Use: "list", Short: "List jobs, newest first", Args: cobra.NoArgs,
		Long: "Lists the jobs of the system and of all tenants that you may see. With --tenant, it lists only that tenant's.\n" +
			"Finished jobs are deleted after 7 days.",
		Example: "  csm job list\n  csm job list --state failed\n  csm job list --kind backup -o wide"}
	c.Flags().StringVar(&kind, "kind", "", "only this kind, such as backup or key-rotation")
	c.Flags().StringVar(&state, "state", "", "only this state: queued, running, succeeded, failed or cancelled")
	return a.Run(c, func(s *cli.Session, _ []string) error {
		var terms []string
		for _, t := range [][2]string{{"kind", kind}, {"state", state}} {
			if t[1] != "" {
				terms = append(terms, t[0]+"="+strconv.Quote(t[1]))
			}
		}
		all, err := visible(s, strings.Join(terms, " AND "))
		if err != nil {
			return err
		}
		raws := []any{}
		for _, j := range all {
			raws = append(raws, j.raw)
		}
		return s.Print(term.View{Object: map[string]any{"items": raws}, Items: raws, Table: table(s, all)})
	})
}

// visible returns the jobs that the user may see, newest first. Only system-wide roles may list the system's.
func visible(s *cli.Session, filter string) ([]job, error) {
	parents := []string{"tenants/-", "system"}
	if s.Cmd.Flags().Changed("tenant") {
		parents = []string{s.TenantName()}
	}
	var all []job
	for i, parent := range parents {
		items, raws, _, err := cli.List(s, op.ListJobs(parent).With(op.Filter(filter)), 0)
		if err != nil && (i == 0 || !fault.Is(err, fault.Refused)) {
			return nil, err
		}
		for n, j := range items {
			all = append(all, job{j, raws[n].(json.RawMessage)})
		}
	}
	slices.SortStableFunc(all, func(a, b job) int { return b.CreateTime.Compare(a.CreateTime) })
	return all, nil
}

func table(s *cli.Session, all []job) *term.Table {
	t := &term.Table{Columns: []term.Column{{Name: "JOB"}, {Name: "STATE", Style: cli.StateStyle}, {Name: "PROGRESS"},
		{Name: "CREATED"}, {Name: "CONTROLLER"}, {Name: "TENANT"}, {Name: "TITLE"},
		{Name: "ATTEMPTS", Wide: true, Right: true}, {Name: "ACTOR", Wide: true}, {Name: "ERROR", Wide: true}}}
	for _, j := range all {
		problem := ""
		if j.Error != nil {
			problem = j.Error.Message
		}
		t.Add(resource.Last(j.Name), j.status(), progressBar(j.Progress, 10), s.Ago(j.CreateTime), j.Controller,
			resource.Segment(j.Name, "tenants"), j.Title, fmt.Sprint(j.Attempts), resource.ActorName(j.Actor), problem)
	}
	return t
}

// withJob makes c a command about the job that its argument names: a full name, or an ID, which is unique everywhere.
func withJob(a *cli.App, c *cobra.Command, do func(s *cli.Session, name string) error) *cobra.Command {
	c.Args = cobra.ExactArgs(1)
	c.ValidArgsFunction = a.CompleteWith(func(cmd *cobra.Command) []string {
		inTenants := func(*cli.Session) op.Request[op.Page[api.Job]] { return op.ListJobs("tenants/-") }
		return append(cli.Names(a, cmd, cli.InSystem(op.ListSystemJobs), resource.Last), cli.Names(a, cmd, inTenants, resource.Last)...)
	})
	return a.Run(c, func(s *cli.Session, args []string) error {
		if strings.Contains(args[0], "/jobs/") {
			return do(s, args[0])
		}
		all, err := visible(s, "")
		if err != nil {
			return err
		}
		for _, j := range all {
			if resource.Last(j.Name) == args[0] {
				return do(s, j.Name)
			}
		}
		return fault.New(fault.NotFound, "no-job", "there is no job %.80q", args[0]).
			Do("list the jobs with `csm job list`; finished jobs are deleted after 7 days")
	})
}

func get(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "get JOB", Short: "Show a job, with its result or error", Example: "  csm job get backup-1842"}
	return withJob(a, c, func(s *cli.Session, name string) error {
		j, raw, err := cli.Get(s, op.GetJob(name))
		if err != nil {
			return err
		}
		return show(s, job{j, raw})
	})
}

func show(s *cli.Session, j job) error {
	var p term.Pairs
	add := func(key, value string) { p.Add(key, "%s", value) }
	add("job", j.Name)
	add("title", j.Title)
	add("state", j.status())
	add("progress", strings.TrimSpace(progressBar(j.Progress, barWidth)+"  "+j.Progress.Step))
	add("controller", j.Controller)
	add("attempts", fmt.Sprint(j.Attempts))
	add("started by", resource.ActorName(j.Actor))
	add("reason", j.Reason)
	add("created", s.At(j.CreateTime))
	add("ended", s.At(j.EndTime))
	var result []string
	for _, key := range slices.Sorted(maps.Keys(j.Result)) {
		result = append(result, key+"="+string(j.Result[key]))
	}
	add("result", strings.Join(result, " "))
	if j.Error != nil {
		add("error", j.Error.Message)
		add("next", j.Error.Remedy)
	}
	return s.Print(term.View{Object: j.raw, Pairs: p})
}

func watch(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "watch JOB", Short: "Show a job's progress until it has finished",
		Long: "Exits with 0 if the job succeeds, with 1 if it fails or is cancelled, and with 9 if --timeout passes first.\n" +
			"If the controller fails, the command continues with the next one. Ctrl-C does not stop the job.",
		Example: "  csm job watch backup-1842\n  csm job watch backup-1842 --timeout 10m"}
	return withJob(a, c, Follow)
}

func cancel(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "abort JOB", Short: "Stop a job",
		Long:    "The job stops at its next step, and what it has done stays. `csm job retry` continues it.",
		Example: "  csm job abort backup-1842 --wait --reason 'wrong disk'"}
	return withJob(a, c, func(s *cli.Session, name string) error {
		accepted, raw, err := cli.Send(s, op.CancelJob(name))
		if err != nil || s.DryRun {
			return err
		}
		j := job{accepted, raw}
		if s.Wait {
			if j, err = wait(s, name); err != nil {
				return err
			}
		}
		return show(s, j)
	})
}

func retry(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "retry JOB", Short: "Continue a failed or cancelled job",
		Long: "The job continues from its last checkpoint, with your rights.", Example: "  csm job retry backup-1842 --wait"}
	return withJob(a, c, func(s *cli.Session, name string) error { return Submit(s, op.RetryJob(name)) })
}

// Submit sends a request that starts a job, and prints the job. With --wait it first follows the job to its end.
func Submit(s *cli.Session, r op.Request[api.Job]) error {
	j, raw, err := cli.Send(s, r)
	if err != nil || s.DryRun {
		return err
	}
	if s.Wait {
		return Follow(s, j.Name)
	}
	return show(s, job{j, raw})
}
