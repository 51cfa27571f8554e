package rotationcli

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	ui "github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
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

func systemPlanText(p api.SystemPlan) string {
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
		fmt.Fprintf(&b, "to do it: csm rotation start --system --reason '…' --plan %s\n", p.Hash[:16])
	}
	return b.String()
}

func planSystem(s *cli.Session, q rotationAsk) (p api.SystemPlan, raw json.RawMessage, err error) {
	if q.to != "" || q.peers || q.emergency || len(q.keep) > 0 {
		return p, nil, fault.New(fault.Invalid, "not-a-ring", "the root of the system CA is made by the start: there is nothing to choose").
			Do("leave --to, --internode, --emergency and --keep out")
	}
	return cli.Get(s, op.PlanSystemRotation())
}

func showSystemPlan(s *cli.Session, q rotationAsk) error {
	p, raw, err := planSystem(s, q)
	if err != nil {
		return err
	}
	if err := s.Print(ui.View{Object: raw, Prose: true, Text: systemPlanText(p)}); err != nil || len(p.Blockers) == 0 {
		return err
	}
	return fault.New(fault.Refused, "rotation-blocked", "it would be refused: %s", p.Blockers[0].Message).Do("%s", p.Blockers[0].Remedy)
}

func startSystem(s *cli.Session, q rotationAsk, bake string, except []string) error {
	if bake != "" || len(except) > 0 {
		return fault.New(fault.Invalid, "not-a-ring", "there are no waves and no clients").Do("leave --bake and --except out")
	}
	p, _, err := planSystem(s, q)
	if err != nil {
		return err
	}
	if err := planned(s, p.Hash, "csm rotation plan --system"); err != nil {
		return err
	}
	r, raw, err := cli.Send(s, op.As[rotationView](op.StartSystemRotation(api.SystemRotationStart{PlanHash: p.Hash, Reason: s.Reason})))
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
