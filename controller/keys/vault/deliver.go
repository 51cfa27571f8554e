package vault

import (
	"context"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Deliver stores a certificate in Vault for an application to read, and returns its location. Each tenant has its own
// folder, so it cannot overwrite another tenant's certificates.
func (c *Client) Deliver(ctx context.Context, tenant, name string, fields map[string]string) (string, error) {
	if err := c.CanDeliver(tenant, name); err != nil {
		return "", err
	}
	where := Scheme + c.cfg.Certificates + "/" + tenant + "/" + name
	return where, c.Store(ctx, where, fields)
}

// CanDeliver runs the checks of Deliver that need no request to Vault.
func (c *Client) CanDeliver(tenant, name string) error {
	if c.cfg.Certificates == "" {
		return fault.New(fault.Unavailable, "no-vault-folder", "no folder in Vault is configured for certificates").
			Do("set vault.certificates in controller.yaml")
	}
	if err := resource.CheckID("tenant", tenant); err != nil {
		return err
	}
	return resource.CheckID("name in Vault", name)
}
