package login

import (
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/shared/config"
)

// Config is the section login of controller.yaml. It should be the same on all controllers.
type Config struct {
	// `true`: a session without a second factor can only enrol one. Client certificates and API keys are exempt.
	RequireMFA bool `yaml:"require_mfa"`
	// Fewest characters of a new password, 8 to 64.
	MinPasswordLength int `yaml:"min_password_length"`
	// Wrong passwords or codes in a row that lock a user, 3 to 100.
	MaxFailures int `yaml:"max_failures"`
	// Duration of the first lock, 1m to 24h. Each further failure doubles it, up to 24h.
	Lockout time.Duration `yaml:"lockout"`
	// A session that is not refreshed for this long ends. At least 1m.
	SessionIdle time.Duration `yaml:"session_idle"`
	// A session ends this long after its login, even if it is in use. At most 720h.
	SessionLifetime time.Duration `yaml:"session_lifetime"`
	// A local user who has neither logged in nor used an API key for this long is disabled. At least 24h, or 0s for never.
	// A user of an identity provider is disabled only until the next login.
	// An administrator's expired client certificate is renewed only this long after its last use.
	DisableUnusedAfter time.Duration `yaml:"disable_unused_after"`
	// How long after `csm-controller admin add` a client certificate stops working, even if it is in use. Viewers are exempt.
	// At least 720h, which turns renewal off, or 0s for no limit.
	MaxCertificateLogin time.Duration `yaml:"max_certificate_login"`
	// Longest lifetime of a new API key. At least 1h. Below the default, the keys of gateways do not renew themselves.
	MaxAPIKeyLifetime time.Duration `yaml:"max_api_key_lifetime"`
	// API keys, ACME keys, join tokens and trust rules that an API key or a pipeline creates expire with it. Only people set
	// passwords or create login links.
	LimitPrograms bool `yaml:"limit_programs"`
	// Addresses at which browsers open CSM, `https://host:port`. The first goes into login links.
	// Default: the address of each request.
	URLs []string `yaml:"urls"`
	// Domain that security keys are enrolled for, so that one key works at all `urls`. Default: the host name of each request.
	WebAuthnDomain string `yaml:"webauthn_domain"`
}

const day = 24 * time.Hour

// DefaultConfig follows PCI DSS 4.0.1, requirements 8.2.6, 8.2.8, 8.3.4 and 8.3.6.
func DefaultConfig() Config {
	return Config{MinPasswordLength: 12, MaxFailures: 10, Lockout: 30 * time.Minute, SessionIdle: 15 * time.Minute,
		SessionLifetime: 12 * time.Hour, DisableUnusedAfter: 90 * day, MaxAPIKeyLifetime: 365 * day, LimitPrograms: true}
}

// Check reports every problem in the section.
func (c Config) Check(p *config.Problems) {
	for _, rule := range []struct {
		key    string
		value  any
		ok     bool
		remedy string
	}{
		{"min_password_length", c.MinPasswordLength, c.MinPasswordLength >= 8 && c.MinPasswordLength <= 64, "use 8 to 64"},
		{"max_failures", c.MaxFailures, c.MaxFailures >= 3 && c.MaxFailures <= 100, "use 3 to 100"},
		{"lockout", c.Lockout, c.Lockout >= time.Minute && c.Lockout <= maxLockout, "use 1m to 24h"},
		{"session_idle", c.SessionIdle, c.SessionIdle >= time.Minute, "use at least 1m"},
		{"session_lifetime", c.SessionLifetime, c.SessionLifetime >= c.SessionIdle && c.SessionLifetime <= 30*day,
			"use at least login.session_idle and at most 720h"},
		{"disable_unused_after", c.DisableUnusedAfter, c.DisableUnusedAfter == 0 || c.DisableUnusedAfter >= day,
			"use at least 24h, or 0s for never"},
		{"max_certificate_login", c.MaxCertificateLogin, c.MaxCertificateLogin == 0 || c.MaxCertificateLogin >= 30*day,
			"use at least 720h, or 0s for no limit"},
		{"max_api_key_lifetime", c.MaxAPIKeyLifetime, c.MaxAPIKeyLifetime >= time.Hour, "use at least 1h"},
	} {
		if !rule.ok {
			p.Add("login."+rule.key, fmt.Sprintf("%v is out of range", rule.value), rule.remedy)
		}
	}
	if c.WebAuthnDomain != "" && len(c.URLs) == 0 {
		p.Add("login.urls", "login.webauthn_domain is set, but no address is listed", "list the addresses that browsers use")
	}
	for _, address := range c.URLs {
		u, err := url.Parse(address)
		switch d := c.WebAuthnDomain; {
		case err != nil || u.Host == "" || address != "https://"+strings.TrimSuffix(strings.ToLower(u.Host), ":443"):
			p.Add("login.urls", fmt.Sprintf("%.200q is not an origin", address),
				"write https://host:port in lower case, without a path, a final slash or the port 443")
		case d != "" && u.Hostname() != d && !strings.HasSuffix(u.Hostname(), "."+d):
			p.Add("login.webauthn_domain", fmt.Sprintf("%s is not within %.200q", address, d),
				"use a domain that contains the hosts of all login.urls")
		}
	}
}

const maxTokenLifetime = 5 * time.Minute

// tokenLifetime is short enough that a client in use refreshes several times within SessionIdle.
func (c Config) tokenLifetime() time.Duration { return min(maxTokenLifetime, c.SessionIdle/3) }
