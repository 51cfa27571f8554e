// Package facts turns observations into the facts that rules test. It leaves out what was not observed.
//
// It reads no state. Assessments and `csm examine` both use it, so the same observation gives both the same result.
package facts

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/catalog"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/readiness"
	"github.com/cassandra-security-manager/csm/shared/cassandra/safety"
)

// standardFactories are Cassandra's own TLS factories. They use the JVM's validator, which ignores a second signature.
var standardFactories = []string{"", "DefaultSslContextFactory", "PEMBasedSslContextFactory"}

// OfNode returns the facts of a node. Both i and report may be nil.
func OfNode(i *agentv1.InstanceFacts, report *readiness.NodeReport, now time.Time) catalog.Facts {
	f := catalog.Facts{}
	if i == nil {
		return f
	}
	if major, err := strconv.Atoi(strings.Split(i.CassandraVersion, ".")[0]); err == nil {
		f["version"], f["major_version"] = i.CassandraVersion, major
	}
	if i.Internode != nil && slices.Contains(standardFactories, i.Internode.Factory) {
		f["verifies_post_quantum"] = false
	}
	safety.Facts(f).AddNode(i)
	if o := i.Observation; o != nil {
		addProcessFacts(f, o, now)
	}
	if report != nil {
		addReadinessFacts(f, i, report)
	}
	return f
}

func addProcessFacts(f catalog.Facts, o *agentv1.Observation, now time.Time) {
	if o.Uid != nil {
		f["runs_as_root"] = *o.Uid == 0
	}
	if a := o.Account; a != nil {
		f["user"], f["group"], f["privileges"] = a.User, a.Group, a.Privileges
	}
	r := o.Runtime
	if r.GetJavaVersion() != "" {
		f["java_version"] = r.JavaVersion
	}
	if t := r.GetJavaReleaseTime(); t != nil {
		f["java_age"] = now.Sub(t.AsTime())
	}
	if r.GetLogLevel() != "" {
		f["log_level"] = r.LogLevel
	}
	if r != nil && r.AuditLog != nil {
		f["audit_log"] = *r.AuditLog
	}
}

func addReadinessFacts(f catalog.Facts, i *agentv1.InstanceFacts, report *readiness.NodeReport) {
	var concerns, weak []string
	for _, c := range report.Findings {
		if concerns = append(concerns, c.Code); c.Code == "old-protocol" || c.Code == "weak-cipher" {
			weak = append(weak, c.Message)
		}
	}
	seen := func(what string) bool {
		return !slices.ContainsFunc(report.Unseen, func(u readiness.Unseen) bool { return u.What == what })
	}
	if i.Internode != nil && i.Client != nil {
		f["weak_tls_settings"] = weak
		if i.Observation.GetSettings() != nil {
			f["restart_pending"] = slices.Contains(concerns, "restart-pending")
		}
	}
	if seen("certificates") {
		f["concerns"] = slices.Compact(slices.Sorted(slices.Values(concerns)))
		f["key_shared"] = slices.Contains(concerns, "shared-key") || slices.Contains(concerns, "key-copied")
		f["key_readable"] = slices.Contains(concerns, "key-readable")
		f["public_client_certificate"] = slices.Contains(concerns, "public-ca-client")
	}
}
