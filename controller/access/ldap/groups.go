package ldap

import (
	"strings"

	"github.com/cassandra-security-manager/csm/controller/access/directory"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	// maxGroups limits the groups of one user, nested ones included.
	maxGroups = 10_000
	// membersPerSearch keeps a filter under the request size that servers accept.
	membersPerSearch = 200
)

// addGroups finds the user's groups one level of nesting at a time. Each group is expanded once, so cycles end.
//
// It searches by the member attribute on Active Directory too. That attribute is indexed there, while the matching rule
// for nested groups (1.2.840.113556.1.4.1941) can take seconds in a large domain.
func (c *conn) addGroups(u *User) error {
	g := c.config.Groups
	if g.Base == "" {
		return nil
	}
	members, nested := []string{u.DN}, !g.DirectOnly
	if strings.EqualFold(g.MemberAttribute, "memberUid") { // RFC 2307: user names, so no group can be a member
		members, nested = []string{u.Username}, false
	}
	seen := map[string]bool{}
	for len(members) > 0 {
		n := min(len(members), membersPerSearch)
		entries, err := c.search(g.bases(), "(&"+g.Filter+anyOf([]string{g.MemberAttribute}, members[:n]...)+")",
			g.NameAttribute)
		if err != nil {
			return err
		}
		members = members[n:]
		for _, e := range entries {
			if seen[e.DN] {
				continue
			}
			seen[e.DN] = true
			name := nameOf(e, g.NameAttribute)
			if strings.EqualFold(g.NameAttribute, "dn") {
				name = e.DN
			}
			if name == "" {
				return fault.New(fault.Conflict, "missing-attribute", "the group %s has no attribute %s", e.DN,
					g.NameAttribute).
					Do("check groups.name_attribute and groups.filter, and that bind_dn may read the attribute")
			}
			u.Groups = append(u.Groups, name)
			if nested {
				members = append(members, e.DN)
			}
		}
		if len(seen) > maxGroups {
			return fault.New(fault.Conflict, "too-many-groups", "%s is in more than %d groups", u.DN, maxGroups).
				Do("narrow groups.base or groups.filter")
		}
	}
	u.Groups = directory.GroupNames(u.Groups)
	return nil
}
