package issuanceapi

import "github.com/cassandra-security-manager/csm/controller/platform/rest"

var permissions = rest.Permissions{
	"certificate:list certificate:get":       rest.Readers | rest.OwningDeveloper,
	"certificateKey:list certificateKey:get": rest.Readers | rest.OwningDeveloper,
	"certificate:issue certificate:revoke":   rest.SecurityOfficer | rest.Operator | rest.OwningDeveloper,
	"certificateKey:take":                    rest.SecurityOfficer | rest.Operator | rest.OwningDeveloper,
	"certificate:import":                     rest.SecurityOfficer | rest.Operator,
}
