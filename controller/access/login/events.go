package login

import (
	"context"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// Events lists the audit events of this package.
var Events []events.Type

func declare(name string, severity events.Severity, security bool, doc string) events.Type {
	t := events.Type{Name: name, Severity: severity, Security: security, Doc: doc}
	Events = append(Events, t)
	return t
}

var (
	loginSucceeded   = declare("login.succeed", events.Info, false, "A user logged in.")
	loginFailed      = declare("login.fail", events.Low, true, "A login failed. code says why.")
	repeatedFailures = declare("login.repeat-failure", events.High, true,
		"Logins of one user failed five times in a row, or so many logins from one address failed that it is slowed down.")
	sessionEnded       = declare("session.end", events.Info, false, "A user logged out, or a session was revoked.")
	refreshTokenReused = declare("session.reuse-token", events.High, true,
		"A refresh token was used twice, so it may be stolen. Its session was ended.")

	userCreated = declare("user.create", events.Low, true,
		"A local user was created, or a user of another source logged in for the first time.")
	userUpdated = declare("user.update", events.Low, true, "The display name or the e-mail address of a local user changed.")
	userSynced  = declare("user.sync", events.Low, true,
		"A directory or identity provider reported other groups or names for a user.")
	userRenamed = declare("user.rename", events.Medium, true,
		"A user has a new name at the directory or identity provider, and keeps the account.")
	accountsLinked = declare("user.link-accounts", events.Medium, true, "The accounts that count as one person changed.")
	userDisabled   = declare("user.disable", events.Low, true,
		"A user was disabled by an administrator, for inactivity, or after leaving the directory.")
	userEnabled     = declare("user.enable", events.Medium, true, "A disabled user was enabled.")
	userDeleted     = declare("user.delete", events.Medium, true, "A user was deleted, with all sessions, API keys and roles.")
	userLocked      = declare("user.lock", events.High, true, "A user was locked after too many failed logins.")
	userUnlocked    = declare("user.unlock", events.Low, true, "An administrator unlocked a user.")
	passwordChanged = declare("user.set-password", events.Medium, true, "A user's password was changed.")
	hashesSealed    = declare("user.seal-passwords", events.Info, false, "Password hashes of an earlier release were sealed.")
	linkCreated     = declare("user.create-link", events.Medium, true, "A one-time login link was created.")
	factorAdded     = declare("user.add-factor", events.Low, true,
		"A user enrolled a second factor, or got new recovery codes.")
	factorRemoved = declare("user.remove-factor", events.Medium, true, "One or all second factors of a user were removed.")

	apiKeyCreated = declare("api-key.create", events.Medium, true, "An API key was created.")
	apiKeyDeleted = declare("api-key.delete", events.Low, true, "An API key was deleted.")
	keyRotated    = declare("signing-key.rotate", events.Info, false, "A new key signs access tokens.")
	keysRevoked   = declare("signing-key.revoke", events.High, true,
		"All keys that signed access tokens were replaced, and all sessions ended.")
)

// about returns an event about a user, who may be the zero User. details holds names and values in turn.
func about(t events.Type, u User, details ...string) events.Event {
	e := t.On("")
	if u.ID != "" {
		e = t.On(u.Name()).With("subject", u.Subject())
	}
	for i := 0; i < len(details); i += 2 {
		e = e.With(details[i], details[i+1])
	}
	return e
}

func record(a *state.Apply, t events.Type, u User, details ...string) {
	a.Record(about(t, u, details...))
}

// recordDenied records an attempt that failed although its command succeeds.
func recordDenied(a *state.Apply, t events.Type, u User, address, code string, details ...string) {
	e := about(t, u, details...)
	e.Result, e.Code, e.Source = events.Denied, code, address
	a.Record(e)
}

// report records a failure outside Apply. The Recorder summarises a flood of them.
func (s *Service) report(ctx context.Context, t events.Type, u User, client Client, err error) {
	e := about(t, u).Failed(err)
	e.Source = client.Address
	s.env.Events.Record(ctx, e)
}
