package main

import "fmt"

// Every controller reports the same figures of the fleet, so queries take the maximum over instances before they sum.
func fleet(selector string) string { return "max without (instance) (" + selector + ")" }

// ifCurrent gives a query no data unless a controller can read its state and follows a leader.
func ifCurrent(query string) string {
	return "(" + query + ") and on () (csm_state_readable == 1 and csm_raft_has_leader == 1)"
}

// orZero is for a figure that has no series while it is zero.
func orZero(query string) string { return ifCurrent(query + " or vector(0)") }

func count(selector string) string { return orZero("sum(" + fleet(selector) + ")") }

func rate(counter, by string) string {
	return fmt.Sprintf("sum by (%s) (rate(%s[$__rate_interval]))", by, counter)
}

func p95(histogram, by string) string {
	return "histogram_quantile(0.95, " + rate(histogram+"_bucket", "le, "+by) + ")"
}

func value(title, unit, query string, l level) panel {
	return panel{title: title, unit: unit, query: query, level: l}
}

func graph(title, unit, query, legend string) panel {
	return panel{title: title, unit: unit, query: query, legend: legend}
}

var boards = []board{
	{"fleet", "Fleet", []panel{
		value("Serious alerts", "none", count(`csm_open_alerts{severity=~"high|critical"}`), goodAtZero),
		value("Warnings", "none", count(`csm_open_alerts{severity="medium"}`), neutral),
		value("Agents connected", "none", count(`csm_agents{state="connected"}`), neutral),
		value("Agents not connected", "none", count(`csm_agents{state=~"disconnected|suspended"}`), goodAtZero),
		value("Node errors", "none", count(`csm_node_conditions{severity="error"}`), goodAtZero),
		value("Expired or expiring within 7 days", "none", count(`csm_certificates_expiring{window!="21d"}`), goodAtZero),
		value("Freezes", "none", count(`csm_freeze_active`), neutral),
		value("Rotations running", "none", orZero("count("+fleet("csm_rotation_phase")+")"), neutral),
	}, []panel{
		graph("Open alerts", "none", orZero(fleet("csm_open_alerts")), "{{severity}} {{type}}"),
		graph("Agents", "none", fleet("csm_agents"), "{{cluster}} {{state}}"),
		graph("Node conditions", "none", orZero(fleet("csm_node_conditions")), "{{cluster}} {{type}}"),
		graph("Expiring certificates", "none", orZero(fleet("csm_certificates_expiring")), "{{cluster}} {{window}}"),
		graph("What rollouts wait for", "none", orZero(fleet("csm_rollout_blocked")), "{{cluster}} {{gate}}"),
		graph("Failed proofs per hour", "none",
			"sum by (cluster) ("+fleet("increase(csm_agent_proof_failures_total[1h])")+")", "{{cluster}}"),
		graph("Rollbacks per hour", "none", fleet("increase(csm_agent_rollbacks_total[1h])"), "{{cluster}}"),
	}},
	{"control-plane", "Control plane", []panel{
		value("Quorum", "bool", "max(csm_raft_has_leader)", goodAtOne),
		value("Healthy voters", "none", "max(csm_raft_healthy_voters)", neutral),
		value("Sealed controllers", "none", "sum(csm_keyring_sealed)", goodAtZero),
		value("States differ", "bool", "max(csm_state_checksum_mismatch) > 0 or "+
			"0 * (time() - max(csm_state_checksum_last_verified_timestamp_seconds) < 86400)", goodAtZero),
		value("Last verified backup", "dateTimeFromNow", "1000 * (max(csm_backup_last_verified_timestamp_seconds) > 0)", neutral),
		value("Leader changes in a day", "none", "round(max(increase(csm_raft_leader_changes_total[1d])))", neutral),
	}, []panel{
		graph("Commit time, 95th percentile", "s", p95("csm_raft_commit_duration_seconds", "instance"), "{{instance}}"),
		graph("Commands applied", "ops", rate("csm_state_applied_index", "instance"), "{{instance}}"),
		graph("Entries behind the leader", "none", "csm_state_applied_lag", "{{instance}}"),
		graph("Age of the state", "s", "csm_state_age_seconds", "{{instance}}"),
		graph("Free disk", "percentunit", "csm_disk_free_ratio", "{{instance}}"),
		graph("Agents' handshakes", "ops", rate("csm_agent_handshakes_total", "result"), "{{result}}"),
		graph("Jobs", "none", fleet("csm_jobs"), "{{kind}} {{state}}"),
		graph("Age of the newest audit checkpoint", "s", "csm_audit_checkpoint_age_seconds", "{{instance}}"),
	}},
	{"signing", "Signing", []panel{
		value("Issued in a day", "none", `round(sum(increase(csm_issue_requests_total{result="issued"}[1d])))`, neutral),
		value("First CA expiry", "dateTimeFromNow", "1000 * min(csm_authority_not_after_timestamp_seconds)", neutral),
		value("First revocation list expiry", "dateTimeFromNow", "1000 * min(csm_crl_next_update_timestamp_seconds)", neutral),
		value("Requests in the signer's queue", "none", "sum(csm_signer_queue_length)", neutral),
		value("All HSM tokens ready", "bool", "min(csm_hsm_token_ready)", goodAtOne),
		value("Vault ready", "bool", "min(csm_vault_ready)", goodAtOne),
	}, []panel{
		graph("Certificate requests", "ops", rate("csm_issue_requests_total", "result, reason"), "{{result}} {{reason}}"),
		graph("Time to issue, 95th percentile", "s", p95("csm_issue_duration_seconds", "instance"), "{{instance}}"),
		graph("HSM operations", "ops", rate("csm_hsm_operations_total", "token, result"), "{{token}} {{result}}"),
		graph("HSM time, 95th percentile", "s", p95("csm_hsm_operation_duration_seconds", "token"), "{{token}}"),
		graph("Vault requests", "ops", rate("csm_vault_requests_total", "operation, result"), "{{operation}} {{result}}"),
		graph("Vault time, 95th percentile", "s", p95("csm_vault_request_duration_seconds", "instance"), "{{instance}}"),
	}},
	{"business", "Business figures", []panel{
		value("Active tenants", "none", `max(csm_tenants{state="active"})`, neutral),
		value("Nodes", "none", count(`csm_agents{state!="revoked"}`), neutral),
		value("Renewals this month", "none", count(`csm_month_renewals{result="proved"}`), neutral),
		value("Controllers' availability this month", "percentunit", ifCurrent("max(csm_month_controller_availability_ratio)"), goodAtOne),
		value("Worst cluster this month", "percentunit", ifCurrent("min(csm_month_certificate_availability_ratio)"), goodAtOne),
		value("Approvals waiting", "none", count("csm_approvals_pending"), neutral),
	}, []panel{
		graph("Certificate availability this month", "percentunit", fleet("csm_month_certificate_availability_ratio"), "{{cluster}}"),
		graph("Mean time to renew this month", "s", fleet("csm_month_renewal_mean_seconds"), "{{cluster}}"),
		graph("Renewals this month", "none", fleet("csm_month_renewals"), "{{cluster}} {{result}}"),
		graph("Certificates issued per hour", "none", `sum(increase(csm_issue_requests_total{result="issued"}[1h]))`, "issued"),
		graph("Unmanaged certificates on nodes", "none", orZero(fleet("csm_certificates_unmanaged")), "{{cluster}} {{severity}}"),
		graph("Audit events", "none", "max(csm_audit_events)", "events"),
	}},
}
