package ringdb

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/cassandra-security-manager/csm/controller/platform/panics"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

// Settings are those of a running node that decide how access begins and ends.
type Settings struct {
	Version string
	// Authenticator and Authorizer are class names without their package.
	Authenticator, Authorizer string
	// CacheTime is the longest time for which the node acts on a dropped role. The roles cache feeds the permissions
	// cache, so it is the sum of their validities.
	CacheTime time.Duration
	// PasswordCacheTime is how long the node may take a password that was replaced.
	PasswordCacheTime time.Duration
	// ReadLevel and WriteLevel are auth_read_consistency_level and auth_write_consistency_level.
	ReadLevel, WriteLevel string
	// LimitsDatacenters and LimitsNetworks are set if the node has the authorizer for that limit of roles.
	LimitsDatacenters, LimitsNetworks bool
}

// Enforces reports whether the node checks the permissions in system_auth at each statement.
func (s Settings) Enforces() bool { return s.Authorizer == "CassandraAuthorizer" }

// allKeyspacesHasSystem reports whether the node lacks the fix of CVE-2025-23015.
func (s Settings) allKeyspacesHasSystem() bool {
	if AtLeast(s.Version, 5, 0, 0) {
		return !AtLeast(s.Version, 5, 0, 3)
	}
	return !AtLeast(s.Version, 4, 1, 8)
}

// AtLeast reports whether a Cassandra version is the given one or newer.
func AtLeast(version string, major, minor, patch int) bool {
	var v [3]int
	_, _ = fmt.Sscanf(version, "%d.%d.%d", &v[0], &v[1], &v[2]) // "6.0-alpha2" has no third number
	return cmp.Or(cmp.Compare(v[0], major), cmp.Compare(v[1], minor), cmp.Compare(v[2], patch)) >= 0
}

// Settings reads the values in force, which JMX may have changed since the node started.
func (c *Conn) Settings(ctx context.Context) (s Settings, err error) {
	if err := c.scan(ctx, gocql.One, `SELECT release_version FROM system.local`, func() {}, &s.Version); err != nil {
		return s, err
	}
	if !AtLeast(s.Version, 4, 1, 0) {
		return s, fault.New(fault.Refused, "cassandra-too-old", "%s runs Cassandra %s", c.Node.Address, s.Version).
			Do("CSM manages roles from Cassandra 4.1 on; upgrade the cluster")
	}

	values, err := c.readSettings(ctx, "authenticator", "authenticator.class_name", "authorizer", "authorizer.class_name", "roles_validity",
		"permissions_validity", "network_authorizer", "network_authorizer.class_name", "cidr_authorizer", "cidr_authorizer.class_name",
		"auth_read_consistency_level", "auth_write_consistency_level", "credentials_validity")
	if err != nil {
		return s, err
	}

	class := func(key, unset string) string {
		full := cmp.Or(values[key+".class_name"], values[key], unset)
		return full[strings.LastIndexByte(full, '.')+1:]
	}
	s.Authenticator, s.Authorizer = class("authenticator", "AllowAllAuthenticator"), class("authorizer", "AllowAllAuthorizer")
	s.LimitsDatacenters = class("network_authorizer", "") == "CassandraNetworkAuthorizer"
	s.LimitsNetworks = class("cidr_authorizer", "") == "CassandraCIDRAuthorizer"
	s.ReadLevel, s.WriteLevel = values["auth_read_consistency_level"], values["auth_write_consistency_level"]
	for key, sum := range map[string]*time.Duration{"roles_validity": &s.CacheTime, "permissions_validity": &s.CacheTime,
		"credentials_validity": &s.PasswordCacheTime} {
		d, err := duration.Parse(values[key])
		if err != nil {
			return s, fault.Wrap(err, fault.Conflict, "unknown-setting", "cannot read %s of %s", key, c.Node.Address)
		}
		*sum += d
	}
	return s, nil
}

// readSettings sends one query for each name, all at once. A guardrail may refuse several keys, and the whole table may hold passwords.
func (c *Conn) readSettings(ctx context.Context, names ...string) (map[string]string, error) {
	var group panics.ErrGroup
	var mu sync.Mutex
	values := map[string]string{}

	for _, key := range names {
		group.Go(func() error {
			var name, value string
			return c.scan(ctx, gocql.One, `SELECT name, value FROM system_views.settings WHERE name = '`+key+`'`, func() {
				mu.Lock()
				defer mu.Unlock()
				values[name] = value
			}, &name, &value)
		})
	}
	return values, group.Wait()
}
