package main

import (
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/ops/backup"
	"github.com/cassandra-security-manager/csm/controller/platform/s3"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

type listedBackup struct {
	backup.Header
	File string `json:"file"`
	Size int64  `json:"size"`
	Lock string `json:"lock,omitempty"`
}

func snapshotList() *cobra.Command {
	return &cobra.Command{
		Use: "list [LOCATION]", Short: "List the backups in a folder or bucket, newest first", Args: cobra.MaximumNArgs(1),
		Long: "LOCATION defaults to backup.to, or to the only entry of backup.destinations.\n" +
			"The command needs no controller and no key, and shows the backups of all systems there.\n" +
			"It reads only their headers; `csm-controller backup inspect` checks that one is complete.",
		Example: "  csm-controller backup list\n  csm-controller backup list s3://acme-backups/csm",
		RunE: func(cmd *cobra.Command, args []string) error {
			cfg, err := load(cmd)
			if err != nil && (len(args) == 0 || s3.IsLocation(args[0])) { // a folder needs no configuration
				return err
			}
			if len(args) == 0 {
				args = cfg.Backup.Locations()
			}
			if len(args) != 1 {
				return fault.New(fault.Invalid, "usage", "the configuration has no backup.to").
					Do("name a folder or s3://BUCKET/PREFIX; backup.destinations has %q", args)
			}
			files, err := backup.Search(cmd.Context(), cfg.S3, args[0])
			if err != nil {
				return err
			}
			items := []listedBackup{}
			table := &term.Table{Columns: []term.Column{{Name: "CREATED"}, {Name: "BYTES", Right: true}, {Name: "FILE"}, {Name: "LOCK"},
				{Name: "SYSTEM", Wide: true}, {Name: "VERSION", Wide: true}}}
			for _, f := range slices.Backward(files) {
				b := listedBackup{Header: f.Header, File: f.Path, Size: f.Size}
				if f.Lock.Active(time.Now()) {
					b.Lock = f.Lock.String()
				}
				items = append(items, b)
				table.Add(createdText(b.Created), fmt.Sprint(b.Size), b.File, b.Lock, b.SystemID, b.Version)
			}
			return term.Of(cmd).Print(term.View{Object: map[string]any{"items": items}, Table: table})
		},
	}
}

// createdText marks the time of a backup if it lies in the future.
func createdText(created time.Time) string {
	if time.Until(created) > time.Minute {
		return created.Format(time.RFC3339) + " (wrong clock)"
	}
	return created.Format(time.RFC3339)
}
