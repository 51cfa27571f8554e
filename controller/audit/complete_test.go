package audit

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	v1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

func TestFailedWorkHasTheResultFailed(t *testing.T) {
	for _, x := range []struct {
		command         proto.Message
		eventType, code string
	}{
		{&v1.CompleteMove{Outcome: agentv1.MoveOutcome_MOVE_OUTCOME_PROVEN}, "move.complete", ""},
		{&v1.CompleteMove{Outcome: agentv1.MoveOutcome_MOVE_OUTCOME_FAILED}, "move.complete", "install-failed"},
		{&v1.CompleteMove{Outcome: agentv1.MoveOutcome_MOVE_OUTCOME_FAILED}, "alarm.raise", ""},
		{&v1.RecordProof{Proof: &agentv1.Proof{Verdict: agentv1.Verdict_VERDICT_REFUSED}}, "proof.record", "proof-refused"},
		{&v1.RecordBackup{State: "failed"}, "backup.record", "backup-failed"},
		{&v1.RecordBackup{State: "ready"}, "backup.record", ""},
		{&v1.FinishDrill{State: "failed"}, "drill.finish", "drill-failed"},
		{nil, "job.fail", "job-failed"},
	} {
		e, err := reportFailure(nil, x.command, events.Type{Name: x.eventType}.On(""))
		if err != nil || e.Code != x.code || (e.Result == events.Failed) != (x.code != "") {
			t.Errorf("%v: %s, %v", x.command, e.Encode(), err)
		}
	}
}
