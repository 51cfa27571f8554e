package systemapi

import "github.com/cassandra-security-manager/csm/controller/platform/rest"

var permissions = rest.Permissions{
	"system:get upgrade:get region:list region:get diagnosis:get": rest.Readers,
	"controller:list controller:get":                              rest.Readers,
	"event:watch":                                                 rest.Readers | rest.OwningDeveloper,
	"system:verify system:freeze system:unfreeze":                 rest.SecurityOfficer | rest.Operator,
	"system:grace system:endGrace system:confirmClock":            rest.SecurityOfficer,
	"controllerJoinToken:list":                                    rest.SecurityOfficer | rest.Auditor,
	"controllerJoinToken:create controllerJoinToken:revoke":       rest.AdministratorOnly,
	"controller:approve controller:remove system:finalizeUpgrade": rest.AdministratorOnly,
}
