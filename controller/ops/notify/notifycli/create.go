package notifycli

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// destinationFlags are the flags that create and update share, with their fields in the request.
var destinationFlags = []struct {
	flag, help string
	set        func(c *api.ChannelChange, value string)
}{
	{"url", "where to deliver", func(c *api.ChannelChange, v string) { c.URL = &v }},
	{"from", "email: sender", func(c *api.ChannelChange, v string) { c.From = &v }},
	{"user", "email: SMTP login", func(c *api.ChannelChange, v string) { c.Username = &v }},
	{"helo", "email: name in EHLO (default: the controller's host name, or its address)",
		func(c *api.ChannelChange, v string) { c.Helo = &v }},
	{"oauth-url", "email: token URL, for a login with OAuth", func(c *api.ChannelChange, v string) { c.OauthURL = &v }},
	{"oauth-client-id", "email: OAuth client, whose secret is in --secret-file",
		func(c *api.ChannelChange, v string) { c.OauthClientID = &v }},
	{"oauth-scope", "email: OAuth scope (default: that of Microsoft 365)", func(c *api.ChannelChange, v string) { c.OauthScope = &v }},
	{"bearer-file", "webhook, heartbeat: file with a token for the Authorization header",
		func(c *api.ChannelChange, v string) { c.Token = &v }},
	{"secret-file", "file with the password, secret, URL, key or token that the type needs; - for stdin",
		func(c *api.ChannelChange, v string) { c.Secret = v }},
	{"trust-file", "PEM file with the CAs to trust, in place of the controller's system roots",
		func(c *api.ChannelChange, v string) { c.CACertificates = &v }},
	{"client-cert-file", "PEM file with the client certificate to present",
		func(c *api.ChannelChange, v string) { c.ClientCertificate = &v }},
	{"client-key-file", "PEM file with the key of the client certificate", func(c *api.ChannelChange, v string) { c.ClientKey = v }},
}

func addDestinationFlags(c *cobra.Command) {
	for _, f := range destinationFlags {
		c.Flags().String(f.flag, "", f.help)
	}
	c.Flags().StringSlice("to", nil, "email: recipients")
}

// destination returns the fields whose flags were given.
func destination(s *cli.Session) (body api.ChannelChange, err error) {
	flags := s.Cmd.Flags()
	for _, f := range destinationFlags {
		if !flags.Changed(f.flag) {
			continue
		}
		value, _ := flags.GetString(f.flag)
		if strings.HasSuffix(f.flag, "-file") && value != "" {
			content, err := s.ReadText(value)
			if err != nil {
				return body, err
			}
			if value = strings.TrimSpace(string(content)); value == "" {
				return body, fault.New(fault.Invalid, "empty-file", "the file of --%s is empty", f.flag).
					Do("check its name and content")
			}
		}
		f.set(&body, value)
	}
	if flags.Changed("to") {
		to, _ := flags.GetStringSlice("to")
		body.To = new(trimmed(to))
	}
	return body, nil
}

// trimmed removes the spaces that people type after commas.
func trimmed(list []string) []string {
	out := []string{}
	for _, item := range list {
		out = append(out, strings.TrimSpace(item))
	}
	return out
}

func create(a *cli.App) *cobra.Command {
	var kind string
	var first api.ChannelRule
	c := &cobra.Command{Use: "create CHANNEL", Short: "Create a channel",
		Long: `A channel named system/NAME can get the events of the system and of all tenants. A channel named NAME belongs to the
tenant, gets only its events, and reaches only the destinations that ` + "`csm notify settings`" + ` allows.

  TYPE       --url                                  --secret-file      DEFAULT SEVERITY
  email      smtp:// (STARTTLS), smtps://           password           medium
  webhook    https://                               signing secret     medium
  slack      none                                   webhook URL        medium
  teams      none                                   workflow URL       medium
  heartbeat  none                                   ping URL           no events
  pagerduty  optional                               integration key    high
  syslog     tls://HOST:6514                        none               info
  cef        tls://HOST:6514                        none               info
  ocsf       https://                               token, optional    info
  splunk     https://HOST:8088                      HEC token          info

The flags --severity, --for-tenant, --owner, --event and --resource make the channel's first rule.`,
		Example: "  csm notify create system/siem --type syslog --url tls://siem.example.net:6514 --trust-file siem-ca.pem\n" +
			"  csm notify create system/chat --type slack --secret-file slack.url\n" +
			"  csm notify create team-mail --type email --url smtp://mail.example.net --from csm@example.net --to dba@example.net"}
	c.Flags().StringVar(&kind, "type", "", "email, webhook, slack, teams, pagerduty, heartbeat, syslog, cef, ocsf or splunk")
	cli.CompleteFlag(c, "type", "email", "webhook", "slack", "teams", "pagerduty", "heartbeat", "syslog", "cef", "ocsf", "splunk")
	_ = c.MarkFlagRequired("type")
	addDestinationFlags(c)
	addRuleFlags(c, &first)
	return onChannel(a, c, func(s *cli.Session, name string, _ []string) error {
		body, err := destination(s)
		if err != nil {
			return err
		}
		scope, id, _ := strings.Cut(name, "/channels/")
		r := op.CreateTenantChannel(scope, api.NewChannel{ID: id, Type: strings.ToLower(kind),
			Rules: &[]api.ChannelRule{givenRule(s, first)},
			URL:   body.URL, From: body.From, To: body.To, Username: body.Username, Secret: body.Secret,
			Helo: body.Helo, OauthURL: body.OauthURL, OauthClientID: body.OauthClientID, OauthScope: body.OauthScope, Token: body.Token,
			CACertificates: body.CACertificates, ClientCertificate: body.ClientCertificate, ClientKey: body.ClientKey})
		if err := cli.PrintSend(s, r, channelView); err != nil || s.DryRun {
			return err
		}
		next := "csm notify test " + shortName(name)
		if tenant := resource.Segment(name, "tenants"); tenant != "" {
			next += " -T " + tenant
		}
		s.Say("try it with `%s`", next)
		return nil
	})
}

func update(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "update CHANNEL", Short: "Change the destination or the secret of a channel",
		Long: "Only the given flags change. The channel keeps its position, so waiting events go to the new destination.\n" +
			"A new --url or --oauth-url needs the secret and the token again. An empty --user, --helo, --oauth-url,\n" +
			"--bearer-file, --trust-file or --client-cert-file removes that setting.",
		Example: "  csm notify update system/mail --secret-file smtp.password\n" +
			"  csm notify update system/siem --url tls://siem2.example.net:6514"}
	addDestinationFlags(c)
	return onChannel(a, c, func(s *cli.Session, name string, _ []string) error {
		body, err := destination(s)
		if err != nil {
			return err
		}
		if body == (api.ChannelChange{}) {
			return fault.New(fault.Invalid, "no-change", "no flag says what to change").
				Do("see `csm notify update --help`; change rules with `csm notify rule`")
		}
		return cli.PrintSend(s, op.UpdateTenantChannel(name, body), channelView)
	})
}
