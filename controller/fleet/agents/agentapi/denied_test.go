package agentapi_test

import (
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

func TestACallWithoutAnIdentityIsAnAuditEvent(t *testing.T) {
	w := newWorld(t)
	w.server.Events = w.log.Recorder()
	if _, err := w.listen().client(nil).ClaimMove(t.Context(), &agentv1.ClaimMoveRequest{}); err == nil {
		t.Fatal("the call was served")
	}
	w.must(w.server.Events.Flush(t.Context()))
	all := w.log.Events(t)
	if e := all[len(all)-1]; e.Type != "agent.deny" || e.Result != events.Denied || e.Code != "no-certificate" || e.Source == "" {
		t.Errorf("%+v", e)
	}
}
