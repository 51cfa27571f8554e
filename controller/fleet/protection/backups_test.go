package protection

import (
	"strings"
	"testing"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

func TestAMedusaThatCannotReachItsNodeIsReported(t *testing.T) {
	tls, both := []string{nodeconfig.ClientTLS}, []string{nodeconfig.ClientTLS, nodeconfig.JMXLogin}

	for name, c := range map[string]struct {
		medusa   *agentv1.MedusaFacts
		required []string
		want     string
	}{
		"no Medusa":         {nil, both, ""},
		"an unread file":    {&agentv1.MedusaFacts{}, both, ""},
		"no TLS":            {&agentv1.MedusaFacts{IsRead: true}, tls, "its backups fail"},
		"its agent fails":   {&agentv1.MedusaFacts{IsRead: true, AgentServes: true, Problem: "no role"}, tls, "no role"},
		"no need of TLS":    {&agentv1.MedusaFacts{IsRead: true}, []string{nodeconfig.AuditLogOn}, ""},
		"its own settings":  {&agentv1.MedusaFacts{IsRead: true, HasTls: true}, tls, ""},
		"no login to JMX":   {&agentv1.MedusaFacts{IsRead: true, HasTls: true}, both, "its backups are empty"},
		"all that it needs": {&agentv1.MedusaFacts{IsRead: true, HasTls: true, HasJmxLogin: true}, both, ""},
	} {
		n := Report{Name: "tenants/t/clusters/prod/nodes/n1", Facts: &agentv1.MigrationFacts{Doors: &agentv1.DoorFacts{Medusa: c.medusa}}}

		got := ""
		for _, x := range n.lockedOutBackups(c.required) {
			got += x.Message
		}
		if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
