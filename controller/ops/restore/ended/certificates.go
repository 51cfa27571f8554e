package ended

import (
	"encoding/hex"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// ofCertificates are the kinds about certificates, and about the applications that get them.
var ofCertificates = []kind{
	{name: "revocation", what: "revoked certificates", table: "revocations", key: "issuer serial", repeat: revoke,
		find: func(before, after state.Row) state.Row {
			return when(before == nil || changed(before, after, "reason"), after, "serial_low revoke_time reason not_after")
		}},
	blocklist("compromised-key", "keys that are blocked in all tenants", "compromised_keys", "key_sha256", "time"),
	blocklist("tenant-compromised-key", "compromised keys", "tenant_compromised_keys", "tenant key_sha256", "time"),
	grant{name: "offered-key", what: "deleted private keys", table: "offered_keys", key: "key_sha256", end: "sealed = x''",
		harmless: "taken_by take_time revision"}.kind(),

	grant{name: "application", what: "deleted or narrowed applications", table: "applications", key: "name", next: grantAgain,
		harmless: "description update_time revision",
		narrows: map[string]meet{"owners": common, "dns": common, "ips": common, "uris": common, "authority": sameOrAny,
			"templates": commonOrAny, "self_renewal": least, "allow_node_names": least}}.kind(),
	blocklist("application-certificates", "deleted applications whose certificates CSM revokes", "deleted_applications", "name revision", "names"),
	{name: "bundle", what: "ended versions of bundles", table: "bundle_versions", key: "bundle number",
		next: "applications that use a version from after the backup keep working, but cannot renew it",
		find: func(before, after state.Row) state.Row {
			return when(changed(before, after, "state") && after["state"] == "ending", after, "outcome failure end_ms")
		},
		repeat: statements("bundle number outcome failure end_ms", `UPDATE bundle_versions SET state = 'ending', outcome = ?3, failure = ?4,
			end_ms = ?5, sealed = x'', link_sha256 = x'', link_end_ms = 0
			WHERE bundle = ?1 AND number = ?2 AND state IN ('creating', 'waiting', 'active')`)},
	{name: "bundle-shortened", what: "leaked or superseded versions of bundles", table: "bundle_versions", key: "bundle number",
		find: func(before, after state.Row) state.Row {
			isShorter := number(after["end_ms"]) < number(before["end_ms"]) && after["state"] == before["state"]
			return when(isShorter || changed(before, after, "leaked"), after, "end_ms leaked")
		},
		repeat: statements("bundle number end_ms leaked", `UPDATE bundle_versions SET end_ms = min(end_ms, ?3), leaked = max(leaked, ?4)
			WHERE bundle = ?1 AND number = ?2 AND (end_ms > ?3 OR leaked < ?4)`)},
	{name: "bundle-link", what: "used or replaced download links", table: "bundle_versions", key: "bundle number",
		find: func(before, after state.Row) state.Row {
			return when(changed(before, after, "link_sha256") && len(blob(before["link_sha256"])) > 0, after, "")
		},
		repeat: statements("bundle number", `UPDATE bundle_versions SET link_sha256 = x'', link_end_ms = 0
			WHERE bundle = ?1 AND number = ?2 AND link_sha256 <> x''`)},
	// The ring keeps a narrowed role as it is, and the review compares it. A role that was declared again must not be dropped there.
	{name: "database-role", what: "ended database roles", table: "database_roles", key: "cluster role", repeat: endRole,
		find: func(before, after state.Row) state.Row {
			return when(isLive(before) && after != nil && !isLive(after), after, "end_reason revoked_by")
		},
		lifts: func(before, after state.Row) bool { return !isLive(before) && isLive(after) }},
	{name: "gateway", what: "deleted gateways", table: "gateways", key: "name", next: createAgain,
		find:   func(before, after state.Row) state.Row { return when(after == nil, before, "") },
		repeat: statements("name", `DELETE FROM shared_names WHERE owner = ?1`, `DELETE FROM gateways WHERE name = ?1`)},

	grant{name: "acme-directory", what: "deleted or changed ACME directories", table: "acme_directories", key: "name", next: createAgain,
		harmless: "update_ms revision"}.kind(),
	grant{name: "acme-key", what: "used or deleted ACME binding keys", table: "acme_keys", key: "directory id",
		narrows: map[string]meet{"uses": least}}.kind(),
	grant{name: "acme-account", what: "ended or rekeyed ACME accounts", table: "acme_accounts", key: "id", end: "deactivated = 1",
		harmless: "contact order_ms", next: "their clients must register again"}.kind(),

	{name: "waiting-share", what: "recovery shares that a person has taken", table: "recovery_shares", key: "store_ms",
		find: func(before, after state.Row) state.Row {
			return when(changed(before, after, "sealed"), after, "public")
		},
		repeat: statements("public", `UPDATE recovery_shares SET sealed = NULL WHERE public = ?1 AND sealed IS NOT NULL`)},

	// Only a person can repeat these.
	{name: "issuer-retired", what: "retired CAs", table: "issuers", key: "name",
		next: "retire each again, unless resuming does that",
		find: func(before, after state.Row) state.Row {
			return when(changed(before, after, "state") && after["state"] == "retired", after, "")
		}},
	{name: "recovery-share", what: "replaced recovery shares", table: "keks", key: "recipient",
		next: "the previous share opens this system again: run `csm key recovery replace`",
		find: func(before, after state.Row) state.Row {
			return when(after["recipient"] == "recovery" && !equal(before["renewed_ms"], after["renewed_ms"]), after, "")
		}},
}

// revoke also lists a certificate that was issued after the backup.
func revoke(a *state.Apply, row state.Row) (bool, error) {
	var stored ledger.Reason
	isListed, err := state.Found(a.QueryRow(`SELECT reason FROM revocations WHERE issuer = ? AND serial = ?`, row["issuer"], row["serial"]).Scan(&stored))
	if err != nil || isListed && !ledger.Reason(number(row["reason"])).Graver(stored) {
		return false, err
	}

	a.KeepTime() // revocation lists are dated by it
	row["revision"], row["revoke_time"] = int64(a.Index), min(number(row["revoke_time"]), a.Now.UnixMilli())
	a.Record(ledger.SerialRevoked.On(text(row["issuer"])).With("issuer", text(row["issuer"])).With("serial", hex.EncodeToString(blob(row["serial"]))).
		With("crlReason", ledger.Reason(number(row["reason"])).String()).With("revokeTime", state.Time(number(row["revoke_time"])).Format(time.RFC3339)))
	return statements("issuer serial serial_low revoke_time reason not_after revision",
		`INSERT INTO revocations (issuer, serial, serial_low, revoke_time, reason, not_after, revision) VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)
			ON CONFLICT DO UPDATE SET reason = ?5, revision = ?7`,
		`UPDATE certificates SET state = 'revoked', revoke_time = ?4, reason = ?5, revision = ?7 WHERE serial = ?2 AND issuer = ?1`)(a, row)
}

func isLive(role state.Row) bool { return role["state"] == "pending" || role["state"] == "active" }

func endRole(a *state.Apply, row state.Row) (bool, error) {
	wasLive, err := statements("cluster role revoked_by", `UPDATE database_roles SET revoked_by = max(revoked_by, ?3)
		WHERE cluster = ?1 AND role = ?2 AND state IN ('pending', 'active')`)(a, row)
	if err != nil || !wasLive {
		return false, err
	}
	return true, database.End(a, text(row["cluster"]), text(row["role"]), text(row["end_reason"]))
}
