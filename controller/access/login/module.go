package login

import (
	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/access/person"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// The collections of this package, as prefixes of resource names.
const (
	UserPrefix     = "system/users/"
	SessionPrefix  = "system/sessions/"
	APIKeyPrefix   = "system/apiKeys/"
	TokenKeyPrefix = "system/signingKeys/"
)

// credentialsChanged is signalled by every command that ends a credential or changes what it stands for. Logins and
// refreshes do not signal it, so they leave the caches of other callers alone.
const credentialsChanged = "system/credentials"

// Times are unix milliseconds, and 0 means never.
const schema = `
CREATE TABLE login_users (
	id TEXT NOT NULL PRIMARY KEY,
	uid TEXT NOT NULL,
	source TEXT NOT NULL,
	external_id TEXT NOT NULL DEFAULT '',
	username TEXT NOT NULL,
	display_name TEXT NOT NULL,
	email TEXT NOT NULL,
	-- The current hash first, then earlier ones, separated by spaces.
	password_hashes TEXT NOT NULL DEFAULT '',
	temporary INTEGER NOT NULL DEFAULT 0,
	disabled_by TEXT NOT NULL DEFAULT '',
	-- The index at which all sessions last ended. A login that began before it cannot finish.
	epoch INTEGER NOT NULL,
	failures INTEGER NOT NULL DEFAULT 0,
	locked_until INTEGER NOT NULL DEFAULT 0,
	login_time INTEGER NOT NULL DEFAULT 0,
	active_time INTEGER NOT NULL,
	create_time INTEGER NOT NULL,
	update_time INTEGER NOT NULL,
	revision INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
CREATE TABLE login_groups (
	user TEXT NOT NULL PRIMARY KEY,
	packed BLOB NOT NULL
) STRICT, WITHOUT ROWID;
CREATE TABLE login_factors (
	user TEXT NOT NULL,
	id TEXT NOT NULL,
	kind TEXT NOT NULL,
	label TEXT NOT NULL,
	data BLOB NOT NULL,
	step INTEGER NOT NULL,
	sign_count INTEGER NOT NULL DEFAULT 0,
	create_time INTEGER NOT NULL,
	use_time INTEGER NOT NULL DEFAULT 0,
	PRIMARY KEY (user, id)
) STRICT, WITHOUT ROWID;
CREATE TABLE login_links (
	user TEXT NOT NULL PRIMARY KEY,
	sha256 BLOB NOT NULL UNIQUE,
	expire_time INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
CREATE TABLE login_sessions (
	id TEXT NOT NULL PRIMARY KEY,
	user TEXT NOT NULL,
	method TEXT NOT NULL,
	mfa INTEGER NOT NULL,
	browser INTEGER NOT NULL,
	generation INTEGER NOT NULL,
	retry_sha256 BLOB NOT NULL,
	sealed_state BLOB NOT NULL,
	address TEXT NOT NULL,
	user_agent TEXT NOT NULL,
	create_time INTEGER NOT NULL,
	refresh_time INTEGER NOT NULL,
	-- A refresh moves idle_time, but never beyond expire_time.
	idle_time INTEGER NOT NULL,
	expire_time INTEGER NOT NULL,
	revision INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
CREATE INDEX login_sessions_user ON login_sessions (user, revision);
CREATE INDEX login_sessions_idle ON login_sessions (idle_time);
CREATE TABLE login_api_keys (
	id TEXT NOT NULL PRIMARY KEY,
	user TEXT NOT NULL,
	label TEXT NOT NULL,
	sha256 BLOB NOT NULL,
	permissions TEXT NOT NULL,
	scope TEXT NOT NULL,
	create_time INTEGER NOT NULL,
	expire_time INTEGER NOT NULL,
	use_time INTEGER NOT NULL DEFAULT 0,
	revision INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
CREATE INDEX login_api_keys_user ON login_api_keys (user);
CREATE TABLE login_token_keys (
	id TEXT NOT NULL PRIMARY KEY,
	public_key BLOB NOT NULL,
	sealed_key BLOB NOT NULL,
	create_time INTEGER NOT NULL,
	-- 0 for the one key that signs.
	retire_time INTEGER NOT NULL DEFAULT 0,
	revision INTEGER NOT NULL
) STRICT, WITHOUT ROWID;`

const permanentIDs = `
CREATE INDEX login_users_uid ON login_users (uid);
CREATE INDEX login_users_external ON login_users (source, external_id);
-- A TOTP key is sealed for the ID that its user had at the enrolment.
CREATE TABLE login_moved_factors (
	user TEXT NOT NULL,
	id TEXT NOT NULL,
	sealed_for TEXT NOT NULL,
	PRIMARY KEY (user, id)
) STRICT, WITHOUT ROWID;`

// Hooks let other packages take part in changes of users. They run in Apply, and each may be nil.
type Hooks struct {
	// Forget removes what is stored for the subject of a deleted user or API key.
	Forget func(a *state.Apply, subject string) error
	// KeepAdministrator makes a change, and refuses it if no administrator is left.
	KeepAdministrator func(a *state.Apply, change func() error) error
	// Holdings follow a user who is renamed, disabled or deleted.
	Holdings person.Holdings
	// Made are the kinds of credentials that a person can hand on.
	Made person.Kinds
	// RevokeCertificate ends the client certificate of a name.
	RevokeCertificate func(a *state.Apply, name string) error
}

// Module returns this package's tables and commands for the state machine.
func Module(hooks Hooks) state.Module {
	return state.Module{
		Name: "login",
		Redate: []string{
			state.Redate("login_sessions", "create_time", "expire_time"),
			state.Redate("login_sessions", "refresh_time", "idle_time"),
			state.Redate("login_api_keys", "create_time", "expire_time"),
			state.Redate("login_users", "active_time"),
			state.Shorten("login_users", "locked_until", maxLockout),
			state.Shorten("login_links", "expire_time", DefaultLinkLifetime),
			`UPDATE login_token_keys SET retire_time = retire_time - newest + ?1 FROM (SELECT max(create_time) AS newest FROM login_token_keys)
				WHERE newest > ?1 AND retire_time > newest`,
			state.Redate("login_token_keys", "create_time"),
		},
		Migrations:  []state.Migration{{Number: 920, SQL: schema}, {Number: 9511, SQL: permanentIDs}, {Number: 9601, SQL: renewingKeys}},
		Alterations: []state.Alteration{{Number: 1360}, {Number: 9452}, {Number: 9602}},
		Commands: func(r *state.Registry) {
			state.Handle(r, applyCreateUser)
			state.Handle(r, applyUpdateUser)
			state.Handle(r, hooks.syncUser)
			state.Handle(r, hooks.disableLeaver)
			state.Handle(r, hooks.changeUser)
			state.HandleSince(r, state.Release13, hooks.endPerson)
			state.Handle(r, applySetPassword)
			state.Handle(r, applySealHashes)
			state.Handle(r, applyFailure)
			state.Handle(r, applyAddFactor)
			state.Handle(r, applyRemoveFactor)
			state.Handle(r, applyCreateLink)
			state.Handle(r, applyStartSession)
			state.Handle(r, applyRefresh)
			state.Handle(r, applyEndSession)
			state.Handle(r, applyCreateAPIKey)
			state.Handle(r, hooks.deleteAPIKey)
			state.Handle(r, applyAPIKeyUse)
			state.Handle(r, applyAddTokenKey)
			state.Handle(r, hooks.prune)
			r.Audit(&clusterv1.UpdateUser{}, userUpdated)
			r.Audit(&clusterv1.EndPerson{}, userDisabled)
			// The Service reports refused logins itself, so that a flood of them is summarised.
			r.Routine(&clusterv1.StartSession{}, &clusterv1.RecordLoginFailure{}, &clusterv1.RefreshSession{},
				&clusterv1.RecordAPIKeyUse{}, &clusterv1.PruneLogins{}, &clusterv1.DisableLeaver{})
			for command, event := range map[proto.Message]events.Type{&clusterv1.SetUserPassword{}: passwordChanged,
				&clusterv1.AddUserFactor{}: factorAdded, &clusterv1.RemoveUserFactor{}: factorRemoved,
				&clusterv1.CreateLoginLink{}: linkCreated, &clusterv1.AddTokenKey{}: keyRotated,
				&clusterv1.SealPasswordHashes{}: hashesSealed} {
				r.Audit(command, event)
			}
		},
		TenantData: []state.TenantData{{Tables: "login_users login_groups login_factors login_links login_sessions login_api_keys",
			Readable: "Users with their groups and sessions, and the scopes of their API keys", Kept: "they belong to the system"}},
		SystemTables: "login_token_keys login_moved_factors login_renewing_keys",
		AccessTables: "login_users login_groups login_factors login_sessions login_api_keys login_token_keys login_renewing_keys",
	}
}

// deleteWhere deletes the rows of a table that match a condition, and reports each to watches as prefix + its ID.
func deleteWhere(a *state.Apply, table, prefix, where string, args ...any) ([]string, error) {
	ids, err := state.Collect(a.Context(), a.Querier(), state.Text, `SELECT id FROM `+table+` WHERE `+where+` ORDER BY id`,
		args...)
	if err != nil {
		return nil, err
	}
	for _, id := range ids {
		if _, err := a.Exec(`DELETE FROM `+table+` WHERE id = ?`, id); err != nil {
			return nil, err
		}
		a.Touch(state.Deleted, prefix+id)
	}
	if len(ids) > 0 {
		a.Touch(state.Signalled, credentialsChanged)
	}
	return ids, nil
}

// blob keeps an empty value from being stored as NULL.
func blob(b []byte) []byte { return append([]byte{}, b...) }
