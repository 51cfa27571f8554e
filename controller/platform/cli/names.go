package cli

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/shared/resource"
)

// NameIn returns a full name, given a full name or an ID in one of the tenant's collections.
func (s *Session) NameIn(collection, arg string) string {
	if strings.HasPrefix(arg, "tenants/") {
		return arg
	}
	return s.TenantName() + "/" + collection + "/" + arg
}

// CheckedNameIn is NameIn, and refuses a malformed ID. what names the kind of resource in the error.
func (s *Session) CheckedNameIn(collection, what, arg string) (string, error) {
	if strings.HasPrefix(arg, "tenants/") {
		return arg, nil
	}
	return s.NameIn(collection, arg), resource.CheckID(what, arg)
}

// RunOn is Run for a command whose first argument names a resource in one of the tenant's collections. Unless c says
// otherwise, that is its only argument.
func (a *App) RunOn(collection, what string, c *cobra.Command, do func(s *Session, name string) error) *cobra.Command {
	if c.Args == nil {
		c.Args = cobra.ExactArgs(1)
	}
	return a.On(c, func(s *Session, arg string) (string, error) { return s.CheckedNameIn(collection, what, arg) }, do)
}
