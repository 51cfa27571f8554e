package notifycli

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

type settingsFlags struct {
	allow, disallow, thresholds    []string
	raise, resolve, repeat, webURL string
}

// change returns the request that applies the flags to the current settings.
func (f settingsFlags) change(current api.NotificationSettings) (api.NotificationSettingsChange, error) {
	body := api.NotificationSettingsChange{RaiseAfter: f.raise, ResolveAfter: f.resolve, RepeatAfter: f.repeat}
	if len(f.allow)+len(f.disallow) > 0 {
		allowed := append(trimmed(f.allow), current.AllowedDestinations...)
		for _, entry := range trimmed(f.disallow) {
			if !slices.Contains(allowed, entry) {
				return body, fault.New(fault.NotFound, "no-destination", "%.80q is not in the list of allowed destinations",
					entry).
					Do("write it as `csm notify settings` shows it")
			}
			allowed = slices.DeleteFunc(allowed, func(e string) bool { return e == entry })
		}
		body.AllowedDestinations = &allowed
	}
	if f.thresholds != nil {
		body.ExpiryThresholds = new(trimmed(f.thresholds))
	}
	return body, nil
}

func settings(a *cli.App) *cobra.Command {
	var f settingsFlags
	c := &cobra.Command{Use: "settings", Short: "Show or change allowed destinations, expiry thresholds and delays",
		Args: cobra.NoArgs,
		Long: "Tenants' channels connect only to allowed destinations: addresses, networks, host names or *.DOMAIN, each\n" +
			"with an optional port. A host name allows only public addresses. Allow a private server by its address or\n" +
			"network.",
		Example: "  csm notify settings\n" +
			"  csm notify settings --allow hooks.slack.com:443 --allow 10.20.0.0/16\n" +
			"  csm notify settings --expiry-thresholds 60d,30d,7d,1d"}
	c.Flags().StringSliceVar(&f.allow, "allow", nil, "allow tenants' channels to reach these destinations")
	c.Flags().StringSliceVar(&f.disallow, "disallow", nil, "remove these destinations from the list")
	c.Flags().StringSliceVar(&f.thresholds, "expiry-thresholds", nil,
		"remaining lifetimes at which a certificate causes a warning")
	c.Flags().StringVar(&f.raise, "raise-after", "", "how long a health condition lasts before it is an alert")
	c.Flags().StringVar(&f.resolve, "resolve-after", "", "how long a health condition is gone before its alert is resolved")
	c.Flags().StringVar(&f.repeat, "repeat-after", "", "time between the reminders of a high or critical alert")
	c.Flags().StringVar(&f.webURL, "web-url", "", "URL of the web interface for links in messages; empty for the sending controller")
	return a.Run(c, func(s *cli.Session, _ []string) error {
		v, raw, err := cli.Get(s, op.GetNotificationSettings())
		if err != nil {
			return err
		}
		body, err := f.change(v)
		if err != nil {
			return err
		}
		if c.Flags().Changed("web-url") {
			body.WebURL = &f.webURL
		}
		if body != (api.NotificationSettingsChange{}) {
			if v, raw, err = cli.Send(s, op.UpdateNotificationSettings(body).With(op.IfMatch(v.ETag))); err != nil || s.DryRun {
				return err
			}
		}
		var p term.Pairs
		p.Add("allowed destinations", "%s", cli.Pick(strings.Join(v.AllowedDestinations, ", "), "none"))
		p.Add("expiry thresholds", "%s", strings.Join(v.ExpiryThresholds, ", "))
		p.Add("raise after", "%s", v.RaiseAfter)
		p.Add("resolve after", "%s", v.ResolveAfter)
		p.Add("repeat after", "%s", v.RepeatAfter)
		p.Add("web url", "%s", v.WebURL)
		return s.Print(term.View{Object: raw, Pairs: p})
	})
}
