package hsmapi

import "github.com/cassandra-security-manager/csm/controller/platform/rest"

var permissions = rest.Permissions{
	"token:list token:get": rest.Readers,
	"token:test":           rest.SecurityOfficer | rest.Operator,
	"token:activate":       rest.SecurityOfficer,
}
