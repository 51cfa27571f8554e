package protection

import (
	"slices"
	"strings"
	"testing"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

func (n Report) listens(l *agentv1.Listener) {
	n.Facts.Doors.Listeners.Listeners = append(n.Facts.Doors.Listeners.Listeners, l)
}

func jolokia(access string) *agentv1.Listener {
	return &agentv1.Listener{Port: 8778, Service: "jolokia", Access: access}
}

func TestEachPortThatIsOpenOrUnknownIsNamed(t *testing.T) {
	accept := func(c *Cluster, service string, open bool) {
		c.Declared.Accepted = []AcceptedPort{{Port: 8778, Services: []string{service}, Open: open, Actor: "ada", Reason: "firewall"}}
	}
	unsecure := func(c *Cluster) { c.Declared = Declared{Time: 2000} }

	for name, test := range map[string]struct {
		change func(*Cluster, *Report)
		// condition is a severity and a type. door is a part of what is still open. jmx is the state of that protection.
		condition, door, jmx string
	}{
		"a login": {func(_ *Cluster, n *Report) { n.listens(jolokia("guarded")) }, "", "", "on"},
		"open": {func(_ *Cluster, n *Report) { n.listens(jolokia("open")) },
			"error port-opened", "`csm protection accept prod --port 8778 --reason ... -T t`", "partly"},
		"open, not secured": {func(c *Cluster, n *Report) { unsecure(c); n.listens(jolokia("open")) }, "error port-open", "Jolokia", "partly"},
		"open, and its agent is away": {func(_ *Cluster, n *Report) { n.listens(jolokia("open")); n.Connected = false },
			"error port-opened", "Jolokia", "partly"},
		"open before it stopped": {func(_ *Cluster, n *Report) { n.listens(jolokia("open")); n.Running = false }, "", "", "unknown"},
		"unknown":                {func(_ *Cluster, n *Report) { n.listens(jolokia("unknown")) }, "warning port-unexamined", "is not examined", "on"},
		"metrics": {func(_ *Cluster, n *Report) {
			n.listens(&agentv1.Listener{Port: 7070, Service: "metrics", Access: "read-only"})
		},
			"", "serves metrics", "on"},
		"accepted": {func(c *Cluster, n *Report) { accept(c, "jolokia", true); n.listens(jolokia("open")) }, "", "ada accepted it: firewall", "on"},
		"accepted before it was open": {func(c *Cluster, n *Report) { accept(c, "jolokia", false); n.listens(jolokia("open")) },
			"error port-opened", "Jolokia", "partly"},
		"accepted for another service": {func(c *Cluster, n *Report) { accept(c, "debugger", true); n.listens(jolokia("open")) },
			"error port-opened", "Jolokia", "partly"},
		"the JMX of the protection": {func(_ *Cluster, n *Report) {
			n.lose("jmx")
			n.listens(&agentv1.Listener{Port: 7199, Service: "jmx", Access: "open"})
		}, "error protection-lost", "accepts remote JMX", "partly"},
		"no list": {func(_ *Cluster, n *Report) { n.Facts.Doors = nil }, "info port-unexamined", "has not listed them", "on"},
	} {
		c := sound()
		test.change(&c, &c.Nodes[1])
		status := c.Status()

		var conditions, doors []string
		for _, x := range status.Conditions {
			conditions = append(conditions, x.Severity+" "+x.Type)
		}
		for _, d := range status.OpenDoors {
			doors = append(doors, d.Message+"; "+d.Remedy)
		}

		if got := strings.Join(conditions, ", "); got != test.condition {
			t.Errorf("%s: got the conditions %q, want %q", name, got, test.condition)
		}
		if len(doors) != min(len(test.door), 1) || !strings.Contains(strings.Join(doors, ""), test.door) {
			t.Errorf("%s: got the open doors %q, want %q", name, doors, test.door)
		}
		if got := status.Protections[slices.Index(Names(), "jmx")].State; got != test.jmx {
			t.Errorf("%s: got jmx %s, want %s", name, got, test.jmx)
		}
	}
}
