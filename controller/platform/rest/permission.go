package rest

import (
	"fmt"
	"regexp"
	"strings"
)

// Public and Authenticated take the place of a permission in Handle.
const (
	// Public routes need no login, and their handlers see an empty Principal.
	Public = "public"
	// Authenticated routes admit every logged-in caller, even one without a role or with a Limit. They serve only the
	// caller's own account, call Authorize, or are Guarded.
	Authenticated = "authenticated"
)

// Roles is a set of built-in roles.
type Roles uint8

// The built-in roles. The administrator holds every permission, so it has no flag.
const (
	// SecurityOfficer manages CAs, keys, templates, policies and trust, and decides approvals.
	SecurityOfficer Roles = 1 << iota
	// Operator runs clusters, nodes, rollouts and backups.
	Operator
	// Developer gets certificates for applications.
	Developer
	// Auditor reads everything, including users, roles and the audit log, and changes nothing.
	Auditor
	// Viewer reads what monitoring needs and changes nothing.
	Viewer
	// OwningDeveloper is a developer who holds the permission only on the applications that they own.
	OwningDeveloper

	// AdministratorOnly is the empty set.
	AdministratorOnly Roles = 0
	// Readers are the roles that read ordinary resources.
	Readers = SecurityOfficer | Operator | Auditor | Viewer
)

// Permissions declares permissions and the built-in roles that hold them. A key is one permission, "resource:verb", or
// several separated by spaces:
//
//	rest.Permissions{
//		"backup:list backup:get": rest.Operator | rest.Auditor,
//		"backup:create":          rest.Operator,
//	}
//
// A role counts only within the scope that it is bound to, so a tenant's operator cannot reach system/backups.
type Permissions map[string]Roles

var permissionSyntax = regexp.MustCompile(`^[a-zA-Z]+:[a-zA-Z]+$`)

// Declare adds a feature's permissions to the catalogue. It panics if one is malformed or already declared.
func (s *API) Declare(p Permissions) {
	for names, roles := range p {
		for name := range strings.FieldsSeq(names) {
			if _, twice := s.catalogue[name]; twice || !permissionSyntax.MatchString(name) {
				panic(fmt.Sprintf("rest: permission %q is malformed or declared twice", name))
			}
			s.catalogue[name] = roles
		}
	}
}

// Catalogue returns all declared permissions, one in each key. The map is complete once every feature is registered.
// Callers must not change it.
func (s *API) Catalogue() Permissions { return s.catalogue }

// checkDeclared panics if a route needs a permission that no feature declares. No role could hold such a permission.
func (s *API) checkDeclared() {
	for permission, operation := range s.required {
		if _, ok := s.catalogue[permission]; !ok {
			panic(fmt.Sprintf("rest: operation %s needs the permission %q, which no Feature.Permissions declares", operation,
				permission))
		}
	}
}
