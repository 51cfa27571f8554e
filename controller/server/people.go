package server

import (
	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/access/approval"
	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/controller/access/person"
	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/apps/holder"
	"github.com/cassandra-security-manager/csm/controller/apps/offboard"
	"github.com/cassandra-security-manager/csm/controller/fleet/agents/joining"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/ops/report"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
)

// holdings are all places that store the subject of a user for more than the record.
var holdings = person.Holdings{access.Holding, approval.Holding, bundle.Holding(database.End), report.Holding, holder.Holding,
	database.Holding, database.GroupHolding, offboard.Holding,
	{Rename: person.RenameBy(
		`UPDATE access_requests SET requester = ?2 WHERE requester = ?1`,
		`UPDATE scans SET owner = ?2 WHERE owner = ?1`,
		`UPDATE database_roles SET spec = json_set(spec, '$.owner', ?2) WHERE spec ->> 'owner' = ?1`,
		`UPDATE databases SET groups = replace(groups, '"owner":' || json_quote(?1), '"owner":' || json_quote(?2))`,
		`UPDATE access_review_items SET login = json_set(login, '$.owner', ?2) WHERE login ->> 'owner' = ?1`,
		`UPDATE access_review_items SET login = json_set(login, '$.holder', ?2) WHERE login ->> 'holder' = ?1`)},
}

var loginHooks = login.Hooks{Forget: access.ForgetSubject, KeepAdministrator: access.KeepAdministrator, Holdings: holdings,
	Made: credentialKinds, RevokeCertificate: access.RevokeCertificate}

// credentialKinds are the resources that have a credential of their own.
var credentialKinds = person.Kinds{
	{Collection: "trustRules", Live: `SELECT name, 'trust rule ' || name, created_by, '' FROM trust_rules
		LEFT JOIN role_bindings ON subject = 'trustrule:' || tenant || substr(name, length('tenants//trustRules/' || tenant))`},
	{Collection: "apiKeys", Live: `SELECT 'system/apiKeys/' || id, 'API key ' || id || ' of ' || user, '', user
		FROM login_api_keys WHERE expire_time > ?1`, End: login.Hooks{Forget: access.ForgetSubject}.EndAPIKey},
	{Collection: "loginLinks", Live: `SELECT '` + login.LinkPrefix + `' || user, 'login link of ' || user, '', user
		FROM login_links WHERE expire_time > ?1`, End: login.EndLink},
	{Collection: "bundles", Live: `SELECT name, 'bundle ' || name, owner, '' FROM bundles WHERE until_ms = 0
		AND name IN (SELECT bundle FROM bundle_versions WHERE state IN ('creating', 'waiting', 'active'))`},
	{Collection: "acmeKeys", Live: `SELECT directory || '/acmeKeys/' || id, 'ACME key ' || id || ' of ' || directory, actor, ''
		FROM acme_keys WHERE expire_ms > ?1
		UNION ALL SELECT directory || '/acmeKeys/' || binding_key, 'ACME account ' || id || ' of ' || directory, '', ''
		FROM acme_accounts WHERE binding_key <> '' AND NOT deactivated`},
	{Collection: "controllerJoinTokens", Live: `SELECT 'system/controllerJoinTokens/' || id, 'controller join token ' || id, created_by, ''
		FROM controller_join_tokens WHERE expires_ms > ?1 AND used < uses`, End: members.RevokeToken},
	{Collection: "joinTokens", Live: `SELECT name, 'join token ' || name, creator, '' FROM node_tokens
		WHERE expires_ms > ?1 AND used < uses AND NOT revoked`, End: joining.RevokeToken},
	{Collection: "podRules", Live: `SELECT name, 'pod rule ' || name, '', '' FROM pod_rules`},
	{Collection: "channels", Live: `SELECT name, 'channel ' || name, '', '' FROM channels`},
	{Collection: "users", Live: `SELECT 'system/users/' || id, 'local user ' || username, '', id FROM login_users
		WHERE source = 'local' AND disabled_by = ''`},
}
