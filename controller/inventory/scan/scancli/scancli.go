// Package scancli is `csm inventory scan`.
package scancli

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/inventory/scan/target"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs/jobscli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// maxTargetBytes leaves room for the other settings in a request of 256 KiB.
const maxTargetBytes = 250 << 10

// Command returns the `csm inventory scan` command.
func Command(a *cli.App) *cobra.Command {
	return cli.Group("scan", "Find certificates on the network",
		create(a), run(a), list(a), get(a), update(a), endpoints(a), forget(a), remove(a), allow(a), disallow(a), ranges(a))
}

func withScan(a *cli.App, c *cobra.Command, do func(s *cli.Session, name string) error) *cobra.Command {
	return a.RunOn("scans", "scan", c, do)
}

func create(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "create NAME [TARGET...]", Short: "Define a scan of ranges, hosts and URLs",
		Long: "A target is a range, an address, a DNS name, HOST:PORT, a URL, or NAME@ADDRESS to send a name as SNI.\n" +
			"The targets must be inside the allowed ranges. Start the scan with `csm inventory scan run`, or give it a schedule.",
		Example: "  csm inventory scan create office 10.2.0.0/24 db.example.com --every 24h\n" +
			"  csm inventory scan create lab 10.2.1.7 --ports 443,19042/cql --deep\n  csm inventory scan create shops --file targets.csv",
		Args: cobra.MinimumNArgs(1)}
	var v api.ScanSettings
	addFlags(c, &v)
	return a.Run(c, func(s *cli.Session, args []string) error {
		targets, err := readTargets(s, c)
		if err != nil {
			return err
		}
		return cli.PrintSend(s, op.CreateScan(s.TenantName(), api.NewScan{ID: args[0], Targets: targets, Ports: v.Ports,
			Rate: v.Rate, Timeout: v.Timeout, Every: v.Every, Deep: v.Deep, Owner: v.Owner}), scanView)
	})
}

func update(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "update NAME [TARGET...]", Short: "Change the settings or the targets of a scan",
		Long:    "Settings that you do not name stay. The results of removed targets stay until `csm inventory scan prune`.",
		Example: "  csm inventory scan update office --every 7d\n  csm inventory scan update office 10.2.0.0/23", Args: cobra.MinimumNArgs(1)}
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
		targets, err := readTargets(s, c)
		if err != nil {
			return err
		}
		if len(targets) == 0 {
			targets = old.Targets
		}
		return cli.PrintSend(s, op.UpdateScan(name, api.ScanSettings{Targets: targets, Ports: cli.Given(s, "ports", v.Ports, old.Ports),
			Rate: cli.Given(s, "rate", v.Rate, old.Rate), Timeout: cli.Given(s, "probe-timeout", v.Timeout, old.Timeout),
			Every: cli.Given(s, "every", v.Every, old.Every), Deep: cli.Given(s, "deep", v.Deep, old.Deep),
			Owner: cli.Given(s, "owner", v.Owner, old.Owner)}).With(op.IfMatch(etag)), scanView)
	})
}

func addFlags(c *cobra.Command, v *api.ScanSettings) {
	f := c.Flags()
	f.StringP("file", "f", "", "read targets from a list, a hosts file or CSV; - is stdin")
	f.StringSliceVar(&v.Ports, "ports", nil, "like 443, 8440-8449 or 19042/cql (default 443,7000,7001,7199,8443,9042,9142)")
	f.IntVar(&v.Rate, "rate", 50, "connections per second")
	f.StringVar(&v.Timeout, "probe-timeout", "5s", "time limit of each connection")
	f.StringVar(&v.Every, "every", "", "time between two runs, such as 24h or 7d (default: no schedule)")
	f.BoolVar(&v.Deep, "deep", false, "list all versions, suites and certificates, with up to 128 connections to an open port")
	f.StringVar(&v.Owner, "owner", "", "owner of the certificates that no application claims, such as group:dba")
}

// readTargets returns the targets of the arguments and of --file. The path and the password of a URL do not leave this machine.
func readTargets(s *cli.Session, c *cobra.Command) ([]string, error) {
	all := []string{}
	for _, text := range strings.FieldsFunc(strings.Join(c.Flags().Args()[1:], ","), func(r rune) bool { return r == ',' }) {
		t, err := target.Parse(text)
		if err != nil {
			return nil, err
		}
		all = append(all, t.String())
	}
	if !c.Flags().Changed("file") {
		return all, nil
	}
	data, err := cli.ReadTextFile(s.In, c.Flag("file").Value.String(), 8<<20)
	if err != nil {
		return nil, err
	}
	targets, err := target.ParseFile(data)
	seen := map[target.Target]bool{}
	for _, t := range targets {
		if !seen[t] {
			all, seen[t] = append(all, t.String()), true
		}
	}
	if len(all) > target.Max || len(strings.Join(all, `","`)) > maxTargetBytes {
		err = fault.New(fault.Invalid, "scan-too-large", "the file has %d targets; a scan takes %d, or %d KiB", len(all), target.Max,
			maxTargetBytes>>10).Do("split the file, and create a scan for each part")
	}
	return all, err
}

func forget(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "prune NAME [HOST...]", Short: "Delete the results that runs no longer confirm",
		Long: "A port keeps its last result when it stops answering or is no longer a target.\n" +
			"Without hosts, all such results are deleted.",
		Example: "  csm inventory scan prune office 10.2.0.7", Args: cobra.MinimumNArgs(1)}
	return withScan(a, c, func(s *cli.Session, name string) error {
		return cli.SayConfirmed(s, op.ForgetScanResults(name, api.ForgetScanResults{Hosts: c.Flags().Args()[1:]}),
			"deleted the unconfirmed results; `csm compliance finding close` ends their findings")
	})
}

func run(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "run NAME", Short: "Run a scan as a job", Example: "  csm inventory scan run office --wait",
		Long: "If its controller fails, the job continues on another. `csm job abort` stops it, and `csm job retry` continues it."}
	return withScan(a, c, func(s *cli.Session, name string) error { return jobscli.Submit(s, op.RunScan(name)) })
}

func remove(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "delete NAME", Short: "Delete a scan with its results", Example: "  csm inventory scan delete office",
		Long: "Certificates that only this scan found leave the inventory."}
	return withScan(a, c, func(s *cli.Session, name string) error {
		return cli.SayConfirmed(s, op.DeleteScan(name), "deleted the scan %s", resource.Last(name))
	})
}
