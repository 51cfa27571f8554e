package systemapi

import (
	"cmp"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/freeze"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// within returns the status for a caller whose role covers only some tenants or clusters. It says whether the
// controllers work and what is wrong in those scopes. It includes the freezes above them, which stop their changes too.
func (s Status) within(reach rest.Reach) Status {
	if reach.Everything() {
		return s
	}
	out := Status{Name: s.Name, ClusterID: s.ClusterID, TrustDomain: s.TrustDomain, Controller: s.Controller,
		Leader: s.Leader,
		Term:   s.Term, Applied: s.Applied, AgeMs: s.AgeMs, Quorum: s.Quorum, Writes: s.Writes, Pin: s.Pin, FIPS: s.FIPS,
		FIPSModule: s.FIPSModule, isTrial: s.isTrial,
		Problems: []string{}, Regions: []Region{}, Controllers: []Controller{}}
	out.Conditions = slices.DeleteFunc(s.Conditions, func(c health.Condition) bool { return !reach.Covers(c.Resource) })
	out.Nodes = slices.DeleteFunc(s.Nodes, func(t registry.Trouble) bool { return !reach.Covers(t.Cluster) })
	out.Freezes = slices.DeleteFunc(s.Freezes, func(f freeze.Freeze) bool { return !reach.Touches(f.Scope) })
	for i, f := range out.Freezes {
		if !reach.Covers(f.Scope) { // its counts include other clusters
			out.Freezes[i] = freeze.Freeze{Scope: f.Scope, Actor: f.Actor, Reason: f.Reason, Since: f.Since, Until: f.Until}
		} else if f.Alarm != "" {
			out.Problems = append(out.Problems, f.Alarm)
		}
	}
	out.State = stateOf(out)
	return out
}

// withoutOtherTenants keeps what concerns the system or one tenant, also for a caller who may see more.
func (s Status) withoutOtherTenants(tenant string) Status {
	isOther := func(name string) bool { return cmp.Or(resource.Segment(name, "tenants"), tenant) != tenant }

	for _, f := range s.Freezes {
		if isOther(f.Scope) {
			s.Problems = slices.DeleteFunc(s.Problems, func(problem string) bool { return problem == f.Alarm })
		}
	}
	s.Conditions = slices.DeleteFunc(s.Conditions, func(c health.Condition) bool { return isOther(c.Resource) })
	s.Freezes = slices.DeleteFunc(s.Freezes, func(f freeze.Freeze) bool { return isOther(f.Scope) })
	return s
}
