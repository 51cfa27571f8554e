package health

import (
	"slices"

	"github.com/cassandra-security-manager/csm/shared/resource"
)

// A Step is something that a run does on purpose, and that would be a problem otherwise. Steps combine as bits.
type Step uint8

const (
	// NodeRestart is the restart of one node, for as long as that may take.
	NodeRestart Step = 1 << iota
	// Interruption is a time in which some nodes of a cluster may not answer, or may refuse the controllers' login.
	Interruption
	// SettingsChange means that the nodes of a cluster are between their previous settings and their final ones.
	SettingsChange
	// AccessSetup means that a run has yet to turn on the logins and permissions of a cluster.
	AccessSetup
)

// Steps holds what runs are doing now, by the full name of the node or cluster.
type Steps map[string]Step

// Explains reports whether a condition is the planned effect of a step on its resource or its cluster.
func (s Steps) Explains(c Condition) bool {
	if len(s) == 0 {
		return false
	}

	cluster := resource.Cluster(resource.Segment(c.Resource, "tenants"), resource.Segment(c.Resource, "clusters"))
	return c.During&(s[c.Resource]|s[cluster]) != 0
}

// Unexplained returns the conditions that no step explains. It leaves all unchanged, which may come from a cache.
func (s Steps) Unexplained(all []Condition) []Condition {
	if !slices.ContainsFunc(all, s.Explains) {
		return all
	}
	return slices.DeleteFunc(slices.Clone(all), s.Explains)
}

// Restarts reports whether a run is restarting the node with that full name.
func (s Steps) Restarts(node string) bool { return s[node]&NodeRestart != 0 }
