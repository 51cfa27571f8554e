package keyringcli

import (
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring/pair"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

const recoveryName = "system/keks/recovery"

func recovery(a *cli.App) *cobra.Command {
	return cli.Group("recovery", "The recovery share, which opens the system without any controller",
		recoveryDownload(a), recoveryCheck(a), recoveryReplace(a))
}

func recoveryDownload(a *cli.App) *cobra.Command {
	var out string
	c := &cobra.Command{Use: "download", Short: "Save the recovery share that waits on the controllers", Args: cobra.NoArgs,
		Long:    "The controllers keep their sealed copy until `csm key recovery check` proves that you have yours.",
		Example: "  csm key recovery download --out csm-recovery.key"}
	c.Flags().StringVar(&out, "out", "csm-recovery.key", "file for the share")
	return a.Run(c, func(s *cli.Session, _ []string) error {
		request := op.DownloadRecoveryKey(api.DownloadRecoveryKeyRequest{Reason: s.Reason})
		if err := cli.ConfirmRequest(s, request); err != nil {
			return err
		}
		answer, _, err := cli.Send(s, request)
		if err != nil || s.DryRun {
			return err
		}

		if err := atomicfile.Create(out, []byte(answer.Share+"\n"), 0o600); err != nil {
			return fault.Wrap(err, fault.Invalid, "recovery-file", "cannot write %s", out).Do("choose another place with --out")
		}
		what := "the recovery share"
		if answer.Replaced {
			what = "the previous recovery share, which opens only earlier backups,"
		}
		return s.Print(term.View{Object: map[string]any{"file": out, "replaced": answer.Replaced}, Text: what + " is in " + out + "\n",
			Note: "next: lock it up away from the controllers, and run `csm key recovery check FILE` on that copy"})
	})
}

const copyDeleted = "the controllers have deleted their copy: keep yours safe, away from them"

func sendReceipt(s *cli.Session, share *pair.Pair) error {
	receipt, err := share.Receipt()
	if err != nil {
		return err
	}

	_, _, err = cli.Send(s, op.ConfirmRecoveryKey(api.ConfirmRecoveryKeyRequest{Receipt: receipt, Reason: s.Reason}))
	return err
}

// confirmReceipt lets the controllers delete their copy. A caller who may only read can still check a share.
func confirmReceipt(s *cli.Session, share *pair.Pair) (note string, err error) {
	err = sendReceipt(s, share)
	switch {
	case fault.Is(err, fault.Refused):
		return "the controllers keep their copy: " + fault.From(err).Message, nil
	case err != nil, s.DryRun:
		return "", err
	}
	return copyDeleted, nil
}

func recoveryCheck(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "check FILE", Short: "Check that a recovery share opens this system; the share stays on this machine",
		Long: "If the share still waits on the controllers, this proves its receipt, and they delete their copy.",
		Args: cobra.ExactArgs(1), Example: "  csm key recovery check csm-recovery.key"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		line, err := s.ReadInput(args[0])
		if err != nil {
			return err
		}
		defer clear(line)
		p, err := pair.ParseShare(line)
		if err != nil {
			return err
		}
		items, _, _, err := cli.List(s, op.ListKeks(), 0)
		if err != nil {
			return err
		}
		for _, k := range items {
			if k.Name != recoveryName || k.SHA256 != pair.Fingerprint(p.Public()) {
				continue
			}

			view := term.View{Object: map[string]any{"opens": true}, Text: "this share opens the system\n"}
			if k.Waiting {
				if view.Note, err = confirmReceipt(s, p); err != nil {
					return err
				}
			}
			return s.Print(view)
		}

		if sendReceipt(s, p) == nil && !s.DryRun { // it was replaced while it waited
			s.Say(copyDeleted)
		}
		return fault.New(fault.Refused, "wrong-recovery-share", "this share does not open the system as it is now").
			Do("look for the newest share; this one, %.16s, opens the backups that name it in `csm backup list`",
				pair.Fingerprint(p.Public()))
	})
}

func recoveryReplace(a *cli.App) *cobra.Command {
	var out string
	c := &cobra.Command{Use: "replace", Short: "Replace the recovery share", Args: cobra.NoArgs,
		Long:    "Writes the new share on this machine; no controller gets it. The old share then opens only backups that were made before. Keep it as long as those.",
		Example: "  csm key recovery replace --out csm-recovery-2.key --reason 'a custodian left'\n  csm key split csm-recovery-2.key --need 3 --of 5"}
	c.Flags().StringVar(&out, "out", "csm-recovery.key", "file for the new share")
	return a.Run(c, func(s *cli.Session, _ []string) error {
		p, err := pair.New()
		if err != nil {
			return err
		}
		line, err := p.Share()
		if err != nil {
			return err
		}
		defer clear(line)
		request := op.ReplaceRecoveryKey(api.ReplaceRecoveryKeyRequest{Public: p.Public(), Reason: s.Reason})
		if err := cli.ConfirmRequest(s, request); err != nil {
			return err
		}
		if !s.DryRun { // on disk before anything is encrypted to it
			if err := atomicfile.Create(out, append(line, '\n'), 0o600); err != nil {
				return fault.Wrap(err, fault.Invalid, "recovery-file", "cannot write %s", out).Do("choose another place with --out")
			}
		}
		if _, _, err := cli.Send(s, request); err != nil {
			s.Say("the share in %s may not be in force: `csm key recovery check %s` tells", out, out)
			return err
		}
		if s.DryRun {
			return nil
		}
		return s.Print(term.View{Object: map[string]any{"file": out},
			Text: "the new recovery share is in " + out + ": carry it away from this machine\n", Note: backupsOfOldShare(s)})
	})
}

// backupsOfOldShare returns no error, because the share is replaced already.
func backupsOfOldShare(s *cli.Session) string {
	all, _, _, err := cli.List(s, op.ListBackups(), 0)
	all = slices.DeleteFunc(all, func(b api.Backup) bool { return !b.OldShare || b.State != "ready" })
	if err != nil || len(all) == 0 {
		return "keep the old share for all earlier backups, and make a new backup with `csm backup create --wait`"
	}
	return fmt.Sprintf("keep the old share: backup %s and all before it (%d in total) do not open with the new one. "+
		"The leader now writes a new backup; `csm backup list` shows when it is verified", resource.Last(all[len(all)-1].Name), len(all))
}
