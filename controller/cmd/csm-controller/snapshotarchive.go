package main

import (
	"cmp"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/ledger/archive"
	"github.com/cassandra-security-manager/csm/controller/ops/backup"
	"github.com/cassandra-security-manager/csm/controller/server/datadir"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/owner"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func snapshotRestoreArchive() *cobra.Command {
	var o openers
	c := &cobra.Command{
		Use: "restore-archive FILE", Short: "Copy lost archive segments from a backup to this controller", Args: cobra.ExactArgs(1),
		Long: "Use it for a backup that is older than the controller's key. Run it as the controller's user; the controller may keep\n" +
			"running. The state does not change, and the other controllers fetch the segments from this one.",
		Example: "  csm-controller backup restore-archive 20261122t043000z-1842.csmbackup --recovery-share csm-recovery.key",
		RunE:    func(cmd *cobra.Command, args []string) error { return restoreArchive(cmd, args[0], o) },
	}
	o.flags(c)
	c.MarkFlagsOneRequired("recovery-share", "identity")
	return c
}

func restoreArchive(cmd *cobra.Command, location string, o openers) error {
	cfg, err := load(cmd)
	if err != nil {
		return err
	}
	installation, err := datadir.Dir(cfg.DataDir).Installation()
	if err := cmp.Or(err, owner.Check(cfg.DataDir)); err != nil {
		return err
	}
	keys, err := o.keys()
	if err != nil {
		return err
	}
	file, err := backup.Locate(cmd.Context(), cfg.S3, location)
	if err != nil {
		return err
	}
	r, err := file.Open(cmd.Context(), keys...)
	if err != nil {
		return err
	}
	defer r.Close()
	if r.Header.SystemID != installation.SystemID {
		return fault.New(fault.Invalid, "backup-foreign", "%s is a backup of another system", location).
			Do("choose one of system %s from `csm-controller backup list -o wide`", installation.SystemID)
	}
	restored, err := r.RestoreArchive(cmd.Context(), archive.FolderIn(cfg.DataDir))
	if err != nil {
		return err
	}
	var p term.Pairs
	p.Add("restored", "%d of the backup's %d segments", len(restored), r.Header.Segments)
	if len(r.Lacks) > 0 {
		p.Add("missing", "%d segments that the backup lacks too", len(r.Lacks))
	}
	return term.Of(cmd).Print(term.View{Object: map[string]int{"restored": len(restored), "missing": len(r.Lacks)}, Pairs: p,
		Note: "if `csm status` still reports a lost segment after a minute, try another backup"})
}
