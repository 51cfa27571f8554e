// Package notifycli is `csm notify`.
package notifycli

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	ui "github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Command returns the `csm notify` command.
func Command(a *cli.App) *cobra.Command {
	return cli.Group("notify", "Channels for alerts and audit events: mail, webhooks, Slack, PagerDuty and SIEMs",
		create(a), list(a), get(a), update(a), test(a), skip(a), remove(a), rules(a), alerts(a), settings(a))
}

type channel struct {
	Name, ETag, Type, URL, From, Username, State, Problem string
	CACertificates, ClientCertificate                     string
	To                                                    []string
	Rules                                                 []rule
	FailTime, DeliverTime                                 time.Time
	NextEvent                                             uint64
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
		return slices.Concat(a.Offered(cmd, func(*cli.Session) string { return "system/channels" }, shortName),
			a.Offered(cmd, func(s *cli.Session) string { return s.TenantName() + "/channels" }, shortName))
	})
	return a.Run(c, func(s *cli.Session, args []string) error {
		name, err := channelName(s, args[0])
		if err != nil {
			return err
		}
		return run(s, name, args[1:])
	})
}

// postUpdate changes a resource. etag may be empty.
func postUpdate(s *cli.Session, name, etag string, body any) (*cli.Answer, error) {
	call := cli.Call{Method: http.MethodPost, Path: "/v1/" + name + ":update", Body: body, Header: http.Header{}}
	if etag != "" {
		call.Header.Set("If-Match", etag)
	}
	return s.Send(call)
}

// listBoth lists what the caller may see of a collection, in the system and in the tenant.
func listBoth[T any](s *cli.Session, collection string) (items []T, view ui.View, err error) {
	view.Items = []any{}
	for _, scope := range []string{"system", s.TenantName()} {
		more, raws, _, err := cli.List[T](s, scope+"/"+collection, nil, 0)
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
		channels, view, err := listBoth[channel](s, "channels")
		if err != nil {
			return err
		}
		view.Table = &ui.Table{Columns: []ui.Column{{Name: "CHANNEL"}, {Name: "TENANT", Wide: true}, {Name: "TYPE"},
			{Name: "STATE", Style: cli.StateStyle}, {Name: "DELIVERED"}, {Name: "URL"}, {Name: "PROBLEM"}}}
		for _, c := range channels {
			view.Table.Add(shortName(c.Name), events.TenantOf(c.Name), c.Type, c.State, lastDelivery(s, c), c.URL,
				c.Problem)
		}
		return s.Print(view)
	})
}

func lastDelivery(s *cli.Session, c channel) string {
	if c.DeliverTime.IsZero() {
		return "never"
	}
	return s.Ago(c.DeliverTime)
}

func get(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "get CHANNEL", Short: "Show a channel with its rules", Example: "  csm notify get system/siem"}
	return onChannel(a, c, func(s *cli.Session, name string, _ []string) error {
		answer, err := s.Get(name, nil)
		if err != nil {
			return err
		}
		return printChannel(s, answer.Body)
	})
}

// printChanged prints the channel that a change returned.
func printChanged(s *cli.Session, answer *cli.Answer, err error) error {
	if err != nil || s.DryRun {
		return err
	}
	return printChannel(s, answer.Body)
}

func printChannel(s *cli.Session, raw json.RawMessage) error {
	var c channel
	if err := cli.Decode(raw, &c); err != nil {
		return err
	}
	var p ui.Pairs
	add := func(key, value string) {
		if value != "" {
			p.Add(key, "%s", value)
		}
	}
	add("channel", c.Name)
	add("type", c.Type)
	add("url", c.URL)
	add("from", c.From)
	add("to", strings.Join(c.To, ", "))
	add("username", c.Username)
	if c.CACertificates != "" {
		add("trusts", "its own CA certificates")
	}
	if c.ClientCertificate != "" {
		add("presents", "a client certificate")
	}
	for i, r := range c.Rules {
		add(fmt.Sprint("rule ", i+1), r.String())
	}
	add("state", c.State)
	if c.Problem != "" {
		add("failing since", s.At(c.FailTime))
		add("problem", c.Problem)
	}
	add("delivered", lastDelivery(s, c))
	add("next event", fmt.Sprint(c.NextEvent))
	return s.Print(ui.View{Object: raw, Pairs: p})
}

func test(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "test CHANNEL", Short: "Send a test message through a channel",
		Long: "The controller that answers sends the message at once, whatever the channel's rules. Any controller may\n" +
			"become the leader and deliver, so test each one with --server. In PagerDuty the test opens an incident and\n" +
			"resolves it. Exit code 3 if the message was not delivered.",
		Example: "  csm notify test system/siem\n  csm notify test team-mail -T acme"}
	return onChannel(a, c, func(s *cli.Session, name string, _ []string) error {
		answer, err := s.Post(name+":test", nil)
		if err != nil || s.DryRun {
			return err
		}
		var result struct{ Controller string }
		if err := cli.Decode(answer.Body, &result); err != nil {
			return err
		}
		text := fmt.Sprintf("%s delivered a test message through %s\n", result.Controller, shortName(name))
		return s.Print(ui.View{Object: answer.Body, Text: text})
	})
}

func skip(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "skip CHANNEL", Short: "Give up the events that a channel has not delivered",
		Long: "A channel retries an event until the destination accepts it. Skip when the destination refuses one for\n" +
			"good, or when a backlog is no longer wanted. The events stay in the audit log.",
		Example: "  csm notify skip system/chat --reason 'the backlog is stale' --yes"}
	return onChannel(a, c, func(s *cli.Session, name string, _ []string) error {
		if err := s.NeedReason(); err != nil {
			return err
		}
		answer, err := s.PostConfirmed(name+":skip", nil)
		return printChanged(s, answer, err)
	})
}

func remove(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "delete CHANNEL", Short: "Delete a channel", Example: "  csm notify delete system/chat --yes"}
	return onChannel(a, c, func(s *cli.Session, name string, _ []string) error {
		if _, err := s.PostConfirmed(name+":delete", nil); err != nil || s.DryRun {
			return err
		}
		return s.Print(ui.View{Object: map[string]string{"name": name, "state": "deleted"},
			Text: shortName(name) + " is deleted\n"})
	})
}
