package protection

import (
	"strings"
	"testing"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/listener"
)

func TestAMainPortSaysWhoGetsThroughAndWhatItHasLost(t *testing.T) {
	for name, test := range map[string]struct {
		service, detail    string
		lose               []string
		reach, needs, lost string
	}{
		"secured":            {"cql", "", nil, "credentials", "certificate, login", ""},
		"without logins":     {"cql", "", []string{"logins", "permissions"}, "credentials", "certificate", "logins, permissions"},
		"open":               {"cql", "", []string{"client-tls", "logins"}, "anyone", "", "TLS for clients, logins"},
		"open on loopback":   {"cql", listener.OnlyLoopback, []string{"client-tls", "logins"}, "local", "", "TLS for clients, logins"},
		"another port opens": {"internode", "", []string{"logins"}, "nodes", "certificate", ""},
	} {
		c := sound()
		for _, n := range c.Nodes {
			n.listens(&agentv1.Listener{Port: 9042, Service: test.service, Access: "main", Detail: test.detail})
		}
		for _, protection := range test.lose {
			c.Nodes[1].lose(protection)
		}

		p := c.Ports()[0]
		if p.Reach != test.reach {
			t.Errorf("%s: got the reach %q, want %q", name, p.Reach, test.reach)
		}
		if got := strings.Join(p.Needs, ", "); got != test.needs {
			t.Errorf("%s: got the needs %q, want %q", name, got, test.needs)
		}
		if got := strings.Join(p.Lost, ", "); got != test.lost {
			t.Errorf("%s: got the losses %q, want %q", name, got, test.lost)
		}
	}
}
