// Package rotationcli is `csm rotation` and `csm drill`.
package rotationcli

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/fleet/fleetcli"
	"github.com/cassandra-security-manager/csm/controller/fleet/rollout/rolloutcli"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/platform/cli/view"
	ui "github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Command is the noun rotation.
func Command(a *cli.App) *cobra.Command {
	c := cli.Group("rotation", "Replace the CA of a running ring", rotationPlan(a), rotationStart(a), rotationStatus(a),
		rotationExplain(a), rotationList(a),
		rotationVerb(a, "pause", "Let no further node begin; what is on the move ends",
			"  csm rotation pause -c prod-eu --reason 'pager went off'"),
		rotationVerb(a, "resume", "Let a paused or halted rotation go on",
			"  csm rotation resume -c prod-eu --reason 'disk of n3 is replaced' --wait"),
		rotationVerb(a, "rollback", "Turn round: leaves of the CA before again, then the new anchors go",
			"  csm rotation rollback -c prod-eu --reason 'clients complain' --wait"),
		rotationSetAside(a), rotationRetire(a))
	c.Example = "  csm rotation plan -c prod-eu --to root-2027\n  csm rotation start -c prod-eu --to root-2027 --plan HASH --reason 'yearly' --wait\n  csm rotation explain -c prod-eu\n" +
		"  csm rotation retire -c prod-eu --dry-run\n  csm rotation retire -c prod-eu --plan HASH --reason 'all clients have the new root' --wait\n" +
		"  csm rotation plan --system\n  csm rotation start --system --plan HASH --reason 'yearly' --wait"
	c.PersistentFlags().Bool("system", false, "rotate the system CA, which signs identities of controllers, agents and administrators")
	return c
}

type rotationReason struct {
	Code, Node, Message, Remedy, Obstacle string
	Since                                 time.Time
	// atLeast: it held already at that time.
	atLeast bool
}

type rotationPlanView struct {
	Cluster, Kind, AuthorityBefore, AuthorityAfter, Hash string
	AddSha256, WithdrawSha256, Phases, Notes             []string
	Emergency                                            bool
	Relaxed                                              []struct {
		Code, GivesUp, Risk string
		Who                 []string
	}
	Members         []rotationMember
	Clients         []rotationClient
	Holds, Blockers []rotationReason
	Risks           []view.Risk
}

type rotationMember struct {
	Name, Node, HostID, State, SetAside, Datacenter, Rack string

	Incarnation uint64
	Up          bool
	Unprovable  []string
	Stores      []rotationStore
}

type rotationStore struct {
	Name, Leaf       string
	Moving, Behind   bool
	Trusts, Unproved []string
}

type rotationClient struct {
	Name, Detail string
	Named        bool
}

type rotationView struct {
	Emergency                                                                                       bool
	Name, Cluster, Kind, Phase, State, AuthorityBefore, AuthorityAfter, Rollout, Reason, Next, ETag string
	CreateTime, PhaseTime, EndTime                                                                  time.Time
	Relaxed                                                                                         []string
	Reasons, WayBack                                                                                []rotationReason
	// Of a rotation of the system CA.
	Controllers, Administrators []identityView
	Agents                      agentsTally
	Members                     []rotationMember
	Timeline                    []struct {
		Time                  time.Time
		Phase, Message, Actor string
	}
}

// rotations returns the path of a cluster's rotations.
func rotations(s *cli.Session) (string, error) {
	if onSystem(s) {
		return systemRotations, nil
	}
	name, err := fleetcli.TrustName(s, "")
	return name + "/rotations", err
}

func rotationNames(a *cli.App, cmd *cobra.Command) []string {
	return a.Offered(cmd, func(s *cli.Session) string { c, _ := rotations(s); return c }, resource.Last)
}

// rotation finds a rotation by its id or full name; the newest of the cluster when none is named.
func rotation(s *cli.Session, args []string) (r rotationView, raw json.RawMessage, err error) {
	name := cli.First(args)
	if !strings.HasPrefix(name, "tenants/") && !strings.HasPrefix(name, systemRotations+"/") {
		c, err := rotations(s)
		if err != nil {
			return r, nil, err
		}
		if name == "" {
			items, _, _, err := cli.List[rotationView](s, c, nil, 0)
			if err != nil {
				return r, nil, err
			}
			for _, x := range items {
				if name == "" || x.CreateTime.After(r.CreateTime) {
					name, r = resource.Last(x.Name), x
				}
			}
			if name == "" {
				return r, nil, fault.New(fault.NotFound, "no-rotation", "%s has no rotation", resource.Last(resource.Parent(c))).
					Do("make one: `csm rotation plan%s`", systemFlag(s))
			}
		}
		name = c + "/" + name
	}
	return cli.Read[rotationView](s, name, nil)
}

// rotationAsk is what plan and start ask for.
type rotationAsk struct {
	to        string
	emergency bool
	keep      []string
}

func (q rotationAsk) body(s *cli.Session) map[string]any {
	b := map[string]any{"authority": s.AuthorityName(q.to)}
	if q.emergency || len(q.keep) > 0 {
		b["emergency"], b["keep"] = q.emergency, append([]string{}, q.keep...)
	}
	return b
}

// words returns the flags for the command that carries out a plan.
func (q rotationAsk) words() string {
	out := "--to " + q.to
	if q.emergency {
		out += " --emergency"
	}
	if len(q.keep) > 0 {
		out += " --keep " + strings.Join(q.keep, ",")
	}
	return out
}

func planRotation(s *cli.Session, q rotationAsk) (p rotationPlanView, raw json.RawMessage, base string, err error) {
	if base, err = rotations(s); err != nil {
		return
	}
	if q.to == "" {
		err = fault.New(fault.Invalid, "no-authority", "no authority is named").Do("add --to AUTHORITY: `csm ca list`")
		return
	}
	err = ask(s, base+":plan", q.body(s), &raw, &p)
	return
}

// ask posts a request that changes nothing, so it also runs under --dry-run.
func ask(s *cli.Session, path string, body any, raw *json.RawMessage, v any) error {
	ctx, cancel := s.Global.Context(s.Cmd.Context())
	defer cancel()
	ans, err := s.Client.Do(ctx, cli.Call{Method: http.MethodPost, Path: "/v1/" + path, Body: body})
	if err != nil {
		return err
	}
	*raw = ans.Body
	return cli.Decode(ans.Body, v)
}

func rotationPlan(a *cli.App) *cobra.Command {
	var q rotationAsk
	c := &cobra.Command{Use: "plan", Short: "Show what a rotation would do, and which clients would lose access", Args: cobra.NoArgs,
		Long:    "Nothing is changed or stored. Exit code 0 when the rotation can start, 3 when it would be refused. `csm rotation start` needs the hash of the plan.",
		Example: "  csm ca create root-2027 --region eu-west\n  csm rotation plan -c prod-eu --to root-2027\n  csm rotation plan -c prod-eu --to root-2027 --emergency"}
	rotationTo(a, c, &q)
	return a.Run(c, func(s *cli.Session, _ []string) error {
		if onSystem(s) {
			return showSystemPlan(s, q)
		}
		p, raw, _, err := planRotation(s, q)
		if err != nil {
			return err
		}
		if err := s.Print(ui.View{Object: raw, Text: p.text(q)}); err != nil || len(p.Blockers) == 0 {
			return err
		}
		return fault.New(fault.Refused, "rotation-blocked", "it would be refused: %s", p.Blockers[0].Message).Do("%s", p.Blockers[0].Remedy)
	})
}

func rotationTo(a *cli.App, c *cobra.Command, q *rotationAsk) {
	c.Flags().StringVar(&q.to, "to", "", "CA that signs the new certificates")
	c.Flags().BoolVar(&q.emergency, "emergency", false,
		"the old CA is compromised: skip the checks that the plan lists, and withdraw the CA without asking")
	c.Flags().StringSliceVar(&q.keep, "keep", nil, "with --emergency: checks to keep (width, canary, seen, by-hand)")
	_ = c.RegisterFlagCompletionFunc("keep",
		cobra.FixedCompletions([]string{"width", "canary", "seen", "by-hand"}, cobra.ShellCompDirectiveNoFileComp))
	_ = c.RegisterFlagCompletionFunc("to", func(cmd *cobra.Command, _ []string, _ string) ([]string, cobra.ShellCompDirective) {
		return a.AuthorityNames(cmd), cobra.ShellCompDirectiveNoFileComp
	})
}

func (p rotationPlanView) text(q rotationAsk) string {
	out := p.about() + fmt.Sprintf("plan %s\n", p.Hash[:16])
	if len(p.Blockers) == 0 {
		if slices.ContainsFunc(p.Risks, func(r view.Risk) bool { return r.Severity == "blocker" }) ||
			slices.ContainsFunc(p.Holds, func(r rotationReason) bool { return r.Obstacle != "" }) {
			out += "it cannot finish until you have done what the lines above say\n"
		}
		out += fmt.Sprintf("to do it: csm rotation start -c %s %s --reason '…' --plan %s\n", resource.Last(p.Cluster),
			q.words(), p.Hash[:16])
	}
	return out
}

// about describes the plan, without the command that starts it.
func (p rotationPlanView) about() string {
	var b strings.Builder
	if p.Emergency {
		b.WriteString("EMERGENCY: ")
	}
	fmt.Fprintf(&b, "%s of %s: from %s to %s; %d members\n", p.Kind, resource.Last(p.Cluster),
		resource.Last(p.AuthorityBefore), resource.Last(p.AuthorityAfter), len(p.Members))
	for _, x := range p.Phases {
		fmt.Fprintf(&b, "  %s\n", x)
	}
	for _, x := range p.Relaxed {
		fmt.Fprintf(&b, "gives up: %s  [%s]\n  risk:    %s\n", x.GivesUp, x.Code, x.Risk)
		for _, w := range x.Who {
			fmt.Fprintf(&b, "  who:     %s\n", w)
		}
	}
	for _, m := range p.Members {
		for _, u := range m.Unprovable {
			fmt.Fprintf(&b, "cannot be proved: %s: %s\n", m.Name, u)
		}
	}
	for _, n := range p.Notes {
		fmt.Fprintf(&b, "note:    %s\n", n)
	}
	for _, x := range p.Clients {
		fmt.Fprintf(&b, "client:  %s: %s\n", x.Name, x.Detail)
	}
	b.WriteString(cli.RiskLines(p.Risks))
	b.WriteString(reasonLines("holds", p.Holds))
	b.WriteString(reasonLines("refused", p.Blockers))
	return b.String()
}

func reasonLines(what string, reasons []rotationReason) string {
	var b strings.Builder
	for _, r := range reasons {
		who := r.Node
		if who != "" {
			who += " "
		}
		fmt.Fprintf(&b, "%-8s %s%s  [%s]\n", what+":", who, r.Message, r.Code)
		if r.Remedy != "" {
			fmt.Fprintf(&b, "  do:    %s\n", r.Remedy)
		}
	}
	return b.String()
}

// planned compares the given hash with that of the current plan.
func planned(s *cli.Session, hash, look string) error {
	switch {
	case s.Plan == "":
		return fault.New(fault.Refused, "plan-needed", "this needs the hash of its plan").
			Do("check the plan with `%s`, then add --plan HASH", look)
	case len(s.Plan) < 12 || !strings.HasPrefix(hash, s.Plan):
		return fault.New(fault.Stale, "plan-hash", "the plan %s is not what would be done now (%.16s)", s.Plan, hash).
			Do("check the plan again with `%s`", look)
	}
	return nil
}

func rotationStart(a *cli.App) *cobra.Command {
	var q rotationAsk
	var bake string
	var except []string
	c := &cobra.Command{Use: "start", Short: "Start a planned rotation", Args: cobra.NoArgs,
		Long: "Exit code 6 when the plan is outdated, 3 when the rotation is refused. With --wait the command shows progress until the rotation ends or needs you: 0 ready to retire,\n" +
			"or done; 1 stopped or rolled back; 9 paused, waiting for an operator, or --timeout ended first.\nThe rotation continues when csm exits.",
		Example: "  csm rotation start -c prod-eu --to root-2027 --plan 8c1f0e5a99d0b3c7 --reason 'yearly' --wait --timeout 4h\n" +
			"  csm rotation start -c prod-eu --to root-2027 --emergency --keep by-hand --plan 51bb20d1c6a7e904 --reason 'INC-4711' --wait"}
	rotationTo(a, c, &q)
	c.Flags().StringVar(&bake, "bake", "", "pause between waves (default 1m; with --emergency none)")
	c.Flags().StringSliceVar(&except, "except", nil, "clients that may lose access, as named in the plan")
	return a.Run(c, func(s *cli.Session, _ []string) error {
		if err := s.NeedReason(); err != nil {
			return err
		}
		if onSystem(s) {
			return startSystem(s, q, bake, except)
		}
		p, _, base, err := planRotation(s, q)
		if err != nil {
			return err
		}
		if err := planned(s, p.Hash, "csm rotation plan"); err != nil {
			return err
		}
		body := q.body(s)
		body["planHash"], body["bake"], body["reason"], body["except"] = p.Hash, bake, s.Reason, append([]string{}, except...)
		ans, err := s.Post(base, body)
		if err != nil || s.DryRun {
			return err
		}
		return afterRotation(s, ans.Body, "done")
	})
}

func rotationStatus(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "status [ROTATION]", Short: "Show a rotation: its phase, its nodes, and what it waits for",
		Args: cobra.MaximumNArgs(1), ValidArgsFunction: a.CompleteWith(func(cmd *cobra.Command) []string { return rotationNames(a, cmd) }),
		Long:    "Without a name the command shows the newest rotation of the cluster. With --wait it shows progress until the rotation ends or needs you (exit codes: csm rotation start).",
		Example: "  csm rotation status -c prod-eu\n  csm rotation status -c prod-eu --wait --timeout 2h\n  csm rotation status -c prod-eu -o json | jq '.reasons'"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		_, raw, err := rotation(s, args)
		if err != nil {
			return err
		}
		return afterRotation(s, raw, "done")
	})
}

// afterRotation prints a rotation. With --wait, it follows the rotation to the phase want.
func afterRotation(s *cli.Session, raw json.RawMessage, want string) error {
	var r rotationView
	if err := cli.Decode(raw, &r); err != nil {
		return err
	}
	if s.Wait {
		return followRotation(s, r, raw, want)
	}
	return s.Print(ui.View{Object: raw, Text: r.text(s.Now()), Name: func(any) string { return r.Name }})
}

// needsOperator reports whether the rotation waits for an operator to retire it, or to decide about applications that
// block an emergency.
func (r rotationView) needsOperator() bool {
	return r.Phase == "reissued" &&
		(!slices.Contains(r.Relaxed, "by-hand") ||
			slices.ContainsFunc(r.Reasons, func(x rotationReason) bool { return x.Code == "clients" }))
}

// text returns the picture of the ring and each store's proofs.
func (r rotationView) text(now time.Time) string {
	var b strings.Builder
	b.WriteString(rolloutcli.PictureText(r.picture(nil), now))
	b.WriteString(r.identities())
	for _, m := range r.Members {
		for _, st := range m.Stores {
			where := m.State
			if !m.Up {
				where = "down"
			}
			if m.SetAside != "" {
				where += ", set aside"
			}
			fmt.Fprintf(&b, "  %-16s %-8s %-10s leaf %-8s trusts new CA on %d of %d ports\n", m.Name, st.Name, where,
				st.Leaf, len(st.Trusts), len(st.Trusts)+len(st.Unproved))
		}
	}
	return b.String()
}

func rotationExplain(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "explain [ROTATION]", Short: "Explain what a rotation waits for and what to do, with its history",
		Args: cobra.MaximumNArgs(1), ValidArgsFunction: a.CompleteWith(func(cmd *cobra.Command) []string { return rotationNames(a, cmd) }),
		Example: "  csm rotation explain -c prod-eu\n  csm rotation explain -c prod-eu -o json"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		r, raw, err := rotation(s, args)
		if err != nil {
			return err
		}
		text := r.text(s.Now()) + reasonLines("no way back", r.WayBack)
		for _, e := range r.Timeline {
			text += fmt.Sprintf("%s  %-15s %s\n", e.Time.UTC().Format("2006-01-02 15:04:05"), e.Phase, e.Message)
		}
		return s.Print(ui.View{Object: raw, Text: text})
	})
}

func rotationList(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List the rotations of a cluster", Args: cobra.NoArgs,
		Example: "  csm rotation list -c prod-eu\n  csm rotation list -c prod-eu -o json"}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		base, err := rotations(s)
		if err != nil {
			return err
		}
		items, raws, doc, err := cli.List[rotationView](s, base, nil, 0)
		if err != nil {
			return err
		}
		t := &ui.Table{Columns: []ui.Column{{Name: "ROTATION"}, {Name: "KIND"}, {Name: "PHASE"},
			{Name: "STATE", Style: cli.StateStyle}, {Name: "FROM"}, {Name: "TO"}, {Name: "BEGAN"}, {Name: "REASON"}}}
		for _, r := range items {
			t.Add(resource.Last(r.Name), r.Kind, r.Phase, r.State, resource.Last(r.AuthorityBefore),
				resource.Last(r.AuthorityAfter), s.Ago(r.CreateTime), r.Reason)
		}
		return s.Print(ui.View{Object: doc, Items: raws, Table: t})
	})
}

func rotationVerb(a *cli.App, verb, summary, example string) *cobra.Command {
	c := &cobra.Command{Use: verb + " [ROTATION]", Short: summary, Args: cobra.MaximumNArgs(1),
		ValidArgsFunction: a.CompleteWith(func(cmd *cobra.Command) []string { return rotationNames(a, cmd) }), Example: example,
		Long: "Without a name the command uses the newest one of the cluster."}
	except := []string{}
	switch verb {
	case "resume":
		c.Long += " --except names clients that are not waited for any more; the reason holds for them."
		c.Flags().StringSliceVar(&except, "except", nil, "clients to skip, as named in the reasons")
	case "rollback":
		c.Long += " A take-over goes back to the certificates that the agents kept: `csm rotation explain` says before what is in the way. --except leaf-NODE\n" +
			"lets a node keep the certificate of ours, which all trust."
		c.Flags().StringSliceVar(&except, "except", nil, "leaf-NODE: nodes that keep the new certificate, as named in the reasons")
	}
	return a.Run(c, func(s *cli.Session, args []string) error {
		if err := s.NeedReason(); err != nil {
			return err
		}
		r, _, err := rotation(s, args)
		if err != nil {
			return err
		}
		post := s.PostConfirmed
		if verb == "pause" { // stopping needs no confirmation
			post = s.Post
		}
		ans, err := post(r.Name+":"+verb, map[string]any{"reason": s.Reason, "except": named(s, except)})
		if err != nil || s.DryRun {
			return err
		}
		want := "done"
		if verb == "rollback" {
			want = "rolled-back"
		}
		return afterRotation(s, ans.Body, want)
	})
}
