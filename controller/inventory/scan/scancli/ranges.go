package scancli

import (
	"strconv"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	ui "github.com/cassandra-security-manager/csm/shared/cli"
)

func allow(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "allow RANGE", Short: "Allow a tenant to scan a range", Args: cobra.ExactArgs(1),
		Long:    "Only an administrator of the system can allow a range. No range is allowed by default.",
		Example: "  csm scan allow 10.2.0.0/16 -T acme --max-rate 200"}
	rate := c.Flags().Uint32("max-rate", 100, "most connections per second into the range")
	return a.Run(c, func(s *cli.Session, args []string) error {
		_, err := s.Post("system/scanRanges:allow", map[string]any{"tenant": s.Target.Tenant, "range": args[0], "maxRate": *rate})
		if err == nil && !s.DryRun {
			s.Say("tenant %s may scan %s", s.Target.Tenant, args[0])
		}
		return err
	})
}

func disallow(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "disallow RANGE", Short: "Remove an allowed range", Args: cobra.ExactArgs(1),
		Long: "Running scans stop connecting to the range, unless another range allows it.", Example: "  csm scan disallow 10.2.0.0/16"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		_, err := s.Post("system/scanRanges:disallow", map[string]any{"tenant": s.Target.Tenant, "range": args[0]})
		if err == nil && !s.DryRun {
			s.Say("removed %s from the ranges of tenant %s", args[0], s.Target.Tenant)
		}
		return err
	})
}

func ranges(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "ranges", Short: "List the ranges that a tenant may scan", Args: cobra.NoArgs,
		Long: "An administrator of the system adds one with `csm scan allow`.", Example: "  csm scan ranges -T acme"}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		type allowed struct {
			Range, Actor string
			MaxRate      int
		}
		all, raws, doc, err := cli.List[allowed](s, s.TenantName()+"/scanRanges", nil, 0)
		if err != nil {
			return err
		}
		t := &ui.Table{Columns: []ui.Column{{Name: "RANGE"}, {Name: "MAX RATE", Right: true}, {Name: "ALLOWED BY"}}}
		for _, r := range all {
			t.Add(r.Range, strconv.Itoa(r.MaxRate)+"/s", cli.ActorName(r.Actor))
		}
		return s.Print(ui.View{Object: doc, Items: raws, Table: t})
	})
}
