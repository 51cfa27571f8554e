package expiry

import (
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// Parts of queries. With min(), SQLite takes the other columns from the smallest row: https://sqlite.org/lang_select.html#bareagg
const (
	identityPrefix = `'spiffe://' || (SELECT trust_domain FROM authorities WHERE name = 'system/authorities/system')`
	managedNodes   = `nodes n JOIN agents a ON a.uid = n.uid AND a.incarnation = n.incarnation AND a.state <> 'revoked'
		AND n.cluster NOT IN (SELECT cluster FROM cluster_lives WHERE released_ms > 0)`
	keyRenews = `(keys_renew AND expire_time > now AND k.id IN (SELECT id FROM login_renewing_keys))`
)

// lastID is resource.Last in SQL.
func lastID(name string) string {
	return `substr(` + name + `, length(rtrim(` + name + `, replace(` + name + `, '/', ''))) + 1)`
}

// makers selects the users who created a credential.
func makers(name string) string {
	return `coalesce((SELECT group_concat(maker, char(10)) FROM credential_makers m WHERE m.name = ` + name + `), '')`
}

func selectKeys(start, where string) string {
	return `SELECT 'system/apiKeys/' || k.id, format('API key "%s" of %s', label, username), ` + start + `, expire_time, use_time,
		'user:' || username || char(10) || ` + makers(`'system/apiKeys/' || k.id`) + `
		FROM at, login_api_keys k JOIN login_users u ON u.id = user WHERE disabled_by = '' AND ` + where
}

// Kinds lists everything that expires.
var Kinds = slices.Concat(certificateKinds, connectionKinds, credentialKinds, exceptionKinds)

// KindNamed returns a kind, and whether it exists.
func KindNamed(name string) (Kind, bool) {
	if i := slices.IndexFunc(Kinds, func(k Kind) bool { return k.Name == name }); i >= 0 {
		return Kinds[i], true
	}
	return Kind{}, false
}

var certificateKinds = []Kind{
	{Name: "ca", Permission: "authority:get", Columns: "issuers.not_after", read: (*Catalog).issuers},
	{Name: "cross-certificate", Permission: "authority:get", Alert: health.Warning, read: (*Catalog).crossCertificates},
	{Name: "api-port", Permission: "controller:list", read: (*Catalog).apiPort},
	{Name: "controller", Permission: "controller:list", RenewedBy: ByCSM,
		Query: `SELECT 'system/controllers/' || m.name, 'identity of controller ' || m.name, not_before, not_after, 0, '' FROM members m
		JOIN certificates ON seq = (SELECT max(seq) FROM certificates
			WHERE identity <> '' AND identity = ` + identityPrefix + ` || '/controller/' || m.name)`},
	{Name: "agent", Permission: "node:list", RenewedBy: ByCSM,
		Query: `SELECT n.name, format('identity of agent %s, the first of %d in %s', ` + lastID("n.name") + `, count(*), ` +
			lastID("n.cluster") + `), not_before, min(not_after), iif(connected, now, transition_ms), '' FROM at, ` + managedNodes + `
		JOIN certificates ON seq = (SELECT max(seq) FROM certificates
			WHERE identity <> '' AND identity = ` + identityPrefix + ` || '/agent/' || a.uid || '/' || a.incarnation) GROUP BY n.cluster`},
	{Name: "node", Permission: "node:list", Columns: "stores.not_after_ms", RenewedBy: ByCSM, Query: selectStores(storeRenews),
		read: (*Catalog).stores},
	{Name: "unmanaged-node", Permission: "node:list", RenewedBy: ByPerson, Query: selectStores("NOT " + storeRenews),
		Remedy: "`csm why {name}` says why CSM does not renew it", read: (*Catalog).stores},
	{Name: "node-port", Permission: "node:list", Alert: health.Warning, read: (*Catalog).nodePorts},
	{Name: "gateway", Permission: "gateway:list", read: (*Catalog).gateways},
	{Name: "application", Permission: "certificate:list", Columns: "certificates.not_after", read: (*Catalog).applications},
	{Name: holderKind, Permission: "holder:list", Columns: "holders.not_after_ms", read: (*Catalog).applicationHolders},
	{Name: "file", Permission: "inventory:list", Columns: "found_certificates.not_after", RenewedBy: ByPerson,
		Remedy: "`csm inventory list --status unmanaged -T {tenant}` lists them all",
		Query: `SELECT 'tenants/' || tenant || '/inventory/' || lower(hex(sha256)),
		format('%s, the first of %d certificates of other CAs in files', subject, count(DISTINCT sha256)), 0, min(not_after), 0, ''
		FROM at, found_certificates f WHERE NOT EXISTS (SELECT 1 FROM certificates c WHERE c.sha256 = f.sha256)
		AND (f.node LIKE f.cluster || '/imports/%' OR f.node IN (SELECT n.name FROM ` + managedNodes + `))
		GROUP BY tenant, not_after > now`}, // a root that expired long ago must not hide the next expiry
	{Name: port, Permission: "inventory:list", Columns: "served_certificates.not_after", RenewedBy: ByPerson,
		Remedy: "`csm inventory list --source network -T {tenant}` lists them all",
		Query: `SELECT scan, format('certificate at %s, the first of %d ports of scan %s', address, count(DISTINCT address), ` +
			lastID("scan") + `), 0, min(not_after), 0, owner FROM served_certificates s JOIN scans ON name = scan
		WHERE NOT EXISTS (SELECT 1 FROM certificates c WHERE c.sha256 = s.sha256 AND c.node <> '') GROUP BY scan`},
}

// storeRenews takes the names of the stalled stores as a JSON array.
var storeRenews = fmt.Sprintf(`(s.renew_at_ms > 0 AND a.mode = %d AND a.hold = '' AND a.state = 'active'
	AND s.name NOT IN (SELECT value FROM json_each(?)))`, agentv1.Mode_MODE_MANAGE)

func selectStores(where string) string {
	return `SELECT n.name, format('certificate of node %s, the first of %d in %s', ` + lastID("n.name") + `, count(*), ` +
		lastID("n.cluster") + `), 0, min(not_after_ms), 0, '' FROM ` + managedNodes + ` JOIN stores s ON s.node = n.name
		WHERE not_after_ms > 0 AND ` + where + ` GROUP BY n.cluster`
}

var credentialKinds = []Kind{
	{Name: clientCertificate, Permission: "user:list", Alert: health.Warning, read: (*Catalog).holders},
	{Name: "user", Permission: "user:list", RenewedBy: ByUse, Alert: health.Info, Remedy: "log in as this user, or use one of its API keys",
		Query: `SELECT 'system/users/' || id, 'account of ' || username, active_time, active_time + unused_ms,
		iif(active_time > create_time, active_time, 0), 'user:' || username
		FROM at, login_users WHERE source = 'local' AND disabled_by = '' AND unused_ms > 0`},
	{Name: "api-key", Permission: "apiKey:list", Columns: "login_api_keys.expire_time", RenewedBy: ByPerson, Alert: health.Warning,
		Remedy: "give its program a new key from `csm user apikey create`, then run `csm user apikey delete {id}`",
		Query:  selectKeys("k.create_time", "NOT "+keyRenews)},
	{Name: "gateway-key", Permission: "apiKey:list", RenewedBy: ByUse, Alert: health.Warning,
		Remedy: "start its gateway, or run `csm user apikey delete {id}`", Query: selectKeys("max(k.create_time, use_time)", keyRenews)},
	{Name: "trust-rule", Permission: "trustRule:list", RenewedBy: ByPerson, Alert: health.Warning,
		Remedy: "log in as a person and run `csm access trust-rule update {id} -T {tenant}`",
		Query: `SELECT name, 'trust rule ' || ` + lastID("name") + `, update_ms, unixepoch(spec ->> 'expires') * 1000, 0, ` +
			makers("r.name") + ` FROM trust_rules r WHERE spec ->> 'expires' IS NOT NULL`},
	{Name: bundle, Permission: "bundle:list", Columns: "bundle_versions.not_after_ms", RenewedBy: ByPerson,
		Remedy: "run `csm bundle renew {id} -T {tenant}`, and give the application the new file",
		Query: `SELECT name, 'bundle ' || ` + lastID("name") + `, v.created_ms, max(not_after_ms), 0, owner
		FROM bundles JOIN bundle_versions v ON bundle = name WHERE until_ms = 0 AND state = 'active' GROUP BY name`,
		read: (*Catalog).bundles},
	{Name: "database-access", Permission: "databaseRole:list", Columns: "database_roles.expire_ms bundles.until_ms", RenewedBy: ByNone,
		Query: `SELECT r.name, 'temporary database role ' || role, create_ms, expire_ms, 0, coalesce(owner, '')
		FROM database_roles r LEFT JOIN bundles b ON b.name = holder
		WHERE expire_ms > 0 AND state IN ('pending', 'active') AND b.until_ms IS NOT 0`},
	{Name: "join-token", Permission: "joinToken:list", Columns: "node_tokens.expires_ms", RenewedBy: ByNone,
		Query: `SELECT name, 'join token ' || ` + lastID("name") + `, created_ms, expires_ms, 0, creator
		FROM at, node_tokens WHERE expires_ms > now AND used < uses AND NOT revoked`},
	{Name: "controller-token", Permission: "controllerJoinToken:list", Columns: "controller_join_tokens.expires_ms", RenewedBy: ByNone,
		Query: `SELECT 'system/controllerJoinTokens/' || id, 'controller join token ' || id, created_ms, expires_ms, 0, created_by
		FROM at, controller_join_tokens WHERE expires_ms > now AND used < uses`},
	{Name: "acme-key", Permission: "acmeKey:list", Columns: "acme_keys.expire_ms", RenewedBy: ByNone,
		Query: `SELECT directory || '/acmeKeys/' || id, 'ACME key ' || id, create_ms, expire_ms, 0, actor
		FROM at, acme_keys WHERE expire_ms > now`},
	{Name: "role-binding", Permission: "roleBinding:list", Columns: "role_bindings.expire_time",
		Alert: health.Info, read: (*Catalog).bindings},
}

var exceptionKinds = []Kind{
	{Name: "exception", Permission: "finding:list", Columns: "compliance_findings.accepted_until_ms", RenewedBy: ByPerson,
		Alert: health.Warning, Remedy: "fix the finding, or run `csm compliance finding accept {id} -T {tenant} --ttl DURATION --reason TEXT`",
		command: "csm compliance finding accept {id} -T {tenant} --ttl DURATION --reason TEXT", action: health.OpenFindings,
		// The time of acceptance is not stored. Four weeks give one week's notice.
		Query: `SELECT name, 'exception to the rule ' || rule, max(create_ms, accepted_until_ms - 28 * 86400000), accepted_until_ms, 0,
		owner || char(10) || accepted_by FROM at, compliance_findings WHERE accepted_until_ms > now`},
	{Name: "attestation", Permission: "assessment:get", Columns: "compliance_attestations.until_ms", RenewedBy: ByPerson,
		Alert: health.Warning, Remedy: "check the control again, and repeat `csm compliance attest` in the tenant {tenant}",
		command: "csm compliance attest ...", action: health.OpenFindings,
		Query: `SELECT format('tenants/%s/attestations/%s-%s', tenant, profile, lower(hex(control))),
		format('attestation of %s %s', profile, control), attest_ms, until_ms, 0, actor
		FROM at, compliance_attestations WHERE until_ms > now`},
	{Name: "anchor", Permission: "anchor:list", Columns: "external_anchors.expires_ms", RenewedBy: ByNone,
		Query: `SELECT name, 'joining ' || ` + lastID("cluster") + ` || ' with a certificate of another CA',
		created_ms, expires_ms, 0, creator FROM at, external_anchors WHERE expires_ms > now`},
	{Name: "freeze", Permission: "cluster:get", Columns: "freezes.until_ms restriction_levels.until_ms", RenewedBy: ByNone,
		Query: `SELECT scope, 'freeze of ' || ` + lastID("scope") + `, since_ms, until_ms, 0, actor
		FROM at, freezes WHERE active AND until_ms > now`},
	{Name: "silence", Permission: "silence:list", Columns: "silences.expire_ms", RenewedBy: ByNone,
		Query: `SELECT name, 'silence of ' || resource, create_ms, expire_ms, 0, creator FROM at, silences WHERE expire_ms > now`},
	{Name: "grace", Permission: "system:get", Columns: "renewal_grace.until_ms", RenewedBy: ByNone,
		Query: `SELECT 'system/grace', 'grace for expired agents', since_ms, until_ms, 0, actor
		FROM at, renewal_grace WHERE until_ms > now`},
	{Name: "approval", Permission: "approval:list", Columns: "approvals.expire_ms", RenewedBy: ByNone,
		Query: `SELECT name, 'request for approval: ' || action, create_ms, expire_ms, 0, requester
		FROM at, approvals WHERE state IN ('pending', 'approved') AND expire_ms > now`},
}
