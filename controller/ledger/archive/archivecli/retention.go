// Package archivecli is `csm audit retention`.
package archivecli

import (
	"fmt"
	"slices"
	"strconv"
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

// Command returns the `csm audit retention` command.
func Command(a *cli.App) *cobra.Command {
	return cli.Group("retention", "How long certificates and audit events are kept, and their archive",
		get(a), set(a), run(a), hold(a), segments(a), abandon(a))
}

// scoped adds --system to c, and passes do the name of the system or of the tenant.
func scoped(a *cli.App, c *cobra.Command, usage string, do func(s *cli.Session, scope string, args []string) error) *cobra.Command {
	system := c.Flags().Bool("system", false, usage)
	return a.Run(c, func(s *cli.Session, args []string) error {
		switch {
		case !*system:
			return do(s, s.TenantName(), args)
		case s.Cmd.Flags().Changed("tenant"):
			return fault.New(fault.Invalid, "usage", "--system and --tenant exclude each other").Do("leave one of them out")
		}
		return do(s, "system", args)
	})
}

const systemRecords = "the system's own records instead of a tenant's"

func get(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "get", Short: "Show the retention periods and the size of the archive", Args: cobra.NoArgs,
		Example: "  csm audit retention get\n  csm audit retention get -T acme\n  csm audit retention get --system"}
	return scoped(a, c, systemRecords, func(s *cli.Session, scope string, _ []string) error {
		return cli.PrintGet(s, op.GetRetention(scope), retentionView)
	})
}

func retentionView(_ *cli.Session, r api.Retention) term.View {
	var p term.Pairs
	p.Add("records of", "%s", strings.TrimSuffix(r.Name, "/retention"))
	p.Add("archive after", "%s", r.ArchiveAfter)
	p.Add("keep certificates", "%s", r.KeepCertificates)
	p.Add("keep audit events", "%s", r.KeepAudit)
	p.Add("legal hold", "%s", cli.YesNo(r.Held))
	p.Add("archived certificates", "%d (%s)", r.Certificates.Records, cli.Bytes(int64(r.Certificates.Bytes)))
	p.Add("archived audit events", "%d (%s)", r.Audit.Records, cli.Bytes(int64(r.Audit.Bytes)))
	if b := r.Bucket; b != nil && b.LockMode != "" {
		p.Add("copy in a bucket", "yes; each file is locked for %s after it was written (%s)", b.LockPeriod, b.LockMode)
	} else if b != nil {
		p.Add("copy in a bucket", "yes")
	}
	return term.View{Pairs: p}
}

func set(a *cli.App) *cobra.Command {
	var body api.RetentionChange
	c := &cobra.Command{Use: "update", Short: "Change retention periods", Args: cobra.NoArgs,
		Long: "A period is a number of days or years, such as 400d or 7y, and at least 7d. It counts from a certificate's expiry\n" +
			"and from an event's time. By default records move to the archive after 90 days and are kept forever.",
		Example: "  csm audit retention update -T acme --keep-certificates 2y --keep-audit 7y\n" +
			"  csm audit retention update -T acme --keep-audit forever\n  csm audit retention update --system --archive-after 30d"}
	c.Flags().StringVar(&body.ArchiveAfter, "archive-after", "", "how long records of all tenants stay in the state (needs --system)")
	c.Flags().StringVar(&body.KeepCertificates, "keep-certificates", "", "how long expired certificates are kept, or forever")
	c.Flags().StringVar(&body.KeepAudit, "keep-audit", "", "how long audit events are kept, or forever")
	return scoped(a, c, systemRecords, func(s *cli.Session, scope string, _ []string) error {
		body.Reason = s.Reason
		return cli.PrintConfirmed(s, op.SetRetention(scope, body), retentionView)
	})
}

func run(a *cli.App) *cobra.Command {
	var olderThan string
	c := &cobra.Command{Use: "run", Short: "Archive old records now, and delete those whose period has ended", Args: cobra.NoArgs,
		Long: "The leader does this by itself when records are due. The command starts a job for all tenants.\n" +
			"--older-than also archives newer records. It deletes nothing early, and valid certificates always stay in the state.",
		Example: "  csm audit retention run --wait\n  csm audit retention run --older-than 7d --wait"}
	c.Flags().StringVar(&olderThan, "older-than", "", "archive records older than this, such as 7d or 12h")
	return a.Run(c, func(s *cli.Session, _ []string) error {
		return jobscli.Submit(s, op.RunRetention(api.RunRequestBody{OlderThan: olderThan}))
	})
}

func segments(a *cli.App) *cobra.Command {
	var kind string
	c := &cobra.Command{Use: "segments", Short: "List the files of the archive", Args: cobra.NoArgs,
		Long:    "Lists the segments of the system and of all tenants. With --tenant, it lists only that tenant's.",
		Example: "  csm audit retention segments\n  csm audit retention segments -T acme --kind audit"}
	c.Flags().StringVar(&kind, "kind", "", "only this kind: certificates, audit or audit-hashes")
	return a.Run(c, func(s *cli.Session, _ []string) error {
		var terms []string
		if kind != "" {
			terms = append(terms, "kind="+strconv.Quote(kind))
		}
		if s.Cmd.Flags().Changed("tenant") {
			terms = append(terms, "tenant="+strconv.Quote(s.Target.Tenant))
		}
		items, raws, doc, err := cli.List(s, op.ListArchiveSegments().With(op.Filter(strings.Join(terms, " AND "))), 0)
		if err != nil {
			return err
		}
		slices.SortStableFunc(items, func(a, b api.ArchiveSegment) int { return b.NewestTime.Compare(a.NewestTime) })
		t := &term.Table{Columns: []term.Column{{Name: "SEGMENT"}, {Name: "KIND"}, {Name: "TENANT"}, {Name: "STATE"},
			{Name: "RECORDS", Right: true}, {Name: "SIZE", Right: true}, {Name: "FROM"}, {Name: "TO"}, {Name: "CREATED", Wide: true},
			{Name: "PLACE", Wide: true}}}
		for _, g := range items {
			t.Add(resource.Last(g.Name), g.Kind, g.Tenant, g.State, fmt.Sprint(g.Records), cli.Bytes(int64(g.Size)),
				g.OldestTime.Format(time.DateOnly), g.NewestTime.Format(time.DateOnly), s.Ago(g.CreateTime), g.Place)
		}
		return s.Print(term.View{Object: doc, Items: raws, Table: t})
	})
}

func abandon(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "abandon SEGMENT", Short: "Give up a segment of which no copy is left", Args: cobra.ExactArgs(1),
		Long: "Searches that need a lost segment fail, so that no result is incomplete without notice. After this command they\n" +
			"leave its records out. The controller refuses unless all controllers have reported the segment as lost.",
		Example: "  csm audit retention abandon 5f1c0e5a99d0b3c78c1f0e5a99d0b3c7 --reason 'both disks failed, no backup'"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		if err := s.NeedReason(); err != nil {
			return err
		}
		id := resource.Last(args[0])
		r := op.AbandonArchiveSegment("system/archiveSegments/" + id)
		return cli.SayConfirmed(s, r, "segment %s is no longer part of the archive", id)
	})
}
