package login

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/google/uuid"

	"github.com/cassandra-security-manager/csm/controller/access/login/username"
	"github.com/cassandra-security-manager/csm/controller/access/person"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/text/few"
)

// accountsOf returns the users with a permanent ID, the last used one first. A state may hold one for each former name.
func accountsOf(ctx context.Context, q state.Querier, source, externalID string) ([]User, error) {
	return state.Collect(ctx, q, scanUser, selectUser+`WHERE source = ? AND external_id = ? AND external_id <> ''
		ORDER BY login_time DESC, id`, source, externalID)
}

func (s *Service) accountsOf(ctx context.Context, who Identity) ([]User, error) {
	return state.Read(ctx, s.env.Store, func(ctx context.Context, q state.Querier) ([]User, error) {
		return accountsOf(ctx, q, who.Source, who.ExternalID)
	})
}

// idOf returns the ID under which a person is stored, or would be after a first login.
func (s *Service) idOf(ctx context.Context, who Identity) (string, error) {
	known, err := s.accountsOf(ctx, who)
	if len(known) > 0 {
		return known[0].ID, nil
	}
	return username.ID(who.Source, who.Username), err
}

// syncUser stores what a source says about a user. It writes only if something has changed.
func (s *Service) syncUser(ctx context.Context, who Identity, actor string) (User, error) {
	name := username.Clean(who.Username)
	if err := username.Check(who.Source, name); err != nil {
		return User{}, err
	}
	c := &clusterv1.SyncUser{Uid: uuid.NewString(), Id: username.ID(who.Source, name), Source: who.Source,
		ExternalId: who.ExternalID, Username: name, DisplayName: oneLine(who.DisplayName), Email: oneLine(who.Email)}
	u, err := s.User(ctx, c.Id)
	if err == nil {
		if err = checkSameIdentity(u, c); err != nil {
			// Deleting a user who was only renamed would drop the roles, or let a disabled person in again.
			err = fault.From(err).Do("if that account was renamed, its next login frees the name; " +
				"otherwise ask an administrator to run `csm user delete USER`")
		}
	}
	if err != nil && !fault.Is(err, fault.NotFound) {
		return User{}, err
	}
	renamed, err := s.needsRename(ctx, who, c.Id)
	if err != nil {
		return User{}, err
	}
	stored, err := s.Groups(ctx, c.Id)
	if err != nil {
		return User{}, err
	}
	groups := sortedGroups(who.Groups)
	if !renamed && !u.hasLeft() && u.Username == name && u.DisplayName == c.DisplayName && u.Email == c.Email &&
		slices.Equal(stored, groups) {
		return u, nil
	}
	if c.PackedGroups, err = packGroups(groups); err != nil {
		return User{}, err
	}
	if _, err := s.env.Log.Propose(ctx, state.Proposal{Actor: actor, Command: c}); err != nil {
		return User{}, err
	}
	return s.User(ctx, c.Id)
}

// needsRename reports whether the person is stored under another ID.
func (s *Service) needsRename(ctx context.Context, who Identity, id string) (bool, error) {
	all, err := s.accountsOf(ctx, who)
	return slices.ContainsFunc(all, func(u User) bool { return u.ID != id }), err
}

func checkSameIdentity(u User, c *clusterv1.SyncUser) error {
	if u.Source == c.Source && u.externalID == c.ExternalId {
		return nil
	}
	return fault.New(fault.Refused, "identity-changed",
		"the name %q belonged to another account of %s before", c.Username, c.Source).
		Do("ask an administrator to remove the old user and its roles with `csm user delete`")
}

func (hooks Hooks) syncUser(a *state.Apply, c *clusterv1.SyncUser) (*clusterv1.Empty, error) {
	verb, event := state.Updated, userSynced
	old, err := loadUser(a.Context(), a.Querier(), c.Id)
	if fault.Is(err, fault.NotFound) {
		verb, event, err = state.Created, userCreated, nil
	} else if err == nil {
		err = checkSameIdentity(old, c)
	}
	if err != nil {
		return nil, err
	}
	u := User{ID: c.Id, Source: c.Source, Username: c.Username, externalID: c.ExternalId}
	if known, err := hooks.recognise(a, u); err != nil {
		return nil, err
	} else if known {
		event = userSynced
	}
	details, err := groupChanges(a, c)
	if err != nil {
		return nil, err
	}
	if _, err := a.Exec(`INSERT INTO login_users (id, uid, source, external_id, username, display_name, email,
		epoch, active_time, create_time, update_time, revision)
		VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?9, ?9, ?8)
		ON CONFLICT (id) DO UPDATE SET username = ?5, display_name = ?6, email = ?7, update_time = ?9, revision = ?8`,
		c.Id, c.Uid, c.Source, c.ExternalId, c.Username, c.DisplayName, c.Email, int64(a.Index), a.Now.UnixMilli()); err != nil {
		return nil, err
	}
	_, err = a.Exec(`INSERT INTO login_groups (user, packed) VALUES (?1, ?2) ON CONFLICT (user) DO UPDATE SET packed = ?2`,
		c.Id, blob(c.PackedGroups))
	a.Touch(verb, u.Name())
	if verb == state.Updated {
		a.Touch(state.Signalled, credentialsChanged)
	}
	record(a, event, u, details...)
	return &clusterv1.Empty{}, err
}

// recognise brings the accounts of a person under the present name, and enables a leaver who is back.
func (hooks Hooks) recognise(a *state.Apply, present User) (known bool, _ error) {
	all, err := accountsOf(a.Context(), a.Querier(), present.Source, present.externalID)
	if err != nil || len(all) == 0 {
		return false, err
	}
	disabledBy := ""
	for _, u := range all {
		if !u.hasLeft() {
			disabledBy = cmp.Or(disabledBy, u.DisabledBy)
		}
		if u.ID != present.ID {
			if err := hooks.rename(a, u, present); err != nil {
				return false, err
			}
		}
	}
	u, err := loadUser(a.Context(), a.Querier(), present.ID)
	switch {
	case err != nil || u.DisabledBy == disabledBy:
		return true, err
	case disabledBy != "":
		return true, hooks.disable(a, present, disabledBy)
	}
	return true, hooks.enable(a, present)
}

// rename moves a user to a new ID and subject, and ends the sessions. A user that already has that ID keeps its own
// second factors.
func (hooks Hooks) rename(a *state.Apply, from, to User) error {
	record(a, userRenamed, to, "previousSubject", from.Subject())
	if err := errors.Join(logOut(a, from.ID, ""), hooks.Holdings.Rename(a, from.Subject(), to.Subject())); err != nil {
		return err
	}
	moved, err := state.Affected(a.Exec(`UPDATE OR IGNORE login_users SET id = ? WHERE id = ?`, to.ID, from.ID))
	if err == nil && moved > 0 {
		err = person.RenameBy(`INSERT INTO login_moved_factors SELECT ?2, id, coalesce(sealed_for, ?1)
				FROM login_factors LEFT JOIN login_moved_factors USING (user, id) WHERE user = ?1`,
			`UPDATE login_factors SET user = ?2 WHERE user = ?1`, `UPDATE login_groups SET user = ?2 WHERE user = ?1`)(a, from.ID, to.ID)
	}
	return errors.Join(err, deleteRows(a, from))
}

// groupChanges returns the details of an event that say which groups a user gains and loses.
func groupChanges(a *state.Apply, c *clusterv1.SyncUser) ([]string, error) {
	before, err := groupsOf(a.Context(), a.Querier(), c.Id)
	if err != nil {
		return nil, err
	}
	after, err := unpackGroups(c.PackedGroups)
	return []string{"addedGroups", missingFrom(before, after), "removedGroups", missingFrom(after, before)}, err
}

// missingFrom names the groups that a sorted list lacks.
func missingFrom(sorted, groups []string) string {
	const named = 20
	missing := slices.DeleteFunc(slices.Clone(groups), func(g string) bool {
		_, found := slices.BinarySearch(sorted, g)
		return found
	})
	return strings.Join(few.Lines(missing, named), "; ")
}
