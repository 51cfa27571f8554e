package vaultapi

import "github.com/cassandra-security-manager/csm/controller/platform/rest"

var permissions = rest.Permissions{
	"vault:list vault:get": rest.Readers,
	"vault:test":           rest.SecurityOfficer | rest.Operator,
	"vault:rewrap":         rest.SecurityOfficer,
}
