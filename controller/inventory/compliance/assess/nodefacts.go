package assess

import (
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/catalog"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/facts"
	"github.com/cassandra-security-manager/csm/shared/cassandra/readiness"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const (
	needsSettings = "let the agent's CQL login read system_views.settings, or restart Cassandra"
	needsJMX      = "the agent reads it only over JMX without TLS"
	needsProcess  = "the agent cannot see Cassandra's process"
)

var whyNodeFactIsMissing = map[string]string{
	"authenticator": needsSettings, "authorizer": needsSettings, "network_authorizer": needsSettings, "restart_pending": needsSettings,
	"internode_encryption": needsSettings, "endpoint_verification": needsSettings, "internode_accepts_applications": needsSettings,
	"java_age": needsJMX + ", from Java 11 on", "log_level": needsJMX, "audit_log": needsJMX,
	"user": needsProcess, "privileges": needsProcess, "jmx_protected": needsProcess,
	"open_port": "a port is not examined, or the agent cannot list the ports; see `csm protection list`",
}

func nodeFacts(n registry.Reported, report *readiness.NodeReport, now time.Time) catalog.Facts {
	f := facts.OfNode(n.Instance, report, now)
	f["name"], f["cluster"] = resource.Last(n.Name), resource.Segment(n.Name, "clusters")
	return f
}
