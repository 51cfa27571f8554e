package authorityapi

import (
	"context"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

// authorizeVaultParent checks a parent in Vault. All tenants share the controllers' Vault login, so choosing a parent
// needs a system-wide role. The parent that an authority already has needs none.
func (s *api) authorizeVaultParent(ctx context.Context, parent, authority string) error {
	if !strings.HasPrefix(parent, vaultParent) {
		return nil
	}
	if a, err := s.Authorities.Get(ctx, authority); err == nil && a.VaultParent() == parent {
		return nil
	}
	return rest.Authorize(ctx, certifyPermission, "system/vaults")
}
