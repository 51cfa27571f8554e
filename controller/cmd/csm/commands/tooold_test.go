//go:build components

package commands_test

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/ops/upgrade"
)

func TestATooOldAgentBlocksThePlanAndIsAProblemOfItsNode(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.w.BackUp()
	prod := u.w.Cluster("prod")
	old := u.w.Join(prod, "n1")
	u.w.Join(prod, "n2")
	old.Agent.Version = "9231b420"
	old.Reconnect()

	const finding = "the new release refuses csm-agent 9231b420, which runs on prod/n1"
	u.prints(10, "system plan-upgrade", finding+";", "upgrade csm-agent there to 1.2.0 or later")
	u.prints(0, "node get prod/n1", "refuse csm-agent 9231b420", "upgrade csm-agent on the node")

	var p upgrade.UpgradePlan
	u.must(json.Unmarshal([]byte(u.prints(10, "system plan-upgrade -o json")), &p))
	if len(p.Findings) != 1 || p.Findings[0].Message != finding {
		t.Errorf("findings: got %v, want only %q", p.Findings, finding)
	}

	old.Agent.Version = "v1.2.0"
	old.Reconnect()
	u.prints(0, "system plan-upgrade")
	u.omits("node get prod/n1", "refuse")
}

func TestOnlyATooOldCsmIsRefused(t *testing.T) {
	t.Parallel()
	u := newUser(t)

	for program, want := range map[string]bool{"csm/v1.1.0": true, "csm/0548a253": true, "csm/v1.2.0": false, "csm/dev": false, "curl/1.0.0": false,
		"v1.1.0": false} {
		request, answer := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/v1/whoami", nil), httptest.NewRecorder()
		request.Header.Set("User-Agent", program)
		u.w.Handler.ServeHTTP(answer, request)

		if got := strings.Contains(answer.Body.String(), "too old: upgrade it to 1.2.0 or later"); got != want {
			t.Errorf("%s is refused: got %t, want %t: %s", program, got, want, answer.Body)
		}
	}

	request, answer := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/readyz", nil), httptest.NewRecorder()
	request.Header.Set("User-Agent", "csm/v1.1.0")
	if u.w.Handler.ServeHTTP(answer, request); answer.Code == http.StatusForbidden {
		t.Errorf("a path outside the API is refused: %s", answer.Body)
	}
}
