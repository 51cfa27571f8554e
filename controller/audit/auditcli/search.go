package auditcli

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func seqCell(e api.AuditEntry) string {
	if e.Seq == nil {
		return ""
	}
	return strconv.Itoa(*e.Seq)
}

// commandCell is the name of the raft command without its package.
func commandCell(e api.AuditEntry) string { return e.Command[strings.LastIndexByte(e.Command, '.')+1:] }

// moreSuffix is what resourceCell appends to a name.
var moreSuffix = regexp.MustCompile(` \+\d+\s*$`)

func resourceCell(e api.AuditEntry) string {
	name := e.Resource
	if n := len(e.Touched); n > 1 {
		name += fmt.Sprintf(" +%d", n-1)
	}
	return name
}

func whoCell(e api.AuditEntry) string { return cmp.Or(e.OnBehalfOf, resource.ActorName(e.Actor)) }

// credentialCell is the actor if whoCell shows its owner.
func credentialCell(e api.AuditEntry) string {
	if e.OnBehalfOf == "" {
		return ""
	}
	return resource.ActorName(e.Actor)
}

func namesCell(e api.AuditEntry) string {
	return term.Cut(cmp.Or(e.Details["names"], e.Details["subject"], strings.Join(e.Items, "; ")), 120)
}

func resultCell(e api.AuditEntry) string {
	result := cmp.Or(e.Result, "ok")
	if e.Refused != "" {
		result = cmp.Or(e.Result, "refused") + ": " + e.Refused
	}
	if e.Count > 0 {
		result = fmt.Sprintf("%d times %s", e.Count, result)
	}
	return result
}

// changesCell lists the values before and after in one line.
func changesCell(e api.AuditEntry) string {
	names := slices.Concat(slices.Collect(maps.Keys(e.Before)), slices.Collect(maps.Keys(e.After)))
	slices.Sort(names)
	var parts []string
	for _, name := range slices.Compact(names) {
		switch before, after := term.Cut(e.Before[name], 40), term.Cut(e.After[name], 40); {
		case before == "":
			parts = append(parts, name+": "+after)
		default:
			parts = append(parts, name+": "+before+" -> "+cmp.Or(after, "none"))
		}
	}
	return strings.Join(parts, ", ")
}

type searchFlags struct {
	filter, actor, resource, action, result, severity, since, until string
	security, csv                                                   bool
	limit                                                           int
}

func searchCommand(a *cli.App) *cobra.Command {
	var x searchFlags
	c := &cobra.Command{Use: "search", Short: "Search the audit log", Args: cobra.NoArgs,
		Long: "Search the audit log. An entry must match every flag. You see the tenants in which you may read the log; " +
			"--tenant narrows the search to one.\n\n-o wide adds the address, the severity and the changed values. -o json has " +
			"everything.",
		Example: "  csm audit search --actor alice --since 24h\n  csm audit search --result denied\n" +
			"  csm audit search --security --severity high\n  csm audit search --resource clusters/prod-eu/ --action move\n" +
			"  csm audit search --since 2027-01-01 --limit 0 --csv > audit.csv"}
	f := c.Flags()
	f.StringVar(&x.actor, "actor", "", "who acted, as a table shows it; a user includes the user's API keys")
	f.StringVar(&x.resource, "resource", "", "a resource, such as prod-eu/n7 or clusters/prod-eu; with / at the end, everything below it")
	f.StringVar(&x.action, "action", "", "an action such as key.export, or only its noun (see csm audit actions)")
	f.StringVar(&x.result, "result", "", "ok, denied, refused or failed")
	f.StringVar(&x.severity, "severity", "", "info, low, medium, high or critical; includes the worse ones")
	f.BoolVar(&x.security, "security", false, "only security events")
	f.StringVar(&x.since, "since", "", "oldest time: 24h, 7d, 2027-01-31 (UTC) or 2027-01-31T12:00:00Z")
	f.StringVar(&x.until, "until", "", "time before which the entries end, written as for --since")
	f.StringVar(&x.filter, "filter", "", "conditions joined by AND: those above, command=, correlationId=, refused=true, "+
		"time<, time>")
	f.BoolVar(&x.csv, "csv", false, "print CSV for a spreadsheet, newest first")
	f.IntVar(&x.limit, "limit", 100, "maximum number of results; 0 for all")
	return a.Run(c, func(s *cli.Session, _ []string) error {
		if c.Flags().Changed("cluster") {
			s.Say("warning: -c does not filter the log; use --resource clusters/%s/", resource.Last(s.Cluster))
		}
		filter := x.asFilter(s)
		switch {
		case x.csv && s.Cmd.Flags().Changed("output"):
			return fault.New(fault.Invalid, "usage", "--csv and --output are two formats").Do("use one of them")
		case x.csv:
			return printCSV(s, entriesOf(s, namedTenant(s)).With(op.Filter(filter)), x.limit)
		}
		return printEntries(s, entriesOf(s, namedTenant(s)).With(op.Filter(filter)), x.limit)
	})
}

func (x searchFlags) asFilter(s *cli.Session) string {
	var terms []string
	add := func(condition, value string) {
		if value = strings.TrimSpace(value); value != "" {
			terms = append(terms, condition+strconv.Quote(value))
		}
	}
	add("actor=", x.actor)
	add("resource=", moreSuffix.ReplaceAllString(strings.TrimPrefix(x.resource, "v1/"), ""))
	add("action=", x.action)
	add("result=", x.result)
	add("severity=", x.severity)
	add("time>", inThePast(x.since))
	add("time<", inThePast(x.until))
	add("tenant=", namedTenant(s))
	if x.security {
		add("security=", "true")
	}
	if x.filter != "" {
		terms = append(terms, x.filter)
	}
	return strings.Join(terms, " AND ")
}

// namedTenant returns the tenant of --tenant. The context's tenant does not narrow the log, which would hide events.
func namedTenant(s *cli.Session) string {
	if !s.Cmd.Flags().Changed("tenant") || s.Target.Tenant == "-" {
		return ""
	}
	return s.Target.Tenant
}

// inThePast makes a span such as 24h count back from now. The API counts forward.
func inThePast(value string) string {
	if span, err := cli.ParseSpan(strings.TrimSpace(value)); err == nil && span > 0 {
		return (-span).String()
	}
	return value
}

func printEntries(s *cli.Session, r op.Request[op.Page[api.AuditEntry]], limit int) error {
	if s.Streams() {
		return cli.Stream(s, r, limit)
	}
	return cli.PrintItems(s, r, limit, entriesView)
}

func entriesView(s *cli.Session, items []api.AuditEntry) term.View {
	t := &term.Table{Columns: []term.Column{{Name: "SEQ", Right: true}, {Name: "WHEN"}, {Name: "WHO"}, {Name: "ACTION"},
		{Name: "RESOURCE"},
		{Name: "RESULT", Style: resultStyle}, {Name: "REASON"}, {Name: "FROM", Wide: true}, {Name: "SEVERITY", Wide: true},
		{Name: "COMMAND", Wide: true}, {Name: "REVISION", Wide: true, Right: true}, {Name: "CHANGES", Wide: true},
		{Name: "CREDENTIAL", Wide: true}, {Name: "NAMES", Wide: true}}}
	for _, e := range slices.Backward(items) { // the newest last, as in a log
		t.Add(seqCell(e), s.Ago(e.Time), whoCell(e), cmp.Or(e.Action, commandCell(e)), resourceCell(e), resultCell(e),
			cmp.Or(e.Reason, okMessage(e)), e.Source, e.Severity, commandCell(e), fmt.Sprint(e.Revision), changesCell(e),
			credentialCell(e), namesCell(e))
	}
	return term.View{Table: t}
}

// okMessage returns the message of an entry, unless the result already shows it.
func okMessage(e api.AuditEntry) string {
	if e.Refused != "" {
		return ""
	}
	return e.Message
}

func resultStyle(cell string) term.Style {
	if cell == "ok" {
		return term.Plain
	}
	return term.Bad
}
