package auditcli

import (
	"encoding/csv"
	"encoding/json"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/term"
)

var csvHeader = []string{"seq", "time", "actor", "source", "action", "tenant", "resource", "result", "code", "message",
	"severity",
	"reason", "count", "correlationId", "details", "before", "after", "onBehalfOf", "touched", "items"}

func printCSV(s *cli.Session, r op.Request[op.Page[api.AuditEntry]], limit int) error {
	w := csv.NewWriter(s.Out)
	header := [][]string{csvHeader}
	return cli.Pages(s, r, limit, func(entries []api.AuditEntry) error {
		rows := header
		for _, e := range entries {
			rows = append(rows, csvRow(e))
		}
		header = nil
		return w.WriteAll(rows)
	})
}

func csvRow(e api.AuditEntry) []string {
	var touched []string
	for _, change := range e.Touched {
		touched = append(touched, change.Name)
	}
	row := []string{seqCell(e), e.Time.UTC().Format(time.RFC3339Nano), e.Actor, e.Source, e.Action, e.Tenant, e.Resource,
		e.Result,
		e.RefusedReason, e.Message, e.Severity, e.Reason, strconv.Itoa(max(e.Count, 1)), e.CorrelationID,
		jsonCell(e.Details), jsonCell(e.Before), jsonCell(e.After), e.OnBehalfOf, strings.Join(touched, " "),
		strings.Join(e.Items, " | ")}
	for i, cell := range row {
		row[i] = textCell(cell)
	}
	return row
}

func jsonCell(values map[string]string) string {
	if len(values) == 0 {
		return ""
	}
	b, _ := json.Marshal(values) // strings cannot fail
	return string(b)
}

// textCell keeps a spreadsheet from running a cell as a formula. A spreadsheet that splits at semicolons starts a new
// cell after each, so those places are guarded too.
func textCell(cell string) string {
	parts := strings.Split(term.OneLine(cell), ";")
	for i, part := range parts {
		text := strings.TrimLeftFunc(part, func(r rune) bool { return unicode.IsSpace(r) || r == '"' })
		if strings.IndexAny(text, "=+-@＝＋－＠") == 0 {
			parts[i] = "'" + part
		}
	}
	return strings.Join(parts, ";")
}
