// Package drillcli is `csm system drill`.
package drillcli

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func targetOf(s api.Scenario) string { return cmp.Or(s.Controller, s.Region) }

// recoveryText returns the longest write outage among the regions that should stay available, or "" if there is no data.
func recoveryText(r *api.DrillRun) string {
	if r == nil || r.Report == nil || len(r.Report.Regions) == 0 {
		return ""
	}
	most := 0
	for _, x := range r.Report.Regions {
		if !x.Away {
			most = max(most, x.RecoveryMs)
		}
	}
	return seconds(most)
}

func seconds(ms int) string { return fmt.Sprintf("%.1f s", float64(ms)/1000) }

// Command returns the `csm system drill` command.
func Command(a *cli.App) *cobra.Command {
	c := cli.Group("drill", "Simulate the failure of a part of the system, and measure the recovery",
		list(a), run(a), report(a), abort(a), schedule(a))
	c.Long = "The faults of a drill are simulated inside the controllers: no process is killed, no network is cut, no disk is filled and no\n" +
		"clock is set. Elections, refused writes and reconnects that follow are real. The drills restore and rotation simulate no fault."
	c.Example = "  csm system drill list\n  csm system drill run leader-lost --dry-run\n  csm system drill run region-cut-off --region us-east --plan HASH --reason 'spring drill' --wait\n  csm system drill report"
	return c
}

func list(a *cli.App) *cobra.Command {
	var runs bool
	c := &cobra.Command{Use: "list", Short: "List the drills, each with its last run", Args: cobra.NoArgs,
		Example: "  csm system drill list\n  csm system drill list --runs"}
	c.Flags().BoolVar(&runs, "runs", false, "list all runs, newest first")
	return a.Run(c, func(s *cli.Session, _ []string) error {
		if runs {
			return listRuns(s)
		}
		items, raws, doc, err := cli.List(s, op.ListDrills(), 0)
		if err != nil {
			return err
		}
		t := &term.Table{Columns: []term.Column{{Name: "DRILL"}, {Name: "LAST RUN"}, {Name: "RESULT", Style: cli.StateStyle},
			{Name: "RECOVERY", Right: true}, {Name: "EVERY"}, {Name: "WHAT HAPPENS"}}}
		for _, k := range items {
			when, state := "never", ""
			if k.LastRun != nil {
				when, state = s.Ago(k.LastRun.CreateTime), k.LastRun.State
			}
			every := ""
			if k.Schedule != nil {
				every = strings.TrimSuffix(k.Schedule.Every, "0m0s")
			}
			t.Add(resource.Last(k.Name), when, state, recoveryText(k.LastRun), every, k.Summary)
		}
		t.Add("rotation", "", "", "", "", "The CA of a cluster is replaced under load: csm system drill run rotation --help")
		return s.Print(term.View{Object: doc, Items: raws, Table: t, Note: "faults are simulated inside the controllers"})
	})
}

func drillName(id string) string { return "system/drills/" + id }

func allRuns() op.Request[op.Page[api.DrillRun]] { return op.ListDrillRuns(drillName("-")) }

func listRuns(s *cli.Session) error {
	items, raws, doc, err := cli.List(s, allRuns(), 0)
	if err != nil {
		return err
	}
	slices.Reverse(items) // the id begins with the time
	slices.Reverse(raws)
	t := &term.Table{Columns: []term.Column{{Name: "RUN"}, {Name: "DRILL"}, {Name: "TARGET"},
		{Name: "STATE", Style: cli.StateStyle}, {Name: "STARTED"}, {Name: "RECOVERY", Right: true}, {Name: "REASON"}}}
	for _, r := range items {
		t.Add(r.UID, r.Scenario.Drill, targetOf(r.Scenario), r.State, s.Ago(r.CreateTime), recoveryText(&r), r.Reason)
	}
	return s.Print(term.View{Object: doc, Items: raws, Table: t})
}

// newest returns the run named in args, or else the latest one.
func newest(s *cli.Session, args []string, running bool) (r api.DrillRun, raw json.RawMessage, err error) {
	id := cli.First(args)
	if id == "" {
		items, _, _, err := cli.List(s, allRuns(), 0)
		if err != nil {
			return r, nil, err
		}
		if running {
			items = slices.DeleteFunc(items, func(r api.DrillRun) bool { return r.State != "running" })
		}
		if len(items) == 0 {
			return r, nil, fault.New(fault.NotFound, "no-run", "there is no such run of a drill").Do("`csm system drill list --runs` shows all")
		}
		id = items[len(items)-1].UID
	}
	return cli.Get(s, op.GetDrillRun(drillName("-")+"/runs/"+resource.Last(id)))
}

func report(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "report [RUN]", Short: "Show the report of a run; the newest one by default",
		Args: cobra.MaximumNArgs(1), ValidArgsFunction: cli.Complete(a, cli.InSystem(allRuns)),
		Example: "  csm system drill report\n  csm system drill report 20261222t090000z-1842 -o json"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		r, raw, err := newest(s, args, false)
		if err != nil {
			return err
		}
		return s.Print(term.View{Object: raw, Prose: true, Text: runText(r, s)})
	})
}

func runText(r api.DrillRun, s *cli.Session) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s of %s: %s\n  started %s by %s: %s\n", r.Scenario.Drill, targetOf(r.Scenario), r.State,
		s.At(r.CreateTime), r.Actor, r.Reason)
	if r.Scenario.Drill != "restore" && !r.Scenario.HandOver {
		b.WriteString("  the fault is simulated inside the controllers\n")
	}
	if r.Report == nil {
		return b.String()
	}
	for _, x := range r.Report.Regions {
		how := "longest time without an acknowledged write"
		if x.Away {
			how = "until writes were acknowledged again after the fault"
		}
		fmt.Fprintf(&b, "  %-14s %8s  %s (%d of %d writes acknowledged through %s)\n", x.Region, seconds(x.RecoveryMs), how,
			x.Acknowledged, x.Sent, x.Controller)
	}
	if len(r.Report.Regions) > 0 {
		fmt.Fprintf(&b, "  acknowledged writes lost: %d\n", r.Report.Lost)
	}
	for _, p := range r.Report.Problems {
		fmt.Fprintf(&b, "  problem: %s\n", p)
	}
	for _, m := range r.Report.Timeline {
		fmt.Fprintf(&b, "  %s  %s\n", m.Time.UTC().Format("15:04:05.0Z"), m.What)
	}
	return b.String()
}

func schedule(a *cli.App) *cobra.Command {
	var every cli.Span
	var region string
	var off bool
	c := &cobra.Command{Use: "schedule DRILL", Short: "Run a harmless drill again and again", Args: cobra.ExactArgs(1),
		Long: "Only drills run on a schedule that leave all controllers in the quorum: leader-lost (the leader hands over), slow-link and restore. A run waits while it would not be\n" +
			"safe. `csm status` and the alert CSMDrill report a drill that failed, recovered slower than before, or did not run for three times its interval.",
		Example: "  csm system drill schedule restore --every 7d --reason 'CHG-4711'\n  csm system drill schedule slow-link --region us-east --every 30d --reason 'CHG-4711'\n  csm system drill schedule restore --off --reason 'CHG-4712'"}
	f := c.Flags()
	f.Var(&every, "every", "time between two runs, 1h to 366d")
	f.StringVar(&region, "region", "", "slow-link: the region")
	f.BoolVar(&off, "off", false, "end the schedule")
	return a.Run(c, func(s *cli.Session, args []string) error {
		if off == (every != 0) {
			return fault.New(fault.Invalid, "no-interval", "a schedule has an interval, or ends").Do("add --every 7d, or --off")
		}
		if err := s.NeedReason(); err != nil {
			return err
		}
		_, _, err := cli.Send(s, op.ScheduleDrill(drillName(args[0]),
			api.ScheduleDrillRequest{Every: every.String(), Region: region, Reason: s.Reason}))
		return err
	})
}

func abort(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "abort [RUN]", Short: "Abort the running drill: everything is put back at once",
		Args: cobra.MaximumNArgs(1), ValidArgsFunction: cli.Complete(a, cli.InSystem(allRuns)),
		Example: "  csm system drill abort --reason 'real trouble elsewhere'"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		if err := s.NeedReason(); err != nil {
			return err
		}
		r, _, err := newest(s, args, true)
		if err != nil {
			return err
		}
		if s.DryRun {
			s.Say("would abort %s", r.UID)
			return nil
		}
		r, raw, err := cli.Send(s, op.AbortDrillRun(r.Name, api.Why{Reason: s.Reason}))
		if err != nil {
			return err
		}
		return follow(s, r, raw, "%s (run %s) is being aborted", "aborted")
	})
}
