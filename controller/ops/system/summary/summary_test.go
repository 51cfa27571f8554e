package summary

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodehealth"
	"github.com/cassandra-security-manager/csm/controller/fleet/protection"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/ops/system/doctor"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/cassandra/safety"
	"github.com/cassandra-security-manager/csm/shared/cassandra/safety/safetytest"
)

const prod = "tenants/a/clusters/prod"

func healthyFacts() Facts {
	sound := safety.OfNode(safetytest.MakeSound(&agentv1.InstanceFacts{}, time.Time{}), time.Time{})
	return Facts{Current: true,
		Cluster: registry.Cluster{Name: prod, TrustDomain: "tenants/a/trustDomains/prod", Authority: "tenants/a/authorities/root"},
		Nodes:   []registry.Outline{{Liveness: nodehealth.Running, Safety: sound}, {Liveness: nodehealth.Unknown, Removed: true}}}
}

func TestStatus(t *testing.T) {
	finding := func(x doctor.Finding) func(*Facts) { return func(f *Facts) { f.Findings = []doctor.Finding{x} } }
	for name, tt := range map[string]struct {
		change func(*Facts)
		want   string
	}{
		"another cluster's problem": {finding(doctor.Finding{Resource: prod + "-2", Severity: doctor.Critical}), "ok"},
		"a node's problem":          {finding(doctor.Finding{Resource: prod + "/nodes/n1", Severity: doctor.Warning}), "warning"},
		"the CA's problem":          {finding(doctor.Finding{Resource: "tenants/a/authorities/root", Severity: doctor.Critical}), "critical"},
		"a wait":                    {finding(doctor.Finding{Resource: prod, Severity: doctor.Info, WaitsFor: "rotation:retire"}), "waiting"},
		"a silent node":             {func(f *Facts) { f.Nodes[0].Liveness = nodehealth.Unreachable }, "unknown"},
		"a member without an agent": {func(f *Facts) { f.Members = 2 }, "unknown"},
		"all members enrolled":      {func(f *Facts) { f.Members = 1 }, "ok"},
		"an unobserved node":        {func(f *Facts) { f.Nodes[0].Safety = safety.Node{} }, "unknown"},
		"no quorum":                 {func(f *Facts) { f.Current = false }, "unknown"},
		"no nodes":                  {func(f *Facts) { f.Nodes = nil }, "empty"},
		"a rollout":                 {func(f *Facts) { f.Work = []ClusterWork{{}} }, "changing"},
	} {
		f := healthyFacts()
		tt.change(&f)

		if got := Of(f).Status; got != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}

func TestVerdict(t *testing.T) {
	report := func(kind, severity string) func(*Facts) {
		return func(f *Facts) {
			f.Findings = []doctor.Finding{{Resource: prod + "/nodes/n1", Type: kind, Severity: severity}}
		}
	}
	stop := func(f *Facts) { f.Nodes[0].Liveness = nodehealth.Stopped }

	for name, tt := range map[string]struct {
		change      func(*Facts)
		state, tone string
	}{
		"all is well":                {func(*Facts) {}, "secured", "ok"},
		"no protection is required":  {func(f *Facts) { f.Declared.Required = nil }, "sound", "ok"},
		"no nodes":                   {func(f *Facts) { f.Nodes = nil }, "empty", "idle"},
		"no quorum":                  {func(f *Facts) { f.Current = false }, "unknown", "idle"},
		"a member without an agent":  {func(f *Facts) { f.Members = 2 }, "unknown", "idle"},
		"stopped":                    {stop, "stopped", "warn"},
		"stopped, by an old report":  {func(f *Facts) { stop(f); f.Current = false }, "unknown", "idle"},
		"stopped, and about to fail": {func(f *Facts) { stop(f); report("leaf-expires", doctor.Critical)(f) }, "stopped", "bad"},
		"a lost protection":          {report(doctor.ProtectionLost, doctor.Critical), "reopened", "bad"},
		"an expiry":                  {report("leaf-expires", doctor.Critical), "critical", "bad"},
		"a rotation that waits": {func(f *Facts) {
			f.Work = []ClusterWork{{Name: "tenants/a/trustDomains/prod/rotations/r1"}}
			f.Findings = []doctor.Finding{{Resource: prod, Severity: doctor.Warning, WaitsFor: "rotation:resume"}}
		}, "waiting", "warn"},
		"a rotation that a person must finish": {func(f *Facts) {
			f.Work = []ClusterWork{{Name: "tenants/a/trustDomains/prod/rotations/r1"}}
			f.Findings = []doctor.Finding{{Resource: prod, Severity: doctor.Info, WaitsFor: "rotation:retire"}}
		}, "waiting", "warn"},
		"a rotation":                   {func(f *Facts) { f.Work = []ClusterWork{{Activity: Rotating}} }, "changing", "idle"},
		"a rotation, by an old report": {func(f *Facts) { f.Work, f.Current = []ClusterWork{{Activity: Rotating}}, false }, "unknown", "idle"},
		"a rotation of an open cluster": {func(f *Facts) {
			f.Work, f.HasDefaultPassword, f.Nodes[0].Safety = []ClusterWork{{Activity: Rotating}}, true, safety.Node{}
		}, "open", "bad"},
		"an open access, while securing is paused": {func(f *Facts) {
			f.Work, f.Exposures = []ClusterWork{{Activity: Securing, State: "paused"}}, []health.Condition{{Message: "db3 is still a peer"}}
		}, "at-risk", "warn"},
		"an open access":       {func(f *Facts) { f.Exposures = []health.Condition{{Message: "db3 is still a peer"}} }, "at-risk", "warn"},
		"a warning":            {report("held", doctor.Warning), "attention", "warn"},
		"the default password": {func(f *Facts) { f.HasDefaultPassword, f.Nodes[0].Safety = true, safety.Node{} }, "open", "bad"},
	} {
		f := healthyFacts()
		f.Declared.Required = []string{"logins"}
		tt.change(&f)

		if got := Of(f).Verdict; got.State != tt.state || got.Tone != tt.tone {
			t.Errorf("%s: got %+v, want %s and %s", name, got, tt.state, tt.tone)
		}
	}
}

func TestAVerdictNamesASilentAgent(t *testing.T) {
	f := healthyFacts()
	f.Nodes[0].Liveness = nodehealth.Unreachable

	if got := Of(f).Verdict; got.State != "unknown" || !strings.Contains(got.Text, "no current report from 1 of 1 nodes") {
		t.Errorf("got %+v, want an unknown verdict that counts the silent nodes", got)
	}
}

func TestOneCauseIsOneProblem(t *testing.T) {
	f := healthyFacts()
	for _, node := range []string{prod + "/nodes/n1", prod + "/nodes/n2"} {
		f.Findings = append(f.Findings, doctor.Finding{Resource: node, Severity: doctor.Warning, Type: "held"},
			doctor.Finding{Resource: node, Severity: doctor.Warning, Type: "leaf-expires", CausedBy: "held"})
	}

	if got := Of(f).Problems; got != 1 {
		t.Errorf("got %d problems, want 1", got)
	}
}

func TestMembersWithoutAnAgentCountAndAreNotKnownToBeProtected(t *testing.T) {
	f := healthyFacts()
	f.Members = 3
	s := Of(f)
	s.AddProtections([]protection.Protection{{State: "on", Nodes: 1, TestTime: time.Unix(1, 0)}})

	if got, want := [3]int{s.Nodes, s.Running, s.NotRunning["unenrolled"]}, [3]int{3, 1, 2}; got != want {
		t.Errorf("nodes, running and unenrolled: got %v, want %v", got, want)
	}
	if got := s.Protections[0]; got.State != "unknown" || !got.TestTime.IsZero() {
		t.Errorf("got %+v, want it unknown and not tested", got)
	}
}

func TestOnlyTheCAsOfVerifiedNodesAreNamed(t *testing.T) {
	proven := []registry.StoreOutline{{State: "proven"}}
	nodes := []registry.Outline{{Name: "n1", Liveness: nodehealth.Running, Stores: proven}, {Name: "n2", Liveness: nodehealth.Stopped, Stores: proven},
		{Name: "n3", Liveness: nodehealth.Running, Stores: proven, Safety: safety.Node{ServesNoCertificate: true}}}

	var s ClusterSummary
	s.AddAuthorities(nodes, map[string][]string{"n1": {"root", "root"}, "n2": {"root-2"}, "n3": {"root-3"}})
	if want := []string{"root"}; !slices.Equal(s.Authorities, want) {
		t.Errorf("got %v, want %v", s.Authorities, want)
	}
}

func TestTheRolesShowADefaultPasswordThatNoAgentHasTried(t *testing.T) {
	f := healthyFacts()
	f.HasDefaultPassword = true
	if got := Of(f).Safety; got.Level != safety.NoSeriousProblem {
		t.Errorf("after a refused attempt: got %+v, want no serious problem", got)
	}

	f.Members = len(f.Nodes) + 1
	if got := Of(f).Safety; len(got.Failed) > 0 {
		t.Errorf("with a member that has not joined: got %+v, want no failed rule", got)
	}

	f.Nodes[0].Safety = safety.Node{}
	if got := Of(f).Safety; got.Level != safety.NotSafe {
		t.Errorf("without an attempt: got %+v, want not safe", got)
	}

	f.Declared.Required = []string{nodeconfig.NoDefaultPassword}
	if got := Of(f).Safety; len(got.Failed) > 0 {
		t.Errorf("without an attempt, after the password was retired: got %+v, want no failed rule", got)
	}
}

func TestAnInvitedNodeCountsOnlyIfTheRingMayHaveIt(t *testing.T) {
	for members, want := range map[int]string{0: "unknown", 1: "ok", 2: "unknown"} {
		f := healthyFacts()
		f.Members, f.Nodes = members, append(f.Nodes[:1], registry.Outline{Name: f.Cluster.Name + "/nodes/invited", Pending: true})

		if got := Of(f).Status; got != want {
			t.Errorf("with %d members: got %s, want %s", members, got, want)
		}
	}
}
