package docs

// Moved maps the former path of each page to its present path, which may have an anchor. Released alerts and messages print the
// former paths, so the served manual redirects them.
func Moved() map[string]string {
	return map[string]string{
		"guides/acme.md":                 "guides/certificates.md#acme",
		"guides/approvals.md":            "guides/access.md#approvals",
		"guides/authorities.md":          "guides/ceremony.md#practise-on-test-machines",
		"guides/channels.md":             "guides/notifications.md#channels",
		"guides/directories.md":          "guides/logins.md#ldap",
		"guides/expiries.md":             "guides/operations.md#what-expires",
		"guides/fips.md":                 "guides/postquantum.md#fips-140-3-mode",
		"guides/forecasts.md":            "guides/operations.md#forecasts",
		"guides/gateway.md":              "guides/applications.md#run-a-gateway-in-production",
		"guides/guardrails.md":           "guides/secure.md#guardrails-and-permissions",
		"guides/kubernetes-reference.md": "reference/kubernetes.md",
		"guides/ledger.md":               "guides/sizing.md#move-the-ledger-to-cassandra",
		"guides/ports.md":                "guides/protections.md#find-other-open-ports",
		"guides/push.md":                 "guides/agent.md#run-the-agent-over-ssh",
		"guides/renewal.md":              "guides/applications.md#renew-automatically",
		"guides/reports.md":              "guides/compliance.md#write-a-report",
		"guides/residency.md":            "guides/tenants.md#keep-a-tenants-data-in-its-regions",
		"guides/retention.md":            "guides/audit.md#retention-periods",
		"guides/roles.md":                "guides/access.md#roles",
		"guides/roots.md":                "guides/company-ca.md",
		"guides/s3.md":                   "guides/backup.md#back-up-to-s3",
		"guides/sdks.md":                 "guides/rest.md#sdks",
		"guides/service-levels.md":       "guides/monitoring.md#service-levels",
		"guides/upgrade-notes.md":        "guides/upgrading.md",
		"guides/validation.md":           "guides/certificates.md#verify-a-certificate",
	}
}
