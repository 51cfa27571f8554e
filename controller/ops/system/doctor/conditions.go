package doctor

import (
	"cmp"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// runbooks maps the type of a condition to its runbook.
var runbooks = map[string]string{
	"authority-revoked": "ca-compromised",
	"agent-away":        "agent-not-heard",
	"agent-suspended":   "identity-conflict",
	"backup-old":        "backup-old",
	"backup-unusable":   "backup-old",
	"controller-moved":  "controller-moved",
	"copied-state":      "identity-conflict",
	"crl-late":          "revocation-late",
	"drill-failed":      "drill-failed",
	"drill-overdue":     "drill-failed",
	"drill-slower":      "drill-failed",
	"expires-frozen":    "frozen-too-long",
	"frozen":            "frozen-too-long",
	"authority-expires": "ca-expired",
	"held":              "frozen-too-long",
	"leaf-revoked":      "ca-compromised",
	"no-backup":         "backup-old",
	"no-token":          "hsm-token-lost",
	"no-vault":          "vault-out",
	"ocsp-late":         "revocation-late",
	"restore-held":      "all-controllers-lost",
	"state-rolled-back": "state-rolled-back",
	"store-contested":   "store-contested",
	"store-failed":      "proof-fails",
	"store-rolled-back": "proof-fails",
	"token-out":         "hsm-token-lost",
	"vault-out":         "vault-out",
}

// checks maps the type of a condition to its check, where that is not the default for its resource.
var checks = map[string]string{
	"authority-expires": CheckExpiry,
	"held":              CheckFreeze,
	"one-address":       CheckAddresses,
	"policy-misread":    CheckRules,
	"template-misread":  CheckRules,

	"certificate-expires": CheckExpiry, "found-certificate-expires": CheckExpiry, "served-certificate-expires": CheckExpiry,
	"node-certificate-expires": CheckExpiry, "expires-soon": CheckExpiry,
}

func fromCondition(c api.Condition, subject, defaultCheck string) Finding {
	severity := c.Severity
	if severity == health.Error {
		severity = Critical
	}
	return Finding{Severity: severity, Code: c.Type, Check: cmp.Or(checks[c.Type], defaultCheck), Resource: c.Resource,
		Subject: subject, Message: c.Message, Next: c.Remedy, Runbook: Runbook(runbooks[c.Type])}
}

func systemConditions(f Facts, _ Limits) (out []Finding) {
	for _, c := range f.Status.Conditions {
		subject := "system"
		if c.Type == "authority-expires" {
			subject = c.Resource
		}
		out = append(out, fromCondition(c, subject, CheckControllers))
	}
	for _, c := range f.Diagnosed {
		subject := resource.Last(c.Resource)
		if resource.Segment(c.Resource, "nodes") == subject {
			subject = resource.Short(c.Resource)
		}
		out = append(out, fromCondition(c, subject, CheckControllers))
	}
	return out
}

func nodeConditions(f Facts, _ Limits) (out []Finding) {
	for _, n := range f.Nodes {
		for _, c := range n.Conditions {
			if c.Type != "leaf-expires" { // expiringLeaves reports it, with the caller's limits
				out = append(out, fromCondition(c, resource.Short(n.Name), CheckAgents))
			}
		}
	}
	return out
}
