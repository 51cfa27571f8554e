package rest

import (
	"net/http"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// scopeExists refuses reads below a tenant or cluster that does not exist. An empty list would hide a mistyped name.
// Writes do their own check, and the first write creates a tenant.
func (s *API) scopeExists(r *http.Request) error {
	if r.Method != http.MethodGet {
		return nil
	}
	name := scopeOf(r.URL.Path)
	tenant, cluster := resource.Segment(name, "tenants"), resource.Segment(name, "clusters")
	clusters := []string{}
	if cluster != "" && cluster != "-" && tenant != "-" && name != resource.Cluster(tenant, cluster) { // the cluster's own handler gives a better error
		clusters = append(clusters, resource.Cluster(tenant, cluster))
	}
	terms, _ := ParseFilter(r.URL.Query().Get("filter")) // the handler reports a bad filter
	for _, t := range terms {
		if t.Field == "cluster" && t.Op == "=" && tenant != "-" {
			clusters = append(clusters, FullName(tenant, "cluster", t.Value))
		}
	}
	if name == resource.Tenant(tenant) {
		tenant = "" // the tenant's own handler gives a better error
	}
	if s.Exists == nil || tenant == "" && len(clusters) == 0 {
		return nil
	}
	missing := func() error { return s.Exists(r.Context(), tenant, clusters) }
	err := missing()
	if !fault.Is(err, fault.NotFound) {
		return err
	}
	// It may have just been created through another controller.
	RequestOf(r.Context()).Leave()
	if err := s.linearize(r.Context()); err != nil {
		return err
	}
	return missing()
}
