package systemcaapi

import "github.com/cassandra-security-manager/csm/controller/platform/rest"

var permissions = rest.Permissions{
	"systemRotation:list systemRotation:get":                             rest.Readers,
	"systemRotation:plan systemRotation:start systemRotation:retire":     rest.SecurityOfficer,
	"systemRotation:pause systemRotation:resume systemRotation:rollback": rest.SecurityOfficer,
}
