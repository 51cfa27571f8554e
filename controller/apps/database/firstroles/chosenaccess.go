package firstroles

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// EventCorrect is the audit event for access that no one had chosen.
var EventCorrect = events.Type{Name: "database.end-unchosen", Severity: events.High, Security: true,
	Doc: "Securing took logins or rights from roles that had been written while the ring had no logins."}

const (
	// maxCacheWait is the longest that a request sleeps for the nodes' caches.
	maxCacheWait = 30 * time.Second
	// maxRounds bounds the corrections. A stranger's session can write once more, until the nodes' caches have expired.
	maxRounds = 4
	// maxListed bounds a list of roles in a message, in bytes.
	maxListed = 1000
)

func listRoles(names []string) string {
	quoted := make([]string, len(names))
	for i, name := range names {
		quoted[i] = fmt.Sprintf("%.128q", name)
	}
	return clip.Ellipsis(strings.Join(quoted, ", "), maxListed)
}

// disableStrangers comes before the canaries, which then find the clients of such a login. Its password and rights stay until the end,
// so that --app can still keep it.
func (r *request) disableStrangers(ctx context.Context) error {
	due, err := r.readCorrections(ctx)
	if err != nil {
		return err
	}

	var names []string
	for _, c := range due {
		if c.disables {
			if err := r.conn.DisableRole(ctx, c.role); err != nil {
				return fmt.Errorf("disable the role %.128q: %w", c.role, err)
			}
			names = append(names, c.role)
		}
	}
	r.tell(ctx, names, "you have not chosen these logins, so CSM has disabled them: %s; to keep one, repeat the command with --app NAME")
	return nil
}

func (r *request) readCorrections(ctx context.Context) (_ []correction, err error) {
	if r.actual, err = r.conn.Ring(ctx); err != nil {
		return nil, fmt.Errorf("read the roles: %w", err)
	}
	// A role is recorded before the ring gets it, so the records must be the newer of the two.
	if err := r.db.Quorum.Linearize(ctx); err != nil {
		return nil, err
	}
	recorded, err := r.db.Roles(ctx, r.Cluster)
	if err != nil {
		return nil, fmt.Errorf("read the declared roles: %w", err)
	}

	var spared string
	if r.Retire { // an earlier try may have retired it, and it must not get its login back
		spared = nodeconfig.DefaultRole
	}
	return corrections(r.actual, allowedRoles(r.actual, r.own, r.choices, recorded), spared), nil
}

func (r *request) tell(ctx context.Context, names []string, format string) {
	if len(names) == 0 {
		return
	}

	event := EventCorrect.On(database.Name(r.Cluster)).With("roles", listRoles(names))
	event.Actor = r.Actor
	r.db.Events.Record(ctx, event)
	r.warn(fmt.Sprintf(format, listRoles(names)))
}

// complete runs when every node asks for logins.
func (r *request) complete(ctx context.Context) error {
	recorded, err := r.db.Roles(ctx, r.Cluster)
	if err != nil {
		return fmt.Errorf("read the declared roles: %w", err)
	}
	others := r.otherLogins(recorded)

	if err := r.narrow(ctx, others); err != nil {
		return err
	}
	if r.WasOpen {
		if err := r.endUnchosen(ctx); err != nil {
			return err
		}
	}
	return r.choose(ctx, func(choices map[string]database.Choice) { r.listUnknown(choices, others) })
}

// otherLogins returns the logins that are neither CSM's own nor declared.
func (r *request) otherLogins(recorded []database.Role) []string {
	isDeclared := map[string]bool{}
	for _, role := range recorded {
		isDeclared[role.Name] = role.State != database.Ended
	}

	return slices.DeleteFunc(slices.Sorted(maps.Keys(r.actual.Roles)), func(name string) bool {
		return !r.actual.Roles[name].Login || isDeclared[name] || roles.IsOwnRole(r.own[0].Name, name)
	})
}

// listUnknown marks the logins of a ring that was secured earlier. They may be in use by now, so a person must decide.
func (r *request) listUnknown(choices map[string]database.Choice, logins []string) {
	if r.IsFirst {
		return
	}

	known := slices.Concat(r.Known, r.Created, []string{r.login.Role, nodeconfig.DefaultRole})
	for _, l := range r.New() {
		known = append(known, l.Role)
	}
	for _, name := range missing(logins, known) {
		if c := choices[name]; roles.NameProblem(name) == "" {
			c.IsUnconfirmed = true
			choices[name] = c
		}
	}
}

// choose stores the choices as edit leaves them.
func (r *request) choose(ctx context.Context, edit func(map[string]database.Choice)) error {
	after := maps.Clone(r.choices)
	edit(after)
	if err := r.db.SetChoices(ctx, r.Cluster, r.choices, after, r.Actor); err != nil {
		return fmt.Errorf("record the chosen logins: %w", err)
	}
	r.choices = after
	return nil
}

// narrow replaces the grant on all keyspaces by grants on each. It takes the first away only when every node's cache has the others.
func (r *request) narrow(ctx context.Context, logins []string) error {
	logins = slices.DeleteFunc(slices.Clone(logins), func(name string) bool {
		if c := r.choices[name]; r.WasOpen {
			return c.PasswordHash == "" || c.Superuser
		}
		return r.actual.IsSuperuser(name) || !hasBroadAccess(r.actual, name) || roles.NameProblem(name) != ""
	})

	granted, err := r.grantByName(ctx, logins)
	if err != nil {
		return err
	}
	if err := r.awaitCaches(ctx, granted); err != nil {
		return err
	}

	if r.actual, err = r.conn.Ring(ctx); err != nil {
		return fmt.Errorf("read the new grants: %w", err)
	}
	for _, name := range logins {
		c := correction{role: name, grants: grants{}}
		for resource, broad := range excess(broadAccess(r.actual), lastingAccess(r.actual, name, r.choices[name].Keyspaces)) {
			held := r.actual.Permissions[name][resource]
			if taken := missing(held, missing(held, broad)); len(taken) > 0 {
				c.grants[resource] = taken
			}
		}
		if err := c.write(ctx, r.conn, r.actual); err != nil {
			return err
		}
	}
	return nil
}

// grantByName returns when the last of the logins got its keyspaces.
func (r *request) grantByName(ctx context.Context, logins []string) (last time.Time, err error) {
	var changed []string
	for _, name := range logins {
		want := lastingAccess(r.actual, name, r.choices[name].Keyspaces)
		for _, row := range []row{{role: r.own[0].Name, grants: ownership(name)}, {role: name, grants: want}} {
			if err := row.insert(ctx, r.conn, r.actual); err != nil {
				return last, fmt.Errorf("grant %s its keyspaces: %w", name, err)
			}
		}
		if r.choices[name].GrantTime.IsZero() || len(excess(want, r.actual.Permissions[name])) > 0 {
			changed = append(changed, name)
		}
	}

	err = r.choose(ctx, func(choices map[string]database.Choice) {
		for _, name := range changed {
			c := choices[name]
			c.GrantTime = r.db.Clock.Now().UTC()
			choices[name] = c
		}
	})
	for _, name := range logins {
		if t := r.choices[name].GrantTime; t.After(last) {
			last = t
		}
	}
	return last, err
}

// awaitCaches returns when no node can act on what it had read before a time.
func (r *request) awaitCaches(ctx context.Context, since time.Time) error {
	c, err := r.db.Connection(ctx, r.Cluster)
	if err != nil {
		return err
	}

	until := since.Add(max(r.actual.CacheTime, c.Status.EndsWithin))
	if left := until.Sub(r.db.Clock.Now()); left <= maxCacheWait {
		return r.sleep(ctx, left)
	}
	return fault.New(fault.Running, "login-cached", "the nodes cache permissions until %s", until.Format(time.RFC3339)).
		Do("repeat the command then, or lower roles_validity and permissions_validity")
}

// endUnchosen returns only after a reading that shows nothing to correct.
func (r *request) endUnchosen(ctx context.Context) error {
	var names []string
	defer func() {
		r.tell(ctx, slices.Compact(slices.Sorted(slices.Values(names))), "CSM has taken the access that no one had chosen from these roles: %s")
	}()

	for round := 1; ; round++ {
		due, err := r.readCorrections(ctx)
		if err != nil || len(due) == 0 {
			return err
		}
		if round == maxRounds {
			return fault.New(fault.Conflict, "ring-refused", "the role %.128q keeps access that no one has chosen", due[0].role).
				Do("its rows in system_auth may have timestamps of the future; delete them with USING TIMESTAMP, and repeat the command")
		}

		for _, c := range due {
			if err := c.write(ctx, r.conn, r.actual); err != nil {
				return err
			}
			names = append(names, c.role)
		}
		if err := r.sleep(ctx, min(r.actual.CacheTime, maxCacheWait)); err != nil {
			return err
		}
	}
}
