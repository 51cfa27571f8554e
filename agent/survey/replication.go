package survey

import (
	"strings"

	"github.com/cassandra-security-manager/csm/shared/cassandra/topology"
)

// localStrategy keeps each node's data on that node.
const localStrategy = "LocalStrategy"

// replication is how a keyspace is replicated, as system_schema.keyspaces has it.
type replication struct {
	// class of the strategy, without its package.
	class string
	// factors are the replication factors, by data centre or under "replication_factor". They include transient
	// replicas.
	factors map[string]int
}

func replicationOf(options map[string]string) replication {
	class := options["class"]
	r := replication{class: class[strings.LastIndexByte(class, '.')+1:], factors: map[string]int{}}
	for k, v := range options {
		if f, err := topology.ParseFactor(v); err == nil && f.Replicas > 0 {
			r.factors[k] = f.Replicas
		}
	}
	return r
}
