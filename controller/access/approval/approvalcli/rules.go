package approvalcli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func rulesView(_ *cli.Session, v api.ApprovalRules) term.View {
	var p term.Pairs
	p.Add("actions", "%s", cli.Pick(strings.Join(v.Actions, ", "), "none"))
	p.Add("templates", "%s", cli.Pick(strings.Join(v.Templates, ", "), "none"))
	p.Add("approvers", "%d", max(v.Approvers, 1))
	p.Add("expire after", "%s", v.ExpireAfter)
	return term.View{Pairs: p}
}

func showRules(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "rules", Short: "Show which requests of the tenant need a second person", Args: cobra.NoArgs,
		Example: "  csm approval rules -T acme"}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		return cli.PrintGet(s, op.GetApprovalRules(s.TenantName()), rulesView)
	})
}

func require(a *cli.App) *cobra.Command {
	return changeRules(a, &cobra.Command{Use: "require", Short: "Require a second person for actions or for certificates",
		Long: "The command adds to the tenant's rules. Removing a rule needs a second person, so make sure that the tenant has one.",
		Example: "  csm approval require --template server --yes\n" +
			"  csm approval require --action shred,retire-root,change-policy --approval-ttl 4h --yes"},
		func(_ string, have, named []string) ([]string, error) { return append(have, named...), nil })
}

func waive(a *cli.App) *cobra.Command {
	return changeRules(a, &cobra.Command{Use: "waive", Short: "Stop requiring a second person for actions or for certificates",
		Long:    "A second person must approve this change.",
		Example: "  csm approval waive --template server --reason 'the pilot is over' --yes"},
		func(what string, have, named []string) ([]string, error) {
			for _, name := range named {
				if !slices.Contains(have, name) {
					return nil, fault.New(fault.NotFound, "no-rule", "no rule names the %s %.80q", what, name).
						Do("see `csm approval rules`")
				}
			}
			return slices.DeleteFunc(have, func(name string) bool { return slices.Contains(named, name) }), nil
		})
}

// changeRules makes a command that applies edit to the actions and to the templates of the rules.
func changeRules(a *cli.App, c *cobra.Command, edit func(what string, have, named []string) ([]string, error)) *cobra.Command {
	var actions, templates []string
	var expiry cli.Span
	var approvers int
	c.Args = cobra.NoArgs
	c.Flags().StringSliceVar(&actions, "action", nil,
		"add-node, change-policy, export-key, grant-role, import-ca, reach-data, remediate, retire-root, revoke, shred or sign-ca")
	c.Flags().StringSliceVar(&templates, "template", nil, "template of the certificates; '*' for all")
	c.Flags().Var(&expiry, "approval-ttl", "time to decide on a request, and then to run it; 5m to 30d (at first 24h)")
	c.Flags().IntVar(&approvers, "approvers", 0, "people who must approve each request: 1 or 2 (at first 1)")
	c.MarkFlagsOneRequired("action", "template", "approval-ttl", "approvers")
	return a.Run(c, func(s *cli.Session, _ []string) error {
		if approvers == 0 && c.Flags().Changed("approvers") {
			return fault.New(fault.Invalid, "bad-approvers", "a request cannot have 0 approvers").Do("use 1 or 2")
		}
		old, _, err := cli.Get(s, op.GetApprovalRules(s.TenantName()))
		if err != nil {
			return err
		}
		body := api.ApprovalRulesBody{ExpireAfter: cli.Pick(expiry.String(), old.ExpireAfter), Approvers: approvers}
		if body.Actions, err = edit("action", old.Actions, actions); err != nil {
			return err
		}
		if body.Templates, err = edit("template", old.Templates, templates); err != nil {
			return err
		}
		return cli.PrintConfirmed(s, op.SetApprovalRules(s.TenantName(), body), rulesView)
	})
}
