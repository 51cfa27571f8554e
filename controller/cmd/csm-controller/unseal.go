package main

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	admin "github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/server/localadmin"
	"github.com/cassandra-security-manager/csm/controller/server/settings"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func unsealCommand() *cobra.Command {
	return &cobra.Command{
		Use: "unseal FILE...", Short: "Open a sealed controller on its own host, with enough shares of its custodians at once",
		Args: cobra.MinimumNArgs(1),
		Long: "For the case that custodians cannot hand in their shares with `csm system unseal`: without a quorum, or when every certificate has expired. The controller must be\n" +
			"running. The files are read and not changed.",
		Example: "  csm-controller unseal share-1.txt share-4.txt share-5.txt",
		RunE: func(cmd *cobra.Command, args []string) error {
			return withConfig(cmd, func(ctx context.Context, g *term.Global, cfg settings.Config) error {
				shares, err := readShares(g, args)
				if err != nil {
					return err
				}
				if err := localadmin.Unseal(ctx, cfg, shares); err != nil {
					return err
				}
				g.Say("%s is open", cfg.Name)
				return nil
			})
		},
	}
}

func readShares(g *term.Global, files []string) (out []string, err error) {
	for _, f := range files {
		b, err := admin.ReadText(g.In, f)
		if err != nil {
			return nil, err
		}
		out = append(out, strings.TrimSpace(string(b)))
	}
	return out, nil
}
