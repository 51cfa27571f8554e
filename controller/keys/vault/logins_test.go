package vault

import (
	"log/slog"
	"testing"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

const prod = "tenants/default/clusters/prod"

func loginClient(t *testing.T) (*Client, *clockwork.FakeClock) {
	t.Helper()
	clock := clockwork.NewFakeClock()
	cfg := DefaultConfig()
	// Nothing here may reach a server: what Vault does is tried in test/e2e/logins.
	cfg.Address, cfg.CassandraLogins = "https://vault.invalid:8200", []CassandraLogin{{prod, "database/creds/csm-prod"}}
	c, err := New(cfg, clock, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	return c, clock
}

func TestOnlyLeasesOfTheClustersOwnRoleAreTouched(t *testing.T) {
	c, _ := loginClient(t)
	r := c.logins[prod]
	for lease, ours := range map[string]bool{
		"database/creds/csm-prod/hIZ4LSw5LVqzN0Ay": true,
		"":                         false,
		"database/creds/csm-prod":  false,
		"database/creds/csm-prod/": false,
		"database/creds/csm-prod-eu/hIZ4LSw5LVqzN0Ay":  false,
		"database/creds/csm-test/hIZ4LSw5LVqzN0Ay":     false,
		"database/creds/csm-prod/../csm-test/hIZ4LSw5": false,
		"database/creds/csm-prod/..":                   false,
		"database/creds/csm-prod/a?x=y":                false,
	} {
		if r.ownsLease(lease) != ours {
			t.Errorf("%q: ours %v", lease, !ours)
		}
		if ours {
			continue // it would be returned to a server
		}
		if err := c.ReturnLogin(t.Context(), prod, lease); !fault.HasReason(err, "not-your-lease") {
			t.Errorf("%q is returned: %v", lease, err)
		}
	}
	if _, err := c.LeaseLogin(t.Context(), "tenants/default/clusters/other", ""); !fault.HasReason(err, "no-login-role") ||
		fault.From(err).Remedy == "" {
		t.Errorf("a cluster without a role: %v", err)
	}
}

func TestAThousandAgentsWaitForTheirTurnAndNotForEver(t *testing.T) {
	c, clock := loginClient(t)
	for range loginsAtOnce {
		c.logins[prod].turns <- struct{}{}
	}
	ended := make(chan error)
	go func() {
		_, err := c.LeaseLogin(t.Context(), prod, "")
		ended <- err
	}()
	if err := clock.BlockUntilContext(t.Context(), 1); err != nil {
		t.Fatal(err)
	}
	clock.Advance(loginWait)
	if err := <-ended; !fault.HasReason(err, "too-many-logins") || fault.From(err).RetryAfter < time.Second {
		t.Errorf("without a turn: %v", err)
	}
}
