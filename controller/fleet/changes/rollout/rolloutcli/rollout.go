// Package rolloutcli is `csm rollout`.
package rolloutcli

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/platform/cli/ringview"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// Command is the noun rollout.
func Command(a *cli.App) *cobra.Command {
	c := cli.Group("rollout", "Change the nodes of a cluster in waves", rolloutPlan(a), rolloutStart(a), rolloutStatus(a),
		rolloutExplain(a), rolloutList(a),
		rolloutVerb(a, "pause", "Let no further node begin; changes that have begun finish", "  csm rollout pause --reason 'pager went off'"),
		rolloutVerb(a, "resume", "Let a paused or halted rollout go on; what failed is tried again",
			"  csm rollout resume --reason 'disk of n3 is replaced' --wait"),
		rolloutVerb(a, "abort", "End a rollout: what has not begun is taken back, what moved stays",
			"  csm rollout abort renew-1841 --reason 'wrong window' --yes"),
		rolloutVerb(a, "rollback", "Take a rollout back: nodes that moved get a certificate of the previous CA",
			"  csm rollout rollback renew-1841 --reason 'clients complain' --wait"))
	c.Example = "  csm rollout plan -c prod-eu\n  csm rollout start -c prod-eu --plan HASH --reason 'yearly' --wait\n  csm rollout explain"
	return c
}

// rolloutFlags are what a plan is made of.
type rolloutFlags struct {
	api.RolloutBody
	at string
}

func (f *rolloutFlags) add(c *cobra.Command) {
	fs := c.Flags()
	fs.StringVar(&f.Kind, "kind", "renew", "renew (trust, leaf and shrink are used by rotations)")
	fs.StringSliceVar(&f.Nodes, "node", nil, "only these nodes, by short name (default all)")
	fs.IntVar(&f.Width, "width", 0, "nodes that change at the same time within a wave (default 1)")
	f.Canary = fs.Int("canary", 1, "number of nodes in the first wave")
	fs.StringVar(&f.Bake, "bake", "1m", "pause between waves")
	fs.IntVar(&f.MaxUnavailable, "max-unavailable", 0, "how many nodes may be down or not yet proved while others start")
	fs.IntVar(&f.FailureBudget, "failure-budget", 0, "how many nodes may fail before the rollout stops")
	fs.StringArrayVar(&f.Windows, "window", nil, "maintenance window in which nodes start, UTC: 'Mon-Fri 01:00-05:00'")
	fs.StringArrayVar(&f.Blackouts, "blackout", nil, "time in which no node starts: '2026-12-24T00:00:00Z/2026-12-27T00:00:00Z'")
	fs.StringVar(&f.at, "at", "", "start time, RFC 3339")
	_ = c.RegisterFlagCompletionFunc("kind", cobra.FixedCompletions([]string{"renew"}, cobra.ShellCompDirectiveNoFileComp))
}

// again is the command line that starts the plan: the flags that were given, and the hash.
func again(c *cobra.Command, cluster, hash string) string {
	out := ""
	for _, name := range []string{"kind", "node", "width", "canary", "bake", "max-unavailable", "failure-budget", "window",
		"blackout", "at"} {
		f := c.Flags().Lookup(name)
		if f == nil || !f.Changed {
			continue
		}
		values := []string{f.Value.String()}
		if several, ok := f.Value.(pflag.SliceValue); ok {
			values = several.GetSlice()
		}
		for _, v := range values {
			if strings.Contains(v, " ") {
				v = "'" + v + "'"
			}
			out += " --" + name + " " + v
		}
	}
	return "csm rollout start -c " + resource.Last(cluster) + out + " --reason '…' --plan " + hash
}

func planRollout(s *cli.Session, cluster string, f *rolloutFlags) (p api.Plan, raw json.RawMessage, err error) {
	if f.at != "" {
		t, err := time.Parse(time.RFC3339, f.at)
		if err != nil {
			return p, nil, fault.New(fault.Invalid, "bad-time", "--at %.40q is no time", f.at).Do("write it like 2026-12-01T02:00:00Z")
		}
		f.StartTime = t.UTC()
	}
	return cli.Get(s, op.PlanRollout(cluster, f.RolloutBody))
}

func rolloutPlan(a *cli.App) *cobra.Command {
	f := &rolloutFlags{}
	c := &cobra.Command{Use: "plan", Short: "Show the waves of a rollout, and how long it takes", Args: cobra.NoArgs,
		Long: "Nothing is changed or stored. `csm rollout start` needs the hash of the plan. The hash covers nodes, keystores, waves and settings, and becomes invalid when\n" +
			"one of them changes (exit code 6 at start).",
		Example: "  csm rollout plan -c prod-eu\n  csm rollout plan -c prod-eu --window 'Mon-Fri 01:00-05:00' --bake 10m --failure-budget 2"}
	f.add(c)
	return a.OnCluster(c, func(s *cli.Session, cluster string) error {
		p, raw, err := planRollout(s, cluster, f)
		if err != nil {
			return err
		}
		text := planText(p, again(c, cluster, p.PlanHash[:16]))
		if err := s.Print(term.View{Object: raw, Prose: true, Text: text}); err != nil {
			return err
		}
		s.RepeatImpact(text, p.Impact)
		return nil
	})
}

// shownReasons is how many things that would hold a plan are told line by line: a large ring that starts has hundreds.
const shownReasons = 12

func planText(p api.Plan, start string) string {
	return wavesText(p) + fmt.Sprintf("plan %s\nto do it: %s\n", p.PlanHash[:16], start)
}

// wavesText describes what a plan does, and what it would wait for.
func wavesText(p api.Plan) string {
	var b strings.Builder
	nodes := 0
	for _, w := range p.Waves {
		nodes += len(w.Nodes)
	}
	fmt.Fprintf(&b, "%s of %d nodes of %s in %d waves, %d at once\n", p.Kind, nodes, resource.Last(p.Cluster), len(p.Waves), p.Width)
	b.WriteString(cli.ImpactLines(p.Impact))

	for _, l := range p.Left {
		fmt.Fprintf(&b, "not:    %s: %s\n", cli.Short(l.Node), l.Why)
		if l.Remedy != "" {
			fmt.Fprintf(&b, "  do:   %s\n", l.Remedy)
		}
	}
	for i, r := range p.Now {
		if i == shownReasons {
			fmt.Fprintf(&b, "now:    and for %d more reasons, see -o json\n", len(p.Now)-i)
			break
		}
		fmt.Fprintf(&b, "now:    it would wait: %s\n", r.Message)
		if r.Obstacle != "" {
			fmt.Fprintf(&b, "  do:   %s\n", r.Remedy)
		}
	}
	b.WriteString(cli.RiskLines(p.Risks))

	for i, w := range p.Waves {
		fmt.Fprintf(&b, "wave %d  %s: %s\n", i+1, w.Title, w.Why)
		for _, n := range w.Nodes {
			fmt.Fprintf(&b, "  %-20s %-16s %s\n", cli.Short(n.Node), strings.Trim(n.Datacenter+"/"+n.Rack, "/"),
				strings.Join(n.Stores, ", "))
		}
	}
	return b.String()
}

func rolloutStart(a *cli.App) *cobra.Command {
	f := &rolloutFlags{}
	c := &cobra.Command{Use: "start", Short: "Start a planned rollout", Args: cobra.NoArgs,
		Long: "Use the same flags as for `csm rollout plan`, and the plan's hash. Exit code 6 when the plan is outdated, 3 when another rollout runs in this cluster.\n" +
			"With --wait the command shows the rollout until it ends: 0 done, 1 stopped, aborted or rolled back, 8 done except for failed nodes, 9 paused,\n" +
			"waiting for an operator, or --timeout ended first. The rollout continues when csm exits.",
		Example: "  csm rollout start -c prod-eu --plan 8c1f0e5a99d0b3c7 --reason 'yearly renewal' --wait"}
	f.add(c)
	return a.Run(c, func(s *cli.Session, _ []string) error {
		if err := s.NeedReason(); err != nil {
			return err
		}
		cluster, err := s.ClusterName("")
		if err != nil {
			return err
		}
		p, _, err := planRollout(s, cluster, f)
		if err != nil {
			return err
		}
		switch {
		case s.Plan == "":
			return fault.New(fault.Refused, "plan-needed", "a rollout needs the hash of its plan").
				Do("check it with `csm rollout plan -c %s`, then %s", resource.Last(cluster), again(c, cluster, "HASH"))
		case len(s.Plan) < 12 || !strings.HasPrefix(p.PlanHash, s.Plan):
			return fault.New(fault.Stale, "plan-hash", "the plan %s is not what would be done now (%s)", s.Plan, p.PlanHash[:16]).
				Do("check it again with `csm rollout plan -c %s`", resource.Last(cluster))
		}
		r, raw, err := cli.Send(s, op.StartRollout(cluster, api.RolloutStart{PlanHash: p.PlanHash, Reason: s.Reason, Kind: f.Kind,
			Nodes: f.Nodes, Width: f.Width, Canary: f.Canary, Bake: f.Bake, MaxUnavailable: f.MaxUnavailable,
			FailureBudget: f.FailureBudget, Windows: f.Windows, Blackouts: f.Blackouts, StartTime: f.StartTime}))
		if err != nil || s.DryRun {
			return err
		}
		return afterRollout(s, r, raw, "done")
	})
}

// afterRollout prints a rollout, or follows it with --wait; want is the state that it is to come to.
func afterRollout(s *cli.Session, r api.Rollout, raw json.RawMessage, want string) error {
	if s.Wait {
		return followRollout(s, r, raw, want)
	}
	return s.Print(term.View{Object: raw, Text: PictureText(picture(r), s.Now()), Name: func(any) string { return r.Name }})
}

func rolloutStatus(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "status [ROLLOUT]", Short: "Show a rollout: racks, the phase of each node, and what it waits for",
		Args: cobra.MaximumNArgs(1), ValidArgsFunction: cli.Complete(a, listRollouts),
		Long:    "Without a name the command shows the newest rollout of the cluster. With --wait it shows progress until the rollout ends (exit codes: csm rollout start).",
		Example: "  csm rollout status\n  csm rollout status renew-1841 --wait --timeout 2h\n  csm rollout status -o json | jq '.awaits'"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		r, raw, err := rollout(s, args)
		if err != nil {
			return err
		}
		return afterRollout(s, r, raw, "done")
	})
}

func rolloutExplain(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "explain [ROLLOUT]", Short: "Explain what a rollout waits for, since when, and what to do",
		Args: cobra.MaximumNArgs(1), ValidArgsFunction: cli.Complete(a, listRollouts),
		Example: "  csm rollout explain\n  csm rollout explain renew-1841 -o json"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		r, _, err := rollout(s, args)
		if err != nil {
			return err
		}
		_, raw, err := cli.Get(s, op.ExplainRollout(r.Name))
		if err != nil {
			return err
		}
		return s.Print(term.View{Object: raw, Prose: true, Text: explainText(r, s.Now())})
	})
}

func explainText(r api.Rollout, now time.Time) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s is %s since %s", cli.Short(r.Name), r.State, term.Ago(now, r.StateTime))
	if r.Note != "" {
		b.WriteString(": " + r.Note)
	}
	b.WriteString("\n")
	b.WriteString(linesText(ringview.WaitLines(Waits(r), now, 0)))
	if r.Next != "" {
		fmt.Fprintf(&b, "next:  %s\n", r.Next)
	}
	return b.String()
}

func rolloutList(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List the rollouts of a cluster, or of all", Args: cobra.NoArgs,
		Example: "  csm rollout list\n  csm rollout list -c prod-eu -o json"}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		columns := []term.Column{{Name: "ROLLOUT"}, {Name: "CLUSTER"}, {Name: "STATE", Style: cli.StateStyle},
			{Name: "PROVED"}, {Name: "FAILED"}, {Name: "BEGAN"}, {Name: "NOTE"}}
		return cli.PrintList(s, listRollouts(s), columns, func(r api.Rollout) []string {
			n := countPhases(r)
			return []string{cli.Short(r.Name), resource.Last(r.Spec.Cluster), r.State, fmt.Sprintf("%d/%d", n["proved"], n["all"]),
				fmt.Sprint(n["failed"]), s.Ago(r.CreateTime), r.Note}
		})
	})
}

func countPhases(r api.Rollout) map[string]int {
	n := map[string]int{}
	for _, w := range r.Waves {
		for _, x := range w.Nodes {
			n[x.Phase]++
			n["all"]++
		}
	}
	return n
}

func rolloutVerb(a *cli.App, verb, summary, example string) *cobra.Command {
	c := &cobra.Command{Use: verb + " [ROLLOUT]", Short: summary, Args: cobra.MaximumNArgs(1),
		ValidArgsFunction: cli.Complete(a, listRollouts), Example: example,
		Long: "Without a name the command uses the newest one of the cluster."}
	return a.Run(c, func(s *cli.Session, args []string) error {
		if err := s.NeedReason(); err != nil {
			return err
		}
		r, _, err := rollout(s, args)
		if err != nil {
			return err
		}
		request := map[string]op.Request[api.Rollout]{
			"pause":    op.PauseRollout(r.Name, api.PauseRolloutRequest{Reason: s.Reason}),
			"resume":   op.ResumeRollout(r.Name, api.ResumeRolloutRequest{Reason: s.Reason}),
			"abort":    op.AbortRollout(r.Name, api.AbortRolloutRequest{Reason: s.Reason}),
			"rollback": op.RollbackRollout(r.Name, api.RollbackRolloutRequest{Reason: s.Reason}),
		}[verb]
		r, raw, err := SendVerb(s, verb, request)
		if err != nil || s.DryRun {
			return err
		}
		return afterRollout(s, r, raw, map[string]string{"abort": "aborted", "rollback": "rolled-back"}[verb])
	})
}

// SendVerb sends the request of a command that controls a running change. Only a pause needs no confirmation.
func SendVerb[R any](s *cli.Session, verb string, r op.Request[R]) (R, json.RawMessage, error) {
	if verb == "pause" {
		return cli.Send(s, r)
	}
	return cli.SendConfirmed(s, r)
}

// rollout reads the one that is named, or the newest of the cluster.
func rollout(s *cli.Session, args []string) (r api.Rollout, raw json.RawMessage, err error) {
	if len(args) > 0 && strings.HasPrefix(args[0], "tenants/") {
		return cli.Get(s, op.GetRollout(args[0]))
	}
	cluster, err := s.ClusterName("")
	if err != nil {
		return r, nil, err
	}
	if len(args) > 0 {
		return cli.Get(s, op.GetRollout(cluster+"/rollouts/"+args[0]))
	}
	items, _, _, err := cli.List(s, op.ListRollouts(cluster), 0)
	if err != nil {
		return r, nil, err
	}
	for _, x := range items {
		if r.Name == "" || x.CreateTime.After(r.CreateTime) {
			r = x
		}
	}
	if r.Name == "" {
		return r, nil, fault.New(fault.NotFound, "no-rollout", "%s has had no rollout", resource.Last(cluster)).
			Do("plan one with `csm rollout plan -c %s`", resource.Last(cluster))
	}
	return cli.Get(s, op.GetRollout(r.Name))
}

func listRollouts(s *cli.Session) op.Request[op.Page[api.Rollout]] {
	return op.ListRollouts(s.ClusterOrAll())
}
