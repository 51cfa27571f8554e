// Package scancli is `csm scan`.
package scancli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs/jobscli"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Command returns the `csm scan` command.
func Command(a *cli.App) *cobra.Command {
	return cli.Group("scan", "Find certificates on the network",
		create(a), run(a), list(a), get(a), update(a), endpoints(a), remove(a), allow(a), disallow(a), ranges(a))
}

func withScan(a *cli.App, c *cobra.Command, do func(s *cli.Session, name string) error) *cobra.Command {
	return a.RunOn("scans", "scan", c, do)
}

func create(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "create NAME TARGET...", Short: "Define a scan of ranges, addresses and DNS names",
		Long: "The targets must be inside the allowed ranges. Start the scan with `csm scan run`, or give it a schedule.",
		Example: "  csm scan create office 10.2.0.0/24 db.example.com --every 24h\n" +
			"  csm scan create lab 10.2.1.7 --ports 443,19042/cql --deep",
		Args: cobra.MinimumNArgs(2)}
	var v api.ScanSettings
	addFlags(c, &v)
	return a.Run(c, func(s *cli.Session, args []string) error {
		return cli.PrintSend(s, op.CreateScan(s.TenantName(), api.NewScan{ID: args[0], Targets: splitTargets(args[1:]), Ports: v.Ports,
			Rate: v.Rate, Timeout: v.Timeout, Every: v.Every, Deep: v.Deep, Owner: v.Owner}), scanView)
	})
}

func update(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "update NAME [TARGET...]", Short: "Change the settings or the targets of a scan",
		Long:    "Settings that you do not name stay. Other targets delete the scan's runs and results, so csm asks first.",
		Example: "  csm scan update office --every 7d\n  csm scan update office 10.2.0.0/23", Args: cobra.MinimumNArgs(1)}
	var v api.ScanSettings
	addFlags(c, &v)
	return withScan(a, c, func(s *cli.Session, name string) error {
		if err := s.RefuseZero("rate"); err != nil {
			return err
		}
		old, etag, err := cli.GetForUpdate(s, op.GetScan(name))
		if err != nil {
			return err
		}
		targets := splitTargets(c.Flags().Args()[1:])
		if len(targets) == 0 {
			targets = old.Targets
		} else if !slices.Equal(targets, old.Targets) {
			if err := s.Confirm(cli.Change{Verb: "update", Name: name, Effects: []string{"its runs and results are deleted"}}); err != nil {
				return err
			}
		}
		return cli.PrintSend(s, op.UpdateScan(name, api.ScanSettings{Targets: targets, Ports: cli.Given(s, "ports", v.Ports, old.Ports),
			Rate: cli.Given(s, "rate", v.Rate, old.Rate), Timeout: cli.Given(s, "probe-timeout", v.Timeout, old.Timeout),
			Every: cli.Given(s, "every", v.Every, old.Every), Deep: cli.Given(s, "deep", v.Deep, old.Deep),
			Owner: cli.Given(s, "owner", v.Owner, old.Owner)}).IfMatch(etag), scanView)
	})
}

func addFlags(c *cobra.Command, v *api.ScanSettings) {
	f := c.Flags()
	f.StringSliceVar(&v.Ports, "ports", nil, "like 443, 8440-8449 or 19042/cql (default 443,7000,7001,7199,8443,9042,9142)")
	f.IntVar(&v.Rate, "rate", 50, "connections per second")
	f.StringVar(&v.Timeout, "probe-timeout", "5s", "time limit of each connection")
	f.StringVar(&v.Every, "every", "", "time between two runs, such as 24h or 7d (default: no schedule)")
	f.BoolVar(&v.Deep, "deep", false, "list all old versions and weak suites, with up to 40 connections to an open port")
	f.StringVar(&v.Owner, "owner", "", "owner of the certificates that no application claims, such as group:dba")
}

func splitTargets(args []string) []string {
	return strings.FieldsFunc(strings.Join(args, ","), func(r rune) bool { return r == ',' })
}

func run(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "run NAME", Short: "Run a scan as a job", Example: "  csm scan run office --wait",
		Long: "If its controller fails, the job continues on another. `csm job cancel` stops it, and `csm job retry` continues it."}
	return withScan(a, c, func(s *cli.Session, name string) error { return jobscli.Submit(s, op.RunScan(name)) })
}

func remove(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "delete NAME", Short: "Delete a scan with its results", Example: "  csm scan delete office",
		Long: "Certificates that only this scan found leave the inventory."}
	return withScan(a, c, func(s *cli.Session, name string) error {
		return cli.SayConfirmed(s, op.DeleteScan(name), "deleted the scan %s", resource.Last(name))
	})
}
