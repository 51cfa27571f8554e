// Package summary answers "is this cluster fine?" for csm and the web interface alike.
//
// It reads nothing, and detects no problem itself: it counts the doctor's findings. A cluster is ok only while every node is
// known to run, and to have no serious weakness.
package summary

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodehealth"
	"github.com/cassandra-security-manager/csm/controller/fleet/protection"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/ops/system/doctor"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/cassandra/safety"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// unenrolled takes the place of a liveness for ring members that are not nodes of CSM.
const unenrolled = "unenrolled"

// ClusterSummary is the status of one cluster.
type ClusterSummary struct {
	Cluster  string `json:"cluster"`
	Status   string `json:"status" enum:"critical,released,frozen,warning,waiting,changing,empty,unknown,ok" doc:"the first that applies"`
	Nodes    int    `json:"nodes" doc:"without removed nodes"`
	Running  int    `json:"running" doc:"nodes whose Cassandra is known to run"`
	Verified int    `json:"verified" doc:"running nodes whose certificates from CSM were all proved by a handshake"`

	Verdict ClusterVerdict `json:"verdict,omitzero"`
	Unpaged bool           `json:"unpaged,omitempty" doc:"no working channel would tell a person of a lost protection; only if the request names the cluster"`

	Safety      *safety.Verdict `json:"safety,omitempty" doc:"absent if the cluster has no nodes, or was released"`
	Authorities []string        `json:"authorities,omitempty" doc:"the CAs of the proved certificates; only if the request names the cluster"`

	NotRunning map[string]int `json:"notRunning,omitempty" doc:"the other nodes, by their liveness"`

	NextExpiry     time.Time `json:"nextExpiry,omitzero" doc:"of the certificates in the nodes' stores"`
	NextExpiryNode string    `json:"nextExpiryNode,omitempty"`

	Work     []ClusterWork `json:"work,omitempty"`
	Problems int           `json:"problems" doc:"root causes of warnings and critical findings; each counts once for all nodes"`

	Findings    []doctor.Finding        `json:"findings,omitempty" doc:"of the cluster and its CA; only if the request names the cluster"`
	Protections []protection.Protection `json:"protections,omitempty" doc:"only if the request names the cluster"`
}

// Facts are what the summary of one cluster rests on.
type Facts struct {
	Cluster registry.Cluster
	Nodes   []registry.Outline
	// Members is the size of the ring as agents report it, which includes members without an agent.
	Members int
	Work    []ClusterWork
	// Steps holds what that work is doing on purpose.
	Steps health.Steps
	// Findings may also hold those of other resources.
	Findings []doctor.Finding
	// Current is false if the facts may be old or incomplete, such as without a quorum.
	Current bool
	// HasDefaultPassword means that the last assessment found it in the cluster's roles.
	HasDefaultPassword bool
	// Declared has the ports that an operator has accepted.
	Declared protection.Declared
	// Exposures name the credentials that still open the cluster, and should not.
	Exposures []health.Condition
}

// maxExposure bounds the characters that a verdict quotes from one condition.
const maxExposure = 240

// describeExposures returns the weakness that a cluster has by its Exposures, or nil.
func (f Facts) describeExposures() *safety.Rule {
	if len(f.Exposures) == 0 {
		return nil
	}

	var problems []string
	for _, c := range f.Exposures {
		problems = append(problems, clip.Ellipsis(c.Message, maxExposure))
	}
	return &safety.Rule{Severity: safety.High, Problem: strings.Join(problems[:min(len(problems), 3)], "; and ")}
}

// Safety returns the verdict and the rule that decides it. The verdict is nil if CSM watches no node of the cluster.
func (f Facts) Safety() (*safety.Verdict, *safety.Rule) {
	c := safety.Cluster{Name: resource.Last(f.Cluster.Name)}
	for _, n := range f.Nodes {
		if !n.Removed && !n.Pending { // Members counts a node without an agent if it is in the ring
			n.Safety.Observed = n.Safety.Observed && f.Current && n.Liveness == nodehealth.Running
			c.Nodes = append(c.Nodes, n.Safety.Accepting(f.Declared.Accepts))
		}
	}
	if isAwaited := slices.ContainsFunc(f.Nodes, func(n registry.Outline) bool { return n.Pending }); isAwaited && (len(c.Nodes) == 0 || f.Members == 0) {
		c.Nodes = append(c.Nodes, safety.Node{})
	}
	if len(c.Nodes) == 0 || f.Cluster.Released != nil {
		return nil, nil
	}

	if f.Members > len(c.Nodes) {
		c.Nodes = append(c.Nodes, safety.Node{})
	}
	// The assessment may be from before the password was retired. From then on, only the agents' attempts count.
	if f.HasDefaultPassword && !f.Declared.Requires(nodeconfig.NoDefaultPassword) {
		c.Failed = []string{safety.DefaultPassword}
	}
	c.Other = f.describeExposures()

	verdict, worst := c.Judge()
	return &verdict, worst
}

// isRingEnrolled reports whether each member of the ring has an agent. A node that is only invited is then no part of the cluster.
func (f Facts) isRingEnrolled() bool {
	joined := 0
	for _, n := range f.Nodes {
		if !n.Removed && !n.Pending {
			joined++
		}
	}
	return f.Members > 0 && joined >= f.Members
}

// Of summarises a cluster.
func Of(f Facts) ClusterSummary {
	s := ClusterSummary{Cluster: f.Cluster.Name, Work: f.Work, NotRunning: map[string]int{}}
	isEnrolled := f.isRingEnrolled()
	for _, n := range f.Nodes {
		if !n.Removed && !(n.Pending && isEnrolled) {
			s.addNode(n)
		}
	}

	if f.Members > s.Nodes && f.Cluster.Released == nil {
		s.NotRunning[unenrolled], s.Nodes = f.Members-s.Nodes, f.Members
	}

	causes := map[string]bool{}
	for _, x := range f.Findings {
		if !isWithin(x.Resource, f.Cluster.Name) && !isWithin(x.Resource, f.Cluster.TrustDomain) && !isWithin(x.Resource, f.Cluster.Authority) {
			continue
		}

		s.Findings = append(s.Findings, x)
		if x.Severity != doctor.Info {
			causes[cmp.Or(x.CausedBy, x.Type, x.Code)] = true
		}
	}

	s.Problems = len(causes)
	s.Safety, _ = f.Safety()
	s.Status = s.judge(f)
	s.Verdict = s.verdict(f)
	return s
}

// AddProtections takes the protections of the enrolled nodes. They do not prove that the whole ring is protected.
func (s *ClusterSummary) AddProtections(all []protection.Protection) {
	for _, p := range all {
		if p.State == "on" && s.NotRunning[unenrolled] > 0 {
			p.State, p.TestTime, p.Untested = "unknown", time.Time{}, "a ring member has no agent"
		}
		if p.State == "on" && s.Running < s.Nodes { // a stopped node keeps its last results
			p.State, p.Nodes, p.TestTime = "unknown", s.Running, time.Time{}
		}
		s.Protections = append(s.Protections, p)
	}
}

// AddAuthorities takes the CAs of each node's proven certificates. During a rotation they are not yet the cluster's CA.
func (s *ClusterSummary) AddAuthorities(nodes []registry.Outline, byNode map[string][]string) {
	for _, n := range nodes {
		if isVerified(n) {
			s.Authorities = append(s.Authorities, byNode[n.Name]...)
		}
	}

	slices.Sort(s.Authorities)
	s.Authorities = slices.Compact(s.Authorities)
}

func isVerified(n registry.Outline) bool {
	isUnproven := func(s registry.StoreOutline) bool { return s.State != "proven" }
	isServing := n.Liveness == nodehealth.Running && !n.Safety.ServesNoCertificate
	return isServing && len(n.Stores) > 0 && !slices.ContainsFunc(n.Stores, isUnproven)
}

func isWithin(name, parent string) bool {
	rest, found := strings.CutPrefix(name, parent)
	return found && (rest == "" || rest[0] == '/')
}

func (s *ClusterSummary) addNode(n registry.Outline) {
	s.Nodes++

	for _, store := range n.Stores {
		if !store.NotAfter.IsZero() && (s.NextExpiry.IsZero() || store.NotAfter.Before(s.NextExpiry)) {
			s.NextExpiry, s.NextExpiryNode = store.NotAfter, n.Name
		}
	}

	if n.Liveness != nodehealth.Running {
		s.NotRunning[n.Liveness]++
		return
	}
	s.Running++
	if isVerified(n) {
		s.Verified++
	}
}

func (s ClusterSummary) judge(f Facts) string {
	switch {
	case slices.ContainsFunc(s.Findings, func(x doctor.Finding) bool { return x.Severity == doctor.Critical }):
		return "critical"
	case f.Cluster.Released != nil:
		return "released"
	case f.Cluster.Frozen != nil:
		return "frozen"
	case s.Problems > 0:
		return "warning"
	case slices.ContainsFunc(s.Findings, func(x doctor.Finding) bool { return x.WaitsFor != "" }):
		return "waiting"
	case len(s.Work)+len(f.Cluster.Moving) > 0:
		return "changing"
	case s.Nodes == 0:
		return "empty"
	case !f.Current || s.Running < s.Nodes:
		return "unknown"
	case s.Safety == nil || s.Safety.Level != safety.NoSeriousProblem:
		return "unknown"
	}
	return "ok"
}
