package rotationcli

import (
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

// isSystem reports whether name is the full name of a rotation of the system CA.
func isSystem(name string) bool { return strings.HasPrefix(name, op.ListSystemRotations().Path+"/") }

// onSystem reports whether the command has --system.
func onSystem(s *cli.Session) bool {
	on, _ := s.Cmd.Flags().GetBool("system")
	return on
}

// systemFlag returns the flag to repeat in suggested commands.
func systemFlag(s *cli.Session) string {
	if onSystem(s) {
		return " --system"
	}
	return ""
}

// newRoot holds the choices for the key of the next system root.
type newRoot api.NewRoot

func (n *newRoot) addFlags(c *cobra.Command) {
	c.Flags().StringVar(&n.KeyProtection, "key-protection", "",
		"with --system: where the new key is made: hsm, vault, or any for the state (default: where the present key is)")
	_ = c.RegisterFlagCompletionFunc("key-protection",
		cobra.FixedCompletions([]string{"hsm", "vault", "any"}, cobra.ShellCompDirectiveNoFileComp))
	c.Flags().BoolVar(&n.KeyLost, "key-lost", false, "with --system: the present key is lost for good; clients then need the new pin")
}

// flags returns the flags to repeat in suggested commands.
func (n newRoot) flags() (text string) {
	if n.KeyProtection != "" {
		text += " --key-protection " + n.KeyProtection
	}
	if n.KeyLost {
		text += " --key-lost"
	}
	return text
}

func systemPlanText(p api.SystemPlan, n newRoot) string {
	var b strings.Builder
	fmt.Fprintf(&b, "system CA: a new root after %s; %d controllers, %d agents (%d away), %d administrators\n",
		resource.Last(p.AuthorityBefore), len(p.Controllers), p.Agents, p.AwayTotal, len(p.Administrators))
	for _, x := range p.Phases {
		fmt.Fprintf(&b, "  %s\n", x)
	}
	for _, x := range p.Away {
		fmt.Fprintf(&b, "away:    %s: the retire waits for it, or names it\n", x)
	}
	for _, x := range p.Notes {
		fmt.Fprintf(&b, "note:    %s\n", x)
	}
	b.WriteString(reasonLines("refused", p.Blockers))
	fmt.Fprintf(&b, "plan %s\n", p.Hash[:16])
	if len(p.Blockers) == 0 {
		fmt.Fprintf(&b, "to do it: csm rotation start --system%s --reason '…' --plan %s\n", n.flags(), p.Hash[:16])
	}
	return b.String()
}

func planSystem(s *cli.Session, q rotationAsk) (p api.SystemPlan, raw json.RawMessage, err error) {
	if q.to != "" || q.peers || q.emergency || len(q.keep) > 0 {
		return p, nil, fault.New(fault.Invalid, "not-a-ring", "the root of the system CA is made by the start: there is nothing to choose").
			Do("leave --to, --internode, --emergency and --keep out")
	}
	if q.newRoot != (newRoot{}) {
		return cli.Get(s, op.PlanSystemKeyChange(api.NewRoot(q.newRoot)))
	}
	return cli.Get(s, op.PlanSystemRotation())
}

func showSystemPlan(s *cli.Session, q rotationAsk) error {
	p, raw, err := planSystem(s, q)
	if err != nil {
		return err
	}
	if err := s.Print(term.View{Object: raw, Prose: true, Text: systemPlanText(p, q.newRoot)}); err != nil || len(p.Blockers) == 0 {
		return err
	}
	return fault.New(fault.Refused, "rotation-blocked", "it would be refused: %s", p.Blockers[0].Message).Do("%s", p.Blockers[0].Remedy)
}

func startSystem(s *cli.Session, q rotationAsk, bake string, except []string) error {
	if bake != "" || len(except) > 0 {
		return fault.New(fault.Invalid, "not-a-ring", "there are no waves and no clients").Do("leave --bake and --except out")
	}
	if q.newRoot.KeyLost && s.Wait {
		return fault.New(fault.Invalid, "usage", "--wait cannot follow a rotation with --key-lost, because the pin changes").
			Do("leave it out, and set the pin that the command prints")
	}
	p, _, err := planSystem(s, q)
	if err != nil {
		return err
	}
	if err := planned(s, p.Hash, "csm rotation plan --system"+q.newRoot.flags()); err != nil {
		return err
	}
	body := api.SystemRotationStart{KeyProtection: q.newRoot.KeyProtection, KeyLost: q.newRoot.KeyLost, PlanHash: p.Hash, Reason: s.Reason}
	r, raw, err := cli.Send(s, op.As[rotationView](op.StartSystemRotation(body)))
	if err != nil || s.DryRun {
		return err
	}
	return afterRotation(s, r, raw, "done")
}

// named expands the exceptions to full names: nodes as cluster/node, and administrators. In a ring's rotation they are
// client names.
func named(s *cli.Session, names []string) []string {
	out := slices.Clone(names)
	for i, n := range out {
		switch {
		case !onSystem(s) || strings.HasPrefix(n, "tenants/") || strings.HasPrefix(n, "system/"):
		case strings.Contains(n, "/"):
			c, node, _ := strings.Cut(n, "/")
			out[i] = resource.Node(s.Target.Tenant, c, node)
		default:
			out[i] = resource.Admin(n)
		}
	}
	return out
}

// identities lists the progress of each identity in a rotation of the system CA.
func (r rotationView) identities() string {
	if r.Kind != "system" {
		return ""
	}
	var b strings.Builder
	if r.KeyLost {
		fmt.Fprintf(&b, "  from the phase reissue on, clients need the new pin: csm context set NAME --ca-pin %s\n", r.NewCAPin)
	}
	for _, x := range slices.Concat(r.Controllers, r.Administrators) {
		trusts := ""
		if strings.HasPrefix(x.Name, "system/controllers/") {
			trusts = " trusts"
			for _, t := range []struct {
				name string
				held bool
			}{{"before", x.TrustsBefore}, {"after", x.TrustsAfter}} {
				if t.held {
					trusts += " " + t.name
				}
			}
		}
		fmt.Fprintf(&b, "  %-28s identity %-8s%s\n", strings.TrimPrefix(x.Name, "system/"), x.Leaf, trusts)
	}
	if t := r.Agents; t.Total > 0 {
		fmt.Fprintf(&b, "  agents: %d of %d moved, %d hold the root that stays, %d connected, %d not waited for\n", t.Moved,
			t.Total, t.Trusting, t.Connected, t.Named)
	}
	return b.String()
}

func systemRetireText(p api.RetirePlan) string {
	var b strings.Builder
	fmt.Fprintf(&b, "retire of %s: %s leaves every verifier\n", resource.Last(p.Rotation), strings.Join(p.WithdrawSHA256, ", "))
	b.WriteString(reasonLines("refused", p.Reasons))
	fmt.Fprintf(&b, "plan %s\n", p.Hash[:16])
	if len(p.Reasons) == 0 {
		fmt.Fprintf(&b, "to do it: csm rotation retire --system --reason '…' --plan %s\n", p.Hash[:16])
	}
	return b.String()
}
