package summary

import (
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/shared/resource"
)

// ClusterWork is an unfinished process.
type ClusterWork struct {
	Name       string    `json:"name"`
	Title      string    `json:"title" example:"take-over"`
	State      string    `json:"state" example:"waiting"`
	CreateTime time.Time `json:"createTime"`

	Activity Activity `json:"-"`
	// Step is what it does or waits for now, or empty.
	Step string `json:"-"`
}

// Activity words one kind of work: as the title of a verdict, and as what CSM is doing to the cluster.
type Activity struct{ title, verb string }

// The kinds of work.
var (
	Securing    = Activity{"Being secured", "securing"}
	Migrating   = Activity{"Migrating", "migrating"}
	RollingBack = Activity{"Rolling back", "rolling back"}
	Restarting  = Activity{"Restarting", "restarting"}
	Rotating    = Activity{"Rotating", "rotating the CA of"}
	Renewing    = Activity{"Renewing", "renewing the certificates of"}
)

// kind returns migration, rotation or rollout. That word begins its commands and its permissions.
func (w ClusterWork) kind() string {
	return strings.TrimSuffix(resource.Last(strings.TrimSuffix(w.Name, "/"+resource.Last(w.Name))), "s")
}

// IsResumedBy reports whether a permission, such as that of Kind.WaitsFor, lets a person continue this kind of work.
func (w ClusterWork) IsResumedBy(permission string) bool {
	return strings.HasPrefix(permission, w.kind()+":")
}

// StatusCommand returns the command that shows its progress.
func (w ClusterWork) StatusCommand() string { return "csm " + w.kind() + " status" }

// Describe says what CSM is doing to a cluster, and what it waits for.
func (w ClusterWork) Describe(cluster string) string {
	return strings.TrimSuffix("CSM is "+w.Activity.verb+" "+resource.Last(cluster)+": "+w.Step, ": ")
}

// IsBeingSecured reports whether a run is on its way to close the cluster.
func (f Facts) IsBeingSecured() bool {
	return slices.ContainsFunc(f.Work, func(w ClusterWork) bool { return w.Activity == Securing })
}

func (f Facts) isSecuringPaused() bool {
	return slices.ContainsFunc(f.Work, func(w ClusterWork) bool { return w.Activity == Securing && w.State == "paused" })
}

// countUnplanned counts the nodes that have a liveness, except those that a run is restarting.
func (f Facts) countUnplanned(liveness string) (count int) {
	for _, n := range f.Nodes {
		if n.Removed || f.Steps.Restarts(n.Name) {
			continue
		}
		if n.Liveness == liveness {
			count++
		}
	}
	return count
}
