package vault

import (
	"fmt"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// CassandraLogin lets the agents of one cluster have logins of one role.
type CassandraLogin struct {
	// Cluster whose agents get logins: a short name like `prod-eu`, or a full name.
	Cluster string `yaml:"cluster"`
	// Path of the role in Vault: `database/creds/ROLE`, or `database/static-creds/ROLE` for a user whose password Vault replaces.
	Role string `yaml:"role"`
}

func (c *Config) checkLogins(p *config.Problems) {
	seen := map[string]bool{}
	for i := range c.CassandraLogins {
		l, key := &c.CassandraLogins[i], fmt.Sprintf("vault.cassandra_logins[%d]", i)
		if !strings.Contains(l.Cluster, "/") {
			l.Cluster = resource.Cluster(resource.DefaultTenant, l.Cluster)
		}
		tenant, cluster := resource.Segment(l.Cluster, "tenants"), resource.Segment(l.Cluster, "clusters")
		switch {
		case resource.CheckID("tenant", tenant) != nil || resource.CheckID("cluster", cluster) != nil ||
			l.Cluster != resource.Cluster(tenant, cluster):
			p.Add(key+".cluster", fmt.Sprintf("%.200q is not a cluster", l.Cluster),
				"write a name like prod-eu, or tenants/TENANT/clusters/CLUSTER")
		case seen[l.Cluster]:
			p.Add(key+".cluster", "the cluster has a role already", "remove one of the two entries")
		}
		seen[l.Cluster] = true
		if l.Role = strings.Trim(l.Role, "/"); !isLoginRole(l.Role) {
			p.Add(key+".role", fmt.Sprintf("%.200q is not a role of the database engine", l.Role),
				"write the path that `vault read` takes, for example database/creds/csm-prod-eu")
		}
	}
}

// isLoginRole reports whether path has the form MOUNT/creds/ROLE or MOUNT/static-creds/ROLE. MOUNT may contain slashes.
func isLoginRole(path string) bool {
	parts := strings.Split(path, "/")
	n := len(parts)
	return n >= 3 && !isAmbiguousPath(path) && (parts[n-2] == "creds" || parts[n-2] == "static-creds")
}
