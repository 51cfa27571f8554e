package facts

import (
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/catalog"
	"github.com/cassandra-security-manager/csm/shared/cassandra/systemauth"
)

// RoleFacts names the facts of a ring that come from its roles.
var RoleFacts = []string{"default_password", "default_superuser", "superusers", "inherited_superusers", "broad_roles"}

// AddRoles adds to the facts of a ring.
func AddRoles(f catalog.Facts, s systemauth.Summary) {
	f["default_superuser"], f["superusers"], f["inherited_superusers"] = s.DefaultSuperuser, s.Superusers, s.InheritedSuperusers
	if s.DefaultPassword != nil {
		f["default_password"] = *s.DefaultPassword
	}
	if s.BroadRoles != nil {
		f["broad_roles"] = s.BroadRoles
	}
}
