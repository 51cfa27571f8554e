package database

import (
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/cassandra/authreads"
	"github.com/cassandra-security-manager/csm/shared/cassandra/topology"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

var loginsReadOneReplica = health.Define(health.Kind{Type: "logins-read-one-replica", Scope: health.Cluster, Severity: health.Warning,
	Check: health.CheckControllers, Advice: true,
	Doc: "A data centre of three or more nodes reads roles from one replica, which may have missed a revocation."})

// oneReplicaReaders returns the nodes that read roles from one replica, although their data centre has more than a write reaches.
func oneReplicaReaders(nodes []nodeSettings) (addresses []string) {
	sizes := map[string]int{}
	for _, n := range nodes {
		sizes[n.Datacenter]++
	}

	for _, n := range nodes {
		if authreads.ReadsOneReplica(n.ReadLevel) && topology.SparesOne(sizes[n.Datacenter]) {
			addresses = append(addresses, n.Address)
		}
	}
	return addresses
}

// weakWriters returns the nodes whose changes of roles may miss the quorum that another node reads.
func weakWriters(nodes []nodeSettings) (described []string) {
	enough := []string{"", "EACH_QUORUM", "ALL"} // an empty level is unknown
	if !slices.ContainsFunc(nodes, func(n nodeSettings) bool { return n.Datacenter != nodes[0].Datacenter }) {
		enough = append(enough, "LOCAL_QUORUM", "QUORUM")
	}

	for _, n := range nodes {
		if !slices.Contains(enough, n.WriteLevel) {
			described = append(described, n.Address+" ("+n.WriteLevel+")")
		}
	}
	return described
}

// oneReplicaCondition has no message if no node reads one replica of three.
func (c Connection) oneReplicaCondition() health.Condition {
	if len(c.Status.OneReplicaReaders) == 0 {
		return health.Condition{}
	}

	return loginsReadOneReplica.On(Name(c.Cluster), "these nodes read roles from one replica of three, which may have missed a revocation: %s",
		strings.Join(c.Status.OneReplicaReaders, ", ")).
		Fix("{} restarts them with "+authreads.Default+"; on a secured cluster, CSM repairs system_auth each minute until then",
			"csm cluster secure "+resource.Last(c.Cluster)+" --add quorum-logins").Via(health.SecureCluster)
}
