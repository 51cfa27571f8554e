package approvalcli

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	ui "github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

type rulesView struct {
	Actions     []string `json:"actions,omitempty"`
	Templates   []string `json:"templates,omitempty"`
	ExpireAfter string   `json:"expireAfter"`
}

func printRules(s *cli.Session, raw json.RawMessage) error {
	var v rulesView
	if err := cli.Decode(raw, &v); err != nil {
		return err
	}
	var p ui.Pairs
	p.Add("actions", "%s", cli.Pick(strings.Join(v.Actions, ", "), "none"))
	p.Add("templates", "%s", cli.Pick(strings.Join(v.Templates, ", "), "none"))
	p.Add("expire after", "%s", v.ExpireAfter)
	return s.Print(ui.View{Object: raw, Pairs: p})
}

func showRules(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "rules", Short: "Show which requests of the tenant need a second person", Args: cobra.NoArgs,
		Example: "  csm approval rules -T acme"}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		ans, err := s.Get(s.TenantName()+"/approvalRules", nil)
		if err != nil {
			return err
		}
		return printRules(s, ans.Body)
	})
}

func require(a *cli.App) *cobra.Command {
	return changeRules(a, &cobra.Command{Use: "require", Short: "Require a second person for actions or for certificates",
		Long: "The command adds to the tenant's rules. Removing a rule needs a second person, so make sure that the tenant has one.",
		Example: "  csm approval require --template server --yes\n" +
			"  csm approval require --action shred,retire-root,change-policy --expire-after 4h --yes"},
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
	c.Args = cobra.NoArgs
	c.Flags().StringSliceVar(&actions, "action", nil, "change-policy, export-key, remediate, retire-root, shred or sign-ca")
	c.Flags().StringSliceVar(&templates, "template", nil, "template of the certificates; '*' for all")
	c.Flags().Var(&expiry, "expire-after", "time to decide on a request, and then to run it; 5m to 30d (at first 24h)")
	c.MarkFlagsOneRequired("action", "template", "expire-after")
	return a.Run(c, func(s *cli.Session, _ []string) error {
		name := s.TenantName() + "/approvalRules"
		v, _, err := cli.Read[rulesView](s, name, nil)
		if err != nil {
			return err
		}
		if v.Actions, err = edit("action", v.Actions, actions); err != nil {
			return err
		}
		if v.Templates, err = edit("template", v.Templates, templates); err != nil {
			return err
		}
		v.ExpireAfter = cli.Pick(expiry.String(), v.ExpireAfter)
		ans, err := s.PostConfirmed(name+":set", v)
		if err != nil || s.DryRun {
			return err
		}
		return printRules(s, ans.Body)
	})
}
