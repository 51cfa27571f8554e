// Package ledgercli is `csm system ledger`.
package ledgercli

import (
	"cmp"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs/jobscli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// Command returns the `csm system ledger` command.
func Command(a *cli.App) *cobra.Command {
	return cli.Group("ledger", "Where certificates and audit events are stored: embedded, or on Cassandra",
		status(a), migrate(a), verify(a), schema(a))
}

func status(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "status", Short: "Show the kind of the ledger, its outbox, and which controllers reach Cassandra",
		Args: cobra.NoArgs, Example: "  csm system ledger status"}
	return a.Run(c, func(s *cli.Session, _ []string) error { return cli.PrintGet(s, op.GetLedger(), ledgerView) })
}

func ledgerView(s *cli.Session, l api.Ledger) term.View {
	var p term.Pairs
	p.Add("kind", "%s", l.Phase)
	if l.Job != "" {
		p.Add("job", "%s", l.Job)
	}
	if l.Keyspace != "" {
		p.Add("keyspace", "%s", l.Keyspace)
	}
	if !l.Outbox.OldestTime.IsZero() {
		p.Add("outbox", "%d of %d certificates, the oldest from %s", l.Outbox.Certificates, l.Outbox.Limit, s.Ago(l.Outbox.OldestTime))
	} else if l.Phase == "cassandra" {
		p.Add("outbox", "empty; it can hold %d certificates", l.Outbox.Limit)
	}
	if l.Keyspace != "" || l.Phase != "embedded" {
		for _, c := range l.Controllers {
			p.Add("controller "+c.Controller, "%s", cmp.Or(c.Problem, "connected"))
		}
	}
	if l.Problem != "" {
		p.Add("connection", "%s", l.Problem)
	}
	for _, c := range l.Conditions {
		p.Add(c.Severity, "%s: %s", c.Message, c.Remedy)
	}
	return term.View{Pairs: p}
}

func migrate(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "migrate --to KIND", Short: "Move the ledger to or from Cassandra while the system serves", Args: cobra.NoArgs,
		Long: "The command starts a job that copies and verifies every record. If the job stops, run the command again, in either\n" +
			"direction: it continues from what is stored.",
		Example: "  csm system ledger migrate --to cassandra --wait\n  csm system ledger migrate --to embedded --wait"}
	to := c.Flags().String("to", "", "the new kind: cassandra or embedded")
	abandon := c.Flags().Bool("abandon-missing", false, "give up what Cassandra has lost, or the whole cluster (needs --reason)")
	return a.Run(c, func(s *cli.Session, _ []string) error {
		if *to != "cassandra" && *to != "embedded" {
			return fault.New(fault.Invalid, "usage", "--to must be cassandra or embedded").Do("run `csm system ledger migrate --to cassandra`")
		}
		r := op.MigrateLedger(api.LedgerMigration{To: *to, AbandonMissing: *abandon, Reason: s.Reason})
		if err := cli.ConfirmRequest(s, r); err != nil {
			return err
		}
		return jobscli.Submit(s, r)
	})
}

func verify(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "verify", Short: "Check every certificate on Cassandra against the state", Args: cobra.NoArgs,
		Long: "The command starts a job that reads, decrypts and hashes each certificate. It writes again what the state still has,\n" +
			"and fails if any other certificate is missing or damaged.",
		Example: "  csm system ledger verify --wait"}
	return a.Run(c, func(s *cli.Session, _ []string) error { return jobscli.Submit(s, op.VerifyLedger()) })
}
