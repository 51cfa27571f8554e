package bundlecli

import (
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

func revoke(a *cli.App) *cobra.Command {
	c := onBundle(a, "revoke", "End the access of a bundle, also on open sessions",
		"  csm bundle revoke orders-prod-eu --reason 'the file was leaked' --wait\n  csm bundle revoke orders-prod-eu --version 1")
	c.Long = "With --wait, csm returns when every node is proved to refuse the bundle. CSM keeps trying nodes that are down."
	version := c.Flags().Uint32("version", 0, "revoke only this version")
	return a.Run(c, func(s *cli.Session, args []string) error {
		if c.Flags().Changed("version") && *version == 0 {
			return fault.New(fault.Invalid, "bad-version", "versions start at 1").Do("leave --version out to revoke all versions")
		}
		b, raw, err := cli.SendConfirmed(s, op.RevokeBundle(nameOf(s, args[0]), api.RevokeBundleBody{Version: int(*version)}))
		if err != nil || s.DryRun {
			return err
		}
		ctx, cancel := s.Global.Context(s.Cmd.Context())
		defer cancel()
		for i := endingVersion(b); s.Wait && i >= 0; i = endingVersion(b) {
			if cli.Pause(ctx, 250*time.Millisecond) != nil {
				return fault.New(fault.Running, "bundle-ending", "the end of version %d is not proved yet: %s", b.Versions[i].Number,
					cli.Pick(b.Versions[i].Detail, "the nodes are being asked")).Do("CSM keeps trying; see `csm bundle get %s`", resource.Last(b.Name))
			}
			if b, raw, err = cli.Get(s, op.GetBundle(b.Name)); err != nil {
				return err
			}
		}
		return s.PrintRaw(raw, bundleView(s, b))
	})
}

// endingVersion returns the index of a version whose end is not proved yet, or -1.
func endingVersion(b api.Bundle) int {
	return slices.IndexFunc(b.Versions, func(v api.BundleVersion) bool { return v.State == "ending" })
}
