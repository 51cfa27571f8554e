package ended

import (
	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const (
	grantAgain  = "grant again what is still needed"
	createAgain = "create again those that are still needed"
	addAdmin    = "`csm-controller admin add NAME --out FILE` makes a new certificate"
)

// ofPeople are the kinds about people and programs that use the API.
var ofPeople = []kind{
	{name: "user-deleted", what: "deleted users", table: "login_users", key: "id",
		// A directory's user could log in again as a new one, without the second factor or the block of the deleted row.
		find: func(before, after state.Row) state.Row {
			return when(after == nil && before["source"] == "local", before, "")
		},
		repeat: statements("id", `DELETE FROM login_factors WHERE user = ?1`, `DELETE FROM login_moved_factors WHERE user = ?1`,
			`DELETE FROM login_users WHERE id = ?1`)},
	{name: "user-disabled", what: "disabled users", table: "login_users", key: "id",
		find: func(before, after state.Row) state.Row {
			return when(changed(before, after, "disabled_by") && after["disabled_by"] != "", after, "disabled_by source external_id uid username")
		},
		lifts: func(before, after state.Row) bool { return changed(before, after, "disabled_by") },
		// A directory's user may have been renamed, or may have first logged in after the backup.
		repeat: statements("id disabled_by source external_id uid username",
			`UPDATE login_users SET disabled_by = ?2 WHERE (id = ?1 OR source = ?3 AND external_id = ?4 AND ?4 <> '')
				AND (disabled_by = '' OR ?2 = 'administrator' AND disabled_by <> ?2)`,
			`INSERT OR IGNORE INTO login_users (id, disabled_by, source, external_id, uid, username, display_name, email, epoch, active_time,
				create_time, update_time, revision) SELECT ?1, ?2, ?3, ?4, ?5, ?6, '', '', applied, clock, clock, clock, applied FROM meta
				WHERE ?3 <> 'local' AND NOT EXISTS (SELECT 1 FROM login_users WHERE source = ?3 AND external_id = ?4 AND ?4 <> '')`)},
	{name: "password", what: "replaced passwords", table: "login_users", key: "id",
		next: "these users have no password now: run `csm user password USER`",
		find: func(before, after state.Row) state.Row { // sealing a hash leaves the epoch alone
			return when(changed(before, after, "password_hashes") && changed(before, after, "epoch"), after, "")
		},
		repeat: statements("id", `UPDATE login_users SET password_hashes = '' WHERE id = ?1 AND password_hashes <> ''`)},
	{name: "factor-removed", what: "removed second factors and used recovery codes", table: "login_factors", key: "user id",
		next:   "a user without any other second factor is disabled: run `csm user enable USER`",
		find:   func(before, after state.Row) state.Row { return when(after == nil, before, "") },
		repeat: removeFactor},
	{name: "factor-added", what: "users whose only second factor is newer than the backup", table: "login_factors", key: "user",
		next: "they are disabled, because the first factor alone would do: run `csm user enable USER`",
		find: func(before, after state.Row) state.Row {
			return when(before == nil && after["kind"] != "recovery", after, "")
		},
		repeat: disableWithoutFactor},
	// A refresh counts, because it ends the previous refresh token.
	grant{name: "session", what: "ended or refreshed sessions", table: "login_sessions", key: "id", harmless: "mfa revision"}.kind(),
	grant{name: "login-link", what: "used or replaced login links", table: "login_links", key: "user"}.kind(),
	grant{name: "token-key", what: "ended keys of sessions", table: "login_token_keys", key: "id", harmless: "retire_time revision"}.kind(),
	grant{name: "directory-groups", what: "changed groups of directory users", table: "login_groups", key: "user"}.kind(),
	grant{name: "api-key", what: "deleted API keys", table: "login_api_keys", key: "id", harmless: "use_time revision",
		narrows: map[string]meet{"expire_time": least}}.kind(),

	// The row of a holder changes with each renewal. Each end of a certificate also closes it, unless its fingerprint is unknown.
	{name: "admin", what: "revoked or replaced certificates of administrators and viewers", table: "admin_closed_certificates", key: "name",
		next: addAdmin, repeat: revokeHolder,
		find: func(before, after state.Row) state.Row { return when(before == nil, after, "") }},
	{name: "admin-unpinned", what: "revoked or replaced administrators without a fingerprint", table: "admins", key: "name",
		next: addAdmin, repeat: revokeHolder,
		find: func(before, after state.Row) state.Row {
			isEnded := changed(before, after, "state") || changed(before, after, "certificate_sha256")
			return when(isEnded && len(blob(before["certificate_sha256"])) == 0, after, "")
		}},

	grant{name: "role-binding", what: "removed role bindings", table: "role_bindings", key: "subject role scope", next: grantAgain,
		harmless: "created_by", narrows: map[string]meet{"expire_time": earliest}}.kind(),
	grant{name: "role", what: "deleted or narrowed roles", table: "custom_roles", key: "name", next: grantAgain,
		harmless: "description update_time revision", narrows: map[string]meet{"permissions": common, "owner_permissions": common}}.kind(),
	grant{name: "group-member", what: "removed members of groups", table: "group_members", key: "group_id member", next: grantAgain}.kind(),
	grant{name: "trust-rule", what: "deleted or changed trust rules", table: "trust_rules", key: "name", next: createAgain,
		harmless: "update_ms revision"}.kind(),
	{name: "approval", what: "used, denied or cancelled approvals", table: "approvals", key: "name",
		find: func(before, after state.Row) state.Row {
			return when(changed(before, after, "state") && after["state"] != "approved", after, "")
		},
		repeat: statements("name", `UPDATE approvals SET state = 'expired' WHERE name = ?1 AND state IN ('pending', 'approved')`)},
	grant{name: "grace", what: "ended grace periods for expired certificates", table: "renewal_grace", key: "id",
		harmless: "actor reason since_ms", narrows: map[string]meet{"until_ms": least}}.kind(),
	{name: "tenant", what: "suspended or deleted tenants", table: "tenants", key: "id",
		next: "they are suspended: delete again those that were deleted",
		find: func(before, after state.Row) state.Row {
			return when(changed(before, after, "state") && after["state"] != "active", after, "actor reason since_ms")
		},
		lifts: func(before, after state.Row) bool { return changed(before, after, "state") },
		repeat: statements("id actor reason since_ms",
			`UPDATE tenants SET state = 'suspended', actor = ?2, reason = ?3, since_ms = ?4 WHERE id = ?1 AND state = 'active'`)},
	// A changed channel stays, because its loss would silence alerts.
	{name: "channel", what: "deleted notification channels", table: "channels", key: "name", next: createAgain,
		find:   func(before, after state.Row) state.Row { return when(after == nil, before, "") },
		repeat: statements("name", `DELETE FROM channels WHERE name = ?1`)},
}

var disableWithoutFactor = statements("user", `UPDATE login_users SET disabled_by = 'administrator'
	WHERE id = ?1 AND disabled_by <> 'administrator' AND NOT EXISTS (SELECT 1 FROM login_factors WHERE user = ?1 AND kind <> 'recovery')`)

// removeFactor disables a user whose last second factor goes, because the first factor alone would then do.
func removeFactor(a *state.Apply, row state.Row) (bool, error) {
	existed, err := statements("user id", `DELETE FROM login_factors WHERE user = ?1 AND id = ?2`)(a, row)
	if err != nil || !existed {
		return false, err
	}

	_, err = disableWithoutFactor(a, row)
	return true, err
}

// revokeHolder needs no fingerprint: a state from before the end of a holder's certificate has that one, or an earlier one.
func revokeHolder(a *state.Apply, row state.Row) (bool, error) {
	var isActive bool
	if err := a.QueryRow(`SELECT EXISTS (SELECT 1 FROM admins WHERE name = ? AND state = ?)`, row["name"], access.Active).Scan(&isActive); err != nil {
		return false, err
	}
	if !isActive {
		return false, nil
	}
	return true, access.RevokeCertificate(a, resource.Last(text(row["name"])))
}
