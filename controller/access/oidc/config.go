package oidc

import (
	"cmp"
	"fmt"
	"net/url"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/access/directory"
	"github.com/cassandra-security-manager/csm/shared/config"
)

// Config is one entry of the list oidc in controller.yaml.
type Config struct {
	directory.Common `yaml:",inline"`
	// The provider's issuer URL, exactly as its tokens state it.
	Issuer string `yaml:"issuer"`
	// ID of CSM's client at the provider.
	ClientID string `yaml:"client_id"`
	// Where the client's secret is. Default: the client is public and has none.
	ClientSecret config.Reference `yaml:"client_secret"`
	// Where the provider sends browsers back. Default: `/v1/auth/oidc/NAME/callback` on the host that the browser used.
	RedirectURL string `yaml:"redirect_url"`
	// Scopes to request besides `openid`. Default: those of `profile`, `email`, `groups` and `offline_access` that the
	// provider lists.
	Scopes []string `yaml:"scopes"`
	// Claim with the name in subjects such as `user:sso/alice`. Users must not be able to change it. Default:
	// `preferred_username`.
	UsernameClaim string `yaml:"username_claim"`
	// Claim with the user's groups. A dot reaches into an object, as in `realm_access.roles`. Default: `groups`.
	GroupsClaim string `yaml:"groups_claim"`
	// Values of the claims `amr` or `acr` that show that the provider checked a second factor. Default: `[mfa]`.
	MFAValues []string `yaml:"mfa_values"`
	// More parameters of each login request, such as `acr_values`, `kc_idp_hint` or `access_type`.
	Parameters map[string]string `yaml:"parameters"`
}

// reservedParameters are set by the controller, or would replace those that it sets.
var reservedParameters = []string{"client_id", "client_secret", "code_challenge", "code_challenge_method", "nonce", "redirect_uri",
	"request", "request_uri", "response_mode", "response_type", "scope", "state"}

// Check reports problems under key, such as "oidc[0]", and fills in defaults. taken holds the names of earlier sources.
func (c *Config) Check(p *config.Problems, key string, taken map[string]bool) {
	c.Common.Check(p, key, taken)
	if u, ok := parseHTTPS(c.Issuer); !ok || u.RawQuery != "" || strings.Contains(u.Path, "/.well-known/") {
		p.Add(key+".issuer", "is not an issuer URL", "write it with https:// and without /.well-known/openid-configuration")
	}
	if c.ClientID == "" {
		p.Add(key+".client_id", "is missing", "register CSM as a client at the provider, and write its ID here")
	}
	if u, ok := parseHTTPS(c.RedirectURL); c.RedirectURL != "" && (!ok || u.Path != c.callbackPath()) {
		p.Add(key+".redirect_url", "is not the callback of this source", "write https://HOST:PORT"+c.callbackPath())
	}
	for _, scope := range c.Scopes {
		if scope == "" || strings.ContainsAny(scope, ` ,"\`) {
			p.Add(key+".scopes", fmt.Sprintf("%.80q is not one scope", scope), "write a list, such as [profile, email]")
		}
	}
	for _, name := range reservedParameters {
		if _, set := c.Parameters[name]; set {
			p.Add(key+".parameters."+name, "is reserved for the controller", "remove it; scopes and redirect_url have their own keys")
		}
	}
	c.UsernameClaim = cmp.Or(c.UsernameClaim, "preferred_username")
	c.GroupsClaim = cmp.Or(c.GroupsClaim, "groups")
	if c.MFAValues == nil {
		c.MFAValues = []string{"mfa"} // RFC 8176
	}
}

// BasePath is the path on the API port below which each provider has its routes.
const BasePath = "/v1/auth/oidc/"

func (c *Config) callbackPath() string { return BasePath + c.Name + "/callback" }

func parseHTTPS(s string) (*url.URL, bool) {
	u, err := url.Parse(s)
	return u, err == nil && u.Scheme == "https" && u.Hostname() != "" && u.User == nil && u.Fragment == ""
}
