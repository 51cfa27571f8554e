// Package facts turns observations into the facts that rules test. It leaves out what was not observed.
//
// It reads no state. Assessments and `csm examine` both use it, so the same observation gives both the same result.
package facts

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/catalog"
	"github.com/cassandra-security-manager/csm/internal/probe"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/readiness"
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
	if o := i.Observation; o == nil {
		addFileFacts(f, i)
	} else {
		addSettingsFacts(f, o.Settings)
		addTrialFacts(f, o)
		addProcessFacts(f, o, now)
	}
	if report != nil {
		addReadinessFacts(f, i, report)
	}
	return f
}

// addFileFacts serves a node without an observation. Its subject is unknown, so the file can fail a rule but meet none.
func addFileFacts(f catalog.Facts, i *agentv1.InstanceFacts) {
	if s := i.Internode; s != nil { // an agent that reports the section also reports the authenticator
		f["authenticator"] = cmp.Or(i.Authenticator, "AllowAllAuthenticator")
		f["login_required"] = f["authenticator"] != "AllowAllAuthenticator"
		f["internode_encryption"], f["internode_optional"] = s.Mode, s.Optional
		f["internode_client_auth"], f["endpoint_verification"] = s.ClientAuth == "true", s.EndpointVerification
	}
	if s := i.Client; s != nil {
		f["client_encryption"], f["client_optional"], f["client_auth"] = s.Enabled, s.Optional, s.ClientAuth
	}
}

func addSettingsFacts(f catalog.Facts, s *agentv1.SecuritySettings) {
	if s == nil {
		return
	}
	f["authenticator"], f["authorizer"], f["network_authorizer"] = s.Authenticator, s.Authorizer, s.NetworkAuthorizer
	f["login_required"] = s.Authenticator != "AllowAllAuthenticator"
	f["internode_encryption"], f["internode_optional"] = s.InternodeEncryption, s.InternodeOptional
	f["internode_client_auth"], f["endpoint_verification"] = s.InternodeClientAuth, s.EndpointVerification
	f["client_encryption"], f["client_optional"], f["client_auth"] = s.ClientEnabled, s.ClientOptional, s.ClientAuth
}

// addTrialFacts overrides the settings with what the ports did. A port cannot show how the node dials its peers.
func addTrialFacts(f catalog.Facts, o *agentv1.Observation) {
	if _, r := ObservedPort(o, probe.CQL); r.Encryption != probe.Unknown && (r.Problem == "" || r.Encryption != probe.TLS) {
		f["client_encryption"], f["client_optional"] = r.Encryption != probe.Plaintext, r.Encryption == probe.Optional
	}
	_, r := ObservedPort(o, probe.Internode)
	switch r.Encryption {
	case probe.Plaintext:
		f["internode_encryption"] = "none"
	case probe.Optional:
		f["internode_optional"] = true
	}
	if r.KeyExchange != "" && r.ClientAuth != "requested" {
		f["internode_client_auth"] = r.ClientAuth == "required"
	}
	if o.AnonymousSession != nil {
		f["login_required"] = !*o.AnonymousSession
	}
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
	if seen("JMX") {
		f["jmx_protected"] = !slices.Contains(concerns, "jmx-open") && !slices.Contains(concerns, "jmx-plaintext")
	}
}

// ObservedPort returns an empty address if the agent has no result for the service.
func ObservedPort(o *agentv1.Observation, service probe.Service) (address string, r probe.Result) {
	for _, p := range o.GetPorts() {
		if r := probe.Unpack(p.Result); r.Service == service {
			return p.Address, r
		}
	}
	return "", probe.Result{Encryption: probe.Unknown}
}
