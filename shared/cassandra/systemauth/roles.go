// Package systemauth judges the roles in Cassandra's keyspace system_auth. It opens no connection.
package systemauth

import (
	"maps"
	"slices"

	"golang.org/x/crypto/bcrypt"

	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// maxCost bounds the work for a hash that a server chose. Cassandra's default is 10, and each step doubles the time.
const maxCost = 14

// Role is a row of system_auth.roles.
type Role struct {
	Login, Superuser bool
	PasswordHash     string
	MemberOf         []string
}

// Summary is what the roles of a cluster show. It holds no hash.
type Summary struct {
	Count int `json:"count"`
	// DefaultPassword says that the role cassandra can log in with the password cassandra. It is nil if the hash is not understood.
	DefaultPassword *bool `json:"defaultPassword,omitempty"`
	// DefaultSuperuser says that the role cassandra is a superuser.
	DefaultSuperuser bool `json:"defaultSuperuser"`
	// Superusers includes the InheritedSuperusers, which are superusers only as members of another role.
	Superusers          []string `json:"superusers"`
	InheritedSuperusers []string `json:"inheritedSuperusers"`
	// BroadRoles are the ordinary roles with a grant to change all keyspaces. It is nil if the grants were not read.
	BroadRoles []string `json:"broadRoles"`
}

// Summarize judges all roles of a cluster. onAllKeyspaces holds each role's permissions on the resource "data", and may be nil.
func Summarize(roles map[string]Role, onAllKeyspaces map[string][]string) Summary {
	s := Summary{Count: len(roles), DefaultPassword: HasDefaultPassword(roles[nodeconfig.DefaultRole]),
		Superusers: []string{}, InheritedSuperusers: []string{}}
	if onAllKeyspaces != nil {
		s.BroadRoles = []string{}
	}

	superusers := findSuperusers(roles)
	s.DefaultSuperuser = superusers[nodeconfig.DefaultRole]

	changes := func(permission string) bool {
		return permission == "MODIFY" || permission == "ALTER" || permission == "DROP"
	}
	for _, name := range slices.Sorted(maps.Keys(roles)) {
		switch {
		case roles[name].Superuser:
			s.Superusers = append(s.Superusers, name)
		case superusers[name]:
			s.Superusers, s.InheritedSuperusers = append(s.Superusers, name), append(s.InheritedSuperusers, name)
		case slices.ContainsFunc(onAllKeyspaces[name], changes):
			s.BroadRoles = append(s.BroadRoles, name)
		}
	}
	return s
}

// findSuperusers follows memberships, because Cassandra passes the status on to members.
func findSuperusers(roles map[string]Role) map[string]bool {
	var queue []string
	members := map[string][]string{}
	for name, r := range roles {
		if r.Superuser {
			queue = append(queue, name)
		}
		for _, parent := range r.MemberOf {
			members[parent] = append(members[parent], name)
		}
	}

	found := map[string]bool{}
	for ; len(queue) > 0; queue = queue[1:] {
		if name := queue[0]; !found[name] {
			found[name], queue = true, append(queue, members[name]...)
		}
	}
	return found
}

// HasDefaultPassword compares the stored hash, so it needs no login attempt.
func HasDefaultPassword(r Role) *bool {
	if !r.Login || r.PasswordHash == "" {
		return new(false)
	}

	if cost, err := bcrypt.Cost([]byte(r.PasswordHash)); err == nil && cost <= maxCost {
		return new(bcrypt.CompareHashAndPassword([]byte(r.PasswordHash), []byte(nodeconfig.DefaultRole)) == nil)
	}
	return nil
}
