package doctor

import (
	"slices"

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

// notSecuredYet are the types that a cluster has before its securing has ended.
var notSecuredYet = []string{UnsafeCluster.Type, "internode-plaintext", "internode-partly", plaintextCQL, "port-open"}

// IsNotSecuredYet reports whether a finding only says that a cluster is still open.
func IsNotSecuredYet(x Finding) bool {
	return slices.Contains(notSecuredYet, x.Type) || x.CausedBy == UnsafeCluster.Type
}

const accessCannotEnd = "access-cannot-end"

// needAccessControl are the problems of database roles that arise while a node checks no logins or permissions.
var needAccessControl = []string{accessCannotEnd, "role-blocked", "access-revived"}

// foldOpenNodes names the one cause of what an open or reopened cluster reports.
func foldOpenNodes(findings []Finding) {
	type key struct{ resource, kind string }
	secures, lacksTLS := map[key]bool{}, map[string]bool{}
	for _, x := range findings {
		if x.Command.Is(health.SecureCluster) && x.CausedBy == "" {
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
	foldRoleProblems(findings)
}

// foldRoleProblems names a reopening as their cause, but only where the controllers see that a node checks no logins or permissions.
func foldRoleProblems(findings []Finding) {
	isReopened, isUnchecked := map[string]bool{}, map[string]bool{}
	for _, x := range findings {
		switch {
		case x.Type == ProtectionLost && x.CausedBy == "":
			isReopened[clusterOf(x.Resource)] = true
		case x.Type == accessCannotEnd:
			isUnchecked[clusterOf(x.Resource)] = true
		}
	}

	for i, x := range findings {
		if x.CausedBy != "" || !slices.Contains(needAccessControl, x.Type) {
			continue
		}
		if cluster := clusterOf(x.Resource); isReopened[cluster] && isUnchecked[cluster] {
			findings[i].CausedBy = ProtectionLost
		}
	}
}
