package notify

import (
	"testing"

	"github.com/cassandra-security-manager/csm/controller/ops/notify/alert"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

func TestARuleNamesAnAlertByItsEventOrItsType(t *testing.T) {
	raised := alert.Alert{Type: "agent-away", Resource: "system"}.Event(alert.Raised)
	for word, want := range map[string]bool{"alert": true, "alert.raise": true, "alert:agent-away": true, "alert:held": false} {
		if matches(&clusterv1.ChannelRule{Severity: "info", Types: []string{word}}, raised) != want {
			t.Errorf("%s: want %t", word, want)
		}
	}
}
