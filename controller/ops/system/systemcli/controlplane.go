package systemcli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// isControlPlaneSound reports whether the details of Raft and of the regions would show a reader nothing to act on.
func isControlPlaneSound(st api.Status) bool {
	isOfController := func(c api.Condition) bool { return strings.HasPrefix(c.Resource, resource.Controller("")) }
	isOutOfService := func(c api.Controller) bool { return !c.Reachable || !slices.Contains(servingStates, c.State) }

	switch {
	case !st.Quorum, st.Leader == "", len(st.Problems) > 0:
		return false
	case st.Writes != "possible":
		return false
	case slices.ContainsFunc(st.Controllers, isOutOfService):
		return false
	case slices.ContainsFunc(st.Regions, func(r api.Region) bool { return r.State != "issuing" }):
		return false
	}
	return !slices.ContainsFunc(st.Conditions, isOfController)
}

// servingStates are those of a controller that does its part.
var servingStates = []string{"leader", "voter", "non-voter", "reader"}

// describeControllers is the one line for a sound control plane. It does not say "healthy" above a problem of CSM itself.
func describeControllers(st api.Status) string {
	word := "healthy"
	if slices.ContainsFunc(st.Conditions, func(c api.Condition) bool { return isOwn(c) && isSerious(c) }) {
		word = "running, but CSM needs attention"
	}

	if len(st.Controllers) == 0 { // the caller's role does not cover the system
		return word
	}
	return fmt.Sprintf("%s (%d of %[2]d up, %s leads); -o wide has details", word, len(st.Controllers), st.Leader)
}

// isOwn reports whether a condition is about CSM, and not about a cluster.
func isOwn(c api.Condition) bool { return resource.Segment(c.Resource, "clusters") == "" }

func isSerious(c api.Condition) bool { return c.Severity == health.Error || degrades(c) }

func degrades(c api.Condition) bool { return c.Severity != health.Info && !c.Advice }

// degradingClusters returns the IDs of the clusters that degrade the system. It is empty if anything else does too.
func degradingClusters(st api.Status) (ids []string) {
	if len(st.Problems) > 0 {
		return nil
	}

	all := slices.Clone(st.Conditions)
	for _, t := range st.Nodes {
		all = append(all, t.First)
	}
	for _, c := range all {
		if !degrades(c) {
			continue
		}
		if isOwn(c) {
			return nil
		}
		ids = append(ids, resource.Segment(c.Resource, "clusters"))
	}

	slices.Sort(ids)
	return slices.Compact(ids)
}

func describeClusters(ids []string) string {
	const maxNamed = 3

	switch {
	case len(ids) == 1:
		return "the cluster " + ids[0]
	case len(ids) > maxNamed:
		return fmt.Sprintf("%d clusters", len(ids))
	}
	return "the clusters " + strings.Join(ids, ", ")
}
