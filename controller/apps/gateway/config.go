package gateway

import (
	"fmt"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Config is a gateway that runs inside a controller.
type Config struct {
	// `CLUSTER/GATEWAY` in the default tenant, or a full name. The ports refuse clients until the gateway has been created.
	Name string `yaml:"name"`
	// Listen address of the metadata service, such as `:29080`.
	ListenMetadata string `yaml:"listen_metadata"`
	// Listen address of CQL connections, such as `:29042`.
	ListenCQL string `yaml:"listen_cql"`
	// The most CQL connections that this controller carries for the gateway. Each takes two file descriptors. Default: 10000.
	MaxConnections int `yaml:"max_connections"`
}

// FullName returns the gateway's full name, or "" if Name has neither form.
func (c Config) FullName() string {
	parts := strings.Split(c.Name, "/")
	if len(parts) == 2 {
		parts = []string{"tenants", resource.DefaultTenant, "clusters", parts[0], "gateways", parts[1]}
	}
	if len(parts) != 6 || parts[0] != "tenants" || parts[2] != "clusters" || parts[4] != "gateways" {
		return ""
	}
	for _, id := range parts {
		if resource.CheckID("name", id) != nil {
			return ""
		}
	}
	return strings.Join(parts, "/")
}

// Check reports the problems of the key gateways. The controller checks the listen addresses together with its others.
func Check(p *config.Problems, all []Config) {
	seen := map[string]bool{}
	for i, c := range all {
		key, name := fmt.Sprintf("gateways[%d].", i), c.FullName()
		switch {
		case name == "":
			p.Add(key+"name", fmt.Sprintf("%.200q is not the name of a gateway", c.Name),
				"write CLUSTER/GATEWAY, or tenants/TENANT/clusters/CLUSTER/gateways/GATEWAY")
		case seen[name]:
			p.Add(key+"name", c.Name+" is listed twice", "remove one entry")
		}
		seen[name] = true
		if c.MaxConnections < 0 {
			p.Add(key+"max_connections", "the limit is negative", "leave it out for the default")
		}
	}
}
