//go:build components

package commands_test

import (
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// stored records a policy or a template without the checks of a new one.
func (u user) stored(c *clusterv1.SetRules) {
	u.t.Helper()
	c.Tenant = "default"
	if _, err := u.w.Log.Propose(u.t.Context(), state.Proposal{Actor: "ada", Command: c}); err != nil {
		u.t.Fatal(err)
	}
}

func TestDoctorNamesAMisreadPolicyUntilItIsCorrected(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.stored(&clusterv1.SetRules{Kind: "policy", Name: "first", Text: "rules:\n- name: a\n  message: no\n  deny: ! previous.exists"})
	out := u.exits(10, u.run("doctor")).out
	if !strings.Contains(out, "first: this policy may not do what its text says") || !strings.Contains(out, "begins with !") {
		t.Error(out)
	}
	t.Log(out)
	u.ok(u.run("certificate", "policy", "set", "first", "-f", u.file("input", "rules:\n- name: a\n  message: no\n  deny: '!previous.exists'")))
	if out := u.run("doctor").out; strings.Contains(out, "policy") {
		t.Error(out)
	}
}

func TestANodeKeepsTheCommonNameThatAnEarlierReleaseReadAsANumber(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	cluster := u.w.Cluster("prod")
	const text = "base: node\nreplaces: {clusters: [prod]}\nnames: {dns: ['{node}.ring.example']}\nsubject: {common_name: 0042}"
	u.stored(&clusterv1.SetRules{Kind: "template", Name: "ring", Text: text, Grants: []string{"dns {node}.ring.example", "cn 34"}})
	u.w.Join(cluster, "n1").Install()
	if out := u.run("doctor").out; !strings.Contains(out, "ring: this template may not") || !strings.Contains(out, "cn 34") {
		t.Error(out)
	}
	u.ok(u.run("certificate", "template", "set", "ring", "-f", u.file("input", strings.Replace(text, "0042", "'0042'", 1))))
	u.w.Join(cluster, "n2").Install()
	out := u.ok(u.run("certificate", "list", "-o", "json")).out
	for _, want := range []string{"CN=34", "n1.ring.example", "CN=0042"} {
		if !strings.Contains(out, want) {
			t.Errorf("no certificate has %s:\n%s", want, out)
		}
	}
	if out := u.run("doctor").out; strings.Contains(out, "this template") {
		t.Error(out)
	}
}
