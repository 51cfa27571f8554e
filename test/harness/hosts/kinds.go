//go:build linux

// Package hosts runs Cassandra on hosts that differ as real ones do. Each node has a machine of its own, with its files at their
// usual paths. A Kind says what is special about a cluster.
//
// The package needs root, and changes nothing outside the namespaces that it makes. It starts nothing of CSM.
package hosts

import (
	"fmt"

	"github.com/cassandra-security-manager/csm/test/harness/ring"
)

// A Kind describes the hosts of one cluster.
type Kind struct {
	Release ring.Release
	// Datacenters has one entry for each node. A later node joins the first data centre.
	Datacenters []string
	Addressing  Addressing
	// Ports are Cassandra's defaults if they are zero.
	Ports Ports
	// ClosedCQL has a firewall that keeps each node from the CQL ports of the others.
	ClosedCQL bool

	// OwnRacks gives each node a rack of its own.
	OwnRacks bool
	// TopologyFile uses PropertyFileSnitch, and leaves Apache's example in cassandra-rackdc.properties.
	TopologyFile bool

	// Packaged puts the files where Apache's Debian package does, and gives them to root. Otherwise they are a tarball's, and
	// belong to the user of Cassandra.
	Packaged bool
	// Versioned gives each release of a tarball a folder of its own.
	Versioned bool
	// AsRoot runs Cassandra as root, and not as the user cassandra.
	AsRoot bool
	// Hardened mounts /tmp with noexec, gives every command the umask 077, and hides the configuration from other users.
	Hardened bool

	// Jolokia runs that monitoring agent in the JVM, on all addresses and without a login.
	Jolokia bool
	// RemoteJMX opens JMX to other hosts, with a login.
	RemoteJMX bool
	// ClientTLS is empty if clients connect in plaintext. They never need a certificate.
	ClientTLS Signer
	// Links is internode_encryption, or empty for none. They use the keystore of ClientTLS, or else one from a CA.
	// The hosts have a truststore only for them.
	Links string
	// Logins has passwords and permissions on.
	Logins bool
	// YAML is added to cassandra.yaml.
	YAML string
}

// Addressing is the way in which cassandra.yaml names a host.
type Addressing string

const (
	// Numeric uses one IPv4 address.
	Numeric Addressing = "numeric"
	// IPv6 uses one IPv6 address. The host has no other.
	IPv6 Addressing = "ipv6"
	// DualStack uses a name with both kinds of address, and a JVM that prefers IPv6. Clients use the IPv4 address.
	DualStack Addressing = "dual-stack"
	// Named uses the host's full name.
	Named Addressing = "named"
	// Blank leaves the addresses out, so that Cassandra resolves the host's name.
	Blank Addressing = "blank"
	// Translated listens on a private address that no other host reaches. A router translates the public one, as in a cloud.
	Translated Addressing = "translated"
)

// A Signer has made the JKS keystores with which the hosts begin.
type Signer string

const (
	// SelfSigned lets each node sign for itself.
	SelfSigned Signer = "self-signed"
	// Company is a CA.
	Company Signer = "ca"
)

// HasTLS reports whether the hosts begin with a keystore.
func (k Kind) HasTLS() bool { return k.ClientTLS != "" || k.Links != "" }

// RackOf returns the rack of a host, by its number.
func (k Kind) RackOf(number int) string {
	if k.OwnRacks {
		return fmt.Sprint("rack", number)
	}
	return "rack1"
}

// Ports are those of a node.
type Ports struct{ Internode, CQL, JMX int }

// The kinds that the tests use.
var (
	Monitored = Kind{
		Release:     ring.Release{Version: ring.Version},
		Datacenters: []string{"dc1", "dc1", "dc1"},
		Addressing:  Named,
		Packaged:    true,
		Jolokia:     true,
	}

	Hardened = Kind{
		Release:     ring.Release{Version: ring.Version},
		Datacenters: []string{"dc1"},
		Addressing:  Numeric,
		Packaged:    true,
		Hardened:    true,
		RemoteJMX:   true,
		YAML: `allow_filtering_enabled: false
user_timestamps_enabled: false
page_size_fail_threshold: 50
partition_keys_in_select_fail_threshold: 1
read_consistency_levels_disallowed: [ALL, EACH_QUORUM]
write_consistency_levels_disallowed: [ALL, ANY, EACH_QUORUM]`,
	}

	Oldest = Kind{
		Release:     ring.Oldest,
		Datacenters: []string{"dc1", "dc1"},
		Addressing:  Blank,
		AsRoot:      true,
	}

	Upgradable = Kind{
		Release:     ring.Previous,
		Datacenters: []string{"dc1", "dc1"},
		Addressing:  Numeric,
		Versioned:   true,
	}

	BothFamilies = Kind{
		Release:     ring.Release{Version: ring.Version},
		Datacenters: []string{"dc1", "dc1"},
		Addressing:  DualStack,
	}

	Newest = Kind{
		Release:     ring.Newest,
		Datacenters: []string{"dc1", "dc1"},
		Addressing:  IPv6,
		Ports:       Ports{Internode: 17000, CQL: 19042, JMX: 17199},
		Packaged:    true,
		YAML: `password_policy:
  validator_class_name: CassandraPasswordValidator
  generator_class_name: CassandraPasswordGenerator`,
	}
)
