// Package backupcli is `csm backup`.
package backupcli

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs/jobscli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func lockText(l *api.BackupLock) string {
	switch {
	case l == nil:
		return "no"
	case l.LegalHold:
		return "legal hold"
	}
	return "until " + l.ExpireTime.Format("2006-01-02 15:04 MST") + " (" + l.Mode + ")"
}

// Command returns the `csm backup` command.
func Command(a *cli.App) *cobra.Command {
	return cli.Group("backup", "Create, verify and restore backups of CSM's state",
		settings(a), create(a), list(a), verify(a), restore(a), review(a), resume(a))
}

func table(s *cli.Session, items []api.Backup) *term.Table {
	t := &term.Table{Columns: []term.Column{{Name: "BACKUP"}, {Name: "STATE", Style: cli.StateStyle}, {Name: "CREATED"},
		{Name: "VERIFIED"}, {Name: "SIZE", Right: true}, {Name: "CONTROLLER"},
		{Name: "PROBLEM"}, {Name: "INDEX", Wide: true, Right: true}, {Name: "SHA256", Wide: true},
		{Name: "LOCATION", Wide: true}, {Name: "VERSION", Wide: true}}}
	for _, b := range items {
		verified := "never"
		if !b.VerifyTime.IsZero() {
			verified = s.Ago(b.VerifyTime)
		}
		t.Add(resource.Last(b.Name), b.State, s.Ago(b.CreateTime), verified, cli.Bytes(int64(b.Size)), b.Controller, b.Problem,
			fmt.Sprint(b.Index), b.SHA256, b.Location, b.Version)
	}
	if slices.ContainsFunc(items, func(b api.Backup) bool { return b.Lock != nil }) {
		const beforeProblem = 6
		t.Columns = slices.Insert(t.Columns, beforeProblem, term.Column{Name: "LOCKED"})
		for i, b := range items {
			t.Rows[i] = slices.Insert(t.Rows[i], beforeProblem, lockText(b.Lock))
		}
	}
	if slices.ContainsFunc(items, func(b api.Backup) bool { return len(b.Notes) > 0 }) {
		t.Columns = append(t.Columns, term.Column{Name: "NOTES"})
		for i, b := range items {
			t.Rows[i] = append(t.Rows[i], strings.Join(b.Notes, "; "))
		}
	}
	return t
}

func list(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List backups, newest first", Args: cobra.NoArgs,
		Example: "  csm backup list\n  csm backup list -o wide"}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		items, raws, doc, err := cli.List(s, op.ListBackups(), 0)
		if err != nil {
			return err
		}
		slices.Reverse(items) // the controller lists the oldest first
		slices.Reverse(raws)
		return s.Print(term.View{Object: doc, Items: raws, Table: table(s, items)})
	})
}

func create(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "create", Short: "Create a backup on the controller that answers, and verify it", Args: cobra.NoArgs,
		Long: "The controller copies the current state, encrypts it to every controller and to the recovery share, and writes it into its folder\n" +
			"or bucket. Then it decrypts the backup and restores it as a test. With --wait the command returns after that.",
		Example: "  csm backup create --wait --timeout 10m\n  csm backup create --server https://csm2.example:9640"}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		b, raw, err := cli.Send(s, op.CreateBackup(api.CreateBackupRequest{Reason: s.Reason}))
		if err != nil || s.DryRun {
			return err
		}
		return follow(s, raw, b, time.Time{}, 0)
	})
}

func verify(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "verify BACKUP", Short: "Verify a backup: decrypt it and restore it as a test",
		Args: cobra.ExactArgs(1), ValidArgsFunction: cli.Complete(a, cli.InSystem(op.ListBackups)),
		Long: "The controller that answers must be able to read the file. If its key is newer than the backup, use\n" +
			"`csm-controller backup inspect` with the recovery share.",
		Example: "  csm backup verify 20261122t043000z-1842 --wait"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		b, raw, err := cli.Send(s, op.VerifyBackup(resource.Backup(resource.Last(args[0]))))
		if err != nil {
			return err
		}
		return follow(s, raw, b, b.VerifyTime, b.Revision)
	})
}

// follow prints a backup. With --wait it first waits until the backup fails or is verified after the time since. A problem
// counts only after the revision was, because an earlier verification may have failed.
func follow(s *cli.Session, raw json.RawMessage, b api.Backup, since time.Time, was int) error {
	ctx, stop := s.WaitContext()
	defer stop()
	job := jobscli.Watch{Job: b.Job}
	var jobFailure error
	for s.Wait && !s.DryRun {
		if b.VerifyTime.After(since) && b.Problem != "" {
			return fault.New(fault.Partial, "backup-incomplete", "backup %s %s", resource.Last(b.Name), b.Problem).
				Do("everything else can be restored from it; see `csm status`, and make another backup afterwards")
		}
		if b.Revision > was && b.Problem != "" {
			return fault.New(fault.Internal, "backup-failed", "%s: %s", resource.Last(b.Name), b.Problem).
				Do("the log of %s says more; earlier backups are untouched", b.Controller)
		}
		if b.State == "ready" && b.VerifyTime.After(since) {
			break
		}
		if jobFailure != nil { // it ended without a result in the record
			return jobFailure
		}
		err := cli.NextPoll(ctx, "the backup", "csm backup list")
		if err != nil {
			return err
		}
		jobFailure = job.Failure(s, b.FailedJobs)
		if b, raw, err = cli.Get(s, op.GetBackup(b.Name)); err != nil {
			return err
		}
	}
	v := term.View{Object: raw, Table: table(s, []api.Backup{b})}
	if !s.Wait && !s.DryRun {
		v.Note = "started; `csm backup list` shows whether it succeeded"
	}
	return s.Print(v)
}
