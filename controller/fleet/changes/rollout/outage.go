package rollout

import (
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// Outage is the line of a plan that says which queries can fail.
type Outage struct {
	Text     string
	Disrupts bool
}

// OutageOf joins the outages of a plan with restarts.
func OutageOf(p ring.Topology, outages []string) Outage {
	if len(outages) == 0 {
		return Outage{Text: p.NoOutage()}
	}
	return Outage{Text: strings.Join(outages, "; "), Disrupts: true}
}

// RestartOutage says what it costs to restart each node in turn, with the settings that it runs.
func RestartOutage(p ring.Topology, nodes []storeupdate.NodeStatus) Outage {
	var names, logins []string
	for _, n := range nodes {
		if !n.Met {
			continue
		}
		names = append(names, n.Node)

		if s := nodeconfig.FromProto(n.Migration.GetRunning()); s != nil && s.HasLogins() {
			logins = append(logins, p.LoginOutage(n.Node, ring.RoleReadLevel(s.AuthReads, n.Version)))
		}
	}
	if len(names) == 0 {
		return Outage{Text: "unknown, because no agent has listed the ring", Disrupts: true}
	}

	slices.Sort(logins)
	logins = slices.DeleteFunc(slices.Compact(logins), func(text string) bool { return text == "" })
	return OutageOf(p, append(p.DataOutages(names), logins...))
}
