package doctor

import (
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
)

// headlines stand for the messages that hold a list of keys or a driver's error, by their type.
var headlines = map[string]string{
	"settings-weakened":    "its configuration files would weaken the node at its next start",
	"database-unreachable": "CSM cannot read the roles in Cassandra",
}

const plaintextCQL = "cql-plaintext"

// curedBySecuring are the types that describe, each from its own side, a node that runs without its protections.
var curedBySecuring = []string{"internode-plaintext", plaintextCQL, "settings-weakened"}

// foldOpenNodes names the one cause of what an open or reopened cluster reports.
func foldOpenNodes(findings []Finding) {
	type key struct{ resource, kind string }
	secures, lacksTLS := map[key]bool{}, map[string]bool{}
	for _, x := range findings {
		if x.Command != nil && strings.HasPrefix(x.Command.Line, "csm cluster secure ") && x.CausedBy == "" {
			secures[key{x.Resource, x.Type}] = true
		}
	}

	for i, x := range findings {
		switch {
		case x.CausedBy != "" || !slices.Contains(curedBySecuring, x.Type):
		case secures[key{x.Resource, ProtectionLost}]:
			findings[i].CausedBy = ProtectionLost
			lacksTLS[clusterOf(x.Resource)] = lacksTLS[clusterOf(x.Resource)] || x.Type == plaintextCQL
		case secures[key{clusterOf(x.Resource), UnsafeCluster.Type}] && x.Severity != Critical:
			findings[i].CausedBy = UnsafeCluster.Type
		}
	}

	for i, x := range findings { // the controllers log in only over TLS
		if x.CausedBy == "" && health.KindOf(x.Type).NeedsCassandra && lacksTLS[clusterOf(x.Resource)] {
			findings[i].CausedBy = ProtectionLost
		}
	}
}
