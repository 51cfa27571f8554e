package fleetapi

import "github.com/cassandra-security-manager/csm/controller/platform/rest"

var permissions = rest.Permissions{
	"cluster:list cluster:get cluster:listClients": rest.Readers,
	"cluster:checkHealth cluster:checkReadiness":   rest.Readers,
	"cluster:update": rest.Operator,
	"cluster:create cluster:onboard cluster:release cluster:forget": rest.Operator,
	"cluster:askHealth cluster:freeze cluster:unfreeze":             rest.SecurityOfficer | rest.Operator,
	"cluster:growTrust":                                       rest.SecurityOfficer,
	"node:list node:get request:list request:get":             rest.Readers,
	"node:approve request:approve request:deny":               rest.SecurityOfficer | rest.Operator,
	"node:renew node:suspend node:resume node:remove":         rest.SecurityOfficer | rest.Operator,
	"node:freeze node:unfreeze":                               rest.SecurityOfficer | rest.Operator,
	"node:cycleLinks node:setNames":                           rest.Operator,
	"node:rejoin node:replace node:forget":                    rest.Operator,
	"joinToken:list":                                          rest.SecurityOfficer | rest.Operator | rest.Auditor,
	"joinToken:create":                                        rest.Operator,
	"joinToken:revoke":                                        rest.SecurityOfficer | rest.Operator,
	"trustDomain:list trustDomain:get anchor:list anchor:get": rest.Readers,
	"anchor:add anchor:remove":                                rest.SecurityOfficer,
}
