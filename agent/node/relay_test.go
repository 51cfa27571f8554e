package node

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

func TestTheAgentRelaysOnlyToItsOwnPortAndOnlyWhileItMay(t *testing.T) {
	hold := filepath.Join(t.TempDir(), "HOLD")
	if err := os.WriteFile(hold, nil, 0o600); err != nil {
		t.Fatal(err)
	}

	for want, change := range map[string]func(*shared){
		"":                   func(*shared) {},
		"no migration needs": func(n *shared) { n.target.Migration.Relay = false },
		"its relay":          func(n *shared) { n.target = nil },
		"suspended":          func(n *shared) { n.suspended = "test" },
		"not in mode manage": func(n *shared) { n.o.Mode = func() agentv1.Mode { return agentv1.Mode_MODE_STAGE } },
		"HOLD":               func(n *shared) { n.o.Config.HoldFile = hold },
		"cql.off":            func(n *shared) { n.o.Instance.CQL.Off = true },
		"cassandra.yaml":     func(n *shared) { n.lastInst = nil },
	} {
		a := newAsked(t, passwords(), "PasswordAuthenticator")
		a.o.Config.Mode, a.lastInst, a.target = "manage", a.inst, &agentv1.Target{Migration: &agentv1.MigrationTarget{Relay: true}}
		change(a.shared)

		port, err := a.relayPort()
		if want == "" && port.String() != a.server.Address() {
			t.Errorf("got %s and %v, want %s", port, err, a.server.Address())
		}
		if want != "" && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("got %s and %v, want a refusal with %q", port, err, want)
		}
	}
}
