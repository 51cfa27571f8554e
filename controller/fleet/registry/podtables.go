package registry

// podTables are those of package pods. They belong to this module, because Forget deletes their rows together with a node or cluster.
// pod_joins holds the newest join of each node that is a pod.
const podTables = `
CREATE TABLE pod_rules (
	name TEXT PRIMARY KEY,
	cluster TEXT NOT NULL,
	issuer TEXT NOT NULL,
	keys TEXT NOT NULL,
	namespace TEXT NOT NULL,
	service_account TEXT NOT NULL,
	domain TEXT NOT NULL,
	networks TEXT NOT NULL,
	updated_ms INTEGER NOT NULL,
	revision INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
CREATE INDEX pod_rules_by_cluster ON pod_rules (cluster);
CREATE TABLE pod_joins (
	node TEXT PRIMARY KEY,
	incarnation INTEGER NOT NULL,
	rule TEXT NOT NULL,
	pod_uid TEXT NOT NULL,
	issued_ms INTEGER NOT NULL,
	key_sha256 BLOB NOT NULL
) STRICT, WITHOUT ROWID;`

// pod_names holds those of a node's names that came from its pod and rule, and not from a user.
const podOptionTables = `
CREATE TABLE pod_rule_options (rule TEXT PRIMARY KEY, cluster TEXT NOT NULL, options TEXT NOT NULL) STRICT, WITHOUT ROWID;
CREATE TABLE pod_names (node TEXT PRIMARY KEY, names TEXT NOT NULL) STRICT, WITHOUT ROWID;`
