package securing_test

import (
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/server/resttest"
)

func TestNodesCountWhereTheRingHasThem(t *testing.T) {
	r := inRacksOf(t, resttest.Start(t, resttest.Options{}), stock, "a1 a2 a3 a1")
	r.nodes[0].Instance.Rack = "9"
	r.makeCoordinator(4)
	r.stop()

	unstarted := r.join(stock)
	unstarted.Instance.Datacenter, unstarted.Instance.Rack = "a", "2"
	unstarted.Instance.HostId, unstarted.Instance.Running = "", false
	unstarted.Report()

	nodes, _, err := r.Placement(t.Context(), r.spec)
	r.must(err)
	if got, want := strings.Join(nodes, " "), "a/1:4 a/2:4 a/3:4 a/1:3 a/2:4"; got != want {
		t.Errorf("racks and sizes: got %s, want %s", got, want)
	}
}

func TestRolesThatIgnoreRacksDoNotNarrowARingWithoutLogins(t *testing.T) {
	r := byRack(t, stock, "a1 a1 a2 a3")
	r.keyspaces["system_auth"] = "3"
	r.stop()

	_, width, err := r.Placement(t.Context(), r.spec)
	r.must(err)
	if width == 1 {
		t.Error("got one node at a time, want a rack")
	}
}

func TestACoordinatorDoesNotBeginTheTurnOfARackThatMustWait(t *testing.T) {
	r := byRack(t, stock, "a2 a1 a1 a3 b1 b2 b3")
	r.makeCoordinator(2)
	r.stop(1)
	r.start()

	r.stuckAt("is down", "n5 n6 n7")
}
