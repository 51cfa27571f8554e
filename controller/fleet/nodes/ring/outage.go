package ring

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/cassandra/authreads"
	"github.com/cassandra-security-manager/csm/shared/cassandra/release"
	"github.com/cassandra-security-manager/csm/shared/cassandra/topology"
	"github.com/cassandra-security-manager/csm/shared/text/few"
)

// This file words the outage of a plan whose nodes restart in turn. Apply does not use it.

// maxNamed is how many keyspaces or data centres one sentence names.
const maxNamed = 5

// DataOutages says which queries can fail while one of these nodes restarts, and what CSM could not read. It leaves out logins.
func (p Topology) DataOutages(nodes []string) (texts []string) {
	var names, unknown []string
	losses, isJudged := map[string][]topology.Loss{}, map[topology.Place]bool{}

	data := p.WithoutLogins()
	for _, node := range nodes {
		at, _ := p.PlaceOf(node)
		if isJudged[at] { // the nodes of a rack cost the same
			continue
		}
		isJudged[at] = true

		out := data.LostWithout(node)
		unknown = append(unknown, out.Unknown...)
		for _, l := range out.Losses {
			if losses[l.Keyspace] == nil {
				names = append(names, l.Keyspace)
			}
			losses[l.Keyspace] = append(losses[l.Keyspace], l)
		}
	}

	for _, name := range names[:min(len(names), maxNamed)] {
		texts = append(texts, fmt.Sprintf("queries on %s can fail %s while a node restarts", name, describeLevels(losses[name])))
	}
	if len(names) > maxNamed {
		texts = append(texts, "so can some on "+strings.Join(few.Items(names[maxNamed:], maxNamed), ", "))
	}
	if len(unknown) > 0 {
		texts = append(texts, "unknown, because "+unknown[0]+": a restart can fail queries and logins that have fewer than three replicas")
	}
	return texts
}

// describeLevels words the losses of one keyspace.
func describeLevels(losses []topology.Loss) string {
	datacenters := map[topology.Level][]string{}
	for _, l := range losses {
		datacenters[l.Level] = append(datacenters[l.Level], l.Datacenter)
	}
	if datacenters[topology.One] != nil {
		return "at any consistency"
	}

	var levels []string
	for _, level := range []topology.Level{topology.LocalOne, topology.LocalQuorum} {
		if names := slices.Compact(slices.Sorted(slices.Values(datacenters[level]))); len(names) > 0 {
			levels = append(levels, fmt.Sprintf("at %s in %s", level, strings.Join(few.Items(names, maxNamed), ", ")))
		}
	}
	if datacenters[topology.Quorum] != nil {
		levels = append(levels, "at QUORUM")
	}
	return strings.Join(levels, " and ")
}

// RoleReadLevel returns the level at which a Cassandra reads roles. Releases before 4.1 lack the option that configures it.
func RoleReadLevel(configured, version string) string {
	if v, known := release.Parse(version); known && v.Before(release.Release{Major: 4, Minor: 1}) {
		return authreads.OneReplica
	}
	return configured
}

// LoginOutage says why logins can fail while a node restarts, or returns "". level is the one at which Cassandra reads roles.
func (p Topology) LoginOutage(node, level string) string {
	const outage = "logins and permission checks can fail while a node restarts, also for open sessions, because "
	if level == "ALL" {
		return outage + "Cassandra reads roles at ALL"
	}

	judged := topology.Level(level)
	if !slices.Contains([]topology.Level{topology.One, topology.LocalOne, topology.Quorum}, judged) {
		judged = topology.LocalQuorum
	}

	isLost := func(l topology.Loss) bool { return l.IsOfLogins() && l.Level == judged }
	if !slices.ContainsFunc(p.LostWithout(node).Losses, isLost) {
		return ""
	}
	return outage + "system_auth has too few replicas for " + cmp.Or(level, string(judged)) +
		"; first give it three in each data centre, and repair it"
}

// NoOutage words a rolling restart that loses nothing.
func (p Topology) NoOutage() string {
	var names, short []string
	for _, k := range p.WithoutLogins().Keyspaces {
		if p.ReachesQuorum(k) {
			names = append(names, k.Name)
		} else {
			short = append(short, k.Name)
		}
	}

	text := "none"
	if len(names) > 0 {
		text += " at ONE, LOCAL_QUORUM or QUORUM on " + strings.Join(few.Items(names, maxNamed), ", ")
	}
	if len(short) > 0 {
		return text + "; the ring has too few nodes for a quorum of " + strings.Join(few.Items(short, maxNamed), ", ")
	}
	if len(names) == 0 {
		return "none: the agents have seen no keyspace of an application"
	}
	return text
}
