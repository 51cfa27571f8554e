package drillapi

import "github.com/cassandra-security-manager/csm/controller/platform/rest"

var permissions = rest.Permissions{
	"drill:list drillRun:list drillRun:get":                      rest.Readers,
	"drill:schedule drillRun:plan drillRun:start drillRun:abort": rest.Operator,
}
