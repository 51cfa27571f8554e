package rulesapi

import "github.com/cassandra-security-manager/csm/controller/platform/rest"

var permissions = rest.Permissions{
	"template:list template:get": rest.Readers | rest.Developer,
	"policy:list policy:get":     rest.Readers,
	"template:test policy:test":  rest.SecurityOfficer | rest.Operator,
	"template:set policy:set":    rest.SecurityOfficer,
}
