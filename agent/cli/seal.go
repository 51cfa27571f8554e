package cli

import (
	"io/fs"
	"os"
	"path/filepath"
	"sort"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/agent/config"
	"github.com/cassandra-security-manager/csm/agent/node/nodestatus"
	"github.com/cassandra-security-manager/csm/agent/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func sealCommand() *cobra.Command {
	var yes, dry, stores bool
	c := &cobra.Command{Use: "seal-image", Short: "Remove the agent's identity and keys before this disk is copied", Args: cobra.NoArgs,
		Long: "seal-image removes the agent's state folder: its identity, the counters that detect copies, and old keystores with their keys. agent.yaml stays. At the next start the\n" +
			"agent joins again and needs its own token. If two hosts start from one disk without seal-image, both are detected as copies and suspended.\n" +
			"--stores also removes the keystores and truststores that CSM wrote. Otherwise every copy has the same private key.",
		Example: "  csm-agent seal-image --stores --dry-run\n  csm-agent seal-image --stores --yes"}
	c.Flags().BoolVar(&yes, "yes", false, "remove it")
	c.Flags().BoolVar(&dry, "dry-run", false, "show what would be removed")
	c.Flags().BoolVar(&stores, "stores", false, "also remove the keystores and truststores that CSM wrote")
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		conf, err := load(cmd)
		if err != nil {
			return err
		}
		gone, kept, err := toSeal(conf, options(cmd).Path, stores)
		if err != nil {
			return err
		}
		g := term.Of(cmd)
		t := &term.Table{Columns: []term.Column{{Name: "REMOVED"}}}
		items := []any{}
		for _, p := range gone {
			t.Add(p)
			items = append(items, p)
		}
		if !dry && !yes {
			return fault.New(fault.Refused, "not-confirmed", "%d files and folders would be removed; nothing was", len(gone)).
				Do("look at them with --dry-run, then add --yes")
		}
		if !dry {
			for _, p := range gone {
				if err := os.RemoveAll(p); err != nil {
					return fault.Wrap(err, fault.Internal, "seal", "%s could not be removed; the image is not safe", p).
						Do("run this as the agent's user or as root")
				}
			}
		}
		for _, k := range kept {
			g.Say("not removed: %s contains a private key that every copy of the disk would have; --stores removes it", k)
		}
		return g.Print(term.View{Object: gone, Items: items, Table: t, Name: func(i any) string { return i.(string) }})
	}
	return c
}

// toSeal returns the paths to remove and the keystores that stay. It fails while an agent runs, which would recreate
// them.
func toSeal(conf config.Config, path string, stores bool) (gone, kept []string, err error) {
	for _, in := range conf.Cassandra {
		dir := conf.Folder(in)
		if state.InUse(dir) {
			return nil, nil, fault.New(fault.Refused, "agent-runs", "the agent of %s runs", in.Config).
				Do("systemctl stop csm-agent, then seal the image and switch the host off")
		}
		s, _, err := nodestatus.ReadStatus(dir)
		if err == nil {
			for _, st := range s.Stores {
				switch {
				case st.Generation == 0: // not ours
				case stores:
					gone = append(gone, existing(st.Keystore, st.Truststore)...)
				default:
					kept = append(kept, existing(st.Keystore)...)
				}
			}
		}
		gone = append(gone, existing(dir, in.RestartSite(path).Notes)...)
	}
	gone = append(gone, existing(filepath.Join(conf.StateDir, nodestatus.MetricsFolder))...)
	sort.Strings(gone)
	return gone, kept, nil
}

func existing(paths ...string) (out []string) {
	for _, p := range paths {
		if fi, err := os.Lstat(p); err == nil && (fi.IsDir() || fi.Mode()&fs.ModeType == 0) {
			out = append(out, p)
		}
	}
	return out
}
