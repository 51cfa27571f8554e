package replicas

import (
	"strings"
	"testing"
)

func TestPlanFollowsTheDataCentres(t *testing.T) {
	short := strings.NewReplacer(alter, "", "'class': 'NetworkTopologyStrategy', ", "", "'class': 'SimpleStrategy', ", "", "'", "", ": ", "=")
	for _, c := range []struct{ name, options, nodes, joining, want, failure string }{
		{"one node", "replication_factor=1", "a", "", "", ""},
		{"enough", "replication_factor=3", "aaaa", "", "", ""},
		{"stock", "replication_factor=1", "aaaa", "", "repair {a=2} repair {a=3}", ""},
		{"before a join", "replication_factor=3", "aaa", "b", "repair {a=3}", ""},
		{"simple in two", "replication_factor=1", "aab", "", "repair {a=2, b=1}", "in a and b"},
		{"simple without quorum", "replication_factor=3", "a", "", "{replication_factor=1} repair {a=1}", "1 of its 3"},
		{"added", "a=4", "aaaabbb", "", "{a=4, b=1} repair {a=4, b=2} repair {a=4, b=3}", "centre b"},
		{"removed", "a=1 b=3", "aa", "", "{a=1} repair {a=2}", "b, which has no nodes"},
		{"shrunk with quorum", "a=3", "aa", "", "", ""},
		{"shrunk without quorum", "a=1 b=3", "ab", "", "{a=1, b=1}", "replicas in b"},
		{"lowered for the repair", "a=3", "aab", "", "{a=2, b=1}", "centre b"},
		{"other vendor", "class=EverywhereStrategy", "aab", "", "", ""},
	} {
		l := Layout{Options: map[string]string{"class": "NetworkTopologyStrategy"}, Nodes: map[string]int{}, Joining: strings.Fields(c.joining)}
		for option := range strings.FieldsSeq(c.options) {
			key, value, _ := strings.Cut(option, "=")
			if l.Options[key] = value; key == "replication_factor" {
				l.Options["class"] = "SimpleStrategy"
			}
		}
		for _, dc := range c.nodes {
			l.Nodes[string(dc)]++
		}

		var steps []string
		for _, s := range l.Plan() {
			if s.RepairFirst {
				steps = append(steps, "repair")
			}
			steps = append(steps, short.Replace(s.CQL))
		}
		if got := strings.Join(steps, " "); got != c.want {
			t.Errorf("%s: got plan %q, want %q", c.name, got, c.want)
		}
		if got := strings.Join(l.Failures(true), "; "); !strings.Contains(got, c.failure) || c.failure == "" && got != "" {
			t.Errorf("%s: got failures %q, want %q", c.name, got, c.failure)
		}
	}
}
