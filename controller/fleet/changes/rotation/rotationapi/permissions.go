package rotationapi

import "github.com/cassandra-security-manager/csm/controller/platform/rest"

var permissions = rest.Permissions{
	"rotation:list rotation:get":                   rest.Readers,
	"rotation:plan rotation:pause rotation:resume": rest.SecurityOfficer | rest.Operator,
	"rotation:start rotation:retire":               rest.SecurityOfficer,
	"rotation:rollback rotation:setAside":          rest.SecurityOfficer,
}
