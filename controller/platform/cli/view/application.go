package view

import (
	"strings"

	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Application is a set of certificate names with their owners.
type Application struct {
	Name, ETag, Description, Authority          string
	Owners, DNS, IPs, URIs, Templates, Warnings []string
}

// ApplicationName returns an application's full name. arg is a full name or an ID.
func ApplicationName(tenant, arg string) string {
	if strings.HasPrefix(arg, "tenants/") {
		return arg
	}
	return resource.Tenant(tenant) + "/applications/" + arg
}
