package rights

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"
)

// Question selects the entries of an answer. The zero value asks for all.
type Question struct {
	// Permission and Resource go together. A grant on a part of the resource counts too.
	Permission, Resource string
	// IsHolder may be nil.
	IsHolder func(AccessHolder) bool
}

// Why an entry has a right.
const (
	Granted   = "grant"
	Superuser = "superuser"
	// Unchecked means that Cassandra checks no permission: on that port, on that ring, or for that table.
	Unchecked = "unchecked"
	// Takeover means that the login can give itself a role that has the right, or set that role's password.
	Takeover = "takeover"
	// Cached means that the role is dropped, and that a node may still act on what it had.
	Cached = "cached"
)

// AccessRight is one right, and the path by which an entry has it.
type AccessRight struct {
	By          string   `json:"by" enum:"grant,superuser,unchecked,takeover,cached" doc:"takeover: it can give itself the last role of through"`
	Through     []string `json:"through,omitempty" doc:"the chain of memberships; the last role has the right"`
	Permissions []string `json:"permissions,omitempty" doc:"of a grant"`
	Resource    string   `json:"resource,omitempty" example:"data/shop" doc:"of a grant, as Cassandra names it"`
	IsPart      bool     `json:"isPart,omitempty" doc:"it covers only a part of what was asked for"`
}

// AccessEntry is one way into a cluster.
type AccessEntry struct {
	Port          string        `json:"port" enum:"cql,internode,jmx,other"`
	Login         string        `json:"login,omitempty" example:"orders" doc:"absent if the port asks for none"`
	Holder        AccessHolder  `json:"holder"`
	HasPassword   bool          `json:"hasPassword,omitempty"`
	Identities    []string      `json:"identities,omitempty" doc:"of the certificates that log in as the role"`
	Rights        []AccessRight `json:"rights"`
	Sessions      int           `json:"sessions,omitempty" doc:"open connections"`
	OldSessions   int           `json:"oldSessions,omitempty" doc:"those that an earlier password opened"`
	HasEnded      bool          `json:"hasEnded,omitempty" doc:"CSM was told to end it, and has not seen it fail yet"`
	LastLoginTime time.Time     `json:"lastLoginTime,omitzero" doc:"or the last open session, to within five minutes"`
}

var everything = []AccessRight{{By: Unchecked}}

// Ask returns the entries that answer a question: the logins by name, and then the ways in that need no role.
func (c Cluster) Ask(q Question) []AccessEntry {
	isWanted := func(h AccessHolder) bool { return q.IsHolder == nil || q.IsHolder(h) }
	s := c.newSearch(q)

	entries := []AccessEntry{}
	for _, name := range slices.Concat(s.names, c.droppedLogins()) {
		l := c.Logins[name]
		l.Holder.Kind = cmp.Or(l.Holder.Kind, UnknownHolder)
		if !isWanted(l.Holder) {
			continue
		}

		if e, getsIn := s.entryOf(name, l); getsIn {
			entries = append(entries, e)
		}
		if l.HasJMX {
			entries = append(entries, AccessEntry{Port: JMX, Login: name, Holder: l.Holder, HasPassword: true, Rights: everything, HasEnded: l.HasEnded})
		}
	}

	for _, o := range c.Openings {
		if isWanted(o.Holder) {
			entries = append(entries, AccessEntry{Port: o.Port, Holder: o.Holder, Rights: everything, HasEnded: o.HasEnded})
		}
	}
	return entries
}

func (c Cluster) droppedLogins() (names []string) {
	for name, l := range c.Logins {
		if _, exists := c.ByName[name]; !exists && l.HasEnded {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// canUse reports whether a client can act as a role. A session outlasts both its password and LOGIN = false.
func (c Cluster) canUse(role string) bool {
	r := c.ByName[role]
	hasCredential := r.PasswordHash != "" || !c.TakesPasswords // another authenticator may keep credentials elsewhere
	return r.Login && hasCredential || c.Logins[role].Sessions > 0
}

// search answers one question. It visits each grant once, however many logins inherit it.
type search struct {
	Cluster
	Question
	// names are those of all roles, sorted.
	names []string
	// levels are the resources whose grants cover all of the question.
	levels []string
	// matches holds the grants of each role that answer the question.
	matches map[string][]AccessRight
	// found caches ownRightsOf.
	found map[string][]AccessRight
}

func (c Cluster) newSearch(q Question) *search {
	q.Resource = c.checkedResource(q)
	s := &search{Cluster: c, Question: q, names: slices.Sorted(maps.Keys(c.ByName)), levels: c.levelsOf(q.Resource),
		matches: map[string][]AccessRight{}, found: map[string][]AccessRight{}}

	for role, byResource := range c.Permissions {
		for resource, permissions := range byResource {
			if right, isMatch := s.match(resource, permissions); isMatch {
				s.matches[role] = append(s.matches[role], right)
			}
		}
		slices.SortFunc(s.matches[role], func(a, b AccessRight) int { return strings.Compare(a.Resource, b.Resource) })
	}
	return s
}

// entryOf returns the entry of a role on the CQL port.
func (s *search) entryOf(name string, l Login) (_ AccessEntry, getsIn bool) {
	role, exists := s.ByName[name]
	e := AccessEntry{Port: CQL, Login: name, Holder: l.Holder, HasPassword: role.PasswordHash != "", Identities: s.Identities[name],
		Sessions: l.Sessions, OldSessions: l.OldSessions, HasEnded: l.HasEnded, LastLoginTime: l.LastLogin}

	if !exists {
		e.Rights = []AccessRight{{By: Cached}}
		return e, true
	}
	if !s.canUse(name) {
		return e, false
	}
	e.Rights = s.rightsOf(name)
	return e, len(e.Rights) > 0 || s.Resource == ""
}

// checkedResource returns the resource on which Cassandra looks for the permission of a question.
func (c Cluster) checkedResource(q Question) string {
	switch root, keyspace, table := split(q.Resource); {
	case root != AllKeyspaces || keyspace == "":
	case table != "":
		return root + "/" + keyspace + "/" + Needs(c.Views, keyspace, Need{table, q.Permission})[0].Table
	case !slices.Contains([]string{"ALTER", "AUTHORIZE", "DROP"}, q.Permission): // the others act only on tables
		return q.Resource + "/*"
	}
	return q.Resource
}

func (s *search) match(resource string, permissions []string) (AccessRight, bool) {
	if s.Resource == "" {
		return AccessRight{By: Granted, Permissions: permissions, Resource: resource}, len(permissions) > 0
	}
	if !slices.Contains(permissions, s.Permission) {
		return AccessRight{}, false
	}

	isPart := !slices.Contains(s.levels, resource)
	if isPart && !s.isWithinQuestion(resource) {
		return AccessRight{}, false
	}
	return AccessRight{By: Granted, Permissions: []string{s.Permission}, Resource: resource, IsPart: isPart}, true
}

// isWithinQuestion leaves out SELECT on a view, which Cassandra never looks at.
func (s *search) isWithinQuestion(resource string) bool {
	if !strings.HasPrefix(resource, strings.TrimSuffix(s.Resource, "*")) { // only to spare most grants the next test
		return false
	}
	if !slices.Contains(s.levelsOf(resource), s.Resource) {
		return false
	}
	root, keyspace, table := split(resource)
	return root != AllKeyspaces || Needs(s.Views, keyspace, Need{table, s.Permission})[0].Table == table
}

// rightsOf names a takeover only for a login that does not have the whole right anyway.
func (s *search) rightsOf(login string) []AccessRight {
	own := s.ownRightsOf(login)
	if s.Resource == "" || slices.ContainsFunc(own, isWhole) {
		return own
	}

	role := s.findTakeover(login, len(own) > 0)
	if role == "" {
		return own
	}
	return append(slices.Clone(own), AccessRight{By: Takeover, Through: []string{role}, IsPart: !slices.ContainsFunc(s.ownRightsOf(role), isWhole)})
}

func isWhole(r AccessRight) bool { return !r.IsPart }

func (s *search) ownRightsOf(role string) []AccessRight {
	if !s.Authorizer || s.Permission == "SELECT" && isPublic(s.Resource) {
		return everything
	}
	if rights, isCached := s.found[role]; isCached {
		return rights
	}

	rights, all := []AccessRight{}, s.ancestorsOf(role)
	hasWhole := slices.ContainsFunc(all, func(a ancestor) bool { return slices.ContainsFunc(s.matches[a.role], isWhole) })
	for i, a := range all {
		path := all.pathTo(i)
		if s.ByName[a.role].Superuser {
			rights = []AccessRight{{By: Superuser, Through: path}}
			break
		}

		for _, right := range s.matches[a.role] {
			if right.Through = path; !right.IsPart || !hasWhole { // beside the whole, its parts would only lengthen the answer
				rights = append(rights, right)
			}
		}
	}
	s.found[role] = rights
	return rights
}

// findTakeover returns the first role that has the right, and that a login can make its own. It follows a role that can in turn take
// over others. If needsWhole is set, a right on a part does not count.
func (s *search) findTakeover(login string, needsWhole bool) string {
	queue, seen := []string{login}, map[string]bool{login: true}
	for i := 0; i < len(queue); i++ {
		for _, role := range s.controlledBy(queue[i]) {
			if seen[role] {
				continue
			}
			if rights := s.ownRightsOf(role); slices.ContainsFunc(rights, isWhole) || len(rights) > 0 && !needsWhole {
				return role
			}
			queue, seen[role] = append(queue, role), true
		}
	}
	return ""
}

// controlledBy returns the sorted roles that a role may grant, or whose password it may set.
func (s *search) controlledBy(role string) (controlled []string) {
	for _, a := range s.ancestorsOf(role) {
		for resource, permissions := range s.Permissions[a.role] {
			root, name, _ := split(resource)
			switch {
			case root != AllRoles:
			case !slices.Contains(permissions, "AUTHORIZE") && !slices.Contains(permissions, "ALTER"):
			case name == "":
				return s.names
			default:
				controlled = append(controlled, name)
			}
		}
	}
	slices.Sort(controlled)
	return controlled
}
