package reportcli

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs/jobscli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func addOptionFlags(c *cobra.Command, o *api.ReportOptions) {
	f := c.Flags()
	f.StringVar(&o.Format, "format", "", "pdf, html, csv or json (default: pdf, or json for cbom and oscal)")
	f.StringVar(&o.Profile, "profile", "", "compliance profile, such as pci-dss (default: all)")
	f.IntVar(&o.Days, "days", 0, "days that expiry looks ahead, or posture looks back (default 90)")
	f.StringVar(&o.Month, "month", "", "month of service levels, such as 2026-11, or previous (default: this one)")
	f.StringVar(&o.Filter, "filter", "", "conditions on certificates, such as management=unmanaged")
	f.StringSliceVar(&o.Channels, "send", nil, "notification channels that get the report: ID, or system/ID")
}

const outUsage = "file or folder to write to, or - for stdout (default: the report's own name in this folder)"

func runCommand(a *cli.App) *cobra.Command {
	var o api.ReportOptions
	var out string
	c := &cobra.Command{Use: "run REPORT", Short: "Write a report, and download or send it", Args: cobra.ExactArgs(1),
		Long: "Runs a job with your rights, waits for it, downloads the file and prints its path. " +
			"With --send, it downloads the file only if you also give --out.",
		Example: "  csm report run compliance --profile pci-dss\n  csm report run expiry --days 30 --out expiry.csv\n" +
			"  csm report run posture --send security-team", ValidArgsFunction: completeReports(a)}
	addOptionFlags(c, &o)
	c.Flags().StringVar(&out, "out", "", outUsage)
	return a.Run(c, func(s *cli.Session, args []string) error {
		if ending := strings.TrimPrefix(strings.ToLower(filepath.Ext(out)), "."); slices.Contains(formats, ending) {
			o.Format = cmp.Or(o.Format, ending)
		} else if o.Format == "" && slices.Contains(foreignFormats, ending) {
			return fault.New(fault.Invalid, "bad-report", "CSM writes no .%s files", ending).
				Do("end --out in one of %s; spreadsheets open csv", strings.Join(formats, ", "))
		}
		job, _, err := cli.Send(s, op.RunReport(s.NameIn("reports", args[0]), o))
		if err != nil || s.DryRun {
			return err
		}
		if err := jobscli.Await(s, job.Name); err != nil {
			return err
		}
		written := strings.Replace(job.Name, "/jobs/", "/reportFiles/", 1) // a file has the ID of its job
		if len(o.Channels) > 0 {
			s.Say("sent %s through %s", resource.Last(written), strings.Join(o.Channels, ", "))
			if out == "" {
				return nil
			}
		}
		return download(s, written, out)
	})
}

var (
	formats = []string{"pdf", "html", "csv", "json"}
	// foreignFormats are endings under which a PDF would open as a damaged file.
	foreignFormats = []string{"xlsx", "xls", "ods", "docx", "doc", "odt", "md"}
)

func filesCommand(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "files", Short: "List the files that reports wrote, newest first", Args: cobra.NoArgs,
		Long: "A tenant keeps its newest 100 files.", Example: "  csm report files"}
	header := columns("NAME", "TITLE", "FORMAT", "SIZE", "WRITTEN", "BY")
	return a.Run(c, func(s *cli.Session, _ []string) error {
		return cli.PrintList(s, op.ListReportFiles(s.TenantName()), header, func(f api.ReportFile) []string {
			return []string{resource.Last(f.Name), f.Title, f.Format, cli.Bytes(int64(f.Size)), s.Ago(f.CreateTime),
				resource.ActorName(f.Actor)}
		})
	})
}

func downloadCommand(a *cli.App) *cobra.Command {
	var out string
	c := &cobra.Command{Use: "download FILE", Short: "Download the file of an earlier run", Args: cobra.ExactArgs(1),
		Long:    "Checks the file against its recorded SHA-256, and prints its path. You need the permissions for its data.",
		Example: "  csm report download report-1842"}
	c.Flags().StringVar(&out, "out", "", outUsage)
	return a.Run(c, func(s *cli.Session, args []string) error { return download(s, s.NameIn("reportFiles", args[0]), out) })
}

func download(s *cli.Session, name, out string) error {
	f, raw, err := cli.Get(s, op.GetReportFile(name))
	if fault.Is(err, fault.NotFound) { // this controller may not have applied the job's result yet
		f, raw, err = cli.Get(s, op.GetReportFile(name).With(op.Linearizable()))
	}
	if err != nil {
		return err
	}
	content, _, err := cli.Get(s, op.DownloadReportFile(name))
	if err != nil {
		return err
	}
	if fmt.Sprintf("%x", sha256.Sum256(content)) != f.SHA256 {
		return fault.New(fault.Unavailable, "report-damaged", "the download does not match its SHA-256").Do("download it again")
	}
	if out == "-" {
		_, err := s.Out.Write(content)
		return err
	}
	if info, err := os.Stat(cmp.Or(out, ".")); err == nil && info.IsDir() {
		out = filepath.Join(out, filepath.Base(f.FileName))
	}
	if err := atomicfile.Replace(out, content, 0o600); err != nil {
		return fault.Wrap(err, fault.Invalid, "not-written", "%s cannot be written", out).
			Do("run `csm report download %s --out FILE`", resource.Last(name))
	}
	return s.Print(term.View{Object: raw, Text: out + "\n"})
}
