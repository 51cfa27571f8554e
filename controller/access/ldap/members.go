package ldap

import (
	"context"
	"slices"
	"strings"

	goldap "github.com/go-ldap/ldap/v3"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Members returns the sorted, lower-case names of a group's enabled users, those of nested groups included. It never
// returns a part of them. A group that does not exist is an error, not an empty group.
func (d *Directory) Members(ctx context.Context, group string) (names []string, err error) {
	err = d.ask(ctx, func(c *conn) (err error) {
		names, err = c.members(group)
		return err
	})
	return names, err
}

// HasLeft reports whether a user is deleted, disabled or not in a group. It searches from the user's side, so it confirms an empty
// answer of Members by another way.
func (d *Directory) HasLeft(ctx context.Context, user, group string) (bool, error) {
	u, err := d.lookUp(ctx, user, nil)
	if err != nil {
		return false, err
	}
	return u == nil || u.Disabled || !slices.ContainsFunc(u.Groups, func(g string) bool { return strings.EqualFold(g, group) }), nil
}

func (c *conn) members(group string) ([]string, error) {
	listed, err := c.listedMembers(group)
	if err != nil {
		return nil, err
	}
	// One paged search of all users would exceed the size limit in a large directory, so only the listed ones are read.
	u := c.config.Users
	var names []string
	for some := range slices.Chunk(listed, membersPerSearch) {
		entries, err := c.search(u.bases(), "(&"+u.Filter+anyOf([]string{c.memberKey(u.NameAttribute)}, some...)+")",
			append([]string{u.NameAttribute}, userAttributes...)...)
		if err != nil {
			return nil, err
		}
		for _, e := range entries {
			if name := nameOf(e, u.NameAttribute); name != "" && !isDisabled(e, c.now) {
				names = append(names, strings.ToLower(name))
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names), nil
}

func (c *conn) listsNames() bool {
	return strings.EqualFold(c.config.Groups.MemberAttribute, "memberUid")
}

// memberKey returns the attribute of an entry whose value groups list.
func (c *conn) memberKey(nameAttribute string) string {
	if c.listsNames() {
		return nameAttribute
	}
	return c.dnAttribute()
}

// dnAttribute returns the attribute by which a filter matches an entry's DN (RFC 5020).
func (c *conn) dnAttribute() string {
	if c.config.Type == activeDirectory {
		return "distinguishedName"
	}
	return "entryDN"
}

// listedMembers returns the values of the member attribute of a group and of the groups inside it.
func (c *conn) listedMembers(group string) ([]string, error) {
	g := c.config.Groups
	if g.Base == "" {
		return nil, fault.New(fault.Conflict, "no-group", "the directory %s has no groups", c.config.Name).Do("set groups.base")
	}
	attribute := g.NameAttribute
	if strings.EqualFold(attribute, "dn") {
		attribute = c.dnAttribute()
	}
	found, err := c.search(g.bases(), "(&"+g.Filter+anyOf([]string{attribute}, group)+")", g.MemberAttribute)
	if err != nil {
		return nil, err
	}
	if len(found) != 1 {
		return nil, fault.New(fault.Conflict, "no-group", "%d groups below %s are named %q", len(found),
			strings.Join(g.bases(), " or "), group).
			Do("check the name, groups.base and groups.filter")
	}
	var listed []string
	seen := map[string]bool{}
	for i := 0; i < len(found); i++ {
		values, err := c.memberValues(found[i])
		if err != nil {
			return nil, err
		}
		values = slices.DeleteFunc(values, func(v string) bool { return v == "" || seen[v] })
		for _, v := range values {
			seen[v] = true
		}
		if listed = append(listed, values...); len(listed) > maxGroups {
			return nil, fault.New(fault.Conflict, "too-many-members", "%q has more than %d members", group, maxGroups)
		}
		if g.DirectOnly || c.listsNames() {
			break
		}
		for some := range slices.Chunk(values, membersPerSearch) {
			inner, err := c.search(g.bases(), "(&"+g.Filter+anyOf([]string{c.dnAttribute()}, some...)+")", g.MemberAttribute)
			if err != nil {
				return nil, err
			}
			found = append(found, inner...)
		}
	}
	return listed, nil
}

// memberValues refuses the partial list that Active Directory sends for a group with over 1,500 members (MS-ADTS,
// 3.1.1.3.1.3.3).
func (c *conn) memberValues(e *goldap.Entry) ([]string, error) {
	if slices.ContainsFunc(e.Attributes, func(a *goldap.EntryAttribute) bool { return strings.Contains(a.Name, ";range=") }) {
		return nil, fault.New(fault.Conflict, "too-many-members", "the server returned only a part of the members of %s", e.DN).
			Do("split the group into nested groups")
	}
	return e.GetEqualFoldAttributeValues(c.config.Groups.MemberAttribute), nil
}
