package safety_test

import (
	"slices"
	"testing"
	"time"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/cassandra/safety"
	"github.com/cassandra-security-manager/csm/shared/cassandra/safety/safetytest"
)

var now = time.Unix(1e9, 0)

func judge(change func(*agentv1.InstanceFacts), others ...safety.Node) safety.Verdict {
	report := safetytest.MakeSound(&agentv1.InstanceFacts{}, now)
	change(report)

	v, _ := safety.Cluster{Name: "prod", Nodes: append(others, safety.OfNode(report, now))}.Judge()
	return v
}

func TestEachRuleHasAnExampleThatFailsOnlyIt(t *testing.T) {
	for _, r := range safety.Rules {
		i := slices.IndexFunc(safetytest.Weaknesses, func(w safetytest.Weakness) bool { return w.Rule == r.ID })
		if i < 0 {
			t.Errorf("got no example of %s, want one in package safetytest", r.ID)
			continue
		}

		w := safetytest.Weaknesses[i]
		got := judge(w.Report)
		if !slices.Equal(got.Failed, []string{r.ID}) || got.Level != w.Level {
			t.Errorf("%s: got %+v, want only that rule and the level %s", r.ID, got, w.Level)
		}
	}
}

func TestAGoodVerdictNeedsAllItsEvidence(t *testing.T) {
	unchanged := func(*agentv1.InstanceFacts) {}
	if got := judge(unchanged); got.Level != safety.NoSeriousProblem {
		t.Fatalf("a sound node: got %+v, want no serious problem", got)
	}
	if got := judge(unchanged, safety.Node{}); got.Level != safety.Unknown {
		t.Errorf("a node that was left out: got %+v, want unknown", got)
	}

	for name, change := range map[string]func(*agentv1.InstanceFacts){
		"no settings":        func(i *agentv1.InstanceFacts) { i.Observation.Settings = nil },
		"a closed port":      func(i *agentv1.InstanceFacts) { i.Observation.Ports = i.Observation.Ports[:1] },
		"no process":         func(i *agentv1.InstanceFacts) { i.Jmx = nil },
		"an old attempt":     func(i *agentv1.InstanceFacts) { i.Migration.Proofs.Proofs[0].Time.Seconds -= 2 * 86400 },
		"no running process": func(i *agentv1.InstanceFacts) { i.Observation = nil },
	} {
		if got := judge(change); got.Level != safety.Unknown {
			t.Errorf("%s: got %+v, want unknown", name, got)
		}
	}
}

func TestASettingCountsAgainstABetterHandshake(t *testing.T) {
	for want, change := range map[string]func(*agentv1.InstanceFacts){
		"node-client-encrypted": func(i *agentv1.InstanceFacts) { i.Observation.Settings.ClientEnabled = false },
		"node-authentication":   func(i *agentv1.InstanceFacts) { i.Observation.Settings.Authenticator = nodeconfig.NoLogins },
	} {
		if got := judge(change).Failed; !slices.Equal(got, []string{want}) {
			t.Errorf("got the failed rules %v, want %s", got, want)
		}
	}
}

// Cassandra's table says optional: true where cassandra.yaml has no such key, and the port then still refuses plaintext.
func TestAnUnsetOptionalIsAWeaknessOnlyWhereCassandraFallsBack(t *testing.T) {
	for version, want := range map[string]bool{"4.0.19": false, "4.1.10": false, "5.0.8": true, "": true} {
		verdict := judge(func(i *agentv1.InstanceFacts) {
			i.CassandraVersion, i.Observation.Settings.InternodeOptional = version, true
		})
		if got := slices.Contains(verdict.Failed, "node-internode-encrypted"); got != want {
			t.Errorf("Cassandra %q allows plaintext: got %t, want %t", version, got, want)
		}
	}
}

func TestTheDefaultPasswordGetsARemedyThatTheAuthenticatorAllows(t *testing.T) {
	for authenticator, want := range map[string]string{nodeconfig.Passwords: "csm cluster secure", "corp.LDAPAuthenticator": ""} {
		node := safety.OfNode(&agentv1.InstanceFacts{Authenticator: authenticator}, now)

		_, worst := safety.Cluster{Nodes: []safety.Node{node}, Failed: []string{safety.DefaultPassword}}.Judge()
		if worst.Examine.Command != want {
			t.Errorf("%s: got the command %q, want %q", authenticator, worst.Examine.Command, want)
		}
	}
}
