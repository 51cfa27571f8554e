package securing_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// withTools returns a ring whose agents can have the stages for tools, and the settings that it starts with.
func withTools(t *testing.T) (*ring, nodeconfig.Settings) {
	origin := stock
	origin.SSLStoragePort = "7001"

	r := withOptionalStages(t, origin)
	for _, n := range r.nodes {
		reported := n.facts.Doors
		reported.StoragePort = 7000
		reported.Doors = append(reported.Doors, &agentv1.Door{Name: nodeconfig.JMXLogin}, &agentv1.Door{Name: nodeconfig.RestorePort})
	}
	r.turn()
	return r, origin
}

func TestTheRestorePortSharesTheLastPassAndGoesBack(t *testing.T) {
	r, origin := withTools(t)
	want := allClosed()
	want.SSLStoragePort = "7000"

	r.spec.Add = []string{nodeconfig.RestorePort}
	r.start()
	r.until(securing.Done)
	r.restarted("n1 n2 n3 n1 n2 n3 n1 n2 n3")
	r.allRun(want)
	if got := r.protections().Required(); !slices.Contains(got, nodeconfig.RestorePort) {
		t.Errorf("required: got %q, want restore-port too", got)
	}

	r.must(r.set(securing.Back, nil, nil))
	r.until(securing.RolledBack)
	r.allRun(origin)
}

func TestAStageForToolsNamesItsObstacle(t *testing.T) {
	for name, c := range map[string]struct {
		change      func(*agentv1.DoorFacts)
		stage, want string
	}{
		"another port":   {func(d *agentv1.DoorFacts) { d.StoragePort = 7100 }, nodeconfig.RestorePort, "n2 has another storage_port"},
		"an unread file": {func(d *agentv1.DoorFacts) { d.Doors = nil }, nodeconfig.RestorePort, "the agent of n2 has not read"},
		"no logins":      {func(*agentv1.DoorFacts) {}, nodeconfig.JMXLogin, "it needs the stage logins"},
	} {
		t.Run(name, func(t *testing.T) {
			r, _ := withTools(t)
			c.change(r.nodes[1].facts.Doors)
			r.turn()

			r.spec.Add = []string{c.stage}
			if _, err := r.Plan(t.Context(), r.spec); err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v, want %q", err, c.want)
			}
		})
	}
}
