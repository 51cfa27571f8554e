// Package residency says what binding a tenant to regions protects, and what it does not.
//
// It owns no state: the keyring holds the bindings and enforces them. Its invariant is that every table of the
// replicated state is in the catalog, so that the list of what stays readable everywhere is complete.
package residency

// Data is one kind of a tenant's data.
type Data struct {
	What   string   `json:"what" example:"Clusters and nodes: names, addresses and health"`
	Tables []string `json:"tables" doc:"tables of the replicated state that hold it"`
}

// Protected is what only controllers in a bound tenant's regions can read. The others store it as ciphertext.
var Protected = []Data{
	{"Private keys of CAs, unless an HSM or Vault holds them", []string{"keys"}},
	{"Application certificates that are issued after the binding, with their subjects and names",
		[]string{"sealed_certificates", "blinding_keys"}},
	{"Audit events after the binding: reasons, subjects of application certificates, and the text of refused requests",
		[]string{"audit_events"}},
	{"Names in ACME orders after the binding, and why their challenges failed", []string{"acme_orders", "acme_authorizations"}},
	{"Archived certificates and audit events", []string{"archive_segments"}},
	{"Private keys that wait for download, and connection bundles", []string{"offered_keys", "bundle_versions"}},
	{"Database passwords, SSH keys, ACME binding keys and the secrets of notification channels",
		[]string{"databases", "push_settings", "acme_keys", "channels"}},
}

// Readable is what every controller, snapshot and backup holds of a tenant in readable form, even if it is bound.
var Readable = []Data{
	{"The tenant: name, display name, state with its reason, regions, quota and daily counts",
		[]string{"tenants", "tenant_issue_counts", "tenant_bindings", "outbox_tenants"}},
	{"CAs: names, certificates, public keys, and where their private keys are",
		[]string{"authorities", "issuers", "cross_certificates", "crl_floors", "vault_parents", "named_responders", "keys",
			"key_protections", "deks", "dek_wraps"}},
	{"Every certificate: fingerprint, serial, key hash and algorithm, issuer, template, validity, revocation, requester, request ID",
		[]string{"certificates", "revocations", "compromised_keys", "issue_counts", "offered_keys"}},
	{"Which application certificates have the same common name", []string{"sealed_certificates", "issue_counts"}},
	{"Whole certificates of nodes, and of applications if issued before the binding, with their names",
		[]string{"certificates", "certificate_names", "certificate_name_uses", "certificate_name_tail"}},
	{"Whole certificates that agents or scans find or users import, even if CSM issued them",
		[]string{"found_certificates", "found_bodies", "found_scans", "found_since", "served_certificates", "served_bodies"}},
	{"Audit events: time, type, result, actor, source address, resource names and changed values; reasons that a resource listed " +
		"here keeps, or that a controller outside recorded; whole events from before the binding",
		[]string{"audit", "audit_events", "audit_index", "audit_hashes", "outcomes", "kept_outcomes", "kept_counts", "local_changes"}},
	{"Uses of keys in HSMs and Vault: key, operation and actor", []string{"hsm_uses"}},
	{"Templates and policies, with all versions", []string{"rulebooks", "rules"}},
	{"Applications with the names that they may use, roles, role bindings, trust rules and the scopes of API keys",
		[]string{"applications", "role_bindings", "custom_roles", "trust_rules", "login_api_keys"}},
	{"Users, groups and sessions, which belong to the system",
		[]string{"login_users", "login_groups", "login_factors", "login_links", "login_sessions", "group_members", "admins",
			"admin_closed_certificates", "person_roles"}},
	{"Approvals, with the request that waits, its names and the reasons", []string{"approval_rules", "approvals"}},
	{"ACME directories, accounts with their contacts, and the states of orders",
		[]string{"acme_directories", "acme_keys", "acme_accounts", "acme_orders", "acme_authorizations"}},
	{"Clusters and nodes: names, addresses, stores, trusted CAs, health, and the clients that nodes see",
		[]string{"clusters", "cluster_lives", "nodes", "agents", "agent_copies", "stores", "removals", "shared_names", "trust_anchors",
			"external_anchors", "withdrawn_anchors", "ring_views", "ring_seen", "ring_health", "ring_looks", "clients_seen",
			"clients_looked", "fleet_alarms", "pruned_alarms", "identity_sightings", "system_rotation_exceptions"}},
	{"How nodes join and are reached: join requests, hashes of tokens, pod rules, SSH targets and gateways",
		[]string{"node_tokens", "node_token_uses", "join_requests", "join_challenges", "possessions", "pod_rules", "pod_joins",
			"push_settings", "push_targets", "gateways"}},
	{"Changes on nodes, with their reasons: moves, proofs, rollouts, rotations, migrations and freezes",
		[]string{"moves", "proof_tasks", "port_proofs", "link_wishes", "rollouts", "rollout_waves", "rollout_stores", "rotations",
			"rotation_asides", "rotation_exceptions", "rotation_events", "ring_migrations", "migration_members", "migration_targets",
			"freezes", "freeze_alarms"}},
	{"Database roles with their holders and grants, the settings of bundles, access requests and reviews",
		[]string{"databases", "database_roles", "database_uses", "bundles", "bundle_versions", "access_requests", "access_reviews",
			"access_review_items"}},
	{"Network scans: ranges, hosts and results", []string{"scan_ranges", "scans", "scan_runs", "scan_endpoints"}},
	{"Compliance profiles, results, findings and remediations",
		[]string{"compliance_profiles", "compliance_settings", "compliance_runs", "compliance_results", "compliance_findings",
			"compliance_remediations"}},
	{"Report definitions and schedules, daily figures, forecasts and service levels",
		[]string{"saved_reports", "report_schedules", "report_files", "daily_figures", "forecast_samples", "forecast_renewals",
			"service_levels"}},
	{"Notification channels without their secrets, and alerts", []string{"channels", "alerts"}},
	{"Jobs, with their parameters, reasons and results", []string{"jobs"}},
	{"The archive's index, retention periods and legal holds",
		[]string{"archive_segments", "archive_problems", "retention_periods", "legal_holds"}},
}
