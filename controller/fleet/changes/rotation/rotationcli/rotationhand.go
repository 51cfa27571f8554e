package rotationcli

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

func rotationSetAside(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "set-aside MEMBER", Short: "Skip a node that is down, until it is up again",
		Args: cobra.ExactArgs(1), ValidArgsFunction: a.CompleteWith(a.NodeNames),
		Long: "MEMBER is a node, or the host id of a node that CSM does not know. Only a node that is down can be skipped. When it is up again, the rotation includes it\n" +
			"again: its agent updates the truststore first and then the certificate, if possible before Cassandra starts (check with `csm-agent ensure`).",
		Example: "  csm rotation set-aside prod-eu/n7 --reason 'board is broken, INC-4711' --yes"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		if err := s.NeedReason(); err != nil {
			return err
		}
		if onSystem(s) {
			return fault.New(fault.Invalid, "not-a-ring", "a rotation of the system CA has no members to skip").
				Do("name agents and administrators with `csm rotation resume --system --except NAME --reason ...`")
		}
		if c, _, ok := strings.Cut(args[0], "/"); ok && !strings.HasPrefix(args[0], "tenants/") {
			s.Target.Cluster = c
		}
		r, _, err := rotation(s, nil)
		if err != nil {
			return err
		}
		m, err := r.member(resource.Last(args[0]))
		if err != nil {
			return err
		}
		body := api.RotationAside{Member: cmp.Or(m.Node, m.HostID), Incarnation: m.Incarnation, Reason: s.Reason}
		r, raw, err := cli.SendConfirmed(s, op.As[rotationView](op.SetAsideRotation(r.Name, body)))
		if err != nil || s.DryRun {
			return err
		}
		return afterRotation(s, r, raw, "done")
	})
}

func (r rotationView) member(name string) (api.MemberState, error) {
	for _, m := range r.Members {
		if m.Name == name || m.HostID == name {
			return m, nil
		}
	}
	return api.MemberState{}, fault.New(fault.NotFound, "no-member", "the ring has no member %.100q", name).Do("see `csm rotation status`")
}

func rotationRetire(a *cli.App) *cobra.Command {
	var except []string
	c := &cobra.Command{Use: "retire [ROTATION]", Short: "Withdraw the old CA; this cannot be undone",
		Args: cobra.MaximumNArgs(1), ValidArgsFunction: cli.Complete(a, listRotations),
		Long: "--dry-run shows the plan: which trust anchors are removed, which clients would lose access, and what blocks the step. --except names clients that may lose access.\n" +
			"--except links accepts that internode connections from before the change stay open, where a host cannot list or close them.\n" +
			"With --wait the command first waits while CSM closes those connections, at most until --timeout; a dry run does too.\n" +
			"Exit code 3 when a check fails, 6 when the plan is outdated.",
		Example: "  csm rotation retire -c prod-eu --dry-run\n  csm rotation retire -c prod-eu --plan 8c1f0e5a99d0b3c7 --reason 'all clients have the new root' --wait\n" +
			"  csm rotation retire -c prod-eu --plan 8c1f0e5a99d0b3c7 --except 3f9a --reason 'old batch job is gone'"}
	c.Flags().StringSliceVar(&except, "except", nil, "clients that may lose access, as named in the plan")
	return a.Run(c, func(s *cli.Session, args []string) error {
		r, _, err := rotation(s, args)
		if err != nil {
			return err
		}
		if s.DryRun {
			return showRetirePlan(s, r, except)
		}

		p, _, err := planRetire(s, r.Name)
		if err != nil {
			return err
		}
		if err := s.NeedReason(); err != nil {
			return err
		}
		if err := planned(s, p.Hash, "csm rotation retire"+systemFlag(s)+" --dry-run"); err != nil {
			return err
		}

		// The controllers compare the hash again, so a plan that changes during the wait is refused.
		if err := awaitClosedLinks(s, &r, except); err != nil {
			return err
		}
		r, raw, err := retire(s, r.Name, p.Hash, except)
		if err != nil {
			return err
		}
		return afterRotation(s, r, raw, "done")
	})
}

func showRetirePlan(s *cli.Session, r rotationView, except []string) error {
	if err := awaitClosedLinks(s, &r, except); err != nil {
		return err
	}
	p, raw, err := planRetire(s, r.Name)
	if err != nil {
		return err
	}

	if onSystem(s) {
		return s.Print(term.View{Object: raw, Prose: true, Text: systemRetireText(p)})
	}
	return s.Print(term.View{Object: raw, Prose: true, Text: r.retireText(p, except)})
}

// awaitClosedLinks waits under --wait while CSM closes the old internode connections. After --timeout, the gate refuses the retire.
func awaitClosedLinks(s *cli.Session, r *rotationView, except []string) error {
	if !s.Wait {
		return nil
	}
	_, err := cli.Await(s, getRotation(r.Name), r, new(json.RawMessage), func() string { return r.awaitedLinks(except) })
	return err
}

// awaitedLinks describes the old internode connections that block the retire and that CSM is closing, or returns "".
func (r rotationView) awaitedLinks(except []string) string {
	var nodes []string
	for _, reason := range r.Reasons {
		if reason.Code == "links" {
			nodes = append(nodes, reason.Node)
		}
	}

	if !r.ClosesLinks || len(nodes) == 0 || slices.Contains(except, "links") {
		return ""
	}
	return "CSM to close the old internode connections of " + cli.NodesCell(nodes)
}

func planRetire(s *cli.Session, name string) (api.RetirePlan, json.RawMessage, error) {
	if isSystem(name) {
		return cli.Get(s, op.As[api.RetirePlan](op.PlanRetireSystemRotation(name)))
	}
	return cli.Get(s, op.PlanRetireRotation(name))
}

func retire(s *cli.Session, name, hash string, except []string) (rotationView, json.RawMessage, error) {
	body := api.RotationRetire{PlanHash: hash, Except: named(s, except), Reason: s.Reason}
	return cli.Send(s, either(name, op.RetireRotation(name, body), op.RetireSystemRotation(name, api.SystemRotationRetire(body))))
}

func (r rotationView) retireText(p api.RetirePlan, except []string) string {
	var b strings.Builder
	switch name := resource.Last(p.Rotation); {
	case len(p.WithdrawSHA256) > 0:
		fmt.Fprintf(&b, "retiring %s takes these anchors (%d) out of the truststores of all nodes (%d), beginning with one\n",
			name, len(p.WithdrawSHA256), len(p.Members))
	case r.Kind == "takeover":
		fmt.Fprintf(&b, "retiring %s deletes the previous keystores that the agents saved; no CA leaves the truststores\n", name)
	default:
		fmt.Fprintf(&b, "retiring %s ends the rotation; no CA leaves the truststores\n", name)
	}

	for _, x := range p.WithdrawSHA256 {
		fmt.Fprintf(&b, "  anchor %s\n", x)
	}
	for _, x := range p.Clients {
		fmt.Fprintf(&b, "client:  %s: %s\n", x.Name, x.Detail)
	}

	blockers := slices.DeleteFunc(slices.Clone(p.Reasons), func(x api.Reason) bool { return isExcepted(x, except) })
	if len(blockers) < len(p.Reasons) {
		fmt.Fprintf(&b, "waived:  %s\n", strings.Join(except, ", "))
	}
	b.WriteString(reasonLines("closed", blockers))
	if len(blockers) > 0 {
		b.WriteString("the retire is refused until these are corrected or waived\n")
	}
	if r.awaitedLinks(except) != "" {
		b.WriteString("CSM is closing the old internode connections; add --wait to wait for that\n")
	}
	fmt.Fprintf(&b, "plan %s\nthere is no way back from a retire; to do it: the same command with --plan %s --reason '…' instead of --dry-run\n",
		p.Hash[:16], p.Hash[:16])
	return b.String()
}

// isExcepted reports whether --except ends a wait. A gate's code stands for all that it waits for, except for clients that CSM cannot see.
func isExcepted(r api.Reason, except []string) bool {
	if slices.Contains(except, r.Except) {
		return true
	}

	switch r.Code {
	case "links", "bundles", "seen":
		return r.Except != "unseen" && slices.Contains(except, r.Code)
	}
	return false
}
