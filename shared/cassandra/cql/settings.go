package cql

import (
	"cmp"
	"context"
	"fmt"
	"strings"
)

// maxSettings bounds the rows read from system_views.settings.
const maxSettings = 2000

// The sections of cassandra.yaml, as prefixes of names in system_views.settings.
const (
	ServerOptions = "server_encryption_options."
	ClientOptions = "client_encryption_options."
)

// DefaultClasses holds the class that Cassandra uses for each of these settings if it is not set.
var DefaultClasses = map[string]string{"authenticator": "AllowAllAuthenticator", "authorizer": "AllowAllAuthorizer",
	"network_authorizer": "AllowAllNetworkAuthorizer"}

// TLSSwitches are the TLS options that cassandra.yaml and the table spell alike.
var TLSSwitches = []string{ServerOptions + "internode_encryption", ServerOptions + "optional", ServerOptions + "require_client_auth",
	ServerOptions + "require_endpoint_verification", ClientOptions + "enabled", ClientOptions + "optional",
	ClientOptions + "require_client_auth"}

// Settings holds the rows of system_views.settings. Some releases show passwords there, so never print all of them.
type Settings map[string]string

// Settings reads the settings that the node runs with. The table exists from Cassandra 4.0 on.
func (c *Conn) Settings(ctx context.Context) (Settings, error) {
	rows, more, err := c.Query(ctx, "SELECT name, value FROM system_views.settings", One, maxSettings)
	if err != nil {
		return nil, err
	}
	if more || len(rows) == 0 {
		return nil, fmt.Errorf("system_views.settings is empty or has more than %d rows", maxSettings)
	}

	all := Settings{}
	for _, r := range rows {
		all[r.Text("name")] = r.Text("value")
	}
	return all, nil
}

// Switch returns a switch of a section as cassandra.yaml spells it, or "" if the release does not show it.
func (s Settings) Switch(name string) string {
	nameIn40 := strings.NewReplacer(".require_", "_", ".", "_").Replace(name)
	value := strings.ToLower(cmp.Or(s[name], s[nameIn40]))
	return cmp.Or(map[string]string{"required": "true", "not_required": "false"}[value], value)
}

// Class returns the value of a key of DefaultClasses, without Cassandra's own package.
func (s Settings) Class(name string) string {
	return cmp.Or(strings.TrimPrefix(cmp.Or(s[name+".class_name"], s[name]), "org.apache.cassandra.auth."), DefaultClasses[name])
}
