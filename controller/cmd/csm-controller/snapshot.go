package main

import (
	"cmp"
	"fmt"
	"os"
	"strings"

	"filippo.io/age"
	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ops/backup"
	"github.com/cassandra-security-manager/csm/controller/platform/s3"
	"github.com/cassandra-security-manager/csm/controller/server/recovery"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
	"github.com/cassandra-security-manager/csm/shared/text/textfile"
)

// openers are the files that open a backup.
type openers struct{ share, identity string }

func (o *openers) flags(c *cobra.Command) {
	c.Flags().StringVar(&o.share, "recovery-share", "", "file with the recovery share that was in force when the backup was made")
	c.Flags().StringVar(&o.identity, "identity", "", "file with an age identity, for backups with backup.recipients")
}

// maxKeyFile bounds a file that holds a share or identities.
const maxKeyFile = 64 << 10

func readKeyFile(path, what string) ([]byte, error) {
	st, err := os.Stat(path)
	if err == nil && st.Size() > maxKeyFile {
		err = fmt.Errorf("it has %d bytes", st.Size())
	}
	var b []byte
	if err == nil {
		b, err = os.ReadFile(path)
	}
	if err != nil {
		return nil, fault.Wrap(err, fault.Invalid, "no-key-file", "the file of the %s cannot be read", what).
			Do("check the file name, and run the command as a user who can read the file")
	}
	return b, nil
}

func (o *openers) identities() ([]age.Identity, error) {
	if o.identity == "" {
		return nil, nil
	}
	b, err := readKeyFile(o.identity, "age identity")
	if err != nil {
		return nil, err
	}
	return backup.ParseIdentities(string(textfile.DecodeUnchecked(b)))
}

func (o *openers) secret() (keyring.Secret, error) {
	b, err := readKeyFile(o.share, "recovery share")
	return keyring.NewSecret(b), err
}

// keys returns the identities and the share that were given.
func (o *openers) keys() ([]age.Identity, error) {
	keys, err := o.identities()
	if err != nil || o.share == "" {
		return keys, err
	}
	kek, err := o.recoveryKey()
	return append(keys, backup.Key(kek)), err
}

// recoveryKey returns nil if no share was given.
func (o *openers) recoveryKey() (*keyring.KEK, error) {
	if o.share == "" {
		return nil, nil
	}
	share, err := o.secret()
	if err != nil {
		return nil, err
	}
	return keyring.OpenRecovery(share)
}

func snapshotCommand() *cobra.Command {
	group := &cobra.Command{Use: "backup", Short: "List, inspect or restore backups"}
	group.AddCommand(snapshotList(), snapshotInspect(), snapshotRestore(), snapshotRestoreArchive())
	return group
}

func snapshotInspect() *cobra.Command {
	var o openers
	c := &cobra.Command{
		Use: "inspect FILE", Short: "Show what a backup contains, and check that it is complete", Args: cobra.ExactArgs(1),
		Long: "Without a key the command reads the header and verifies the checksum. With the recovery share (or an age identity) it also decrypts the backup and restores it as a\n" +
			"test in a temporary folder. It needs no controller. FILE may be s3://BUCKET/KEY, with the section s3 of the configuration.",
		Example: "  csm-controller backup inspect /var/backups/csm/20261122t043000z-1842.csmbackup --recovery-share csm-recovery.key",
		RunE: func(cmd *cobra.Command, args []string) error {
			keys, err := o.identities()
			if err != nil {
				return err
			}
			share, err := o.recoveryKey()
			if err != nil {
				return err
			}
			cfg, err := load(cmd)
			if err != nil && s3.IsLocation(args[0]) { // a local file needs no configuration
				return err
			}
			file, err := backup.Locate(cmd.Context(), cfg.S3, args[0])
			if err != nil {
				return err
			}
			res, err := recovery.InspectBackup(cmd.Context(), cfg, file, share, keys...)
			if err != nil {
				return err
			}
			return term.Of(cmd).Print(term.View{Object: res, Pairs: describeBackup(res)})
		},
	}
	o.flags(c)
	return c
}

func describeBackup(res recovery.Inspection) (p term.Pairs) {
	p.Add("backup", "%s", res.ID)
	p.Add("system", "%s", res.SystemID)
	p.Add("created", "%s by %s, csm-controller %s", createdText(res.Created), res.Controller, res.Version)
	p.Add("newest entry", "%d (term %d)", res.Index, res.Term)
	p.Add("size", "%d bytes, checksum right", res.Size)
	p.Add("opens for", "%s", strings.Join(res.Opens, ", "))
	p.Add("recovery share", "%.16s", res.Keys[keyring.RecoveryRecipient])
	if len(res.Omits) > 0 {
		p.Add("does not hold", "%s", strings.Join(res.Omits, ", "))
	}
	if res.Archive != "" {
		p.Add("archive in", "%s", res.Archive)
	}
	if res.MissingSegments > 0 {
		p.Add("missing", "%d archive segments", res.MissingSegments)
	}
	if res.Verified {
		p.Add("verified", "decrypted, restored for a trial, read to its end")
	} else {
		p.Add("verified", "no key was given: only the checksum was compared")
	}
	if res.EndedAccess != nil {
		addEndedAccess(&p, *res.EndedAccess)
	}
	return p
}

func snapshotRestore() *cobra.Command {
	var rehearsal, undoEndedAccess bool
	var newSystemKey string
	var o openers
	c := &cobra.Command{
		Use: "restore FILE", Short: "Restore a backup on this controller", Args: cobra.ExactArgs(1),
		Long: "The data folder must be empty (see reset-identity). This controller becomes the only one; all others are shut out and must join again.\n" +
			"The system keeps its id, CAs, administrators and agents. Everything that was written after the backup is lost,\n" +
			"but ended access stays ended: the command applies the record (*.csmended) beside FILE and in the configured destinations.\n" +
			"Renewals go on, but other unfinished work waits for `csm backup resume`. Beside a running original, use --rehearsal.\n" +
			"If the command is interrupted, run it again. FILE may be s3://BUCKET/KEY, as `csm-controller backup list` prints it.",
		Example: "  csm-controller backup restore /var/backups/csm/20261122t043000z-1842.csmbackup --recovery-share csm-recovery.key",
		RunE: func(cmd *cobra.Command, args []string) error {
			cfg, err := load(cmd)
			if err != nil {
				return err
			}
			g := term.Of(cmd)
			log, err := quiet(cfg.Log).Logger(g.Err)
			if err != nil {
				return err
			}
			opt := recovery.RestoreOptions{File: args[0], Rehearsal: rehearsal, NewSystemKey: newSystemKey, UndoEndedAccess: undoEndedAccess,
				Step: func(what string) { g.Detail("%s", what) }}
			if opt.Share, err = o.secret(); err != nil {
				return err
			}
			if opt.Identities, err = o.identities(); err != nil {
				return err
			}
			res, err := recovery.Restore(cmd.Context(), cfg, opt, log)
			if err != nil {
				return err
			}
			var p term.Pairs
			p.Add("system", "%s, era %d", res.SystemID, res.Era)
			p.Add("pin of the system CA", "%s", res.Pin)
			p.Add("controller", "%s, key %s", res.Controller, res.Fingerprint)
			p.Add("state", "of %s, entry %d; what came later is lost", createdText(res.Created), res.Index)
			if res.Converted {
				p.Add("converted", "to this release's format; to run the earlier release, restore the backup with that release")
			}
			if len(res.Newer) > 0 {
				p.Add("warning", "newer backups lie beside this one; the newest is %s", res.Newer[len(res.Newer)-1])
			}
			addEndedAccess(&p, res.EndedAccess)
			p.Add("shut out", "%s", strings.Join(res.Removed, ", "))
			if res.MissingSegments > 0 {
				p.Add("archive", "%d segments are missing: %s; `csm status` says what to do", res.MissingSegments,
					cmp.Or(res.ArchiveProblem, "they were lost or deleted"))
			}
			if newSystemKey != "" {
				p.Add("system CA", "replaced: clients need the pin above, and every agent must rejoin")
			}
			if rehearsal {
				p.Add("rehearsal", "this copy is read-only, and the original is not affected")
				g.Say("next: csm-controller run; look at the copy with csm --server https://%s; then delete %s", res.APIAddress, cfg.DataDir)
			} else {
				g.Say("next: csm-controller run; then `csm backup review`, and let the others join with new tokens")
			}
			return g.Print(term.View{Object: res, Pairs: p})
		},
	}
	o.flags(c)
	c.Flags().BoolVar(&rehearsal, "rehearsal", false, "make a read-only copy that reaches no node, cluster, channel, bucket or keyspace")
	c.Flags().BoolVar(&undoEndedAccess, "undo-ended-access", false, "let all access that ended after the backup work again, to undo a mistake")
	c.Flags().StringVar(&newSystemKey, "new-system-key", "",
		"only if the system CA's key is lost for good: make a new one in hsm, vault, or any for the state; every agent must then rejoin")
	_ = c.MarkFlagRequired("recovery-share")
	return c
}
