// Package roles decides which CQL statements turn the roles of a ring into the desired ones. It has no effects.
//
// It plans no statement about a role that CSM does not own, and it never makes a role a member of a superuser.
package roles

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/cassandra-security-manager/csm/controller/access/rbac"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Bounds of one role.
const (
	maxName     = 128
	maxIdentity = 512
	maxItems    = 400
)

// Spec is a role as users declare it.
type Spec struct {
	Name       string      `yaml:"name" json:"role" example:"shop_reader" doc:"name in Cassandra; capitals count"`
	Login      bool        `yaml:"login,omitempty" json:"login,omitempty"`
	Identities []string    `yaml:"identities,omitempty" json:"identities,omitempty" doc:"SPIFFE IDs that log in as the role"`
	MemberOf   []string    `yaml:"member_of,omitempty" json:"memberOf,omitempty" doc:"roles whose permissions it inherits"`
	Grants     []DataGrant `yaml:"grants,omitempty" json:"grants,omitempty"`
	Owner      string      `yaml:"owner,omitempty" json:"owner,omitempty" example:"user:alice" doc:"subject that decides in access reviews"`

	Datacenters []string `yaml:"datacenters,omitempty" json:"datacenters,omitempty" doc:"the only data centres that serve it; default: as it is"`
	Networks    []string `yaml:"networks,omitempty" json:"networks,omitempty" doc:"the only CIDR groups that it connects from; default: as it is"`
}

// Role is a desired role.
type Role struct {
	Spec
	// PasswordHash is a bcrypt hash. If it is empty, the role keeps the password that it has.
	PasswordHash string `json:"passwordHash,omitempty"`
	// SealedJMX is the password with which a bundle's role logs in to JMX, sealed with the tenant's key. It is empty if it may not.
	SealedJMX []byte `json:"sealedJmx,omitempty"`
	// Spare is set only by controllers of 1.2.0. bundle.IsSpare reads it by its JSON name.
	Spare bool `json:"spare,omitempty"`
	// Groups are the keys of the directory groups through which a person has the role.
	Groups []string `json:"groups,omitempty"`
	// Adopted is set if the ring had the role first. CSM need not own it while it is as declared.
	Adopted bool `json:"adopted,omitempty"`
	// FromSecuring is set if the declaration began with all that the role had. So no grant on functions is an older one by hand, and
	// the keyspaces are not a list that a person keeps.
	FromSecuring bool `json:"fromSecuring,omitempty"`
	// Narrowed are the keyspaces on which the latest change took permissions. There the role and its logins also lose what they
	// have as creators, which would undo that change.
	Narrowed []string `json:"narrowed,omitempty"`
	// HandBack is set if CSM gives up the role and leaves it as it is.
	HandBack bool `json:"handBack,omitempty"`
}

// File is the roles file of one cluster.
type File struct {
	Roles  []Spec  `yaml:"roles"`
	Groups []Group `yaml:"groups,omitempty"`
	// Unmanaged names roles that an earlier file declared, and that must stay on the ring.
	Unmanaged []string `yaml:"unmanaged,omitempty"`
}

// Check reports the problems of a file, and brings its roles into their normal form.
func (f *File) Check(p *config.Problems) {
	names := map[string]bool{}
	for i := range f.Roles {
		key, s := fmt.Sprintf("roles[%d]", i), &f.Roles[i]
		if s.Check(p, key); names[s.Name] {
			p.Add(key+".name", fmt.Sprintf("the role %q is declared twice", s.Name), "merge the two entries")
		}
		names[s.Name] = true
	}
	checkNames(p, "unmanaged", f.Unmanaged...)
	for _, name := range f.Unmanaged {
		if names[name] {
			p.Add("unmanaged", fmt.Sprintf("the role %q is also declared", name), "remove its entry from roles")
		}
	}
	checkGroups(p, f.Groups)
}

// Check reports problems under key. It sorts and merges the lists, so that equal roles have equal encodings.
func (s *Spec) Check(p *config.Problems, key string) {
	checkNames(p, key+".name", s.Name)
	checkNames(p, key+".member_of", s.MemberOf...)
	checkOwner(p, key+".owner", s.Owner)
	for _, id := range s.Identities {
		checkIdentity(p, key+".identities", id)
	}
	if len(s.Identities) > 0 && !s.Login {
		p.Add(key+".identities", "the role has an identity but may not log in", "add login: true")
	}
	s.Datacenters, s.Networks = checkLimit(p, key+".datacenters", s.Datacenters), checkLimit(p, key+".networks", s.Networks)
	if len(s.Identities)+len(s.MemberOf)+len(s.Grants)+len(s.Datacenters)+len(s.Networks) > maxItems {
		p.Add(key, fmt.Sprintf("a role has at most %d identities, memberships, grants and limits", maxItems), "split it into several roles")
	}
	merged := map[string]DataGrant{}
	for i, g := range s.Grants {
		g.check(p, fmt.Sprintf("%s.grants[%d]", key, i))
		g.Permissions = sorted(append(g.Permissions, merged[g.resource()].Permissions...))
		merged[g.resource()] = g
	}
	s.Grants = slices.SortedFunc(maps.Values(merged), func(a, b DataGrant) int { return cmp.Compare(a.resource(), b.resource()) })
	s.Identities, s.MemberOf = sorted(s.Identities), sorted(s.MemberOf)
}

// NameProblem returns why a text cannot be the name of a role, or "".
func NameProblem(name string) string {
	switch {
	case name == "" || len(name) > maxName:
		return fmt.Sprintf("a role name has 1 to %d bytes", maxName)
	case strings.Contains(name, "'"):
		// CassandraRoleManager and CassandraAuthorizer format names into their own CQL, and do not escape all of them.
		return "Cassandra mishandles an apostrophe in a role name, even a correctly quoted one"
	case name != strings.TrimSpace(name) || strings.ContainsFunc(name, func(r rune) bool { return !unicode.IsPrint(r) }):
		return "a role name has only printable characters, and no space at either end"
	}
	return ""
}

func checkNames(p *config.Problems, key string, names ...string) {
	for _, name := range names {
		if problem := NameProblem(name); problem != "" {
			p.Add(key, fmt.Sprintf("%.60q: %s", name, problem), "choose another name")
		}
	}
}

var spiffeID = regexp.MustCompile(`^spiffe://[a-z0-9._-]+(/[\w.~%@+=:$&-]+)+$`)

func checkIdentity(p *config.Problems, key, id string) {
	if len(id) > maxIdentity || !spiffeID.MatchString(id) {
		p.Add(key, fmt.Sprintf("%.80q is not a SPIFFE ID", id), "write it like spiffe://example.net/shop")
	}
}

func checkOwner(p *config.Problems, key, owner string) {
	if _, err := rbac.ParseSubject(owner); owner != "" && err != nil {
		p.Add(key, fault.From(err).Message, fault.From(err).Remedy)
	}
}

func sorted(list []string) []string { return slices.Compact(slices.Sorted(slices.Values(list))) }

// without returns the elements of list that other lacks.
func without(list, other []string) []string {
	return slices.DeleteFunc(slices.Clone(list), func(s string) bool { return slices.Contains(other, s) })
}
