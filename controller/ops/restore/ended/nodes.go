package ended

import "github.com/cassandra-security-manager/csm/controller/platform/state"

// ofNodes are the kinds about agents, and about the ways in which a node joins.
var ofNodes = []kind{
	{name: "agent-revoked", what: "revoked identities of agents", table: "agents", key: "node incarnation",
		next: "let the hosts that are still in use join again: `csm cluster join-command NODE --rejoin`",
		find: func(before, after state.Row) state.Row {
			return when(changed(before, after, "state") && after["state"] == "revoked", after, "uid reason key_sha256")
		},
		// An identity from after the backup gets a row too. Otherwise the node's next join would reuse its number, and revive it.
		repeat: statements("node incarnation uid reason key_sha256",
			`UPDATE agents SET state = 'revoked', reason = ?4, connected = 0 WHERE uid = ?3 AND incarnation <= ?2 AND state <> 'revoked'`,
			`INSERT OR IGNORE INTO agents (uid, incarnation, node, state, reason, mode, hold, machine, counter, facts, key_sha256, connected,
				controller, stream, transition_ms, joined_ms, asked)
				SELECT ?3, ?2, name, 'revoked', ?4, 0, '', NULL, 0, NULL, ?5, 0, '', '', 0, updated_ms, 0 FROM nodes WHERE uid = ?3`,
			`UPDATE nodes SET incarnation = ?2 WHERE uid = ?3 AND incarnation < ?2`,
			`DELETE FROM removals WHERE node IN (SELECT name FROM nodes WHERE uid = ?3 AND incarnation = ?2)`)},
	{name: "agent-suspended", what: "suspended agents", table: "agents", key: "node",
		find: func(before, after state.Row) state.Row {
			return when(changed(before, after, "state") && after["state"] == "suspended", after, "uid reason")
		},
		lifts: func(before, after state.Row) bool {
			return before["state"] == "suspended" && after["state"] == "active"
		},
		repeat: statements("uid reason", `UPDATE agents SET state = 'suspended', reason = ?2, connected = 0 WHERE uid = ?1 AND state = 'active'`)},
	{name: "agent-copy", what: "refused copies of agents", table: "agents", key: "node incarnation",
		find: func(before, after state.Row) state.Row {
			return when(changed(before, after, "pinned") && number(after["pinned"]) == 1, after, "uid machine")
		},
		repeat: statements("uid incarnation machine", `UPDATE agents SET machine = ?3, pinned = 1 WHERE uid = ?1 AND incarnation = ?2 AND pinned = 0`)},
	{name: "suspension-level", what: "levels of suspensions", table: "restriction_levels", key: "name kind",
		find:  func(_, after state.Row) state.Row { return when(after["kind"] == "suspension", after, "scope officer") },
		lifts: func(before, after state.Row) bool { return before["kind"] == "suspension" && after == nil },
		repeat: statements("name kind scope officer", `INSERT INTO restriction_levels SELECT name, ?2, ?3, ?4, 0 FROM nodes WHERE name = ?1
			ON CONFLICT DO UPDATE SET scope = max(scope, ?3), officer = max(officer, ?4)`)},
	blocklist("node-end", "removed, replaced or stolen nodes", "node_ends", "node incarnation cause", "time_ms host_id"),

	grant{name: "join-token", what: "used or revoked join tokens", table: "node_tokens", key: "name", end: "revoked = 1",
		harmless: "revision", narrows: map[string]meet{"used": greatest, "for_running_ring": greatest, "expires_ms": least}}.kind(),
	{name: "join-request", what: "used or denied join requests", table: "join_requests", key: "name",
		find: func(before, after state.Row) state.Row {
			return when(after == nil || changed(before, after, "state"), before, "")
		},
		repeat: statements("name", `DELETE FROM join_requests WHERE name = ?1 AND state IN ('pending', 'approved')`)},
	grant{name: "external-anchor", what: "removed CAs by which nodes join", table: "external_anchors", key: "name", harmless: "revision"}.kind(),
	grant{name: "pod-rule", what: "deleted or changed pod rules", table: "pod_rules", key: "name", next: createAgain,
		harmless: "updated_ms revision"}.kind(),
	grant{name: "push-target", what: "deleted or changed push targets", table: "push_targets", key: "name", next: createAgain,
		harmless: "join_incarnation requested served install_agent stay_until_ms attempt_ms success_ms failures reason message remedy"}.kind(),
}
