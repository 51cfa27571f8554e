package survey

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
	"github.com/cassandra-security-manager/csm/shared/cassandra/topology"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// The protocol's limits on reported keyspaces.
const (
	maxGroups  = 100
	maxNames   = 8
	maxFactors = 100
)

// own lists keyspaces that applications do not read. Cassandra keeps its repair history and traces in the first two, and writes
// them at ONE. In 6.0 the third has the ring's metadata, which a restart does not need.
var own = []string{"system_distributed", "system_traces", "system_cluster_metadata"}

// keyspacesOf groups the rows of system_schema.keyspaces by their replication. isCut says that there are more rows.
func keyspacesOf(rows []cql.Row, isCut bool) *agentv1.Keyspaces {
	byName := func(a, b cql.Row) int { return cmp.Compare(a.Text("keyspace_name"), b.Text("keyspace_name")) }
	out, groups := &agentv1.Keyspaces{Truncated: isCut}, map[string]*agentv1.KeyspaceGroup{}

	for _, row := range slices.SortedFunc(slices.Values(rows), byName) {
		name, options := row.Text("keyspace_name"), row.Map("replication")
		if slices.Contains(own, name) || replicationOf(options).class == localStrategy {
			continue
		}

		key := fmt.Sprintf("%t %q", name == topology.AuthKeyspace, options)
		if groups[key] == nil {
			group, isWhole := groupOf(options)
			if !isWhole || len(out.Groups) == maxGroups {
				out.Truncated = true
				continue
			}
			groups[key], out.Groups = group, append(out.Groups, group)
		}

		if group := groups[key]; len(group.Names) < maxNames {
			group.Names = append(group.Names, clip.Bytes(name, 256))
		} else {
			group.Unnamed++
		}
	}
	return out
}

// groupOf reads the options of a strategy. isWhole is false if a factor cannot be read or does not fit.
func groupOf(options map[string]string) (group *agentv1.KeyspaceGroup, isWhole bool) {
	group = &agentv1.KeyspaceGroup{Strategy: clip.Bytes(strings.TrimPrefix(options["class"], "org.apache.cassandra.locator."), 256)}
	if group.Strategy != topology.Simple && group.Strategy != topology.NetworkTopology {
		return group, true
	}

	for _, key := range slices.Sorted(maps.Keys(options)) {
		isFactor := key == "replication_factor"
		if group.Strategy == topology.NetworkTopology {
			isFactor = key != "class"
		}
		if !isFactor {
			continue
		}

		f, err := topology.ParseFactor(options[key])
		if err != nil {
			return nil, false
		}

		factor := &agentv1.ReplicationFactor{Replicas: uint32(f.Replicas), Transient: uint32(f.Transient)}
		if group.Strategy == topology.NetworkTopology {
			factor.Datacenter = clip.Bytes(key, 128)
		}
		group.Factors = append(group.Factors, factor)
	}
	return group, len(group.Factors) <= maxFactors
}
