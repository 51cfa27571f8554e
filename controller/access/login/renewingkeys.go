package login

import (
	"context"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// The key of a gateway lasts while it is in use. A gateway stores nothing, so it cannot keep a new secret.
const renewingKeys = `
CREATE TABLE login_renewing_keys (
	id TEXT NOT NULL PRIMARY KEY,
	lifetime_ms INTEGER NOT NULL
) STRICT, WITHOUT ROWID;`

// RenewsKeys reports whether use extends the keys of gateways. An operator who has shortened all keys wants no exception.
func (c Config) RenewsKeys() bool { return c.MaxAPIKeyLifetime >= DefaultConfig().MaxAPIKeyLifetime }

// mayRenew reports whether a new key can only serve gateways, and need not expire with the caller's credential.
func (s *Service) mayRenew(ctx context.Context, k APIKey) bool {
	if !slices.Equal(k.Permissions, []string{"gateway:serve"}) {
		return false
	}
	if s.config.LimitPrograms && rest.PrincipalOf(ctx).IsProgram() { // the key would outlive the program's own
		return false
	}
	return s.config.RenewsKeys()
}

// extendKey restarts the lifetime of a key that renews and has not expired.
func extendKey(a *state.Apply, id string) error {
	_, err := a.Exec(`UPDATE login_api_keys AS k SET expire_time = ?2 + r.lifetime_ms FROM login_renewing_keys r
		WHERE k.id = ?1 AND r.id = ?1 AND expire_time > ?2`, id, a.Now.UnixMilli())
	return err
}
