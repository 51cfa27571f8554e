package securingcli

import (
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestARunOfAControllerThatNamesNoTasksIsNotResumed(t *testing.T) {
	x := securing{m: api.Migration{Secure: &api.SecureProgress{Stages: []api.SecureStage{{Name: "logins", State: "pending"}}}}}

	if err := x.resume(); !fault.HasReason(err, "controller-too-old") {
		t.Errorf("got %v, want the refusal controller-too-old", err)
	}
}
