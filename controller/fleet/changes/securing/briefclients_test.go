package securing_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

const briefJob = "10.9.0.7 connected briefly"

// reportNow changes what a node reports of its clients, now and in each later answer.
func (r *ring) reportNow(n *node, change func(*agentv1.ClientFacts)) {
	n.amend = func() { change(n.Instance.Clients) }
	n.amend()
	r.turn()
}

func jobAt(at time.Time) *agentv1.ClientHistory {
	return &agentv1.ClientHistory{Clients: []*agentv1.BriefClient{{Address: []byte{10, 9, 0, 7}, Time: timestamppb.New(at)}}}
}

// runJob makes 10.9.0.7 connect briefly before each answer of a node.
func (r *ring) runJob(n *node) {
	r.reportNow(n, func(c *agentv1.ClientFacts) { c.History = jobAt(r.Clock.Now()) })
}

func wantLine(t *testing.T, lines []string, text string) {
	t.Helper()
	if !slices.ContainsFunc(lines, func(line string) bool { return strings.Contains(line, text) }) {
		t.Errorf("got %q, want a line with %q", lines, text)
	}
}

func TestABriefClientHoldsThePassUntilItIsConfirmed(t *testing.T) {
	r := beforeLastPass(t, false)
	r.spec.Quiet = 10 * time.Second
	r.runJob(r.nodes[1])

	p := r.plan()
	wantLine(t, p.Secure.Warnings, "known only from Cassandra's history, such as brief jobs: 10.9.0.7. Each must use TLS with a client certificate")
	if want := "CSM has seen none; Cassandra's history has 1 more to check"; p.Impact.Clients != want {
		t.Errorf("clients: got %q, want %q", p.Impact.Clients, want)
	}

	r.start()
	r.until("history of clients is incomplete: the agent of n1 has not read it yet")
	for range 30 {
		r.turn()
	}
	r.stuckAt(briefJob+" to n2", "")

	r.must(r.set("resume", []string{"10.9.0.7"}, nil))
	r.until("done")
}

func TestABriefClientHoldsTheLoginsOfARingWithTLS(t *testing.T) {
	r := toSecure(t, 3, stock.After(nodeconfig.Require, false))
	r.spec.Quiet = 10 * time.Second
	r.start()
	r.answer()

	r.runJob(r.nodes[2])
	r.until(briefJob)
	if r.nodes[2].file.HasLogins() {
		t.Error("n3 got logins")
	}
}

func TestWhatTheHistoryDoesNotHold(t *testing.T) {
	for name, prepare := range map[string]func(r *ring){
		"a run without a quiet period": func(r *ring) {
			r.spec.Quiet = 0
			r.runJob(r.nodes[1])
		},
		"a job that has stopped": func(r *ring) {
			last := r.Clock.Now()
			r.reportNow(r.nodes[1], func(c *agentv1.ClientFacts) { c.History = jobAt(last) })
		},
		"a controller": func(r *ring) {
			r.nodes[0].clients = []*agentv1.SeenClient{{Address: []byte{10, 9, 0, 7}, Driver: cql.ControllerDriverName, Tls: "TLSv1.3"}}
			r.runJob(r.nodes[1])
		},
		"a node that already refuses plaintext": func(r *ring) {
			n := r.nodes[0]
			r.reportNow(n, func(c *agentv1.ClientFacts) {
				if !n.running.Client.AcceptsPlaintext() {
					c.History = jobAt(r.Clock.Now())
				}
			})
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := beforeLastPass(t, false)
			r.spec.Quiet = 10 * time.Second
			prepare(r)

			r.start()
			r.until("done")
		})
	}
}

func TestThePlanSaysWhyTheHistoryIsIncomplete(t *testing.T) {
	r := toSecure(t, 1, stock)
	started := r.Clock.Now().Add(-time.Hour).UTC()

	for want, history := range map[string]*agentv1.ClientHistory{
		"the agent of n1 has not read it yet":                                          nil,
		"the agent of n1 cannot read it: no JMX":                                       {Unseen: "no JMX"},
		"n1 has had more than the 100 addresses that it keeps":                         {Full: true},
		"the start of n1 at " + started.Format("2006-01-02 15:04") + " UTC emptied it": {Since: timestamppb.New(started)},
		"": {Since: timestamppb.New(started.AddDate(0, 0, -2))},
	} {
		r.reportNow(r.nodes[0], func(c *agentv1.ClientFacts) { c.History = history })

		_, got, _ := strings.Cut(strings.Join(r.plan().Secure.Notes, "\n"), "history of clients is incomplete: ")
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestANodeWithKeyspacesOrBriefClientsIsInUse(t *testing.T) {
	for name, c := range map[string]struct {
		keyspaces    map[string]string
		hasJob, want bool
	}{
		"a new node":       {map[string]string{"system_auth": "1"}, false, true},
		"a keyspace":       {map[string]string{"system_auth": "1", "shop": "1"}, false, false},
		"unread keyspaces": {nil, false, false},
		"a brief client":   {map[string]string{"system_auth": "1"}, true, false},
	} {
		r := toSecure(t, 1, stock)
		r.nodes[0].Instance.Health.Keyspaces = keyspacesOf(c.keyspaces)
		if r.turn(); c.hasJob {
			r.runJob(r.nodes[0])
		}

		if got, err := r.IsUnused(t.Context(), r.spec.Cluster); err != nil || got != c.want {
			t.Errorf("%s: got %t and %v, want %t", name, got, err, c.want)
		}
	}
}

func TestThePlanNamesEachToolWithItsOption(t *testing.T) {
	r := withOptionalStages(t, stock)
	r.nodes[0].Instance.HasMedusa, r.nodes[2].Instance.HasMedusa = true, true
	r.nodes[1].facts.Doors.JmxClients = []string{"10.9.0.1"}
	r.reportNow(r.nodes[1], func(c *agentv1.ClientFacts) {
		c.Tools = []*agentv1.SeenTool{{Name: "from-a-later-release"}, {Name: "reaper"}, {Name: "spark", Address: []byte{10, 9, 0, 2}}}
	})

	p := r.plan().Secure
	wantLine(t, p.Warnings, "Medusa is installed on n1, n3. Its backups stop unless it uses the file that `--app medusa` writes")
	wantLine(t, p.Warnings, "Reaper has its keyspace in this ring. Its repairs stop unless it uses the file that `--app reaper` writes")
	wantLine(t, p.Warnings, "the Spark connector has connected from 10.9.0.2. Its jobs stop unless it uses the file that `--app spark` writes")
	wantLine(t, p.Warnings, "remote JMX is in use from 10.9.0.1, and stops if JMX becomes local; `--add jmx-login`")
	wantLine(t, p.Warnings, "restore by sstableloader fails with TLS; the agent of n1 has not read cassandra.yaml")
}
