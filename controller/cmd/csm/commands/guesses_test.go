//go:build components

package commands_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
)

func TestAGuessedCommandLeadsToTheRightOne(t *testing.T) {
	t.Parallel()
	u := newOfflineUser(t)

	for typed, want := range map[string]string{
		"secure dev":         "cluster secure",
		"renew":              "node renew",
		"rotate":             "rotation plan",
		"web":                "user link",
		"cluster status dev": "cluster get",
		"statsu":             "status",
	} {
		u.prints(2, typed, `did you mean "csm `+want+`"`)
	}
}

func (u user) completions(line, typed string) []string {
	out := u.ok(u.run(append(strings.Fields("__complete "+line), typed)...)).out
	values, _, _ := strings.Cut(out, "\n:")
	return strings.Fields(values)
}

func TestFlagsWithFixedValuesComplete(t *testing.T) {
	t.Parallel()
	u := newOfflineUser(t)

	for _, tt := range []struct{ line, typed, want string }{
		{"cluster join-command --allow", "edit,", "edit,restart"},
		{"notify create --type", "", "slack"},
	} {
		if got := u.completions(tt.line, tt.typed); !slices.Contains(got, tt.want) {
			t.Errorf("%s: got %v, want %s among them", tt.line, got, tt.want)
		}
	}
}

func TestEveryStageCompletes(t *testing.T) {
	t.Parallel()
	u, _ := newStockNode(t, true)
	var p api.MigrationPlan
	u.must(json.Unmarshal([]byte(u.prints(0, "cluster secure dev --dry-run -o json")), &p))

	for flag, want := range map[string][]string{"--skip": p.Secure.CanSkip, "--add": p.Secure.CanAdd} {
		got := u.completions("cluster secure dev "+flag, "")
		if !slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want))) {
			t.Errorf("%s: got %v, want %v", flag, got, want)
		}
	}
}
