package reopening

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/protection"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/tlschange"
)

// shownNodes is how many nodes a notice names.
const shownNodes = 3

var notice = health.Define(health.Kind{Type: "was-reopened", Scope: health.Cluster, Severity: health.Warning, Advice: true,
	Check: health.CheckSafety, Alerting: health.Never, WaitsFor: "protection:dismiss",
	Doc: "The cluster ran without a required protection, and no person has dismissed the notice."})

// An exposure says what followed from the loss of any of its protections, and what to do about it.
type exposure struct {
	protections  []string
	risk, advice string
}

const checkRoles = "check the roles with `csm db export`"

// exposures is sorted worst first. A notice names the first that applies, because it includes the lesser ones.
var exposures = []exposure{
	{[]string{protection.PortsClosed}, "anyone who reached the open port could command the node, and through it read its data and keys",
		"check the host, " + checkRoles + ", change the passwords, and renew the node's certificate"},
	{[]string{tlschange.JMXClosed}, "anyone who reached JMX could command the node, and through it read its data and keys",
		"check the host, " + checkRoles + ", change the passwords, and renew the node's certificate"},
	{[]string{tlschange.LoginsRequired, tlschange.NoDefaultPassword, tlschange.InternodeTLS, tlschange.InternodeCertificates},
		"anyone who could connect could read and change data, password hashes and roles", checkRoles + ", and change the passwords"},
	{[]string{tlschange.PermissionsChecked, tlschange.NodesOnly},
		"each client could read and change data, password hashes and roles", checkRoles + ", and change the passwords"},
	{[]string{tlschange.ClientTLS}, "passwords and data could cross the network in plaintext", "change the passwords"},
	{[]string{tlschange.AuditLogOn}, "logins and changes of roles were not recorded", checkRoles},
	{[]string{tlschange.ClientCertificates}, "a password alone was enough to log in", "check the logins of that time"},
}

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
	names := strings.Join(s.ids[:min(len(s.ids), shownNodes)], ", ")
	if more := len(s.ids) - shownNodes; more > 0 {
		names += fmt.Sprintf(" and %d more", more)
	}

	e := s.worstExposure()
	return notice.On(cluster, "between %s and %s, %s ran without required protections (%s): %s", formatTime(s.first), formatTime(s.last),
		names, strings.Join(s.exposed, ", "), e.risk).From(s.first).
		Fix(e.advice+"; then run {}", "csm protection dismiss "+resource.Last(cluster)+" --reason ...")
}

func (s span) worstExposure() exposure {
	isExposed := func(name string) bool { return slices.Contains(s.exposed, name) }
	for _, e := range exposures {
		if slices.ContainsFunc(e.protections, isExposed) {
			return e
		}
	}
	return exposure{risk: "strangers may have reached it", advice: "check what happened in that time"}
}
