package login

import (
	"cmp"
	"errors"
	"strconv"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/access/person"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// passwordHistory is how many passwords cannot be chosen again, the current one included (PCI DSS 8.3.7).
const passwordHistory = 4

// maxLocalUsers does not count the users of directories and identity providers, whose logins must not fail.
const maxLocalUsers = 10_000

func applyCreateUser(a *state.Apply, c *clusterv1.CreateUser) (*clusterv1.Empty, error) {
	if old, err := loadUser(a.Context(), a.Querier(), c.Id); err == nil {
		return nil, userExists(old)
	} else if !fault.Is(err, fault.NotFound) {
		return nil, err
	}
	var count int
	if err := a.QueryRow(`SELECT count(*) FROM login_users WHERE source = ?`, Local).Scan(&count); err != nil {
		return nil, err
	}
	if count >= maxLocalUsers {
		return nil, fault.New(fault.Exhausted, "too-many-users", "there are %d local users, which is the limit", count).
			Do("delete some first, or let people log in through a directory")
	}
	u := User{ID: c.Id, Source: Local, Username: c.Username}
	_, err := a.Exec(`INSERT INTO login_users (id, uid, source, username, display_name, email, password_hashes,
		temporary, epoch, active_time, create_time, update_time, revision)
		VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?10, ?10, ?9)`,
		c.Id, c.Uid, Local, c.Username, c.DisplayName, c.Email, c.PasswordHash, state.Flag(c.Temporary), int64(a.Index),
		a.Now.UnixMilli())
	a.Touch(state.Created, u.Name())
	record(a, userCreated, u)
	return &clusterv1.Empty{}, err
}

func applyUpdateUser(a *state.Apply, c *clusterv1.UpdateUser) (*clusterv1.Empty, error) {
	u, err := loadUser(a.Context(), a.Querier(), c.Id)
	if err != nil {
		return nil, err
	}
	if c.SamePerson != nil {
		if err := linkAccounts(a, u, c.SamePerson.Subjects); err != nil || c.DisplayName == nil && c.Email == nil {
			return &clusterv1.Empty{}, err
		}
	}
	if err := u.checkLocal("a changeable name and e-mail address"); err != nil {
		return nil, err
	}
	displayName, email := *cmp.Or(c.DisplayName, &u.DisplayName), *cmp.Or(c.Email, &u.Email)
	a.Record(about(userUpdated, u).Changed(events.Values{"displayName": u.DisplayName, "email": u.Email},
		events.Values{"displayName": displayName, "email": email}))
	a.Touch(state.Signalled, credentialsChanged) // cached callers hold their user
	return &clusterv1.Empty{}, updateUser(a, u.ID, `display_name = ?, email = ?,`, displayName, email)
}

func linkAccounts(a *state.Apply, u User, others []string) error {
	before, err := person.Links(a.Context(), a.Querier(), u.Subject())
	if err != nil {
		return err
	}
	a.Record(about(accountsLinked, u).Changed(events.Values{"samePerson": strings.Join(before, ", ")},
		events.Values{"samePerson": strings.Join(others, ", ")}))
	return errors.Join(person.SetLinks(a, u.Subject(), others), updateUser(a, u.ID, ""))
}

func userExists(u User) error {
	return fault.New(fault.Conflict, "user-exists", "the user %q exists already", u.Username).
		Do("choose another name; names that differ only in case are the same")
}

// updateUser sets columns of a user, and its revision. assignments is empty or ends with a comma.
func updateUser(a *state.Apply, id, assignments string, args ...any) error {
	_, err := a.Exec(`UPDATE login_users SET `+assignments+` update_time = ?, revision = ? WHERE id = ?`,
		append(args, a.Now.UnixMilli(), int64(a.Index), id)...)
	a.Touch(state.Updated, UserPrefix+id)
	return err
}

const unlocked = `failures = 0, locked_until = 0,`

// logOut ends a user's sessions except keep, the login link, and logins that wait for their second factor.
func logOut(a *state.Apply, id, keep string) error {
	if _, err := deleteWhere(a, "login_sessions", SessionPrefix, `user = ? AND id != ?`, id, keep); err != nil {
		return err
	}
	if _, err := a.Exec(`DELETE FROM login_links WHERE user = ?`, id); err != nil {
		return err
	}
	_, err := a.Exec(`UPDATE login_users SET epoch = ? WHERE id = ?`, int64(a.Index), id)
	a.Touch(state.Signalled, credentialsChanged)
	return err
}

func (hooks Hooks) disable(a *state.Apply, u User, by string) error {
	e := about(userDisabled, u, "cause", by)
	if by == byInactivity && u.Source == Local {
		e.Severity = events.Medium // only an administrator can enable the user again
	}
	a.Record(e)

	if by == byDirectory { // the person has left; mere disuse must not stop a program that her key has set up
		if err := hooks.Made.End(a, u.Subject()); err != nil {
			return err
		}
	}
	return errors.Join(logOut(a, u.ID, ""), hooks.endKeys(a, u), updateUser(a, u.ID, `disabled_by = ?,`, by), hooks.Holdings.Stop(a, u.Subject()))
}

func (hooks Hooks) enable(a *state.Apply, u User) error {
	if u.DisabledBy != "" { // before state.Release13, disabling kept the keys
		if err := hooks.endKeys(a, u); err != nil {
			return err
		}
	}

	record(a, userEnabled, u)
	a.Touch(state.Signalled, credentialsChanged)
	return updateUser(a, u.ID, `disabled_by = '', active_time = ?,`, a.Now.UnixMilli())
}

// DisabledSubjects returns the subjects of the users who cannot log in, and so do not count as administrators.
func DisabledSubjects(a *state.Apply) ([]string, error) {
	return state.Collect(a.Context(), a.Querier(), scanSubject, `SELECT source, username FROM login_users WHERE disabled_by <> '' ORDER BY id`)
}

func (hooks Hooks) disableByAdministrator(a *state.Apply, u User) error {
	change := func() error { return hooks.disable(a, u, byAdministrator) }
	if hooks.KeepAdministrator == nil {
		return change()
	}
	return hooks.KeepAdministrator(a, change)
}

func (hooks Hooks) changeUser(a *state.Apply, c *clusterv1.ChangeUser) (*clusterv1.Empty, error) {
	u, err := loadUser(a.Context(), a.Querier(), c.Id)
	if err != nil {
		return nil, err
	}
	switch c.Action {
	case clusterv1.ChangeUser_ACTION_DISABLE:
		err = hooks.disableByAdministrator(a, u)
	case clusterv1.ChangeUser_ACTION_ENABLE:
		err = hooks.enable(a, u)
	case clusterv1.ChangeUser_ACTION_UNLOCK:
		record(a, userUnlocked, u)
		err = updateUser(a, u.ID, unlocked)
	case clusterv1.ChangeUser_ACTION_LOG_OUT:
		record(a, sessionEnded, u, "cause", "everywhere")
		err = logOut(a, u.ID, "")
	case clusterv1.ChangeUser_ACTION_RESET_MFA:
		record(a, factorRemoved, u, "kind", "all")
		_, err = a.Exec(`DELETE FROM login_factors WHERE user = ?`, u.ID)
		err = errors.Join(err, logOut(a, u.ID, ""), updateUser(a, u.ID, ""))
	case clusterv1.ChangeUser_ACTION_DELETE:
		err = hooks.delete(a, u)
	default:
		err = fault.New(fault.Invalid, "bad-action", "there is no action %d on users", c.Action)
	}
	return &clusterv1.Empty{}, err
}

func (hooks Hooks) delete(a *state.Apply, u User) error {
	if hooks.Forget != nil {
		if err := hooks.Forget(a, u.Subject()); err != nil {
			return err
		}
	}
	if err := errors.Join(logOut(a, u.ID, ""), hooks.Made.End(a, u.Subject())); err != nil {
		return err
	}
	if err := hooks.deleteAPIKeys(a, `user = ?`, u.ID); err != nil {
		return err
	}
	record(a, userDeleted, u)
	return errors.Join(deleteRows(a, u), hooks.Holdings.Release(a, u.Subject()))
}

func deleteRows(a *state.Apply, u User) error {
	for _, rows := range []string{`login_factors WHERE user`, `login_moved_factors WHERE user`, `login_groups WHERE user`,
		`login_users WHERE id`} {
		if _, err := a.Exec(`DELETE FROM `+rows+` = ?`, u.ID); err != nil {
			return err
		}
	}
	a.Touch(state.Deleted, u.Name())
	return nil
}

func applySetPassword(a *state.Apply, c *clusterv1.SetUserPassword) (*clusterv1.Empty, error) {
	u, err := loadUser(a.Context(), a.Querier(), c.Id)
	if err != nil {
		return nil, err
	}
	if u.epoch != c.Epoch {
		return nil, fault.New(fault.Conflict, "user-changed", "the user %q was changed in the meantime", u.Username).
			Do("try again")
	}
	hashes := append([]string{c.PasswordHash}, u.hashes[:min(len(u.hashes), passwordHistory-1)]...)
	record(a, passwordChanged, u, "temporary", strconv.FormatBool(c.Temporary))
	return &clusterv1.Empty{}, errors.Join(logOut(a, u.ID, c.KeepSession), person.AddMaker(a, u.Name()),
		updateUser(a, u.ID, unlocked+`password_hashes = ?, temporary = ?,`, strings.Join(hashes, " "), state.Flag(c.Temporary)))
}

func applyCreateLink(a *state.Apply, c *clusterv1.CreateLoginLink) (*clusterv1.Empty, error) {
	u, err := loadCredentialOwner(a, c.User, "login links")
	if err != nil {
		return nil, err
	}
	_, err = a.Exec(`INSERT INTO login_links (user, sha256, expire_time)
		VALUES (?1, ?2, ?3)
		ON CONFLICT (user) DO UPDATE SET sha256 = ?2, expire_time = ?3`, u.ID, c.Sha256, a.Now.UnixMilli()+c.LifetimeMs)
	record(a, linkCreated, u)
	return &clusterv1.Empty{}, errors.Join(err, person.AddMaker(a, u.Name()), person.SetOrigins(a, LinkPrefix+u.ID))
}

// loadCredentialOwner returns a user who may get links or API keys. A directory's user may not, because such a
// credential would still work after the directory has removed the user.
func loadCredentialOwner(a *state.Apply, id, what string) (User, error) {
	u, err := loadUser(a.Context(), a.Querier(), id)
	if err != nil {
		return User{}, err
	}
	if u.DisabledBy != "" {
		return User{}, fault.New(fault.Refused, "user-disabled", "the user %q is disabled", u.Username).
			Do("run `csm user enable USER` first")
	}
	return u, u.checkLocal(what)
}
