package reopening

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/protection"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
	"github.com/cassandra-security-manager/csm/shared/text/few"
)

// shownNodes is how many nodes a notice names.
const shownNodes = 3

var notice = health.Define(health.Kind{Type: "was-reopened", Scope: health.Cluster, Severity: health.Warning, Advice: true,
	Check: health.CheckSafety, Alerting: health.Never, WaitsFor: "protection:dismiss",
	Doc: "The cluster ran without a required protection, and no person has dismissed the notice."})

// A span is several ended reopenings of one cluster.
type span struct {
	ids, exposed []string
	first, last  time.Time
}

func merge(over []Reopening) span {
	s := span{first: over[0].First}
	for _, r := range over {
		s.ids, s.exposed = append(s.ids, resource.Last(r.Resource)), union(s.exposed, r.Exposed)
		if r.First.Before(s.first) {
			s.first = r.First
		}
		if r.End.After(s.last) {
			s.last = r.End
		}
	}
	return s
}

// Notices returns one condition for each cluster with reopenings that have ended. Package protection reports those that last.
func Notices(all []Reopening) (out []health.Condition) {
	byCluster := map[string][]Reopening{}
	for _, r := range all {
		if !r.isOpen() {
			byCluster[r.Cluster] = append(byCluster[r.Cluster], r)
		}
	}

	for _, cluster := range slices.Sorted(maps.Keys(byCluster)) {
		out = append(out, merge(byCluster[cluster]).notice(cluster))
	}
	return out
}

func (s span) notice(cluster string) health.Condition {
	names := few.Join(s.ids, shownNodes)

	e := s.worstExposure()
	return notice.On(cluster, "between %s and %s, %s ran without required protections (%s): %s",
		duration.FormatTime(s.first), duration.FormatTime(s.last),
		names, strings.Join(s.exposed, ", "), e.Risk).From(s.first).
		Fix(e.Advice+"; then run {}", "csm protection dismiss "+resource.Last(cluster)+" --reason ...").Via(health.DismissReopenings)
}

// worstExposure includes the lesser ones.
func (s span) worstExposure() nodeconfig.Exposure {
	if slices.Contains(s.exposed, protection.PortsClosed) {
		e := nodeconfig.ProtectionNamed(nodeconfig.JMXClosed).Exposure
		e.Risk = "anyone who reached the open port could command the node, and through it read its data and keys"
		return e
	}

	worst := nodeconfig.Exposure{Risk: "strangers may have reached it", Advice: "check what happened in that time"}
	for _, name := range s.exposed {
		if e := nodeconfig.ProtectionNamed(name).Exposure; e.Rank > worst.Rank {
			worst = e
		}
	}
	return worst
}
