package rotation

import (
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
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

func TestUnknownClientsAreNotCountedAsOne(t *testing.T) {
	const cluster = "tenants/a/clusters/prod"
	const node = cluster + "/nodes/n2"
	unknown := unseenClients([]ring.Look{{Node: node, Time: time.Unix(1, 0), Unseen: "CQL is off"}}, map[string]bool{node: true})
	v := View{Phase: phases.Reissued, Seen: []Seen{*unknown}}

	want := cause.Cause{Code: cause.AllMayLoseAccess, Case: cause.ClientsUnseen, Verb: "retire", Except: exceptUnseen,
		Detail: cause.Cause{Code: cause.ClientsUnknown, Others: "n2", Detail: "CQL is off"}.Message()}
	if got := seenGate(v, "")[0].Cause; got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
