package term

import (
	"bytes"
	"cmp"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestTextsAreRewrittenExceptWhatIsTyped(t *testing.T) {
	w := &wording{tenant: "a", typed: " get tenants/a/clusters/typed ", zone: time.FixedZone("CET", 3600)}
	for text, want := range map[string]string{
		`there is no node "tenants/a/clusters/p/nodes/n1"`: `there is no node "p/n1"`,
		"freeze tenants/a/clusters/p.":                     "freeze cluster p.",
		"the cluster tenants/a/clusters/p in tenants/a":    "the cluster p in tenant a",
		"system/controllers/csm1: down":                    "controller csm1: down",
		"2160h0m0s, 24h0m1s (1m30.2s) 1.23456s":            "90d, 24h1s (1m30s) 1.235s",
		"until 2027-01-01T23:30:00Z.":                      "until 2027-01-02 00:30:00 CET.",

		"tenants/b/clusters/p and tenants/a/clusters/typed":          "",
		"/v1/tenants/a, jobs/7, system/chat and resource=tenants/a":  "",
		"`x tenants/a` or --scope tenants/a; csm get tenants/a":      "",
		`"2027-01-01T23:30:00Z" is a time like 2027-01-01T23:30:00Z`: "",
	} {
		if got := w.rewrite("", text); got != cmp.Or(want, text) {
			t.Errorf("%s\nbecame %s", text, got)
		}
	}
	v := w.view(View{Table: &Table{Columns: []Column{{Name: "TENANT"}, {Name: "SCOPE"}}, Rows: [][]string{{"tenants/a", "tenants/a"}}}})
	if got := strings.Join(v.Table.Rows[0], ", "); got != "a, tenant a" {
		t.Errorf("the row is %s", got)
	}
}

func TestScriptsGetExactValues(t *testing.T) {
	const exact = "tenants/a/clusters/p 1h0m0s 2027-01-01T23:30:00Z"
	for format, want := range map[string]string{"table": "cluster p 1h 2027-01-01T23:30:00Z", "wide": exact, "json": exact} {
		var out, errs bytes.Buffer
		g := (&Global{Out: &out, Err: &errs, Output: format, ImpliedTenant: "a"}).fill()
		g.Fail(fault.New(fault.Refused, "no", exact))
		err := g.Print(View{Object: exact, Pairs: Pairs{{"value", exact}}})
		if err != nil || !strings.Contains(out.String(), exact) || !strings.Contains(errs.String(), want) {
			t.Errorf("%s: %v\n%s%s", format, err, &out, &errs)
		}
	}
}

func TestUsageErrorsSayWhatToType(t *testing.T) {
	for line, want := range map[string]string{
		"get":                         "x get needs NODE",
		"get a b":                     "x get takes NODE, but got 2 arguments",
		"version a":                   `x version takes no argument, but got "a"`,
		"get a":                       "x get needs --limit",
		"get a --limit 1":             "x get needs --all or --own",
		"get a --limit 1 --all --own": "--all and --own cannot be used together",
		"get a --limit many":          "--limit: must be an integer",
		"get a --all=maybe":           "--all: must be true or false",
		"get a --timeout soon":        `--timeout: "soon" is not a time span`,
		"get a --limt 1":              "did you mean --limit?",
	} {
		get := &cobra.Command{Use: "get NODE", Args: cobra.ExactArgs(1), RunE: func(*cobra.Command, []string) error { return nil }}
		get.Flags().Int("limit", 0, "")
		get.Flags().Bool("all", false, "")
		get.Flags().Bool("own", false, "")
		_ = get.MarkFlagRequired("limit")
		get.MarkFlagsOneRequired("all", "own")
		get.MarkFlagsMutuallyExclusive("all", "own")
		root := Root("x", "", "", "")
		root.AddCommand(get)
		var said bytes.Buffer
		Of(root).Err = &said
		if code := Run(t.Context(), root, strings.Fields(line)); code != 2 || !strings.Contains(said.String(), want) {
			t.Errorf("%s: exit code %d: %s", line, code, &said)
		}
	}
}
