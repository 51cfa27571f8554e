// Package notifycli is `csm notify`.
package notifycli

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs/jobscli"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// Command returns the `csm notify` command.
func Command(a *cli.App) *cobra.Command {
	return cli.Group("notify", "Channels for alerts and events: mail, chats, PagerDuty, SIEMs",
		create(a), list(a), get(a), update(a), test(a), skip(a), replay(a), resolve(a), remove(a),
		rules(a), alerts(a), silences(a), settings(a))
}

// channelName expands ID, system/ID or a full name.
func channelName(s *cli.Session, arg string) (string, error) {
	scope, id := s.TenantName(), arg
	if parent, last, full := strings.Cut(arg, "/channels/"); full {
		scope, id = parent, last
	} else if last, system := strings.CutPrefix(arg, "system/"); system {
		scope, id = "system", last
	}
	return scope + "/channels/" + id, resource.CheckID("channel", id)
}

func shortName(name string) string {
	if events.TenantOf(name) == "" {
		return "system/" + resource.Last(name)
	}
	return resource.Last(name)
}

// onChannel makes c a command whose first argument is a channel.
func onChannel(a *cli.App, c *cobra.Command, run func(s *cli.Session, name string, args []string) error) *cobra.Command {
	if c.Args == nil {
		c.Args = cobra.ExactArgs(1)
	}
	c.ValidArgsFunction = a.CompleteWith(func(cmd *cobra.Command) []string {
		return slices.Concat(cli.Names(a, cmd, cli.InSystem(op.ListSystemChannels), shortName),
			cli.Names(a, cmd, cli.InTenant(op.ListTenantChannels), shortName))
	})
	return a.Run(c, func(s *cli.Session, args []string) error {
		name, err := channelName(s, args[0])
		if err != nil {
			return err
		}
		return run(s, name, args[1:])
	})
}

// listBoth lists what the caller may see of a collection, in the system and in the tenant.
func listBoth[T any](s *cli.Session, list func(scope string) op.Request[op.Page[T]]) (items []T, view term.View, err error) {
	view.Items = []any{}
	for _, scope := range []string{"system", s.TenantName()} {
		more, raws, _, err := cli.List(s, list(scope), 0)
		if err != nil {
			return nil, view, err
		}
		items, view.Items = append(items, more...), append(view.Items, raws...)
	}
	view.Object = map[string]any{"items": view.Items}
	return items, view, nil
}

func list(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List the channels of the system and of the tenant", Args: cobra.NoArgs,
		Example: "  csm notify list\n  csm notify list -T - -o wide"}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		channels, view, err := listBoth(s, op.ListTenantChannels)
		if err != nil {
			return err
		}
		view.Table = &term.Table{Columns: []term.Column{{Name: "CHANNEL"}, {Name: "TENANT", Wide: true}, {Name: "TYPE"},
			{Name: "STATE", Style: cli.StateStyle}, {Name: "DELIVERED"}, {Name: "URL"}, {Name: "PROBLEM"}}}
		for _, c := range channels {
			view.Table.Add(shortName(c.Name), events.TenantOf(c.Name), c.Type, c.State, lastDelivery(s, c), c.URL,
				c.Problem)
		}
		return s.Print(view)
	})
}

func lastDelivery(s *cli.Session, c api.Channel) string { return cmp.Or(s.Ago(c.DeliverTime), "never") }

func get(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "get CHANNEL", Short: "Show a channel with its rules", Example: "  csm notify get system/siem"}
	return onChannel(a, c, func(s *cli.Session, name string, _ []string) error {
		return cli.PrintGet(s, op.GetTenantChannel(name), channelView)
	})
}

func channelView(s *cli.Session, c api.Channel) term.View {
	var p term.Pairs
	p.Add("channel", "%s", c.Name)
	p.Add("type", "%s", c.Type)
	p.Add("url", "%s", c.URL)
	p.Add("from", "%s", c.From)
	p.Add("to", "%s", strings.Join(c.To, ", "))
	p.Add("username", "%s", c.Username)
	p.Add("helo", "%s", c.Helo)
	p.Add("oauth url", "%s", c.OauthURL)
	p.Add("oauth client", "%s", c.OauthClientID)
	p.Add("oauth scope", "%s", c.OauthScope)
	if c.HasToken {
		p.Add("sends", "an Authorization header")
	}
	if c.CACertificates != "" {
		p.Add("trusts", "its own CA certificates")
	}
	if c.ClientCertificate != "" {
		p.Add("presents", "a client certificate")
	}
	for i, r := range c.Rules {
		if c.Type != "heartbeat" {
			p.Add(fmt.Sprint("rule ", i+1), "%s", ruleAsFlags(r))
		}
	}
	p.Add("state", "%s", c.State)
	if !c.FailTime.IsZero() {
		p.Add("failing since", "%s", s.At(c.FailTime))
	}
	p.Add("problem", "%s", c.Problem)
	if c.RefusedMessages > 0 {
		p.Add("refused messages", "%s", fmt.Sprint(c.RefusedMessages))
	}
	p.Add("refused recipients", "%s", strings.Join(c.RefusedRecipients, ", "))
	p.Add("delivered", "%s", lastDelivery(s, c))
	p.Add("next event", "%s", fmt.Sprint(c.NextEvent))
	return term.View{Pairs: p}
}

func test(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "test CHANNEL", Short: "Send a test message through a channel",
		Long: "The controller that answers sends the message at once, whatever the channel's rules. Any controller may\n" +
			"become the leader and deliver, so test each one with --server. In PagerDuty the test opens an incident and\n" +
			"resolves it. Exit code 3 if the message was not delivered.",
		Example: "  csm notify test system/siem\n  csm notify test team-mail -T acme"}
	return onChannel(a, c, func(s *cli.Session, name string, _ []string) error {
		return cli.PrintSend(s, op.TestTenantChannel(name), func(_ *cli.Session, result api.ChannelTest) term.View {
			return term.View{Text: fmt.Sprintf("%s delivered a test message through %s\n", result.Controller, shortName(name))}
		})
	})
}

func skip(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "skip CHANNEL", Short: "Give up the events that a channel has not delivered",
		Long: "Gives up the events that wait, and the refused messages that are set aside. They stay in the audit log.\n" +
			"A channel for people then announces the open alerts again.",
		Example: "  csm notify skip system/chat --reason 'the backlog is stale' --yes"}
	return onChannel(a, c, func(s *cli.Session, name string, _ []string) error {
		if err := s.NeedReason(); err != nil {
			return err
		}
		return cli.PrintConfirmed(s, op.SkipTenantChannel(name), channelView)
	})
}

func replay(a *cli.App) *cobra.Command {
	var body api.ChannelReplay
	c := &cobra.Command{Use: "replay CHANNEL", Short: "Send a range of the audit log, or the refused messages, again",
		Long: "Starts a job that sends the events that the channel's rules select. Without --since, it sends the messages\n" +
			"that the destination has refused. The delivery of new events continues meanwhile.",
		Example: "  csm notify replay system/siem --since 24h --wait\n  csm notify replay system/siem --since 1800 --until 1842\n" +
			"  csm notify replay system/chat"}
	c.Flags().StringVar(&body.Since, "since", "", "number of the first event, or a time: 24h, 2027-01-31 (UTC), 2027-01-31T12:00:00Z")
	c.Flags().StringVar(&body.Until, "until", "", "number of the last event, or the time before which the range ends (default: now)")
	return onChannel(a, c, func(s *cli.Session, name string, _ []string) error {
		return jobscli.Submit(s, op.ReplayTenantChannel(name, body))
	})
}

func remove(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "delete CHANNEL", Short: "Delete a channel", Example: "  csm notify delete system/chat --yes"}
	return onChannel(a, c, func(s *cli.Session, name string, _ []string) error {
		if _, _, err := cli.SendConfirmed(s, op.DeleteTenantChannel(name)); err != nil || s.DryRun {
			return err
		}
		return s.Print(term.View{Object: map[string]string{"name": name, "state": "deleted"},
			Text: shortName(name) + " is deleted\n"})
	})
}
