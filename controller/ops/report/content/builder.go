package content

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/document"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// ReportDefinition is what the report builder saves.
type ReportDefinition struct {
	Title   string   `json:"title,omitempty" maxLength:"120" example:"Certificates by key"`
	Source  string   `json:"source" maxLength:"40" example:"certificates"`
	Filter  string   `json:"filter,omitempty" maxLength:"2048" example:"notAfter<90d" doc:"conditions joined by AND"`
	Columns []string `json:"columns,omitempty" maxItems:"16" doc:"fields to show, if the rows are not grouped"`
	GroupBy string   `json:"groupBy,omitempty" maxLength:"40" example:"key" doc:"a field; each of its values gives one row"`
	Sum     string   `json:"sum,omitempty" maxLength:"40" doc:"a number field to add up in each group; default: count the rows"`
	Chart   string   `json:"chart,omitempty" maxLength:"10" example:"bar" doc:"bar or line; needs groupBy"`
}

// Query is a checked definition.
type Query struct {
	definition ReportDefinition
	source     ReportSource
	matches    func(row []any) bool
	// columns, group and sum are indexes of fields. The last two are -1 if they are not set.
	columns    []int
	group, sum int

	// Limit ends the query after so many matching rows of the source. 0 is no limit.
	Limit int
	// IsTruncated is true after a Build that left out a matching row because of Limit.
	IsTruncated bool
}

// Compile checks a definition. Times in its filter count from now.
func Compile(d ReportDefinition, now time.Time) (*Query, error) {
	var names []string
	for _, s := range Sources {
		names = append(names, s.Name)
	}
	err := cmp.Or(CheckChoice("source", d.Source, names), d.checkShape())
	if err != nil {
		return nil, err
	}
	q := &Query{definition: d, source: Sources[slices.Index(names, d.Source)]}
	// lookUp keeps the first error.
	lookUp := func(name string) int {
		i, problem := indexOf(q.source.Fields, name)
		if name != "" {
			err = cmp.Or(err, problem)
		}
		return i
	}
	q.matches, err = compileFilter(q.source.Fields, d.Filter, now)
	q.group, q.sum = lookUp(d.GroupBy), lookUp(d.Sum)
	if len(d.Columns) == 0 {
		d.Columns = q.source.Columns
	}
	for _, name := range d.Columns {
		q.columns = append(q.columns, lookUp(name))
	}
	if err == nil && q.sum >= 0 && q.source.Fields[q.sum].Type != document.Number {
		err = badDefinition("%s is not a number, so it has no sum", d.Sum)
	}
	return q, err
}

func (d ReportDefinition) checkShape() error {
	switch {
	case d.GroupBy == "" && (d.Chart != "" || d.Sum != ""):
		return badDefinition("a chart or a sum needs a field to group by")
	case d.GroupBy != "" && len(d.Columns) > 0:
		return badDefinition("a grouped report has no columns to choose")
	case slices.Contains(d.Columns, ""):
		return badDefinition("a column has no name")
	case d.Chart != "":
		return CheckChoice("chart", d.Chart, []string{document.Bar, document.Line})
	}
	return nil
}

func badDefinition(format string, args ...any) error {
	return fault.New(fault.Invalid, "bad-report", format, args...).Do("list the sources and their fields with `csm report sources`")
}

// Permission returns what a user needs on the tenant.
func (q *Query) Permission() string { return q.source.Permission }

// Build runs the query.
func (q *Query) Build(ctx context.Context, r Reader) (*document.Document, error) {
	s := document.ReportSection{Table: &document.ReportTable{Main: true, Empty: "No rows match.", Rows: [][]any{}}}
	fill := q.list
	if q.group >= 0 {
		fill = q.groups
	}
	err := fill(ctx, r, &s)
	return &document.Document{Title: cmp.Or(q.definition.Title, q.source.Title), Subtitle: filterNote(q.definition.Filter),
		Sections: []document.ReportSection{s}}, err
}

var errLimitReached = errors.New("the limit is reached")

func (q *Query) each(ctx context.Context, r Reader, visit func(row []any) error) error {
	visited := 0
	err := q.source.each(r, ctx, q.definition.Filter, func(row []any) error {
		if !q.matches(row) {
			return nil
		}
		if q.Limit > 0 && visited == q.Limit {
			return errLimitReached
		}

		visited++
		return visit(row)
	})

	if q.IsTruncated = errors.Is(err, errLimitReached); q.IsTruncated {
		return nil
	}
	return err
}

func (q *Query) list(ctx context.Context, r Reader, s *document.ReportSection) error {
	for _, i := range q.columns {
		s.Table.Columns = append(s.Table.Columns, q.source.Fields[i].ReportColumn)
	}
	return q.each(ctx, r, func(row []any) error {
		cells := make([]any, len(q.columns))
		for to, from := range q.columns {
			cells[to] = row[from]
		}
		return addBounded(s.Table, cells)
	})
}

func (q *Query) groups(ctx context.Context, r Reader, s *document.ReportSection) error {
	by, value := q.source.Fields[q.group].ReportColumn, column("count", "Count", document.Number)
	if q.sum >= 0 {
		value = q.source.Fields[q.sum].ReportColumn
	}
	totals, numbers := map[string]float64{}, map[string]float64{}
	err := q.each(ctx, r, func(row []any) error {
		key, amount := cmp.Or(document.Format(row[q.group], q.source.period), "(none)"), 1.0
		if q.sum >= 0 {
			amount = number(row[q.sum])
		}
		totals[key], numbers[key] = totals[key]+amount, number(row[q.group])
		if len(totals) > maxRows {
			return errTooManyRows()
		}
		return nil
	})
	if err != nil {
		return err
	}
	// Times, numbers and lines follow their own order. Other groups come largest first.
	natural := by.Type == document.Time || by.Type == document.Number || q.definition.Chart == document.Line
	keys := slices.AppendSeq([]string{}, maps.Keys(totals))
	slices.SortFunc(keys, func(a, b string) int {
		if natural {
			return cmp.Or(cmp.Compare(numbers[a], numbers[b]), strings.Compare(a, b))
		}
		return cmp.Or(cmp.Compare(totals[b], totals[a]), strings.Compare(a, b))
	})
	total := func(key string) float64 { return math.Round(totals[key]*1000) / 1000 }
	for _, key := range keys {
		if by.Type == document.Number && key != "(none)" {
			s.Table.Add(numbers[key], total(key))
		} else {
			s.Table.Add(key, total(key))
		}
	}
	if by.Type == document.Time {
		by.Type = document.Text
	}
	s.Table.Columns = []document.ReportColumn{by, value}
	if q.definition.Chart != "" {
		s.Chart = oneSeries(q.definition.Chart, value.Title, keys, total)
	}
	return nil
}
