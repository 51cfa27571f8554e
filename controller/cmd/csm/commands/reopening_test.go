//go:build components

package commands_test

import (
	"encoding/json"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/cassandra/safety/safetytest"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

func (u user) reportLogins(agent *resttest.Agent, result agentv1.ProtectionResult) {
	for _, p := range agent.Instance.Migration.Proofs.Proofs {
		if p.Name == nodeconfig.LoginsRequired {
			p.Result = result
		}
	}

	agent.Report()
	u.w.RunLoop("record reopenings")
	u.w.RunLoop("record reopenings")
}

func TestAReopeningLeavesSecurityEventsAndANotice(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	agent := joinSecured(u)
	u.prints(0, "protection keep prod")

	u.w.Log.Clock.Advance(time.Minute)
	restart := u.w.Log.Clock.Now().UTC()
	u.w.Log.Clock.Advance(time.Minute)
	u.reportLogins(agent, agentv1.ProtectionResult_PROTECTION_RESULT_LOST)

	agent.Instance.Observation = &agentv1.Observation{Runtime: &agentv1.RuntimeFacts{StartTime: timestamppb.New(restart)}}
	u.reportLogins(agent, agentv1.ProtectionResult_PROTECTION_RESULT_LOST)
	u.oneAuditEntry("--security", "--action", "reopening.start")
	u.prints(3, "protection dismiss prod --reason early", "n1 still lacks logins")

	agent.Instance.Running = false
	u.reportLogins(agent, agentv1.ProtectionResult_PROTECTION_RESULT_UNSPECIFIED)
	if got := u.auditEntries("--action", "reopening.end"); len(got) > 0 {
		t.Errorf("a stopped node: got %+v, want no end", got)
	}

	u.w.Log.Clock.Advance(time.Minute)
	agent.Instance.Running = true
	u.reportLogins(agent, agentv1.ProtectionResult_PROTECTION_RESULT_KEPT)
	start, end := restart.Format(time.RFC3339), u.w.Log.Clock.Now().UTC().Format(time.RFC3339)
	u.prints(0, "audit search --security --action reopening.end -o json", start, end, "logins")
	period := "between " + duration.FormatTime(restart) + " and " + duration.FormatTime(u.w.Log.Clock.Now())
	u.prints(0, "cluster get prod -o wide", period, "password hashes", "change the passwords", "csm protection dismiss prod")

	u.prints(2, "protection dismiss prod")
	u.prints(0, "protection dismiss prod --reason changed --dry-run")
	u.prints(0, "protection dismiss prod --reason changed", "Dismissed: between")
	u.omits("cluster get prod -o wide", "ran without")
	if got := u.oneAuditEntry("--security", "--action", "reopening.dismiss", "--result", "ok").Reason; got != "changed" {
		t.Errorf("got the reason %q, want changed", got)
	}
	u.prints(0, "protection dismiss prod --reason nothing", "has no notice")
}

func TestAnOpenPortIsAReopening(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	agent := joinSecured(u)
	u.prints(0, "protection keep prod")

	agent.Instance.Migration.Doors = &agentv1.DoorFacts{Listeners: &agentv1.ListenerFacts{}}
	safetytest.OpenJolokia(agent.Instance)
	u.reportLogins(agent, agentv1.ProtectionResult_PROTECTION_RESULT_KEPT)
	u.oneAuditEntry("--security", "--action", "reopening.start")
	u.prints(0, "cluster release prod --reason moved --dry-run", "(Jolokia) gives control")

	agent.Instance.Migration.Doors.Listeners.Listeners = nil
	u.reportLogins(agent, agentv1.ProtectionResult_PROTECTION_RESULT_KEPT)
	u.oneAuditEntry("--security", "--action", "reopening.end")
	u.prints(0, "cluster get prod -o wide", "anyone who reached the open port")
}

func TestAReleaseEndsNoReopening(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	agent := joinSecured(u)
	u.prints(0, "protection keep prod")
	u.reportLogins(agent, agentv1.ProtectionResult_PROTECTION_RESULT_LOST)

	u.confirms("cluster release prod --reason moved --keep-certificates --out " + filepath.Join(t.TempDir(), "handover.json"))
	u.w.RunLoop("record reopenings")
	if got := u.auditEntries("--action", "reopening.end"); len(got) > 0 {
		t.Errorf("got %+v, want no end", got)
	}
}

func TestLoweringAProtectionEndsItsReopening(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	agent := joinSecured(u)
	u.prints(0, "protection keep prod")
	u.reportLogins(agent, agentv1.ProtectionResult_PROTECTION_RESULT_LOST)

	u.prints(0, "protection lower prod --protection logins --reason test --yes")
	u.w.RunLoop("record reopenings")
	u.oneAuditEntry("--action", "reopening.end")
}

func TestAReleaseIsASecurityEventAndHandsOverItsCAs(t *testing.T) {
	t.Parallel()
	u, file := newUser(t), filepath.Join(t.TempDir(), "handover.json")
	u.w.Join(u.w.Cluster("prod"), "n1").Install()

	u.prints(0, "cluster release prod --reason moved --dry-run", "the root CA", "any protection")
	u.confirms("cluster release prod --reason moved --keep-certificates --out " + file)
	u.prints(0, "audit search --security --action cluster.release -o json", `"severity": "high"`, "moved")

	var h struct{ OtherExpiries []registry.ClusterExpiry }
	u.must(json.Unmarshal(u.read(file), &h))
	if !slices.ContainsFunc(h.OtherExpiries, func(e registry.ClusterExpiry) bool { return e.Kind == "root" && e.NotAfter.After(time.Now()) }) {
		t.Errorf("got the expiries %+v, want the root among them", h.OtherExpiries)
	}
}
