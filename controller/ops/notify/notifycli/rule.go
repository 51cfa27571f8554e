package notifycli

import (
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/shell"
)

func addRuleFlags(c *cobra.Command, r *api.ChannelRule) {
	c.Flags().StringVar(&r.Severity, "severity", "", "least severity: info, low, medium, high or critical")
	c.Flags().StringSliceVar(&r.Tenants, "for-tenant", nil, "only events of these tenants")
	c.Flags().StringArrayVar(&r.Owners, "owner", nil,
		"only events about this owner's applications, certificates and expiring credentials (repeatable)")
	c.Flags().StringSliceVar(&r.Types, "event", nil, "only these types of events, nouns of types, or types of alerts as alert:TYPE")
	c.Flags().StringSliceVar(&r.Resources, "resource", nil, "only events at or below these full resource names; -c adds a cluster")
}

// namedCluster returns the full name of the cluster that -c names, or "". A context's cluster narrows no rule or silence.
func namedCluster(s *cli.Session) string {
	if !s.Cmd.Flags().Changed("cluster") {
		return ""
	}
	return s.ClusterOrAll()
}

// givenRule completes the rule of the flags.
func givenRule(s *cli.Session, r api.ChannelRule) api.ChannelRule {
	if cluster := namedCluster(s); cluster != "" {
		r.Resources = append(r.Resources, cluster)
	}
	for _, list := range [][]string{r.Tenants, r.Owners, r.Types, r.Resources} {
		copy(list, trimmed(list))
	}
	return r
}

// ruleAsFlags returns the rule as the flags that make it.
func ruleAsFlags(r api.ChannelRule) string {
	words := []string{"--severity", r.Severity}
	flags := []string{"--for-tenant", "--owner", "--event", "--resource"}
	for i, values := range [][]string{r.Tenants, r.Owners, r.Types, r.Resources} {
		for _, value := range values {
			words = append(words, flags[i], value)
		}
	}
	return shell.Join(words...)
}

func rules(a *cli.App) *cobra.Command {
	var added api.ChannelRule
	add := &cobra.Command{Use: "add CHANNEL", Short: "Add a rule to a channel",
		Long: "An event must match all flags of one rule. The channel delivers it once, however many rules it matches.",
		Example: "  csm notify rule add system/mail --for-tenant acme --severity low\n" +
			"  csm notify rule add team-mail --owner group:orders"}
	addRuleFlags(add, &added)
	onChannel(a, add, func(s *cli.Session, name string, _ []string) error {
		if !slices.ContainsFunc([]string{"severity", "for-tenant", "owner", "event", "resource", "cluster"}, add.Flags().Changed) {
			return fault.New(fault.Invalid, "usage", "no flag says what the rule selects").
				Do("add --severity, --for-tenant, --owner, --event, --resource or -c")
		}
		return changeRules(s, name, func(all []api.ChannelRule) ([]api.ChannelRule, error) {
			return append(all, givenRule(s, added)), nil
		})
	})

	remove := &cobra.Command{Use: "remove CHANNEL NUMBER", Short: "Remove a rule from a channel", Args: cobra.ExactArgs(2),
		Example: "  csm notify rule remove system/mail 2"}
	onChannel(a, remove, func(s *cli.Session, name string, args []string) error {
		return changeRules(s, name, func(all []api.ChannelRule) ([]api.ChannelRule, error) {
			n, err := strconv.Atoi(strings.TrimSpace(args[0]))
			if err != nil || n < 1 || n > len(all) {
				return nil, fault.New(fault.NotFound, "no-rule", "the channel has no rule %.20q", args[0]).
					Do("`csm notify get %s` shows the numbers", shortName(name))
			}
			return slices.Delete(all, n-1, n), nil
		})
	})
	return cli.Group("rule", "Rules that select the events of a channel", add, remove)
}

func changeRules(s *cli.Session, name string, change func([]api.ChannelRule) ([]api.ChannelRule, error)) error {
	c, _, err := cli.Get(s, op.GetTenantChannel(name))
	if err != nil {
		return err
	}
	all, err := change(c.Rules)
	if err != nil {
		return err
	}
	return cli.PrintSend(s, op.UpdateTenantChannel(name, api.ChannelChange{Rules: &all}).With(op.IfMatch(c.ETag)), channelView)
}
