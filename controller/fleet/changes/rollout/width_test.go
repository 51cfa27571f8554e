package rollout

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
)

func TestAPlanNamesTheWidestSafeWidthAndWarnsOfAnUnsafeOne(t *testing.T) {
	t.Parallel()
	const cluster = "tenants/default/clusters/c"
	byRack, scattered := SafeWidth{Nodes: 31}, SafeWidth{Nodes: 1, Why: "shop ignores racks"}

	tests := []struct {
		name                 string
		nodes, width, canary int
		safe                 SafeWidth
		wantAdvice, wantRisk string
	}{
		{"a large ring", 1000, 1, 1, byRack, ". The widest safe width is 31 (about 15m)", ""},
		{"that width is chosen", 1000, 31, 1, byRack, ". The widest safe width is 31", ""},
		{"wider, but within a rack", 1000, 64, 1, byRack, ". The widest safe width is 31 (about 15m)", ""},
		{"small racks", 12, 1, 1, byRack, ". The widest safe width is 4 (about 5m)", ""},
		{"one node in each rack", 3, 8, 1, scattered, "", ""},
		{"replicas ignore racks", 12, 1, 1, scattered, ". The widest safe width is 1: shop ignores racks", ""},
		{"and a wider one is chosen", 12, 2, 1, scattered, ". The widest safe width is 1 (about 7m)", "shop ignores racks"},
		{"canaries of two racks", 12, 2, 5, byRack, ". The widest safe width is 1 (about 6m)", "the first wave has nodes of several racks"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			var nodes []storeupdate.NodeStatus
			for i := range tt.nodes {
				nodes = append(nodes, storeupdate.NodeStatus{Node: fmt.Sprint(cluster, "/nodes/n", i), Incarnation: 1, Agent: fleetdb.Active,
					Mode: "manage", Connected: true, Rack: fmt.Sprint(i % 3), Stores: []storeupdate.StoreStatus{{Store: "node"}}})
			}
			spec := DefaultSpec(cluster, Renew)
			spec.Width, spec.Canary = tt.width, tt.canary

			plan, err := MakePlan(spec, nodes, time.Unix(0, 0), Pace{})
			if err != nil {
				t.Fatal(err)
			}
			impact := plan.Impact(tt.safe)

			if _, got, _ := strings.Cut(impact.Time, "if nothing holds it"); got != tt.wantAdvice {
				t.Errorf("advice: got %q, want %q", got, tt.wantAdvice)
			}
			if _, got, _ := strings.Cut(impact.Outage, "at once: "); got != tt.wantRisk {
				t.Errorf("risk: got %q, want %q", got, tt.wantRisk)
			}
			if want := tt.wantRisk != ""; impact.Disrupts != want {
				t.Errorf("disrupts: got %v, want %v", impact.Disrupts, want)
			}
		})
	}
}
