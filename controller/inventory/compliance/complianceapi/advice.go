package complianceapi

import (
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

type advisedCommand struct {
	line   string
	action health.Action
}

var (
	secureCluster = advisedCommand{"csm cluster secure", health.SecureCluster}
	showReadiness = advisedCommand{"csm cluster readiness", health.OpenCluster}
)

// advisedCommands holds the commands that the advice of built-in rules quotes, by the rule's ID. An assessment stores only the text.
var advisedCommands = map[string]advisedCommand{
	"access-change-approval":       {"csm approval require --action change-policy", health.OpenApprovals},
	"access-dual-control":          {"csm approval require --action export-key,retire-root,sign-ca", health.OpenApprovals},
	"authority-not-expiring":       {"csm ca renew ...", health.OpenAuthority},
	"node-audit-log":               secureCluster,
	"node-authentication":          secureCluster,
	"node-authorization":           secureCluster,
	"node-client-encrypted":        secureCluster,
	"node-internode-authenticated": secureCluster,
	"node-internode-encrypted":     secureCluster,
	"node-internode-nodes-only":    secureCluster,
	"node-jmx-protected":           showReadiness,
	"node-keys-private":            showReadiness,
	"node-private-ca":              {"csm cluster adopt", health.AdoptCluster},
	"node-restarted":               showReadiness,
	"ring-default-password":        secureCluster,
	"ring-default-superuser":       secureCluster,
	"ring-renewed":                 {"csm node list", health.OpenCluster},
	"ring-role-rights":             {"csm db observe", health.ObserveRoles},
}

func withCommand(f compliance.RiskFinding) compliance.RiskFinding {
	advised, found := advisedCommands[f.Rule]
	if !found {
		return f
	}

	about := f.Resource
	if resource.Segment(about, "tenants") == "" { // each tenant has its own finding about the system
		about = f.Name
	}
	f.Command = advised.action.Command(about, advised.line)
	return f
}
