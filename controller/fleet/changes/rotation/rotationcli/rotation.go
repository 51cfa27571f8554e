// Package rotationcli is `csm rotation` and `csm system drill`.
package rotationcli

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout/rolloutcli"
	"github.com/cassandra-security-manager/csm/controller/fleet/fleetcli"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// Command is the noun rotation.
func Command(a *cli.App) *cobra.Command {
	c := cli.Group("rotation", "Replace the CA of a running cluster", rotationPlan(a), rotationStart(a), rotationStatus(a),
		rotationExplain(a), rotationList(a),
		rotationVerb(a, "pause", "Pause a rotation; nodes that are changing finish",
			"  csm rotation pause -c prod-eu --reason 'pager went off'"),
		rotationVerb(a, "resume", "Let a paused or halted rotation go on",
			"  csm rotation resume -c prod-eu --reason 'disk of n3 is replaced' --wait"),
		rotationVerb(a, "rollback", "Return the nodes to the old CA, then remove the new one from their truststores",
			"  csm rotation rollback -c prod-eu --reason 'clients complain' --wait"),
		rotationSetAside(a), rotationRetire(a))
	c.Example = "  csm rotation plan -c prod-eu --to root-2027\n  csm rotation start -c prod-eu --to root-2027 --plan HASH --reason 'yearly' --wait\n  csm rotation explain -c prod-eu\n" +
		"  csm rotation retire -c prod-eu --dry-run\n  csm rotation retire -c prod-eu --plan HASH --reason 'all clients have the new root' --wait\n" +
		"  csm rotation plan --system\n  csm rotation start --system --plan HASH --reason 'yearly' --wait"
	c.PersistentFlags().Bool("system", false, "rotate the system CA, which signs identities of controllers, agents and administrators")
	return c
}

// rotationView is a rotation of a ring or of the system CA. The two have most fields in common.
type rotationView struct {
	api.Rotation
	// These are set only for the system CA.
	Controllers, Administrators []api.Identity
	Agents                      api.SystemAgents
	NewCAPin                    string
	KeyLost                     bool
	// firstLook is when the live display began. A reason that it dates to this time may be older.
	firstLook time.Time
}

// either chooses between the requests for a ring's rotation and for the system CA's, by the rotation's name.
func either(name string, ring op.Request[api.Rotation], system op.Request[api.SystemRotation]) op.Request[rotationView] {
	if isSystem(name) {
		return op.As[rotationView](system)
	}
	return op.As[rotationView](ring)
}

func getRotation(name string) op.Request[rotationView] {
	return either(name, op.GetRotation(name), op.GetSystemRotation(name))
}

// listRotations lists the rotations of the context's cluster, or with --system those of the system CA.
func listRotations(s *cli.Session) op.Request[op.Page[api.Rotation]] {
	if onSystem(s) {
		return op.As[op.Page[api.Rotation]](op.ListSystemRotations())
	}
	domain, err := fleetcli.TrustName(s, "")
	r := op.ListRotations(domain)
	r.Err = cmp.Or(err, r.Err)
	return r
}

// rotation finds a rotation by its id or full name; the newest of the cluster when none is named.
func rotation(s *cli.Session, args []string) (r rotationView, raw json.RawMessage, err error) {
	name, list := cli.First(args), listRotations(s)
	switch {
	case strings.HasPrefix(name, "tenants/") || isSystem(name):
		return cli.Get(s, getRotation(name))
	case list.Err != nil:
		return r, nil, list.Err
	case name != "":
		return cli.Get(s, getRotation(list.Path+"/"+name))
	}
	all, _, _, err := cli.List(s, list, 0)
	if err != nil {
		return r, nil, err
	}
	if len(all) == 0 {
		return r, nil, fault.New(fault.NotFound, "no-rotation", "%s has no rotation",
			cmp.Or(resource.Segment(list.Path, "trustDomains"), "system")).
			Do("make one: `csm rotation plan%s`", systemFlag(s))
	}
	newest := slices.MaxFunc(all, func(a, b api.Rotation) int { return a.CreateTime.Compare(b.CreateTime) })
	return cli.Get(s, getRotation(newest.Name))
}

// rotationAsk is what plan and start ask for.
type rotationAsk struct {
	to        string
	peers     bool
	emergency bool
	keep      []string
	newRoot   newRoot
}

// authority returns the full name of the next CA, or "" if none is named.
func (q rotationAsk) authority(s *cli.Session) string {
	if q.to == "" {
		return ""
	}
	return s.AuthorityName(q.to)
}

// start requests the rotation that p describes.
func (q rotationAsk) start(s *cli.Session, p api.RotationPlan, bake string, except []string) (rotationView, json.RawMessage, error) {
	body := api.RotationStart{Authority: q.authority(s), Peers: q.peers, Emergency: q.emergency, Keep: q.keep, PlanHash: p.Hash, Bake: bake,
		Except: except, Reason: s.Reason}
	return cli.Send(s, op.As[rotationView](op.StartRotation(p.TrustDomain, body)))
}

// words returns the flags for the command that carries out a plan.
func (q rotationAsk) words() string {
	out := "--to " + q.to
	if q.peers {
		out = "--internode"
	}
	if q.emergency {
		out += " --emergency"
	}
	if len(q.keep) > 0 {
		out += " --keep " + strings.Join(q.keep, ",")
	}
	return out
}

func planRotation(s *cli.Session, q rotationAsk) (p api.RotationPlan, raw json.RawMessage, err error) {
	if q.newRoot != (newRoot{}) {
		return p, nil, fault.New(fault.Invalid, "usage", "--key-protection and --key-lost need --system").
			Do("for a cluster, give --key-protection to `csm ca create`")
	}
	domain, err := fleetcli.TrustName(s, "")
	if err != nil {
		return p, nil, err
	}
	if q.to == "" && !q.peers {
		return p, nil, fault.New(fault.Invalid, "no-authority", "no CA is named").Do("add --to CA; see `csm ca list`")
	}
	return cli.Get(s, op.PlanRotation(domain, api.RotationBody{Authority: q.authority(s), Peers: q.peers, Emergency: q.emergency, Keep: q.keep}))
}

func rotationPlan(a *cli.App) *cobra.Command {
	var q rotationAsk
	c := &cobra.Command{Use: "plan", Short: "Show what a rotation would do, and which clients would lose access", Args: cobra.NoArgs,
		Long: "Nothing is changed or stored. Exit code 0 when the rotation can start, 3 when it would be refused. `csm rotation start` needs the hash of the plan.",
		Example: "  csm ca create root-2027 --region eu-west\n  csm rotation plan -c prod-eu --to root-2027\n  csm rotation plan -c prod-eu --to root-2027 --emergency\n" +
			"  csm rotation plan -c prod-eu --internode"}
	rotationTarget(a, c, &q)
	q.newRoot.addFlags(c)
	return a.Run(c, func(s *cli.Session, _ []string) error {
		if onSystem(s) {
			return showSystemPlan(s, q)
		}
		p, raw, err := planRotation(s, q)
		if err != nil {
			return err
		}
		text := planText(p, q)
		if err := s.Print(term.View{Object: raw, Prose: true, Text: text}); err != nil {
			return err
		}
		if len(p.Blockers) == 0 {
			s.RepeatImpact(text, p.Impact)
			return nil
		}
		return fault.New(fault.Refused, "rotation-blocked", "it would be refused: %s", p.Blockers[0].Message).Do("%s", p.Blockers[0].Remedy)
	})
}

// rotationTarget adds the flags of plan and start. A drill has no --internode.
func rotationTarget(a *cli.App, c *cobra.Command, q *rotationAsk) {
	rotationTo(a, c, q)
	c.Flags().BoolVar(&q.peers, "internode", false, "replace only the peer CA, which signs for the internode ports")
}

func rotationTo(a *cli.App, c *cobra.Command, q *rotationAsk) {
	c.Flags().StringVar(&q.to, "to", "", "CA that signs the new certificates")
	c.Flags().BoolVar(&q.emergency, "emergency", false,
		"the old CA is compromised: skip the checks that the plan lists, and withdraw the CA without asking")
	c.Flags().StringSliceVar(&q.keep, "keep", nil, "with --emergency: checks to keep (width, canary, seen, by-hand, streams, one-version)")
	_ = c.RegisterFlagCompletionFunc("keep",
		cobra.FixedCompletions([]string{"width", "canary", "seen", "by-hand", "streams", "one-version"}, cobra.ShellCompDirectiveNoFileComp))
	_ = c.RegisterFlagCompletionFunc("to", func(cmd *cobra.Command, _ []string, _ string) ([]string, cobra.ShellCompDirective) {
		return a.AuthorityNames(cmd), cobra.ShellCompDirectiveNoFileComp
	})
}

func planText(p api.RotationPlan, q rotationAsk) string {
	out := describePlan(p) + fmt.Sprintf("plan %s\n", p.Hash[:16])
	if len(p.Blockers) == 0 {
		if slices.ContainsFunc(p.Risks, func(r api.Risk) bool { return r.Severity == "blocker" }) ||
			slices.ContainsFunc(p.Holds, func(r api.Reason) bool { return r.Obstacle != "" }) {
			out += "it cannot finish until you have done what the lines above say\n"
		}
		out += fmt.Sprintf("to do it: csm rotation start -c %s %s --reason '…' --plan %s\n", resource.Last(p.Cluster),
			q.words(), p.Hash[:16])
	}
	return out
}

// describePlan describes the plan, without the command that starts it.
func describePlan(p api.RotationPlan) string {
	var b strings.Builder
	if p.Emergency {
		b.WriteString("EMERGENCY: ")
	}
	from, to := resource.Last(p.AuthorityBefore), resource.Last(p.AuthorityAfter)
	switch p.Kind {
	case "takeover":
		from = "another CA"
	case "peer":
		from, to = "its peer CA", "a new one"
	}
	fmt.Fprintf(&b, "%s of %s: from %s to %s; %d members\n", p.Kind, resource.Last(p.Cluster), from, to, len(p.Members))
	b.WriteString(cli.ImpactLines(p.Impact))

	b.WriteString(reasonLines("refused", p.Blockers))
	b.WriteString(reasonLines("holds", p.Holds))
	b.WriteString(cli.RiskLines(p.Risks))
	b.WriteString(clientLines(p.Clients))
	for _, x := range p.Relaxed {
		fmt.Fprintf(&b, "gives up [%s]: %s; risk: %s\n", x.Code, x.GivesUp, x.Risk)
	}

	b.WriteString("phases:\n")
	for _, x := range p.Phases {
		fmt.Fprintf(&b, "  %s\n", x)
	}
	b.WriteString(unprovableLines(p.Members))
	for _, n := range p.Notes {
		fmt.Fprintf(&b, "note:    %s\n", n)
	}
	return b.String()
}

// unprovableLines has one line for each reason. It names the first port, and counts the others.
func unprovableLines(members []api.PlanMember) (text string) {
	ports := map[string][]string{}
	for _, m := range members {
		for _, entry := range m.Unprovable {
			port, reason, _ := strings.Cut(entry, ": ")
			ports[reason] = append(ports[reason], m.Name+": "+port)
		}
	}

	for _, reason := range slices.Sorted(maps.Keys(ports)) {
		where := ports[reason][0]
		if more := len(ports[reason]) - 1; more > 0 {
			where += fmt.Sprintf(" (and %d more)", more)
		}
		text += fmt.Sprintf("cannot be proved: %s: %s\n", where, reason)
	}
	return text
}

func reasonLines(what string, reasons []api.Reason) string {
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
	rotationTarget(a, c, &q)
	q.newRoot.addFlags(c)
	c.Flags().StringVar(&bake, "bake", "", "pause between waves (default 1m; with --emergency none)")
	c.Flags().StringSliceVar(&except, "except", nil, "clients that may lose access, as named in the plan; 'closing' leaves old internode connections to your rolling restart")
	return a.Run(c, func(s *cli.Session, _ []string) error {
		if err := s.NeedReason(); err != nil {
			return err
		}
		if onSystem(s) {
			return startSystem(s, q, bake, except)
		}
		p, _, err := planRotation(s, q)
		if err != nil {
			return err
		}
		if err := planned(s, p.Hash, "csm rotation plan"); err != nil {
			return err
		}
		r, raw, err := q.start(s, p, bake, except)
		if err != nil || s.DryRun {
			return err
		}
		return afterRotation(s, r, raw, "done")
	})
}

func rotationStatus(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "status [ROTATION]", Short: "Show a rotation: its phase, its nodes, and what it waits for",
		Args: cobra.MaximumNArgs(1), ValidArgsFunction: cli.Complete(a, listRotations),
		Long:    "Without a name the command shows the newest rotation of the cluster. With --wait it shows progress until the rotation ends or needs you (exit codes: csm rotation start).",
		Example: "  csm rotation status -c prod-eu\n  csm rotation status -c prod-eu --wait --timeout 2h\n  csm rotation status -c prod-eu -o json | jq '.reasons'"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		r, raw, err := rotation(s, args)
		if err != nil {
			return err
		}
		return afterRotation(s, r, raw, "done")
	})
}

// afterRotation prints a rotation. With --wait, it follows the rotation to the phase want.
func afterRotation(s *cli.Session, r rotationView, raw json.RawMessage, want string) error {
	if s.Wait {
		return followRotation(s, r, raw, want)
	}
	return s.Print(term.View{Object: raw, Prose: true, Text: r.text(s.Now()), Name: func(any) string { return r.Name }})
}

// needsOperator reports whether the rotation waits for an operator to retire it, or to decide about applications that
// block an emergency.
func (r rotationView) needsOperator() bool {
	return r.Phase == "reissued" &&
		(!slices.Contains(r.Relaxed, "by-hand") ||
			slices.ContainsFunc(r.Reasons, func(x api.Reason) bool { return x.Code == "clients" }))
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
			fmt.Fprintf(&b, "  %-16s %-8s %-10s %s\n", m.Name, st.Name, where, describeStore(st))
		}
	}
	return b.String()
}

var servedCertificates = map[string]string{"before": "previous certificate", "after": "new certificate", "neither": "certificate of a third CA"}

func describeStore(st api.StoreState) string {
	text := cmp.Or(servedCertificates[st.Leaf], "certificate not proved")
	if ports := len(st.Trusts) + len(st.Unproved); ports > 0 {
		text += fmt.Sprintf(", trusts new CA on %d of %d ports", len(st.Trusts), ports)
	}
	return text
}

func rotationExplain(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "explain [ROTATION]", Short: "Explain what a rotation waits for and what to do, with its history",
		Args: cobra.MaximumNArgs(1), ValidArgsFunction: cli.Complete(a, listRotations),
		Example: "  csm rotation explain -c prod-eu\n  csm rotation explain -c prod-eu -o json"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		r, raw, err := rotation(s, args)
		if err != nil {
			return err
		}
		text := r.text(s.Now()) + reasonLines("no way back", r.WayBack)
		for _, e := range r.Timeline {
			text += fmt.Sprintf("%s  %-15s %s\n", e.Time.UTC().Format(time.RFC3339), e.Phase, e.Message)
		}
		return s.Print(term.View{Object: raw, Prose: true, Text: text})
	})
}

func rotationList(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List the rotations of a cluster", Args: cobra.NoArgs,
		Example: "  csm rotation list -c prod-eu\n  csm rotation list -c prod-eu -o json"}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		columns := []term.Column{{Name: "ROTATION"}, {Name: "KIND"}, {Name: "PHASE"},
			{Name: "STATE", Style: cli.StateStyle}, {Name: "FROM"}, {Name: "TO"}, {Name: "BEGAN"}, {Name: "REASON"}}
		return cli.PrintList(s, listRotations(s), columns, func(r api.Rotation) []string {
			return []string{resource.Last(r.Name), r.Kind, r.Phase, r.State, resource.Last(r.AuthorityBefore),
				resource.Last(r.AuthorityAfter), s.Ago(r.CreateTime), r.Reason}
		})
	})
}

func rotationVerb(a *cli.App, verb, summary, example string) *cobra.Command {
	c := &cobra.Command{Use: verb + " [ROTATION]", Short: summary, Args: cobra.MaximumNArgs(1),
		ValidArgsFunction: cli.Complete(a, listRotations), Example: example,
		Long: "Without a name the command uses the newest one of the cluster."}
	except := []string{}
	switch verb {
	case "resume":
		c.Long += " --except names clients that are not waited for any more; the reason holds for them."
		c.Flags().StringSliceVar(&except, "except", nil, "clients or waits to skip, as named in the reasons")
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
		body := api.RotationControl{Reason: s.Reason, Except: named(s, except)}
		name, system := r.Name, api.SystemRotationControl(body)
		r, raw, err := rolloutcli.SendVerb(s, verb, map[string]op.Request[rotationView]{
			"pause":    either(name, op.PauseRotation(name, body), op.PauseSystemRotation(name, system)),
			"resume":   either(name, op.ResumeRotation(name, body), op.ResumeSystemRotation(name, system)),
			"rollback": either(name, op.RollbackRotation(name, body), op.RollbackSystemRotation(name, system)),
		}[verb])
		if err != nil || s.DryRun {
			return err
		}
		want := "done"
		if verb == "rollback" {
			want = "rolled-back"
		}
		return afterRotation(s, r, raw, want)
	})
}

// maxPlanClients keeps a plan on one screen. The plan of the retire, which takes the exceptions, lists all clients.
const maxPlanClients = 5

func clientLines(clients []api.PlanClient) (text string) {
	for _, x := range clients[:min(len(clients), maxPlanClients)] {
		text += fmt.Sprintf("client:  %s: %s\n", x.Name, x.Detail)
	}
	if more := len(clients) - maxPlanClients; more > 0 {
		text += fmt.Sprintf("client:  and %d more; -o json lists all\n", more)
	}
	return text
}
