package audit

import (
	"crypto/sha256"
	"fmt"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

func TestTheRulesForOlderCommandsDoNotChange(t *testing.T) {
	h := sha256.New()
	for _, c := range routine {
		fmt.Fprintln(h, state.Kind(c))
	}
	for _, c := range commandTypes {
		fmt.Fprintln(h, state.Kind(c.command), c.Name, c.Severity, c.Security)
	}
	fmt.Fprintln(h, tracked)
	if got := fmt.Sprintf("%.8x", h.Sum(nil)); got != "9e376246fc900713" {
		t.Errorf("the rules now hash to %s: controllers of two releases would write different events; use a new schema number", got)
	}
}
