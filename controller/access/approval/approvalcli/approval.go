// Package approvalcli holds the commands of csm approval.
package approvalcli

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// Command returns csm approval.
func Command(a *cli.App) *cobra.Command {
	return cli.Group("approval", "Manage requests that need a second person", list(a), get(a),
		decide(a, "approve", op.ApproveApproval, &cobra.Command{Short: "Approve the request of another person",
			Long:    "The command shows what the request does and asks before it approves. The requester then runs the request.",
			Example: "  csm approval approve k3m7q2xw4d\n  csm approval approve k3m7q2xw4d --reason 'change 4711' --yes"}),
		decide(a, "deny", op.DenyApproval, &cobra.Command{Short: "Deny the request of another person",
			Long:    "The requester sees your reason. You can also deny an approved request that has not run yet.",
			Example: "  csm approval deny k3m7q2xw4d --reason 'use the template payments'"}),
		decide(a, "cancel", op.CancelApproval, &cobra.Command{Short: "Cancel your own request",
			Example: "  csm approval cancel k3m7q2xw4d"}),
		fetch(a), showRules(a), require(a), waive(a))
}

func isOpen(v api.Approval) bool { return v.State == "pending" || v.State == "approved" }

// run is App.Run for a command whose argument is an approval.
func run(a *cli.App, c *cobra.Command, do func(s *cli.Session, name string) error) *cobra.Command {
	c.ValidArgsFunction = cli.Complete(a, cli.InTenant(op.ListApprovals))
	return a.RunOn("approvals", "approval", c, do)
}

func list(a *cli.App) *cobra.Command {
	var state string
	var limit int
	c := &cobra.Command{Use: "list", Short: "List approvals, newest first", Args: cobra.NoArgs,
		Long:    "Security officers, auditors and administrators see all requests of their tenants. Others see their own.",
		Example: "  csm approval list\n  csm approval list --state pending -T -"}
	c.Flags().StringVar(&state, "state", "", "pending, approved, denied, cancelled, expired or used")
	c.Flags().IntVar(&limit, "limit", 100, "maximum number of results; 0 for all")
	return a.Run(c, func(s *cli.Session, _ []string) error {
		r := op.ListApprovals(s.TenantName())
		if state != "" {
			r = r.With(op.Filter(fmt.Sprintf("state=%q", state)))
		}
		items, raws, doc, err := cli.List(s, r, limit)
		if err != nil {
			return err
		}
		t := &term.Table{Columns: []term.Column{{Name: "APPROVAL"}, {Name: "TENANT"}, {Name: "STATE", Style: cli.StateStyle},
			{Name: "ACTION"}, {Name: "REQUESTER"}, {Name: "REQUESTED"}, {Name: "EXPIRES"}, {Name: "REASON"}}}
		for _, v := range items {
			expires := ""
			if isOpen(v) {
				expires = s.Ago(v.ExpireTime)
			}
			t.Add(resource.Last(v.Name), resource.Segment(v.Name, "tenants"), v.State, v.Action, v.Requester, s.Ago(v.CreateTime),
				expires, v.Reason)
		}
		out := term.View{Object: doc, Items: raws, Table: t}
		if limit > 0 && len(items) == limit {
			out.Note = "there may be more; --limit 0 shows all"
		}
		return s.Print(out)
	})
}

func get(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "get APPROVAL", Short: "Show an approval and what its request does",
		Long:    "With --wait the command returns when the request is decided. -o json also shows the exact request.",
		Example: "  csm approval get k3m7q2xw4d\n  csm approval get k3m7q2xw4d --wait"}
	return run(a, c, func(s *cli.Session, name string) error {
		if s.Wait {
			if err := s.AwaitApproval(name); err != nil {
				return err
			}
		}
		return cli.PrintGet(s, op.GetApproval(name), approvalView)
	})
}

func approvalView(s *cli.Session, v api.Approval) term.View {
	var p term.Pairs
	p.Add("approval", "%s", v.Name)
	p.Add("state", "%s", v.State)
	p.Add("requested", "%s", s.At(v.CreateTime)+" by "+v.Requester)
	p.Add("reason", "%s", v.Reason)
	p.Add("request", "%s", v.Plan.Verb+" "+v.Plan.Name)
	lines := make([]string, len(v.Plan.Effects))
	for i, effect := range v.Plan.Effects {
		lines[i] = term.OneLine(effect) // a requester's text must not pass for another line of the plan
	}
	p.Add("effects", "%s", strings.Join(lines, "\n"))
	p.Add("first approver", "%s", v.FirstApprover)
	if v.Decider != "" {
		p.Add("decided", "%s", s.At(v.DecideTime)+" by "+v.Decider)
	}
	p.Add("comment", "%s", v.DecisionReason)
	if isOpen(v) {
		p.Add("expires", "%s", s.At(v.ExpireTime))
	}
	p.Add("result", "%s", v.Result)
	return term.View{Pairs: p}
}

func decide(a *cli.App, verb string, request func(string, api.ApprovalDecision) op.Request[api.Approval], c *cobra.Command) *cobra.Command {
	c.Use = verb + " APPROVAL"
	return run(a, c, func(s *cli.Session, name string) error {
		r := request(name, api.ApprovalDecision{Reason: s.Reason})
		if verb != "approve" {
			return cli.PrintSend(s, r, func(_ *cli.Session, v api.Approval) term.View {
				return term.View{Text: fmt.Sprintf("%s is %s\n", resource.Last(name), v.State)}
			})
		}
		return cli.PrintConfirmed(s, r, func(s *cli.Session, v api.Approval) term.View {
			if v.State == "pending" {
				return term.View{Text: resource.Last(name) + " has your approval, and waits for one more approver\n"}
			}
			return term.View{Prose: true, Text: fmt.Sprintf("%s is approved: %s can %s %s until %s\n",
				resource.Last(name), v.Requester, v.Plan.Verb,
				v.Plan.Name, s.At(v.ExpireTime))}
		})
	})
}
