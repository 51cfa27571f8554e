package authorityapi

import "github.com/cassandra-security-manager/csm/controller/platform/rest"

var permissions = rest.Permissions{
	"authority:list authority:get":                rest.Readers | rest.Developer,
	"issuer:list crl:list crl:get":                rest.Readers | rest.Developer,
	"authority:create authority:update crl:build": rest.SecurityOfficer,
	"issuer:create issuer:sign issuer:retire":     rest.SecurityOfficer,
}
