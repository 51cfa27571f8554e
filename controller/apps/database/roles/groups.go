package roles

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/config"
)

const userPlaceholder = "{user}"

// Group gives each member of a directory group a login role.
type Group struct {
	// Directory is the name of an LDAP source in controller.yaml.
	Directory string   `yaml:"directory" json:"directory"`
	Group     string   `yaml:"group" json:"group"`
	MemberOf  []string `yaml:"member_of" json:"memberOf"`
	// Identity is a SPIFFE ID in which {user} stands for the member's name.
	Identity string `yaml:"identity,omitempty" json:"identity,omitempty"`
	Owner    string `yaml:"owner,omitempty" json:"owner,omitempty"`
}

// Key names the group, as in "corp/analysts".
func (g Group) Key() string { return g.Directory + "/" + g.Group }

func checkGroups(p *config.Problems, groups []Group) {
	if len(groups) > maxItems {
		p.Add("groups", fmt.Sprintf("a file has at most %d groups", maxItems), "use nested groups in the directory")
	}
	seen := map[string]bool{}
	for i := range groups {
		key, g := fmt.Sprintf("groups[%d]", i), &groups[i]
		if g.Directory == "" || g.Group == "" || len(g.MemberOf) == 0 {
			p.Add(key, "a group needs directory, group and member_of", "for example {directory: corp, group: analysts, member_of: [reader]}")
		} else if seen[g.Key()] {
			p.Add(key, fmt.Sprintf("the group %.80q is declared twice", g.Key()), "merge the two entries")
		}
		seen[g.Key()] = true
		checkNames(p, key+".member_of", g.MemberOf...)
		checkOwner(p, key+".owner", g.Owner)
		g.MemberOf = sorted(g.MemberOf)
		if g.Identity == "" {
			continue
		}
		if checkIdentity(p, key+".identity", g.identityOf("user")); !strings.Contains(g.Identity, userPlaceholder) {
			p.Add(key+".identity", "all members would have the same identity", "put "+userPlaceholder+" into its path")
		}
	}
}

func (g Group) identityOf(user string) string {
	return strings.ReplaceAll(g.Identity, userPlaceholder, url.PathEscape(user))
}

// UserOf returns the directory and the user name of a person's role.
func UserOf(role string) (directory, user string) {
	at := strings.LastIndexByte(role, '@')
	return role[at+1:], role[:max(at, 0)]
}

// People returns one role, USER@DIRECTORY, for each member of any group. members holds lower-case user names by the keys
// of the groups. Members whose names cannot be role names are returned as problems.
func People(groups []Group, members map[string][]string) (people []Role, skipped []RoleProblem) {
	byName := map[string]Role{}
	for _, g := range groups {
		for _, user := range members[g.Key()] {
			name := user + "@" + g.Directory
			if problem := NameProblem(name); problem != "" {
				skipped = append(skipped, RoleProblem{name, "this member of " + g.Key() + " gets no role: " + problem})
				continue
			}
			r := byName[name]
			r.Name, r.Login, r.Owner = name, true, cmp.Or(r.Owner, g.Owner)
			r.MemberOf, r.Groups = sorted(append(r.MemberOf, g.MemberOf...)), sorted(append(r.Groups, g.Key()))
			if g.Identity != "" {
				r.Identities = sorted(append(r.Identities, g.identityOf(user)))
			}
			byName[name] = r
		}
	}
	return slices.SortedFunc(maps.Values(byName), func(a, b Role) int { return cmp.Compare(a.Name, b.Name) }), skipped
}

// FewLeavers is how many people can leave a group at once without raising a doubt about its directory.
const FewLeavers = 2

// Leavers returns the previous members of a group who are not members now. mass is set if the directory's answer may be a
// mistake: the group has become empty, or more than FewLeavers people and more than half of the group left at once.
func Leavers(previous, now []string) (left []string, mass bool) {
	stays := map[string]bool{}
	for _, user := range now {
		stays[user] = true
	}
	left = slices.DeleteFunc(slices.Clone(previous), func(user string) bool { return stays[user] })
	return left, len(left) > 0 && len(now) == 0 || len(left) > FewLeavers && 2*len(left) > len(previous)
}
