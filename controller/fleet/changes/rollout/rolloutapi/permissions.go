package rolloutapi

import "github.com/cassandra-security-manager/csm/controller/platform/rest"

var permissions = rest.Permissions{
	"rollout:list rollout:get":                     rest.Readers,
	"rollout:plan rollout:start rollout:resume":    rest.Operator,
	"rollout:pause rollout:abort rollout:rollback": rest.SecurityOfficer | rest.Operator,
}
