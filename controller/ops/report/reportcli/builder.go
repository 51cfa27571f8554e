package reportcli

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func addDefinitionFlags(c *cobra.Command, d *api.ReportDefinition) {
	f := c.Flags()
	f.StringVar(&d.Source, "source", "certificates", "what the rows are; see csm report sources")
	f.StringVar(&d.Filter, "filter", "", "conditions joined by AND, such as 'notAfter<30d AND key:RSA'")
	f.StringSliceVar(&d.Columns, "columns", nil, "fields to show, if the rows are not grouped")
	f.StringVar(&d.GroupBy, "group-by", "", "field whose values each give one row")
	f.StringVar(&d.Sum, "sum", "", "number field to add up in each group (default: count the rows)")
}

func sourcesCommand(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "sources", Short: "List the sources and fields of the report builder", Args: cobra.NoArgs,
		Long: "Use the fields in --filter, --columns, --group-by and --sum.", Example: "  csm report sources"}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		all, raw, err := cli.Get(s, op.ListReportSources(s.TenantName()))
		if err != nil {
			return err
		}
		t := &term.Table{Columns: columns("SOURCE", "FIELD", "TYPE", "VALUES")}
		for _, source := range all.Sources {
			for _, f := range source.Fields {
				t.Add(source.Name, f.Name, f.Type, strings.Join(f.Values, ","))
			}
		}
		return s.Print(term.View{Object: raw, Table: t})
	})
}

func previewCommand(a *cli.App) *cobra.Command {
	var d api.ReportDefinition
	c := &cobra.Command{Use: "preview", Short: "Show the first rows of a report without saving it", Args: cobra.NoArgs,
		Long: "Takes the flags of `csm report set`, and prints at most 100 rows.", Example: "  csm report preview --group-by key"}
	addDefinitionFlags(c, &d)
	return a.Run(c, func(s *cli.Session, _ []string) error {
		query := op.PreviewReportQuery{Source: d.Source, Columns: d.Columns, GroupBy: d.GroupBy, Sum: d.Sum}
		p, raw, err := cli.Get(s, op.PreviewReport(s.TenantName(), query).With(op.Filter(d.Filter)))
		if err != nil {
			return err
		}
		t := &term.Table{}
		for _, c := range p.Table.Columns {
			t.Columns = append(t.Columns, term.Column{Name: strings.ToUpper(c.Title), Right: c.Type == "number"})
		}
		for _, row := range p.Table.Rows {
			t.Add(cellsOf(row)...)
		}
		if len(p.Table.Rows) < p.Total {
			s.Say("these are the first %d of %d rows", len(p.Table.Rows), p.Total)
		}
		return s.Print(term.View{Object: raw, Table: t})
	})
}

func cellsOf(row []json.RawMessage) []string {
	cells := make([]string, len(row))
	for i, raw := range row {
		var cell any
		_ = json.Unmarshal(raw, &cell) // part of a response that was decoded
		if n, ok := cell.(float64); ok {
			cells[i] = strconv.FormatFloat(n, 'f', -1, 64)
		} else if cell != nil {
			cells[i] = strings.ReplaceAll(fmt.Sprint(cell), "\n", "; ")
		}
	}
	return cells
}

func saveCommand(a *cli.App) *cobra.Command {
	var d api.ReportDefinition
	c := &cobra.Command{Use: "set NAME", Short: "Save a report with a source, a filter, a grouping and a chart", Args: cobra.ExactArgs(1),
		Long:    "Creates the report, or replaces all of its definition. Run and schedule it like a built-in report.",
		Example: "  csm report set keys --title 'Certificates by key' --group-by key --chart bar"}
	addDefinitionFlags(c, &d)
	c.Flags().StringVar(&d.Title, "title", "", "title of the report (default: its name)")
	c.Flags().StringVar(&d.Chart, "chart", "", "bar or line; needs --group-by")
	return a.Run(c, func(s *cli.Session, args []string) error {
		return cli.PrintSend(s, op.SaveReport(s.NameIn("reports", args[0]), d), func(*cli.Session, api.Report) term.View {
			s.Say("saved; write it with: csm report run %s", args[0])
			return term.View{}
		})
	})
}

func deleteCommand(a *cli.App) *cobra.Command {
	return deleteIn(a, "reports", op.DeleteReport, &cobra.Command{Short: "Delete a saved report", ValidArgsFunction: completeReports(a),
		Long: "Its files remain. A report that a schedule runs cannot be deleted.", Example: "  csm report delete keys"})
}
