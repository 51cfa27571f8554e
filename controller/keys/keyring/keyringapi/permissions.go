package keyringapi

import "github.com/cassandra-security-manager/csm/controller/platform/rest"

var permissions = rest.Permissions{
	"kek:list dek:list custodians:get":     rest.Readers,
	"kek:rotate kek:replace dek:rotate":    rest.SecurityOfficer,
	"custodians:replace controller:unseal": rest.SecurityOfficer,
}
