package backupapi

import "github.com/cassandra-security-manager/csm/controller/platform/rest"

var permissions = rest.Permissions{
	"backup:list backup:get backupSettings:get": rest.SecurityOfficer | rest.Operator | rest.Auditor,
	"backup:create backup:verify":               rest.Operator,
	"backupSettings:update":                     rest.AdministratorOnly,
}
