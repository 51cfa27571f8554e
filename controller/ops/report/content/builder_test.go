package content

import (
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func (f *fixture) build(d ReportDefinition) report {
	f.t.Helper()
	q, err := Compile(d, f.Now)
	if err != nil {
		f.t.Fatalf("%+v: %v", d, err)
	}
	return f.must(q.Build(f.t.Context(), f.Reader))
}

func TestAFilterSelectsRows(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	for filter, want := range map[string]string{
		"":                                     "old, db 1, db 2, web, long",
		"subject:DB":                           "db 1, db 2",
		`subject="cn=DB 1"`:                    "db 1",
		"subject=db":                           "",
		"state=Expired":                        "old",
		"state=expiring":                       "db 1, db 2",
		"daysLeft<0":                           "old",
		"daysLeft=29":                          "db 2",
		"daysLeft>29":                          "web, long",
		"uses!=0":                              "old, db 2, long",
		"notAfter<29d":                         "old, db 1",
		"notAfter>-1d AND notAfter<2030-01-01": "db 1, db 2, web",
		"notAfter<365d AND management!=issued": "old, db 2",
	} {
		if got := f.build(ReportDefinition{Source: "certificates", Filter: filter}).rows("", 1); got != want {
			t.Errorf("%s: got %q, want %q", filter, got, want)
		}
	}
}

func TestGroupsCountOrAddUpTheirRows(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	for _, c := range []struct{ by, sum, filter, want string }{
		{"management", "", "", "unmanaged 3, issued 2"},
		{"management", "daysLeft", "daysLeft<365", "issued 103, unmanaged 27"},
		{"notAfter", "", "", "2026-02 1, 2026-03 2, 2026-06 1, 2036-02 1"},
		{"daysLeft", "", "", "-2 1, 3 1, 29 1, 100 1, 3650 1"},
		{"cluster", "", "", "(none) 5"},
		{"key", "", "subject=none", ""},
	} {
		d := ReportDefinition{Source: "certificates", GroupBy: c.by, Sum: c.sum, Filter: c.filter, Chart: "bar"}
		if got := f.build(d).rows("", 2); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestACellWithoutAValueMatchesNoCondition(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.rows.Insert(t, f.log, "service_levels", statetest.Row{"month": "2026-02"})
	for filter, want := range map[string]string{"": "2026-02", "availability<99": "", "renewals=0": "", "renewals!=1": ""} {
		if got := f.build(ReportDefinition{Source: "service-levels", Filter: filter}).rows("", 1); got != want {
			t.Errorf("%s: got %q, want %q", filter, got, want)
		}
	}
}

func TestEveryFieldOfEverySourceCanBeFilteredByItsType(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.assess()
	f.rows.Insert(t, f.log, "service_levels", statetest.Row{"month": "2026-02"})
	f.rows.Insert(t, f.log, "daily_figures", statetest.Row{"tenant": "default", "body": []byte(`{"day":"2026-02-28"}`)})
	conditions := map[string]string{"text": ":none", "status": ":none", "number": "<-99", "time": "<2000-01-01"}
	for _, s := range Sources {
		if f.build(ReportDefinition{Source: s.Name}).rows("", 1) == "" {
			t.Errorf("%s has no rows", s.Name)
		}
		for _, field := range s.Fields {
			filter := field.Name + conditions[string(field.Type)]
			if got := f.build(ReportDefinition{Source: s.Name, Filter: filter}).rows("", 1); got != "" {
				t.Errorf("%s, %s: got %q", s.Name, filter, got)
			}
		}
	}
}

func TestADefinitionThatCannotMeanAnythingIsRefused(t *testing.T) {
	t.Parallel()
	for name, d := range map[string]ReportDefinition{
		"an unknown column":       {Columns: []string{"subject", "password"}},
		"a column without a name": {Columns: []string{""}},
		"an unknown group":        {GroupBy: "colour"},
		"columns of groups":       {GroupBy: "key", Columns: []string{"subject"}},
		"a sum without groups":    {Sum: "uses"},
		"a sum of text":           {GroupBy: "key", Sum: "subject"},
		"a chart without groups":  {Chart: "bar"},
		"an unknown chart":        {GroupBy: "key", Chart: "pie"},
		"a bare word":             {Filter: "expired"},
		"an unknown field":        {Filter: "risk>49"},
		"a misspelled state":      {Filter: "state!=expird"},
		"ordered text":            {Filter: "subject<m"},
		"a number that contains":  {Filter: "uses:1"},
		"no number":               {Filter: "uses>NaN"},
		"an equal time":           {Filter: "notAfter=30d"},
		"no time":                 {Filter: "notAfter<soon"},
	} {
		d.Source = "certificates"
		if _, err := Compile(d, statetest.Start); !fault.Is(err, fault.Invalid) {
			t.Errorf("%s: got %v", name, err)
		}
	}
	if _, err := Compile(ReportDefinition{Source: "keys"}, statetest.Start); !fault.Is(err, fault.Invalid) {
		t.Errorf("an unknown source: got %v", err)
	}
}

func TestALimitEndsAQueryAndSaysWhetherRowsAreMissing(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	for _, c := range []struct {
		limit       int
		want        string
		isTruncated bool
	}{{1, "db 1", true}, {2, "db 1, db 2", false}, {0, "db 1, db 2", false}} {
		q, err := Compile(ReportDefinition{Source: "certificates", Filter: "subject:db"}, f.Now)
		if err != nil {
			t.Fatal(err)
		}

		q.Limit = c.limit
		if got := f.must(q.Build(t.Context(), f.Reader)).rows("", 1); got != c.want {
			t.Errorf("limit %d: got %q, want %q", c.limit, got, c.want)
		}
		if q.IsTruncated != c.isTruncated {
			t.Errorf("limit %d: got truncated %t, want %t", c.limit, q.IsTruncated, c.isTruncated)
		}
	}
}
