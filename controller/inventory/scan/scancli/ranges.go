package scancli

import (
	"strconv"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func allow(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "allow RANGE", Short: "Allow a tenant to scan a range", Args: cobra.ExactArgs(1),
		Long:    "Only an administrator of the system can allow a range. No range is allowed by default.",
		Example: "  csm inventory scan allow 10.2.0.0/16 -T acme --max-rate 200"}
	rate := c.Flags().Uint32("max-rate", 100, "most connections per second into the range")
	return a.Run(c, func(s *cli.Session, args []string) error {
		r := op.AllowScanRange(api.NewScanRange{Tenant: s.Target.Tenant, Range: args[0], MaxRate: int(*rate)})
		return cli.SaySend(s, r, "tenant %s may scan %s", s.Target.Tenant, args[0])
	})
}

func disallow(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "disallow RANGE", Short: "Remove an allowed range", Args: cobra.ExactArgs(1),
		Long: "Running scans stop connecting to the range, unless another range allows it.", Example: "  csm inventory scan disallow 10.2.0.0/16"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		r := op.DisallowScanRange(api.ScanRangeKey{Tenant: s.Target.Tenant, Range: args[0]})
		return cli.SaySend(s, r, "removed %s from the ranges of tenant %s", args[0], s.Target.Tenant)
	})
}

func ranges(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "ranges", Short: "List the ranges that a tenant may scan", Args: cobra.NoArgs,
		Long: "An administrator of the system adds one with `csm inventory scan allow`.", Example: "  csm inventory scan ranges -T acme"}
	columns := []term.Column{{Name: "RANGE"}, {Name: "MAX RATE", Right: true}, {Name: "ALLOWED BY"}}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		return cli.PrintList(s, op.ListScanRanges(s.TenantName()), columns, func(r api.ScanRange) []string {
			return []string{r.Range, strconv.Itoa(r.MaxRate) + "/s", resource.ActorName(r.Actor)}
		})
	})
}
