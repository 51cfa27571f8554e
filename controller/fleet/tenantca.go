package fleet

import (
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// CheckSameTenant refuses an authority that does not belong to the tenant of the cluster. Issuance would refuse each
// certificate that a node of the cluster requests from it.
func CheckSameTenant(cluster, authority string) error {
	tenant := resource.Segment(cluster, "tenants")
	if resource.Segment(authority, "tenants") == tenant {
		return nil
	}
	return fault.New(fault.Refused, "wrong-tenant", "%.200s is not a CA of tenant %.63s, so it cannot sign for the nodes of %.63s",
		authority, tenant, resource.Last(cluster)).Do("choose a CA from `csm ca list -T %.63s`", tenant)
}
