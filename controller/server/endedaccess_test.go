package server

import (
	"context"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/cassandra-security-manager/csm/controller/ops/restore/ended"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

func TestEveryTableIsInTheRecordOfEndedAccessOrSaysWhyNot(t *testing.T) {
	const file = "testdata/unrecorded.txt"
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	unrecorded := map[string]bool{}
	for line := range strings.Lines(string(text)) {
		if !strings.HasPrefix(line, "#") {
			for table := range strings.FieldsSeq(line) {
				unrecorded[table] = true
			}
		}
	}

	log, watched := statetest.New(t, Modules()...), ended.Journal().Tables
	for _, table := range queryTexts(t, log, `SELECT name FROM sqlite_schema WHERE type = 'table' AND name NOT LIKE 'sqlite_%' ORDER BY 1`) {
		if unrecorded[table] == slices.Contains(watched, table) {
			t.Errorf("table %s must be in either package ops/restore/ended or %s", table, file)
		}
		delete(unrecorded, table)
	}
	for table := range unrecorded {
		t.Errorf("%s names the table %s, which does not exist", file, table)
	}
}

// An ending is a row of a backup, a later change, and what must hold after a restore.
type ending struct {
	table string
	row   statetest.Row
	// change is SQL, and want an SQL condition. kind is the only one that the report may name.
	change, want, kind string
}

func deletion(table string, row statetest.Row, kind string) ending {
	return ending{table, row, "DELETE FROM " + table, "NOT EXISTS (SELECT 1 FROM " + table + ")", kind}
}

func update(table string, row statetest.Row, set, want, kind string) ending {
	return ending{table, row, "UPDATE " + table + " SET " + set, "SELECT " + want + " FROM " + table, kind}
}

func insertion(table, values, kind string) ending {
	return ending{"", nil, "INSERT INTO " + table + " VALUES " + values, "SELECT count(*) = 1 FROM " + table, kind}
}

func endings() map[string]ending {
	type row = statetest.Row
	ann := row{"id": "ann", "source": "local", "password_hashes": "old"}
	app := row{"name": "orders", "owners": `["ann","bob"]`, "dns": "[]", "ips": "[]", "uris": "[]", "templates": "[]", "self_renewal": 1}
	agent := row{"uid": "u", "incarnation": 1, "node": "n1", "state": "active"}
	version := row{"bundle": "b", "number": 1, "state": "active", "end_ms": 9, "link_sha256": []byte{1}}
	role := row{"name": "r", "role": "r", "state": "active", "spec": "{}"}
	token := row{"name": "t", "uses": 1, "expires_ms": 9}
	const factor = `INSERT INTO login_factors (user, id, kind, label, data, step, create_time) VALUES ('ann', 'new', 'totp', '', x'', 0, 0)`

	return map[string]ending{
		"a user is deleted":             deletion("login_users", ann, "user-deleted"),
		"a directory's user is deleted": {"login_users", row{"source": "corp", "disabled_by": "administrator"}, "DELETE FROM login_users", "SELECT count(*) FROM login_users", ""},
		"a user is disabled":            update("login_users", ann, "disabled_by = 'administrator'", "disabled_by <> ''", "user-disabled"),
		"a user is disabled for a time": update("login_users", ann, "disabled_by = 'x'; UPDATE login_users SET disabled_by = ''", "disabled_by = ''", ""),
		"a user is enabled":             update("login_users", row{"disabled_by": "x"}, "disabled_by = ''", "disabled_by = 'x'", ""),
		"a renamed user is disabled": update("login_users", row{"id": "a", "source": "corp", "external_id": "7"},
			"id = 'b'; UPDATE login_users SET disabled_by = 'administrator'", "count(*) = 1 AND disabled_by <> ''", "user-disabled"),
		"a later user is disabled": {"", nil, `INSERT INTO login_users (id, uid, source, external_id, username, display_name, email, epoch, active_time,
			create_time, update_time, revision) VALUES ('a', '', 'corp', '7', '', '', '', 0, 0, 0, 0, 0); UPDATE login_users SET disabled_by = 'administrator'`,
			"SELECT count(*) FROM login_users WHERE disabled_by <> ''", "user-disabled"},
		"a password is replaced":  update("login_users", ann, "password_hashes = 'new old', epoch = 5", "password_hashes = ''", "password"),
		"a hash is sealed":        update("login_users", ann, "password_hashes = 'sealed'", "password_hashes = 'old'", ""),
		"a first factor is added": {"login_users", ann, factor, "SELECT disabled_by <> '' FROM login_users", "factor-added"},
		"a factor is removed":     deletion("login_factors", row{"kind": "totp"}, "factor-removed"),
		"a session is refreshed":  update("login_sessions", row{"id": "s"}, "generation = 2", "count(*) = 0", "session"),
		"a link is replaced":      update("login_links", row{"user": "ann"}, "sha256 = x'01'", "count(*) = 0", "login-link"),
		"a token key is revoked":  deletion("login_token_keys", row{"id": "k"}, "token-key"),
		"groups change":           update("login_groups", row{"user": "ann"}, "packed = x'01'", "count(*) = 0", "directory-groups"),
		"an API key is deleted":   deletion("login_api_keys", row{"id": "k"}, "api-key"),
		"an API key is used":      update("login_api_keys", row{"expire_time": 5}, "use_time = 1, expire_time = 9", "expire_time = 5", ""),
		"a key gets a new column": update("login_api_keys", row{"id": "k"}, "scope = 'other'", "count(*) = 0", "api-key"),
		"a certificate is closed": {"admins", row{"name": "system/admins/ann", "state": "active", "certificate_sha256": []byte{1}},
			"INSERT INTO admin_closed_certificates VALUES (x'02', 'system/admins/ann', 0)", "SELECT state = 'revoked' FROM admins", "admin"},
		"an unpinned admin is revoked": update("admins", row{"name": "system/admins/ann", "state": "active"}, "state = 'revoked'", "state = 'revoked'", "admin-unpinned"),
		"a binding gets an expiry":     update("role_bindings", row{"role": "viewer"}, "expire_time = 5", "expire_time = 5", "role-binding"),
		"a binding loses its expiry":   update("role_bindings", row{"expire_time": 5}, "expire_time = 0", "expire_time = 5", ""),
		"a role changes":               update("custom_roles", row{"permissions": `["a","b"]`}, `permissions = '["b","c"]'`, `permissions = '["b"]'`, "role"),
		"a role is written again": {"custom_roles", row{"name": "r"}, "INSERT OR REPLACE INTO custom_roles SELECT * FROM custom_roles",
			"SELECT count(*) FROM custom_roles", ""},
		"a member leaves":          deletion("group_members", row{"member": "ann"}, "group-member"),
		"a trust rule changes":     update("trust_rules", row{"name": "t"}, "spec = x'01'", "count(*) = 0", "trust-rule"),
		"an approval is used":      update("approvals", row{"state": "approved"}, "state = 'used'", "state = 'expired'", "approval"),
		"an approval is given":     update("approvals", row{"state": "pending"}, "state = 'approved'", "state = 'pending'", ""),
		"a grace period ends":      update("renewal_grace", row{"id": 1, "until_ms": 9}, "until_ms = 0", "until_ms = 0", "grace"),
		"a tenant is deleted":      {"tenants", row{"id": "acme"}, "UPDATE tenants SET state = 'deleted' WHERE id = 'acme'", "SELECT state = 'suspended' FROM tenants WHERE id = 'acme'", "tenant"},
		"a channel is deleted":     deletion("channels", row{"name": "c"}, "channel"),
		"a later serial is listed": insertion("revocations", "('ca', x'01', 1, 5, 1, 9, 0)", "revocation"),
		"a reason gets graver":     update("revocations", row{"serial": []byte{1}, "reason": 4}, "reason = 1", "reason = 1", "revocation"),
		"a key is blocked":         insertion("compromised_keys", "(x'01', 5)", "compromised-key"),
		"a tenant blocks a key":    insertion("tenant_compromised_keys", "(x'01', 'acme', 5)", "tenant-compromised-key"),
		"a key is deleted":         update("offered_keys", row{"sealed": []byte{1}}, "sealed = x''", "sealed = x''", "offered-key"),
		"an application changes": update("applications", app, `owners = '["bob","eve"]', dns = '["a"]', templates = '["t"]', self_renewal = 0`,
			`owners = '["bob"]' AND dns = '[]' AND templates = '["t"]' AND NOT self_renewal`, "application"),
		"an application changes its CA": update("applications", row{"authority": "a"}, "authority = 'b'", "count(*) = 0", "application"),
		"an application is deleted":     insertion("deleted_applications", "('orders', 5, '{}')", "application-certificates"),
		"a bundle is revoked":           update("bundle_versions", row{"state": "active"}, "state = 'ending', outcome = 'revoked'", "state = 'ending'", "bundle"),
		"a bundle leaks":                update("bundle_versions", version, "leaked = 1, end_ms = 5", "leaked AND end_ms = 5", "bundle-shortened"),
		"a download link is used":       update("bundle_versions", version, "link_sha256 = x''", "link_sha256 = x''", "bundle-link"),
		"a database role ends":          update("database_roles", role, "state = 'ending'", "state = 'ending'", "database-role"),
		"a database role returns":       update("database_roles", role, "state = 'ended'; UPDATE database_roles SET state = 'pending'", "state = 'active'", ""),
		"a gateway is deleted":          deletion("gateways", row{"name": "g"}, "gateway"),
		"a directory is deleted":        deletion("acme_directories", row{"name": "d"}, "acme-directory"),
		"a binding key is used":         update("acme_keys", row{"uses": 1}, "uses = 0", "uses = 0", "acme-key"),
		"an account gets a new key":     update("acme_accounts", row{"id": "a"}, "jwk = x'01'", "deactivated AND jwk = x''", "acme-account"),
		"a CA is retired":               update("issuers", row{"state": "active"}, "state = 'retired'", "state = 'active'", "issuer-retired"),
		"the share is replaced":         update("keks", row{"recipient": "recovery"}, "renewed_ms = 5", "renewed_ms = 0", "recovery-share"),
		"the share is taken":            update("recovery_shares", row{"public": []byte{1}, "sealed": []byte{2}}, "sealed = NULL", "sealed IS NULL", "waiting-share"),
		"an agent is revoked":           update("agents", agent, "state = 'revoked'", "state = 'revoked'", "agent-revoked"),
		"a later agent is revoked": {"nodes", row{"name": "n1", "uid": "u", "incarnation": 1},
			`INSERT INTO agents VALUES ('u', 2, 'n1', 'active', '', 0, '', NULL, 0, NULL, x'01', 0, '', '', 0, 0, 0, 0); UPDATE agents SET state = 'revoked'`,
			"SELECT state = 'revoked' FROM agents JOIN nodes USING (uid, incarnation) WHERE incarnation = 2", "agent-revoked"},
		"an agent is suspended":     update("agents", agent, "state = 'suspended'", "state = 'suspended'", "agent-suspended"),
		"an agent is resumed again": update("agents", agent, "state = 'suspended'; UPDATE agents SET state = 'active'", "state = 'active'", ""),
		"a copy is refused":         update("agents", agent, "pinned = 1, machine = x'01'", "pinned AND machine = x'01'", "agent-copy"),
		"a suspension has a level": {"nodes", row{"name": "n1"}, "INSERT INTO restriction_levels VALUES ('n1', 'suspension', 2, 0, 0)",
			"SELECT scope = 2 FROM restriction_levels", "suspension-level"},
		"a node is stolen":         insertion("node_ends", "('n1', 1, 'stolen', 5, '')", "node-end"),
		"a token is used":          update("node_tokens", token, "used = 1", "used = 1", "join-token"),
		"a token is revoked":       update("node_tokens", token, "revoked = 1", "revoked", "join-token"),
		"a request has joined":     update("join_requests", row{"state": "approved"}, "state = 'joined'", "count(*) = 0", "join-request"),
		"an anchor is removed":     deletion("external_anchors", row{"name": "a"}, "external-anchor"),
		"a pod rule changes":       update("pod_rules", row{"name": "p"}, "namespace = 'other'", "count(*) = 0", "pod-rule"),
		"a push target is deleted": deletion("push_targets", row{"name": "p"}, "push-target"),
	}
}

// sandbox is a state whose rows a test changes by SQL, as any command might.
type sandbox struct {
	log      *statetest.Log
	rows     statetest.Seeder
	repeater ended.Repeater
}

func newSandbox(t *testing.T) *sandbox {
	s := &sandbox{}
	runSQL := state.Module{Name: "sql", Commands: func(r *state.Registry) {
		state.Handle(r, func(a *state.Apply, c *wrapperspb.StringValue) (*clusterv1.Empty, error) {
			a.Routine()
			_, err := a.Exec(c.Value)
			return &clusterv1.Empty{}, err
		})
	}}
	s.log = statetest.New(t, append(Modules(), s.rows.Module(), s.repeater.Module(), runSQL)...)
	return s
}

func (s *sandbox) run(t *testing.T, statements string) {
	t.Helper()
	for statement := range strings.SplitSeq(statements, ";") {
		s.log.Must(t, wrapperspb.String(statement))
	}
}

// reset gives the tables of an ending the content of its backup.
func (s *sandbox) reset(t *testing.T, e ending) {
	t.Helper()
	for _, table := range append(ended.Journal().Tables, "nodes") {
		if strings.Contains(e.table+" "+e.change, table) {
			s.run(t, "DELETE FROM "+table)
		}
	}
	if e.table != "" {
		s.rows.Insert(t, s.log, e.table, e.row)
	}
}

func TestARestoreRepeatsEachEndAndNothingElse(t *testing.T) {
	s, all, changed := newSandbox(t), endings(), ""
	for _, name := range slices.Sorted(maps.Keys(all)) {
		e := all[name]
		changed += e.change + " "
		t.Run(name, func(t *testing.T) {
			s.reset(t, e)
			backup := s.log.Store.Applied()
			s.run(t, e.change)
			record, err := state.Read(t.Context(), s.log.Store, func(ctx context.Context, q state.Querier) ([]state.JournalEntry, error) {
				entries, _, err := state.ReadJournal(ctx, q, backup, 100)
				return entries, err
			})
			if err != nil {
				t.Fatal(err)
			}

			s.reset(t, e)
			report, err := s.repeater.Repeat(t.Context(), s.log, record, ended.Report{}, "restore")
			if err != nil || len(report.Problems) > 0 {
				t.Fatalf("repeat: %v, %q", err, report.Problems)
			}

			var kinds []string
			for _, g := range report.Groups {
				kinds = append(kinds, g.Kind)
			}
			if got := strings.Join(kinds, " "); got != e.kind {
				t.Errorf("got the kinds %q, want %q", got, e.kind)
			}
			if got := queryTexts(t, s.log, "SELECT iif(("+e.want+"), 'holds', 'fails')"); got[0] != "holds" {
				t.Errorf("after the restore, this is false: %s", e.want)
			}
		})
	}

	for _, table := range ended.Journal().Tables {
		if !strings.Contains(changed, " "+table+" ") {
			t.Errorf("no case changes the table %s", table)
		}
	}
}
