// Package rolloutcli is `csm rollout`.
package rolloutcli

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/platform/cli/ringview"
	"github.com/cassandra-security-manager/csm/controller/platform/cli/view"
	ui "github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Command is the noun rollout.
func Command(a *cli.App) *cobra.Command {
	c := cli.Group("rollout", "Change the nodes of a cluster in waves", rolloutPlan(a), rolloutStart(a), rolloutStatus(a),
		rolloutExplain(a), rolloutList(a),
		rolloutVerb(a, "pause", "Let no further node begin; what is on the move ends", "  csm rollout pause --reason 'pager went off'"),
		rolloutVerb(a, "resume", "Let a paused or halted rollout go on; what failed is tried again",
			"  csm rollout resume --reason 'disk of n3 is replaced' --wait"),
		rolloutVerb(a, "abort", "End a rollout: what has not begun is taken back, what moved stays",
			"  csm rollout abort renew-1841 --reason 'wrong window' --yes"),
		rolloutVerb(a, "rollback", "Take a rollout back: nodes that moved get a leaf of the authority from before",
			"  csm rollout rollback renew-1841 --reason 'clients complain' --wait"))
	c.Example = "  csm rollout plan -c prod-eu\n  csm rollout start -c prod-eu --plan HASH --reason 'yearly' --wait\n  csm rollout explain"
	return c
}

// rolloutFlags are what a plan is made of.
type rolloutFlags struct {
	kind, at, bake                               string
	nodes, windows, blackouts                    []string
	width, canary, maxUnavailable, failureBudget int
}

func (f *rolloutFlags) add(c *cobra.Command) {
	fs := c.Flags()
	fs.StringVar(&f.kind, "kind", "renew", "renew (trust, leaf and shrink are used by rotations)")
	fs.StringSliceVar(&f.nodes, "node", nil, "only these nodes, by short name (default all)")
	fs.IntVar(&f.width, "width", 0, "nodes that change at the same time within a wave (default 1)")
	fs.IntVar(&f.canary, "canary", 1, "number of nodes in the first wave")
	fs.StringVar(&f.bake, "bake", "1m", "pause between waves")
	fs.IntVar(&f.maxUnavailable, "max-unavailable", 0, "how many nodes may be down or not yet verified while others start")
	fs.IntVar(&f.failureBudget, "failure-budget", 0, "how many nodes may fail before the rollout stops")
	fs.StringArrayVar(&f.windows, "window", nil, "maintenance window in which nodes start, UTC: 'Mon-Fri 01:00-05:00'")
	fs.StringArrayVar(&f.blackouts, "blackout", nil, "time in which no node starts: '2026-12-24T00:00:00Z/2026-12-27T00:00:00Z'")
	fs.StringVar(&f.at, "at", "", "start time, RFC 3339")
	_ = c.RegisterFlagCompletionFunc("kind", cobra.FixedCompletions([]string{"renew"}, cobra.ShellCompDirectiveNoFileComp))
}

func (f *rolloutFlags) body() (map[string]any, error) {
	b := map[string]any{"kind": f.kind, "nodes": f.nodes, "width": f.width, "canary": f.canary, "bake": f.bake,
		"maxUnavailable": f.maxUnavailable,
		"failureBudget":  f.failureBudget, "windows": f.windows, "blackouts": f.blackouts}
	if f.at != "" {
		t, err := time.Parse(time.RFC3339, f.at)
		if err != nil {
			return nil, fault.New(fault.Invalid, "bad-time", "--at %.40q is no time", f.at).Do("write it like 2026-12-01T02:00:00Z")
		}
		b["startTime"] = t.UTC()
	}
	for k, v := range b {
		if s, ok := v.([]string); ok && s == nil {
			delete(b, k)
		}
	}
	return b, nil
}

// again is the command line that starts the plan: the flags that were given, and the hash.
func again(c *cobra.Command, cluster, hash string) string {
	out := "csm rollout start -c " + resource.Last(cluster)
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
	return out + " --reason '…' --plan " + hash
}

type planView struct {
	Cluster, Kind, PlanHash string
	Seconds                 float64
	EndTime                 time.Time
	Width, FailureBudget    int
	Waves                   []waveView
	Left                    []struct{ Node, Why, Remedy string }
	Risks                   []view.Risk
	Now                     []awaitView
}

type waveView struct {
	Title, Why, State string
	Nodes             []RolloutNodeView
}

// RolloutNodeView is a node in a rollout.
type RolloutNodeView struct {
	Node, Datacenter, Rack, Phase, Detail string
	Stores                                []string
	Since                                 time.Time
}

type awaitView struct {
	Code, Node, Message, Remedy, Obstacle string
	Since, Until                          time.Time
}

// RolloutView is a rollout as REST tells it.
type RolloutView struct {
	Name, State, Note, PlanHash, Reason, Creator, Next, ETag string
	Spec                                                     struct{ Cluster, Kind, Owner string }
	Back                                                     bool
	Failures                                                 int
	Waves                                                    []waveView
	Awaits                                                   []awaitView
	AwaitsSince, CreateTime, StateTime, EndTime              time.Time
	ExpectedEnd                                              time.Time `json:"expectedEndTime"`
	Revision                                                 uint64
}

func planRollout(s *cli.Session, f *rolloutFlags) (p planView, raw json.RawMessage, cluster string, body map[string]any, err error) {
	if cluster, err = s.ClusterName(""); err != nil {
		return
	}
	if body, err = f.body(); err != nil {
		return
	}
	ctx, cancel := s.Global.Context(s.Cmd.Context())
	defer cancel()
	ans, err := s.Client.Do(ctx, cli.Call{Method: http.MethodPost, Path: "/v1/" + cluster + "/rollouts:plan", Body: body})
	if err != nil {
		return
	}
	return p, ans.Body, cluster, body, cli.Decode(ans.Body, &p)
}

func rolloutPlan(a *cli.App) *cobra.Command {
	f := &rolloutFlags{}
	c := &cobra.Command{Use: "plan", Short: "Show the waves of a rollout, and how long it takes", Args: cobra.NoArgs,
		Long: "Nothing is changed or stored. `csm rollout start` needs the hash of the plan. The hash covers nodes, keystores, waves and settings, and becomes invalid when\n" +
			"one of them changes (exit code 6 at start).",
		Example: "  csm rollout plan -c prod-eu\n  csm rollout plan -c prod-eu --window 'Mon-Fri 01:00-05:00' --bake 10m --failure-budget 2"}
	f.add(c)
	return a.Run(c, func(s *cli.Session, _ []string) error {
		p, raw, cluster, _, err := planRollout(s, f)
		if err != nil {
			return err
		}
		return s.Print(ui.View{Object: raw, Text: planText(p, s.Now(), again(c, cluster, p.PlanHash[:16]))})
	})
}

// shownReasons is how many things that would hold a plan are told line by line: a large ring that starts has hundreds.
const shownReasons = 12

func planText(p planView, now time.Time, start string) string {
	var b strings.Builder
	nodes := 0
	for _, w := range p.Waves {
		nodes += len(w.Nodes)
	}
	fmt.Fprintf(&b, "%s of %d nodes of %s in %d waves, %d at once; about %s, until %s if nothing holds it\n", p.Kind, nodes,
		resource.Last(p.Cluster), len(p.Waves), p.Width,
		ui.Span(time.Duration(p.Seconds*float64(time.Second))), p.EndTime.UTC().Format("2006-01-02 15:04 UTC"))
	for i, w := range p.Waves {
		fmt.Fprintf(&b, "wave %d  %s: %s\n", i+1, w.Title, w.Why)
		for _, n := range w.Nodes {
			fmt.Fprintf(&b, "  %-20s %-16s %s\n", cli.Short(n.Node), strings.Trim(n.Datacenter+"/"+n.Rack, "/"),
				strings.Join(n.Stores, ", "))
		}
	}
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
	fmt.Fprintf(&b, "plan %s\nto do it: %s\n", p.PlanHash[:16], start)
	return b.String()
}

func rolloutStart(a *cli.App) *cobra.Command {
	f := &rolloutFlags{}
	c := &cobra.Command{Use: "start", Short: "Start a planned rollout", Args: cobra.NoArgs,
		Long: "Use the same flags as for `csm rollout plan`, and the plan's hash. Exit code 6 when the plan is outdated, 3 when another rollout runs in this ring.\n" +
			"With --wait the command shows the rollout until it ends: 0 done, 1 stopped, aborted or rolled back, 8 done except for failed nodes, 9 paused,\n" +
			"waiting for an operator, or --timeout ended first. The rollout continues when csm exits.",
		Example: "  csm rollout start -c prod-eu --plan 8c1f0e5a99d0b3c7 --reason 'yearly renewal' --wait"}
	f.add(c)
	return a.Run(c, func(s *cli.Session, _ []string) error {
		if err := s.NeedReason(); err != nil {
			return err
		}
		p, _, cluster, body, err := planRollout(s, f)
		if err != nil {
			return err
		}
		switch {
		case s.Plan == "":
			return fault.New(fault.Refused, "plan-needed", "a rollout needs the hash of its plan").
				Do("check it with `csm rollout plan`, then %s", again(c, cluster, "HASH"))
		case len(s.Plan) < 12 || !strings.HasPrefix(p.PlanHash, s.Plan):
			return fault.New(fault.Stale, "plan-hash", "the plan %s is not what would be done now (%s)", s.Plan, p.PlanHash[:16]).
				Do("check it again with `csm rollout plan`")
		}
		body["planHash"], body["reason"] = p.PlanHash, s.Reason
		ans, err := s.Post(cluster+"/rollouts:start", body)
		if err != nil || s.DryRun {
			return err
		}
		return afterRollout(s, ans.Body, "done")
	})
}

// afterRollout prints a rollout, or follows it with --wait; want is the state that it is to come to.
func afterRollout(s *cli.Session, raw json.RawMessage, want string) error {
	var r RolloutView
	if err := cli.Decode(raw, &r); err != nil {
		return err
	}
	if s.Wait {
		return followRollout(s, r, raw, want)
	}
	return s.Print(ui.View{Object: raw, Text: PictureText(r.picture(), s.Now()), Name: func(any) string { return r.Name }})
}

func rolloutStatus(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "status [ROLLOUT]", Short: "Show a rollout: racks, the phase of each node, and what it waits for",
		Args: cobra.MaximumNArgs(1), ValidArgsFunction: a.CompleteWith(func(cmd *cobra.Command) []string { return rolloutNames(a, cmd) }),
		Long:    "Without a name the command shows the newest rollout of the cluster. With --wait it shows progress until the rollout ends (exit codes: csm rollout start).",
		Example: "  csm rollout status\n  csm rollout status renew-1841 --wait --timeout 2h\n  csm rollout status -o json | jq '.awaits'"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		_, raw, err := rollout(s, args)
		if err != nil {
			return err
		}
		return afterRollout(s, raw, "done")
	})
}

func rolloutExplain(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "explain [ROLLOUT]", Short: "Explain what a rollout waits for, since when, and what to do",
		Args: cobra.MaximumNArgs(1), ValidArgsFunction: a.CompleteWith(func(cmd *cobra.Command) []string { return rolloutNames(a, cmd) }),
		Example: "  csm rollout explain\n  csm rollout explain renew-1841 -o json"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		r, _, err := rollout(s, args)
		if err != nil {
			return err
		}
		ans, err := s.Get(r.Name+":explain", nil)
		if err != nil {
			return err
		}
		return s.Print(ui.View{Object: ans.Body, Text: explainText(r, s.Now())})
	})
}

func explainText(r RolloutView, now time.Time) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s is %s since %s", cli.Short(r.Name), r.State, ui.Ago(now, r.StateTime))
	if r.Note != "" {
		b.WriteString(": " + r.Note)
	}
	b.WriteString("\n")
	b.WriteString(linesText(ringview.WaitLines(r.Waits(), now, 0)))
	if r.Next != "" {
		fmt.Fprintf(&b, "next:  %s\n", r.Next)
	}
	return b.String()
}

func rolloutList(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List the rollouts of a cluster, or of all", Args: cobra.NoArgs,
		Example: "  csm rollout list\n  csm rollout list -c prod-eu -o json"}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		cluster := s.TenantName() + "/clusters/-"
		if s.Target.Cluster != "" {
			var err error
			if cluster, err = s.ClusterName(""); err != nil {
				return err
			}
		}
		items, raws, doc, err := cli.List[RolloutView](s, cluster+"/rollouts", nil, 0)
		if err != nil {
			return err
		}
		t := &ui.Table{Columns: []ui.Column{{Name: "ROLLOUT"}, {Name: "CLUSTER"}, {Name: "STATE", Style: cli.StateStyle},
			{Name: "PROVED"}, {Name: "FAILED"}, {Name: "BEGAN"}, {Name: "NOTE"}}}
		for _, r := range items {
			n := r.phases()
			t.Add(cli.Short(r.Name), resource.Last(r.Spec.Cluster), r.State, fmt.Sprintf("%d/%d", n["proved"], n["all"]),
				fmt.Sprint(n["failed"]), s.Ago(r.CreateTime), r.Note)
		}
		return s.Print(ui.View{Object: doc, Items: raws, Table: t})
	})
}

func (r RolloutView) phases() map[string]int {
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
		ValidArgsFunction: a.CompleteWith(func(cmd *cobra.Command) []string { return rolloutNames(a, cmd) }), Example: example,
		Long: "Without a name the command uses the newest one of the cluster."}
	return a.Run(c, func(s *cli.Session, args []string) error {
		if err := s.NeedReason(); err != nil {
			return err
		}
		r, _, err := rollout(s, args)
		if err != nil {
			return err
		}
		post := s.PostConfirmed
		if verb == "pause" { // stopping needs no confirmation
			post = s.Post
		}
		ans, err := post(r.Name+":"+verb, map[string]any{"reason": s.Reason})
		if err != nil || s.DryRun {
			return err
		}
		return afterRollout(s, ans.Body, map[string]string{"abort": "aborted", "rollback": "rolled-back"}[verb])
	})
}

// rollout reads the one that is named, or the newest of the cluster.
func rollout(s *cli.Session, args []string) (r RolloutView, raw json.RawMessage, err error) {
	if len(args) > 0 && strings.HasPrefix(args[0], "tenants/") {
		return cli.Read[RolloutView](s, args[0], nil)
	}
	cluster, err := s.ClusterName("")
	if err != nil {
		return r, nil, err
	}
	if len(args) > 0 {
		return cli.Read[RolloutView](s, cluster+"/rollouts/"+args[0], nil)
	}
	items, _, _, err := cli.List[RolloutView](s, cluster+"/rollouts", nil, 0)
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
	return cli.Read[RolloutView](s, r.Name, nil)
}

func rolloutNames(a *cli.App, cmd *cobra.Command) []string {
	return a.Offered(cmd, func(s *cli.Session) string {
		cluster, err := s.ClusterName("")
		if err != nil {
			cluster = s.TenantName() + "/clusters/-"
		}
		return cluster + "/rollouts"
	}, resource.Last)
}
