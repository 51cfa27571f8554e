package securingcli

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
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/shell"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

const defaultGoal = "mutual-tls"

func addFlags(c *cobra.Command, r *api.MigrationBody) {
	fs := c.Flags()
	fs.StringVar(&r.Goal, "goal", defaultGoal, "mutual-tls; logins (also log in by certificate); or restart (one rolling restart, no edits)")
	fs.StringVar(&r.Quiet, "quiet-period", "24h", "how long no client may have been seen that a pass would cut off; 0s in a trial")
	r.Quiet = "" // without the flag, the controller chooses
	fs.BoolVar(&r.VerifyEndpoints, "verify-endpoints", false, "also turn on require_endpoint_verification between nodes")
	addRackFlags(c, &r.ByRack, &r.WholeRacks)
	fs.StringArrayVar(&r.Windows, "window", nil, "maintenance window in which nodes restart, UTC: 'Mon-Fri 01:00-05:00'")
}

func addRackFlags(c *cobra.Command, byRack, wholeRacks *bool) {
	c.Flags().BoolVar(byRack, "by-rack", false, "restart up to 16 nodes of a rack at once")
	c.Flags().BoolVar(wholeRacks, "whole-racks", false, "like --by-rack, but up to all nodes of a rack")
	c.MarkFlagsMutuallyExclusive("by-rack", "whole-racks")
}

// startLine returns the command that starts the plan.
func startLine(r api.MigrationBody, p api.MigrationPlan) string {
	isSecure := r.Goal == "secure"
	words := []string{"csm", "migration", "start", "-c", resource.Last(p.Cluster)}
	if isSecure {
		words = []string{"csm", "cluster", "secure", resource.Last(p.Cluster)}
	}

	add := func(given bool, flag ...string) {
		if given {
			words = append(words, flag...)
		}
	}
	add(r.Goal != defaultGoal && !isSecure, "--goal", r.Goal)
	add(r.Quiet != "", "--quiet-period", r.Quiet)
	add(r.VerifyEndpoints, "--verify-endpoints")
	add(r.ByRack, "--by-rack")
	add(r.WholeRacks, "--whole-racks")
	for _, w := range r.Windows {
		add(true, "--window", w)
	}

	if isSecure {
		return shell.Join(words...)
	}
	return shell.Join(words...) + " --reason '…' --plan " + p.PlanHash[:16]
}

func readPlan(s *cli.Session, r api.MigrationBody) (p api.MigrationPlan, raw json.RawMessage, err error) {
	cluster, err := s.ClusterName("")
	if err != nil {
		return p, nil, err
	}
	if r.Goal == "secure" && r.VerifyEndpoints {
		return p, nil, fault.New(fault.Invalid, "usage", "--goal secure does not take --verify-endpoints").Do("leave the flag out")
	}
	if r.Goal == "secure" {
		return cli.Get(s, op.PlanSecureMigration(cluster, api.SecureBody{Quiet: r.Quiet, Windows: r.Windows, ByRack: r.ByRack,
			WholeRacks: r.WholeRacks}))
	}
	return cli.Get(s, op.PlanMigration(cluster, r))
}

func blockedError(p api.MigrationPlan) error {
	if len(p.Blockers) == 0 {
		return nil
	}
	b := p.Blockers[0]
	return fault.New(fault.Refused, "migration-blocked", "%s", b.Message).Do("%s", cmp.Or(b.Remedy, "correct it, then plan again"))
}

func planCommand(a *cli.App) *cobra.Command {
	var r api.MigrationBody
	var out destination
	c := &cobra.Command{Use: "plan", Short: "Show what each pass changes in each cassandra.yaml", Args: cobra.NoArgs,
		Long: "Nothing is changed or stored. While a migration runs, the command shows the plan of that one.\n" +
			"Exit code 3 means that a migration cannot start now.",
		Example: "  csm migration plan -c prod-eu --quiet-period 168h\n  csm migration plan -c prod-eu --out-dir vars --format puppet"}
	addFlags(c, &r)
	out.addFlags(c, "each pass and node")
	return a.Run(c, func(s *cli.Session, _ []string) error {
		if err := out.load(s); err != nil {
			return err
		}
		p, raw, err := readPlan(s, r)
		if err != nil {
			return err
		}
		if err := out.writePasses(s, p); err != nil {
			return err
		}
		text := planText(p, startLine(r, p))
		if err := s.Print(term.View{Object: raw, Prose: true, Text: text}); err != nil {
			return err
		}
		s.RepeatImpact(text, p.Impact)
		out.warnOfManifest(s)
		if r.VerifyEndpoints {
			s.Say("warning: with --verify-endpoints, a node that gets a new address cannot join its ring until you run `csm cluster keep-names %s`",
				resource.Last(p.Cluster))
		}
		return blockedError(p)
	})
}

func planText(p api.MigrationPlan, start string) string {
	var b strings.Builder
	if len(p.Passes) > 0 {
		fmt.Fprintf(&b, "Plan for %s\n%s", resource.Last(p.Cluster), cli.ImpactLines(p.Impact))
	}
	for _, x := range p.Blockers {
		fmt.Fprintf(&b, "blocked: %s\n", strings.TrimSuffix(x.Message+"; "+x.Remedy, "; "))
	}

	for _, path := range p.ClosedPaths {
		fmt.Fprintf(&b, "warning: %s\n", path)
	}

	for i, pass := range p.Passes {
		fmt.Fprintf(&b, "pass %d: %s\n", i+1, pass.Title)
		for _, g := range pass.Gates {
			fmt.Fprintf(&b, "  begins when %s\n", g)
		}
		// Nodes with the same changes share one block.
		var blocks []string
		nodes := map[string][]string{}
		for _, n := range pass.Nodes {
			text := nodeText(n)
			if !slices.Contains(blocks, text) {
				blocks = append(blocks, text)
			}
			nodes[text] = append(nodes[text], resource.Last(n.Node))
		}
		for _, text := range blocks {
			fmt.Fprintf(&b, "  %s%s", strings.Join(nodes[text], ", "), text)
		}
	}

	switch {
	case len(p.Blockers) > 0:
	case len(p.Passes) == 0:
		fmt.Fprintf(&b, "%s has already reached the goal %s.\n", resource.Last(p.Cluster), p.Goal)
	default:
		fmt.Fprintf(&b, "to do it: %s\n", start)
	}
	return b.String()
}

func nodeText(n api.PlannedNode) string {
	who := map[bool]string{true: "the hook restarts", false: "you restart"}[n.Hook]
	if n.NoRestart {
		who = "no restart"
	}
	if len(n.Changes) > 0 {
		who = map[bool]string{true: "the agent edits, ", false: "you edit, "}[n.ManageYaml] + who
	}
	if n.Pod {
		who = "you apply a patch"
	}
	text := " (" + who + ")\n"
	for _, c := range n.Changes {
		text += "    " + keyChange(c).String() + "\n"
	}
	for _, c := range n.Loads {
		text += "    the restart loads: " + keyChange(c).String() + "\n"
	}
	if len(n.Loses) > 0 {
		text += "    warning: the restart turns off " + strings.Join(n.Loses, ", ") + "\n"
	}
	return text
}

func keyChange(c api.KeyChange) nodeconfig.KeyChange {
	return nodeconfig.KeyChange{Section: c.Section, Key: c.Key, From: c.From, To: c.To, Password: c.Password}
}

func startCommand(a *cli.App) *cobra.Command {
	var r api.MigrationBody
	c := &cobra.Command{Use: "start", Short: "Start a planned migration", Args: cobra.NoArgs,
		Long: "Use the same flags as for `csm migration plan`, and the plan's hash. Exit code 3 means blocked, and 6 an outdated plan.\n" +
			"With --wait the command follows the migration: 0 done, 1 halted or aborted, 9 paused or --timeout ended first.\n" +
			"The migration continues when csm exits.",
		Example: "  csm migration start -c prod-eu --plan 8c1f0e5a99d0b3c7 --reason 'change 4711' --wait"}
	addFlags(c, &r)
	return a.Run(c, func(s *cli.Session, _ []string) error {
		if err := s.NeedReason(); err != nil {
			return err
		}
		if r.Goal == "secure" {
			return fault.New(fault.Invalid, "bad-goal", "securing needs passwords, so it has a command of its own").Do("run `csm cluster secure`")
		}
		p, _, err := readPlan(s, r)
		switch {
		case err != nil || blockedError(p) != nil:
			return cmp.Or(err, blockedError(p))
		case s.Plan == "":
			return fault.New(fault.Refused, "plan-needed", "a migration needs the hash of its plan").
				Do("see `csm migration plan -c %s`", resource.Last(p.Cluster))
		case len(s.Plan) < 12 || !strings.HasPrefix(p.PlanHash, s.Plan):
			return fault.New(fault.Stale, "plan-hash", "the plan %s is not what would be done now (%s)", s.Plan, p.PlanHash[:16]).
				Do("check it again with `csm migration plan -c %s`", resource.Last(p.Cluster))
		}
		m, raw, err := cli.Send(s, op.StartMigration(p.Cluster, api.MigrationStart{PlanHash: p.PlanHash, Reason: s.Reason,
			Goal: r.Goal, Quiet: r.Quiet, VerifyEndpoints: r.VerifyEndpoints, ByRack: r.ByRack, WholeRacks: r.WholeRacks, Windows: r.Windows}))
		if err != nil || s.DryRun {
			return err
		}
		return show(s, m, raw, "start")
	})
}
