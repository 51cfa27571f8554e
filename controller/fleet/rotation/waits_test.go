package rotation

import (
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/ring"
	"github.com/cassandra-security-manager/csm/controller/fleet/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/rotation/phases"
)

func TestWhichRotationsWaitForAPerson(t *testing.T) {
	now := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	for name, tt := range map[string]struct {
		state  string
		phase  phases.Phase
		reason Reason
		waited time.Duration
		want   string
	}{
		"paused":                 {"paused", phases.Reissue, Reason{}, 0, "rotation-paused"},
		"halted":                 {"halted", phases.Reissue, Reason{}, 0, "rotation-halted"},
		"ready to retire":        {"waiting", phases.Reissued, Reason{Code: "by-hand"}, 0, "rotation-retire-due"},
		"unknown clients":        {"waiting", phases.Reissue, Reason{Code: "canary", Except: exceptUnseen}, 0, "rotation-blocked"},
		"a client may reconnect": {"waiting", phases.Reissue, Reason{Code: "canary", Except: "seen-1"}, time.Minute, ""},
		"a client stays away":    {"waiting", phases.Reissue, Reason{Code: "canary", Except: "seen-1"}, time.Hour, "rotation-blocked"},
		"a member has no agent":  {"waiting", phases.Distribute, Reason{Code: "enrolled"}, 0, "rotation-blocked"},
		"long waves":             {"running", phases.Reissue, Reason{Code: "leaf-proved"}, time.Hour, ""},
	} {
		r := Rotation{State: tt.state, Phase: tt.phase, Reasons: []Reason{tt.reason}, PhaseTime: now.Add(-tt.waited)}
		if got, _ := r.wait(rollout.Rollout{}, now); got.Type != tt.want {
			t.Errorf("%s: got %q, want %q", name, got.Type, tt.want)
		}
	}
}

func TestUnknownClientsAreWordedForReadersOnly(t *testing.T) {
	const cluster = "tenants/a/clusters/prod"
	const node = cluster + "/nodes/n2"
	unknown := unseenClients([]ring.Look{{Node: node, Time: time.Unix(1, 0), Unseen: "CQL is off"}}, map[string]bool{node: true})
	v := View{Phase: phases.Reissued, Seen: []Seen{*unknown}}

	stored := Gates{{"seen", []Step{StepRetire}, seenGate}}.Ask(StepRetire, v, "")
	shown := v.worded(cluster, stored)[0]

	if got, want := stored[0].Message, "may break: who speaks TLS to n2 cannot be seen, or not since when: CQL is off"; got != want {
		t.Errorf("replicated message: got %q, want %q", got, want)
	}
	if got, want := shown.Message, "CSM cannot see the clients of n2: CQL is off"; !strings.HasSuffix(got, want) {
		t.Errorf("shown message: got %q, want the end %q", got, want)
	}
	if got, want := shown.Remedy, "--except unseen --reason ... -c prod -T a`"; !strings.HasSuffix(got, want) {
		t.Errorf("remedy: got %q, want the end %q", got, want)
	}
}
