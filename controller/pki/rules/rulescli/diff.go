package rulescli

import (
	"fmt"

	"github.com/aymanbagabas/go-udiff"
	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func (k kind) diff(a *cli.App) *cobra.Command {
	var file string
	var from, to uint32
	c := &cobra.Command{Use: "diff NAME", Short: "Compare versions of a " + k.noun, Args: cobra.ExactArgs(1), ValidArgsFunction: k.named(a),
		Long: "Without flags, the newest version is compared with the one before; with --file, with a file. Exit code 10: they differ.",
		Example: fmt.Sprintf("  csm certificate %[1]s diff %[2]s\n  csm certificate %[1]s diff %[2]s --from 2 --to 5\n  csm certificate %[1]s diff %[2]s -f %[2]s.yaml",
			k.noun, k.sample)}
	c.Flags().StringVarP(&file, "file", "f", "", "file to compare with; - for stdin")
	c.Flags().Uint32Var(&from, "from", 0, "older version (default the one before)")
	c.Flags().Uint32Var(&to, "to", 0, "newer version (default the newest)")
	return a.Run(c, func(s *cli.Session, args []string) error {
		newer, _, err := cli.Get(s, k.getVersion(k.versionName(s, args[0], to)))
		if err != nil {
			return err
		}
		older, newName := api.RuleVersion{}, fmt.Sprintf("%s version %d", args[0], newer.Version)
		switch {
		case file != "":
			text, err := k.readText(s, file)
			if err != nil {
				return err
			}
			older, newer, newName = newer, api.RuleVersion{Text: text}, file
		case from == 0 && newer.Version == 1: // the first differs from nothing
		default:
			if from == 0 {
				from = uint32(newer.Version - 1)
			}
			if older, _, err = cli.Get(s, k.getVersion(k.versionName(s, args[0], from))); err != nil {
				return err
			}
		}
		oldName := fmt.Sprintf("%s version %d", args[0], older.Version)
		text := udiff.Unified(oldName, newName, asRead(older.Text), asRead(newer.Text))
		if err := s.Print(term.View{Object: map[string]string{"from": oldName, "to": newName, "diff": text}, Text: text}); err != nil ||
			text == "" {
			return err
		}
		return fault.New(fault.Differs, "differs", "")
	})
}
