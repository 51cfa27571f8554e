package auditcli

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/audit/auditfile"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func exportCommand(a *cli.App) *cobra.Command {
	var out string
	c := &cobra.Command{Use: "export", Short: "Export the audit log with a signed checkpoint", Args: cobra.NoArgs,
		Long: "Export the whole audit log, archive included, as lines of JSON that `csm audit verify` checks offline.\n\n" +
			"An event that you may not see is withheld: the file has only its hash. --tenant withholds all other tenants' events.",
		Example: "  csm audit export --out audit.jsonl\n  csm audit export --tenant acme --out acme.jsonl\n  csm audit " +
			"export | gzip > audit.jsonl.gz"}
	c.Flags().StringVar(&out, "out", "-", "file to write, which must not exist; - for stdout")
	return a.Run(c, func(s *cli.Session, _ []string) error {
		if out == "-" {
			return export(s, s.Out)
		}
		if _, err := os.Lstat(out); err == nil {
			return fault.New(fault.Conflict, "file-exists", "%s exists, and an earlier export may be evidence", out).
				Do("choose another name, or delete it")
		}
		// A file under the final name is complete.
		f, err := os.CreateTemp(filepath.Dir(out), "."+filepath.Base(out)+".*")
		if err != nil {
			return fault.Wrap(err, fault.Invalid, "no-file", "%s cannot be written", out).Do("check its folder")
		}
		defer os.Remove(f.Name())
		if err := export(s, f); err != nil {
			f.Close()
			return err
		}
		if err := errors.Join(f.Sync(), f.Close()); err != nil {
			return err
		}
		if err := os.Rename(f.Name(), out); err != nil {
			return err
		}
		s.Say("check it with: csm audit verify %s", out)
		return nil
	})
}

func export(s *cli.Session, to io.Writer) error {
	l, _, err := currentLog(s)
	if err != nil {
		return err
	}
	size := l.Checkpoint.Size
	progress := s.Progress()
	defer progress.Done()
	header := auditfile.NewHeader(l.Checkpoint.Note, keysOf(l)).Line()
	for next := 0; next < size; header = nil {
		lines, _, err := cli.Get(s, op.ExportAuditEntries(op.ExportAuditEntriesQuery{From: next, To: size, Tenant: namedTenant(s)}))
		if err != nil {
			return err
		}
		if !bytes.HasSuffix(lines, []byte("\n")) {
			return fault.New(fault.Internal, "answer", "the controller's answer from event %d on is incomplete", next).
				Do("export again")
		}
		if _, err := to.Write(append(header, lines...)); err != nil {
			return err
		}
		if next += bytes.Count(lines, []byte("\n")); next < size {
			progress.Show("%d of %d events", next, size)
		}
	}
	progress.Done()
	s.Say("exported %d events", size)
	return nil
}
