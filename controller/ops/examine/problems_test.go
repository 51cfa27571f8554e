package examine

import (
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
)

func failureOf(rule string, n *Node, service probe.Service) failure {
	return failure{subject: subject{node: n, port: Port{Result: probe.Result{Service: service}}}, rule: builtInRule(rule)}
}

func TestOneOpenNodeDoesNotHideTheDefaultPasswordOfTheOthers(t *testing.T) {
	open := &Node{Name: "a", Anonymous: new(true)}
	failures := []failure{failureOf("node-authentication", open, ""), failureOf("ring-default-password", nil, "")}

	for anonymous, want := range map[bool]int{true: 1, false: 2} {
		c := &Cluster{Nodes: []*Node{open, {Name: "b", Anonymous: &anonymous}}}
		if got := len(c.groupByCause(failures)); got != want {
			t.Errorf("the other node is open: %t: got %d problems, want %d", anonymous, got, want)
		}
	}
}

func TestAFixFitsWhatFailed(t *testing.T) {
	n := &Node{Name: "a"}
	onCQL, onJMX := failureOf("endpoint-suites", n, probe.CQL), failureOf("endpoint-suites", n, probe.JMX)
	password := failureOf("ring-default-password", nil, "")

	for want, failures := range map[string][]failure{
		"in cassandra-env.sh":        {onJMX},
		"as another superuser":       {password},
		"CREATE ROLE":                {password, failureOf("ring-own-superuser", nil, "")},
		"replace the certificate in": {failureOf("certificate-not-expired", n, probe.JMX)},

		"server_encryption_options: {internode_encryption: all, require":              {failureOf("node-internode-encrypted", &Node{Version: "3.11.19"}, "")},
		builtInRule("endpoint-suites").Examine.Fix + "; for JMX, in cassandra-env.sh": {onCQL, onJMX},
	} {
		if got := new(Cluster).groupByCause(failures)[0].Fix; !strings.HasPrefix(got, want) {
			t.Errorf("got the fix %q, want it to begin with %q", got, want)
		}
	}
}

func TestWithoutAMajorityBothSidesDiffer(t *testing.T) {
	c := &Cluster{Nodes: []*Node{{Name: "a", Version: "4.1.10", Ports: []Port{{}}}, {Name: "b", Version: "5.0.8", Ports: []Port{{}}}}}
	p := c.differences()[0]

	if want := []string{"a", "b"}; !slices.Equal(p.Nodes, want) {
		t.Errorf("got the nodes %v, want %v", p.Nodes, want)
	}
	if want := []string{"the version is 5.0.8 on b, and 4.1.10 on a"}; !slices.Equal(p.Evidence, want) {
		t.Errorf("got the evidence %q, want %q", p.Evidence, want)
	}
}
