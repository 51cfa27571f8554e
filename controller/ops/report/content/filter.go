package content

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/document"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// ReportField is a column of a source.
type ReportField struct {
	document.ReportColumn
	Values []string `json:"values,omitempty" doc:"all values that the field can have, if they are few"`
}

func field(name, title string, kind document.Type, values ...string) ReportField {
	return ReportField{column(name, title, kind), values}
}

func indexOf(fields []ReportField, name string) (int, error) {
	var names []string
	for _, f := range fields {
		names = append(names, f.Name)
	}
	return slices.Index(names, name), CheckChoice("field", name, names)
}

// compileFilter returns the test of a filter in the syntax of the REST API. Times such as 30d count from now.
func compileFilter(fields []ReportField, filter string, now time.Time) (func(row []any) bool, error) {
	terms, err := rest.ParseFilter(filter)
	if err != nil {
		return nil, err
	}
	var tests []func(row []any) bool
	for _, t := range terms {
		if t.Field == "" {
			return nil, badCondition("%.80q is not a condition", t.Value)
		}
		i, err := indexOf(fields, t.Field)
		if err != nil {
			return nil, err
		}
		test, err := compileTerm(fields[i], t, now)
		if err != nil {
			return nil, err
		}
		tests = append(tests, func(row []any) bool { return row[i] != nil && test(row[i]) })
	}
	return func(row []any) bool {
		return !slices.ContainsFunc(tests, func(test func([]any) bool) bool { return !test(row) })
	}, nil
}

func badCondition(format string, args ...any) error {
	return fault.New(fault.Invalid, "bad-filter", format, args...).
		Do("compare text with =, != or : (contains), numbers with =, !=, < or >, and times with < or >; put no space around them")
}

func compileTerm(f ReportField, t rest.Term, now time.Time) (func(cell any) bool, error) {
	holds := func(order int) bool {
		return t.Op == "=" && order == 0 || t.Op == "!=" && order != 0 || t.Op == "<" && order < 0 || t.Op == ">" && order > 0
	}
	ordered, text := t.Op == "<" || t.Op == ">", f.Type == document.Text || f.Type == document.Status
	want := strings.ToLower(t.Value)
	switch {
	case f.Type == document.Time && ordered:
		limit, err := rest.TimeOf(now, t.Value)
		return func(cell any) bool { return holds(cell.(time.Time).Compare(limit)) }, err
	case f.Type == document.Number && t.Op != ":":
		limit, err := strconv.ParseFloat(t.Value, 64)
		if err != nil || math.IsNaN(limit) {
			return nil, badCondition("%s needs a number, not %.40q", f.Name, t.Value)
		}
		return func(cell any) bool { return holds(cmp.Compare(number(cell), limit)) }, nil
	case text && t.Op == ":":
		return func(cell any) bool { return strings.Contains(strings.ToLower(cell.(string)), want) }, nil
	case text && !ordered:
		if f.Values != nil && !slices.Contains(f.Values, want) {
			return nil, CheckChoice(f.Name, want, f.Values)
		}
		return func(cell any) bool { return holds(cmp.Compare(strings.ToLower(cell.(string)), want)) }, nil
	}
	return nil, badCondition("the %s field %s cannot be compared with %s", f.Type, f.Name, t.Op)
}

func number(cell any) float64 {
	if n, ok := cell.(int); ok {
		return float64(n)
	}
	n, _ := cell.(float64)
	return n
}
