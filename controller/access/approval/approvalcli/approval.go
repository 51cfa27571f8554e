// Package approvalcli holds the commands of csm approval.
package approvalcli

import (
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	ui "github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Command returns csm approval.
func Command(a *cli.App) *cobra.Command {
	return cli.Group("approval", "Manage requests that need a second person", list(a), get(a),
		decide(a, "approve", &cobra.Command{Short: "Approve the request of another person",
			Long:    "The command shows what the request does and asks before it approves. The requester then runs the request.",
			Example: "  csm approval approve k3m7q2xw4d\n  csm approval approve k3m7q2xw4d --reason 'change 4711' --yes"}),
		decide(a, "deny", &cobra.Command{Short: "Deny the request of another person",
			Long:    "The requester sees your reason. You can also deny an approved request that has not run yet.",
			Example: "  csm approval deny k3m7q2xw4d --reason 'use the template payments'"}),
		decide(a, "cancel", &cobra.Command{Short: "Cancel your own request", Example: "  csm approval cancel k3m7q2xw4d"}),
		fetch(a), showRules(a), require(a), waive(a))
}

type approvalView struct {
	Name, State, Action, Requester, Reason string
	Decider, DecisionReason, Result        string
	CreateTime, ExpireTime, DecideTime     time.Time
	Plan                                   plan.Plan
	Request                                struct {
		Method, Path string
		Body         json.RawMessage
	}
}

func (v approvalView) open() bool { return v.State == "pending" || v.State == "approved" }

// run is App.Run for a command whose argument is an approval.
func run(a *cli.App, c *cobra.Command, do func(s *cli.Session, name string) error) *cobra.Command {
	c.Args = cobra.ExactArgs(1)
	c.ValidArgsFunction = a.CompleteWith(func(cmd *cobra.Command) []string {
		return a.Offered(cmd, func(s *cli.Session) string { return s.TenantName() + "/approvals" }, resource.Last)
	})
	return a.Run(c, func(s *cli.Session, args []string) error {
		if strings.HasPrefix(args[0], "tenants/") {
			return do(s, args[0])
		}
		if err := resource.CheckID("approval", args[0]); err != nil {
			return err
		}
		return do(s, s.TenantName()+"/approvals/"+args[0])
	})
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
		query := url.Values{}
		if state != "" {
			query.Set("filter", fmt.Sprintf("state=%q", state))
		}
		items, raws, doc, err := cli.List[approvalView](s, s.TenantName()+"/approvals", query, limit)
		if err != nil {
			return err
		}
		t := &ui.Table{Columns: []ui.Column{{Name: "APPROVAL"}, {Name: "TENANT"}, {Name: "STATE", Style: cli.StateStyle},
			{Name: "ACTION"}, {Name: "REQUESTER"}, {Name: "REQUESTED"}, {Name: "EXPIRES"}, {Name: "REASON"}}}
		for _, v := range items {
			expires := ""
			if v.open() {
				expires = s.Ago(v.ExpireTime)
			}
			t.Add(resource.Last(v.Name), resource.Segment(v.Name, "tenants"), v.State, v.Action, v.Requester, s.Ago(v.CreateTime),
				expires, v.Reason)
		}
		out := ui.View{Object: doc, Items: raws, Table: t}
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
		v, raw, err := cli.Read[approvalView](s, name, nil)
		if err != nil {
			return err
		}
		return s.Print(ui.View{Object: raw, Pairs: describe(s, v)})
	})
}

func describe(s *cli.Session, v approvalView) (p ui.Pairs) {
	add := func(label, text string) {
		if text != "" {
			p.Add(label, "%s", text)
		}
	}
	add("approval", v.Name)
	add("state", v.State)
	add("requested", s.At(v.CreateTime)+" by "+v.Requester)
	add("reason", v.Reason)
	add("request", v.Plan.Verb+" "+v.Plan.Name)
	lines := make([]string, len(v.Plan.Effects))
	for i, effect := range v.Plan.Effects {
		lines[i] = ui.OneLine(effect) // a requester's text must not pass for another line of the plan
	}
	add("effects", strings.Join(lines, "\n"))
	if v.Decider != "" {
		add("decided", s.At(v.DecideTime)+" by "+v.Decider)
	}
	add("comment", v.DecisionReason)
	if v.open() {
		add("expires", s.At(v.ExpireTime))
	}
	add("result", v.Result)
	return p
}

func decide(a *cli.App, verb string, c *cobra.Command) *cobra.Command {
	c.Use = verb + " APPROVAL"
	return run(a, c, func(s *cli.Session, name string) error {
		post := s.Post
		if verb == "approve" {
			post = s.PostConfirmed
		}
		ans, err := post(name+":"+verb, map[string]any{"reason": s.Reason})
		if err != nil || s.DryRun {
			return err
		}
		var v approvalView
		if err := cli.Decode(ans.Body, &v); err != nil {
			return err
		}
		text := fmt.Sprintf("%s is %s\n", resource.Last(name), v.State)
		if verb == "approve" {
			text = fmt.Sprintf("%s is approved: %s can %s %s until %s\n", resource.Last(name), v.Requester, v.Plan.Verb, v.Plan.Name,
				s.At(v.ExpireTime))
		}
		return s.Print(ui.View{Object: ans.Body, Text: text})
	})
}
