package rest

import (
	"context"
	"net/http"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// scopeExists refuses reads below a tenant or cluster that does not exist. An empty list would hide a mistyped name.
// Writes do their own check, and the first write creates a tenant.
func (s *API) scopeExists(r *http.Request) error {
	if r.Method != http.MethodGet || RequestOf(r.Context()).permission == "" {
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
	reach, err := s.Authorizer.Reach(r.Context(), PrincipalOf(r.Context()), RequestOf(r.Context()).permission)
	if err != nil {
		return err
	}
	for _, c := range clusters { // refuse first, so that the answer does not reveal whether the cluster exists
		if !reach.Covers(c) {
			return Refusal(r.Context(), RequestOf(r.Context()).permission, c)
		}
	}
	if name == resource.Tenant(tenant) {
		tenant = "" // the tenant's own handler gives a better error
	}
	if s.Exists == nil || tenant == "" && len(clusters) == 0 {
		return nil
	}
	missing := func() error {
		err := s.Exists(r.Context(), tenant, clusters)
		if f := fault.From(err); fault.Is(err, fault.NotFound) && !reach.Covers(resource.Tenant(tenant)) {
			return fault.New(f.Code, f.Reason, "%s", f.Message).Do("check the name") // the remedy may suggest other names
		}
		return err
	}
	err = missing()
	if !fault.Is(err, fault.NotFound) {
		return err
	}
	// It may have just been created through another controller.
	RequestOf(r.Context()).Leave()
	if err := s.Quorum.Linearize(r.Context()); err != nil {
		return err
	}
	return missing()
}

// Lookup returns a fault.NotFound if the named resource, whose Kind another feature has registered, does not exist.
func (s *API) Lookup(ctx context.Context, name string) error {
	_, err := s.object(ctx, name)
	return err
}
