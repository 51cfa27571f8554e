package databasecli

import (
	"cmp"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func who(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "who [KEYSPACE[.TABLE]]", Short: "Show who can read a keyspace, or what a person or application can reach",
		Args: cobra.MaximumNArgs(1),
		Long: "Lists each login with the path of its rights, and the ports that need no login. Without -c, it covers all clusters of the tenant.\n" +
			"It also takes functions/KEYSPACE, roles/ROLE and mbean/NAME. It exits with 8 if something is unknown.",
		Example: "  csm db who shop -c prod-eu\n  csm db who shop.orders --permission MODIFY --out writers.pdf\n  csm db who --user alice"}
	var q op.GetClusterAccessQuery
	c.Flags().StringVar(&q.Permission, "permission", "", "permission to ask about (default SELECT)")
	c.Flags().StringVar(&q.Application, "app", "", "show only what this application holds")
	c.Flags().StringVar(&q.User, "user", "", "show only what this person holds")
	out := c.Flags().String("out", "", "also write a report to this file, which ends in .pdf, .html or .csv")

	return a.Run(c, func(s *cli.Session, args []string) error {
		q.On = strings.Join(args, "")
		cluster := s.ClusterOrAll()
		if *out != "" {
			if err := writeAccessReport(s, cluster, q, *out); err != nil {
				return err
			}
		}

		answer, raw, err := cli.Get(s, op.GetClusterAccess(cluster, q))
		if err != nil {
			return err
		}
		if err := s.PrintRaw(raw, term.View{Table: accessTable(s, answer)}); err != nil {
			return err
		}

		for _, u := range answer.Unknown {
			s.Say("unknown: CSM could not read the %s of %s: %s", u.What, u.Cluster, u.Detail)
		}
		if len(answer.Unknown) > 0 {
			return term.Exit(fault.ExitCode(fault.New(fault.Partial, "partial", "")))
		}
		return nil
	})
}

func writeAccessReport(s *cli.Session, cluster string, q op.GetClusterAccessQuery, file string) error {
	format := strings.TrimPrefix(strings.ToLower(filepath.Ext(file)), ".")
	if !slices.Contains([]string{"pdf", "html", "csv"}, format) {
		return fault.New(fault.Invalid, "usage", "cannot tell the format of %s", file).Do("end --out in .pdf, .html or .csv")
	}

	content, _, err := cli.Get(s, op.ExportClusterAccess(cluster,
		op.ExportClusterAccessQuery{On: q.On, Permission: q.Permission, Application: q.Application, User: q.User, Format: format}))
	if err != nil {
		return err
	}
	if err := atomicfile.Replace(file, content, 0o600); err != nil {
		return fault.Wrap(err, fault.Invalid, "not-written", "%s cannot be written", file).Do("name another file with --out")
	}
	s.Say("wrote %s", file)
	return nil
}

// accessTable gives each right a line of its own, so that none is cut off.
func accessTable(s *cli.Session, answer api.AccessAnswer) *term.Table {
	isOneCluster := !slices.ContainsFunc(answer.Entries, func(e api.AccessLine) bool { return e.Cluster != answer.Entries[0].Cluster })
	t := &term.Table{Columns: []term.Column{{Name: "CLUSTER", Wide: isOneCluster}, {Name: "PORT"}, {Name: "LOGIN"}, {Name: "HOLDER"},
		{Name: "SESSIONS", Right: true}, {Name: "LAST LOGIN"}, {Name: "RIGHT"}}}

	for _, e := range answer.Entries {
		holder, sessions, first := e.HolderText, "-", "none"
		if e.HasEnded {
			holder += " (should have ended)"
		}
		if e.Port == "cql" && e.Login != "" {
			sessions = strconv.Itoa(e.Sessions)
		}
		if len(e.RightsText) > 0 {
			first = e.RightsText[0]
		}

		t.Add(e.Cluster, e.Port, cmp.Or(e.Login, "-"), holder, sessions, ago(s, e.LastLoginTime), first)
		for _, right := range e.RightsText[min(1, len(e.RightsText)):] {
			t.Add(" ", " ", " ", " ", " ", " ", right) // an empty cell would show a dash
		}
	}
	return t
}
