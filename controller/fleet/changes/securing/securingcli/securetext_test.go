package securingcli

import (
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
)

func TestTheResultNamesLostPasswordsAndOpenFindings(t *testing.T) {
	x := securing{m: api.Migration{Secure: &api.SecureProgress{Roles: []string{"admin", "orders", "billing"}}}}
	x.saved = api.RingLogins{Superuser: &api.RingLogin{Role: "admin"}, Applications: []api.RingLogin{{Role: "billing"}}}
	var n api.Node
	n.Instance.Findings = []api.Finding{{Code: "open-port", Severity: "warning"}, {Code: "both-usages", Severity: "info"}}
	text := x.resultText(nil, []api.Node{n, n})
	for _, once := range []string{"lacks the password", `"orders"`, "Still open"} {
		if strings.Count(text, once) != 1 {
			t.Errorf("want %s once:\n%s", once, text)
		}
	}
}
