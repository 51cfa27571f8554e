// Package scancli is `csm scan`.
package scancli

import (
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
		create(a), run(a), list(a), get(a), endpoints(a), remove(a), allow(a), disallow(a), ranges(a))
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
	f := c.Flags()
	ports := f.StringSlice("ports", nil, "like 443, 8440-8449 or 19042/cql (default 443,7000,7001,7199,8443,9042,9142)")
	rate := f.Int("rate", 50, "connections per second")
	timeout := f.String("probe-timeout", "5s", "time limit of each connection")
	every := f.String("every", "", "time between two runs, such as 24h or 7d (default: no schedule)")
	deep := f.Bool("deep", false, "list all old versions and weak suites, with up to 40 connections to an open port")
	owner := f.String("owner", "", "owner of the certificates that no application claims, such as group:dba")
	return a.Run(c, func(s *cli.Session, args []string) error {
		targets := strings.FieldsFunc(strings.Join(args[1:], ","), func(r rune) bool { return r == ',' })
		return cli.PrintSend(s, op.CreateScan(s.TenantName(), api.NewScan{ID: args[0], Targets: targets, Ports: *ports, Rate: *rate,
			Timeout: *timeout, Every: *every, Deep: *deep, Owner: *owner}), scanView)
	})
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
