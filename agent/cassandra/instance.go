// Package cassandra reads the TLS configuration of one Apache Cassandra (4.0 to 6.0) on this host: cassandra.yaml, the
// files it names, the addresses and ports, and whether the node runs.
//
// It never guesses. Anything that it does not understand becomes a Finding with a remedy, and the affected store is
// unmanageable: the agent observes it and never writes it. The package writes nothing, sends Cassandra no queries, and
// keeps no state. Passwords that it reads stay in this process.
package cassandra

import (
	"net/netip"
	"time"

	"github.com/cassandra-security-manager/csm/agent/externalca"
	"github.com/cassandra-security-manager/csm/agent/probe"
	"github.com/cassandra-security-manager/csm/agent/procfs"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// Names of stores.
const (
	StoreNode      = "node"      // one pair of files serves both TLS sections
	StoreInternode = "internode" // server_encryption_options alone
	StoreClient    = "client"    // client_encryption_options alone
)

// Severity of a finding.
type Severity string

// The severities.
const (
	Error   Severity = "error"
	Warning Severity = "warning"
	Info    Severity = "info"
)

// Finding is something wrong, weak or worth knowing, with what to do about it.
type Finding struct {
	// Code is a stable kebab-case word.
	Code     string   `json:"code"`
	Severity Severity `json:"severity"`
	Message  string   `json:"message"`
	Remedy   string   `json:"remedy"`
	// Store names the affected store; empty means the whole instance.
	Store string `json:"store,omitempty"`
	// Line is the line in cassandra.yaml, starting at 1; 0 means none.
	Line int `json:"line,omitempty"`
	// Blocks is true if the finding makes the store unmanageable, or all stores if Store is empty.
	Blocks bool `json:"blocks,omitempty"`

	// trust is true if the finding concerns only a truststore.
	trust bool
}

// Proto converts the finding to its protocol message.
func (f Finding) Proto() *agentv1.Finding {
	return &agentv1.Finding{Code: f.Code, Severity: string(f.Severity), Message: clip.Bytes(f.Message, 1000),
		Remedy: clip.Bytes(f.Remedy, 1000), Store: f.Store, Blocks: f.Blocks, Line: uint32(f.Line)}
}

// Instance is one Cassandra as its configuration describes it. While it runs, its addresses and ports are those of its process.
type Instance struct {
	// ConfigPath is the absolute path of cassandra.yaml.
	ConfigPath  string
	ClusterName string
	// Product is DSE or ScyllaDB, which CSM does not manage; empty for Apache Cassandra.
	Product string
	// WorkDir is the base of relative paths; empty if unknown.
	WorkDir string
	// Listen accepts internode connections. Broadcast is the address advertised to peers, and defaults to Listen.
	Listen, Broadcast netip.Addr
	// RPC is where CQL listens and may be 0.0.0.0. BroadcastRPC is the address advertised to drivers.
	RPC, BroadcastRPC netip.Addr
	// PrefersLocal is true if Cassandra dials the peers of its data centre at their listen address.
	PrefersLocal bool
	// HostNames are the names that stand for those addresses and for the seeds.
	HostNames []HostName
	// Seeds are the entries of seed_provider. Each may have a port.
	Seeds []string
	// UnknownSeedProvider is the class of seed_provider, if it may have other seeds than those.
	UnknownSeedProvider string
	// HintsDir is the folder of the hints; empty if unknown.
	HintsDir string
	// StoragePort and NativePort are TCP ports, 7000 and 9042 by default.
	StoragePort, NativePort uint16
	// NativeTransport reports whether CQL is started with the node (start_native_transport).
	NativeTransport bool
	// Datacenter and Rack come from cassandra-rackdc.properties; empty if the snitch does not use it.
	Datacenter, Rack, Snitch string
	// AuditOptions are those of the file.
	AuditOptions AuditOptions
	// Authenticator and InternodeAuthenticator are the classes that authenticate CQL clients and peers, without their
	// package.
	Authenticator, InternodeAuthenticator string
	// options has the values of nodeconfig.Options.
	options nodeconfig.Settings
	// Security is nil if a TLS section is not understood.
	Security Security
	// Loaded holds the settings that the running Cassandra started with, or is nil. MarkDormant sets it.
	Loaded *nodeconfig.Settings
	// OldProtocols reports whether CQL before version 5 is spoken (native_transport_allow_older_protocols).
	OldProtocols bool
	// RequestTimeout is the longest time that a coordinator waits for the replicas of one partition.
	RequestTimeout time.Duration
	// JMX describes the management port, from cassandra.yaml (6.0) or the command line of the running process.
	JMX JMX
	// Internode and Client are the two TLS sections as Cassandra computes them.
	Internode, Client Section
	// LinkOffer holds the versions and suites with which Cassandra dials other nodes once it uses TLS.
	LinkOffer probe.Offer
	// Stores are the pairs of files to manage or observe, at most two; none where no TLS is configured.
	Stores []*Store
	// Findings holds all findings, most severe first.
	Findings []Finding
	// Process is the running Cassandra, or zero if it was not found in the process table. Zero does not mean that
	// Cassandra is down: use Detect for that.
	Process Process
	// MovedTo is the other cassandra.yaml with which the node's Cassandra runs, or empty. Process then has only its Version and LogFile.
	MovedTo string
	Launch  Launch
	// LinkSources are the local addresses of the internode links that Cassandra has opened. Read leaves them to its caller.
	LinkSources []netip.Addr
	OtherPorts  OtherPorts
	// Table is the process table in which Process was looked for.
	Table procfs.Table

	document document
	// family is that of the JVM. hasSeenFamily is false if it comes from files.
	family        family
	hasSeenFamily bool
}

// Section is one TLS section after Cassandra's own computation of defaults.
type Section struct {
	// Present is true if the file has the section.
	Present bool
	// Enabled: client_encryption_options.enabled, or internode_encryption other than none.
	Enabled bool
	// Mode is internode_encryption: none, dc, rack or all; empty for the client section.
	Mode string
	// Unknown is true if the file does not show whether the section is on. Enabled and Optional are then false and
	// meaningless.
	Unknown bool
	// Optional says that plaintext is accepted beside TLS.
	Optional bool
	// Fallback says that an internode link is dialled again in plaintext if the peer hangs up during the TLS handshake (5.0 and later).
	Fallback bool
	// ClientAuth is require_client_auth: "true", "false" or (6.0) "optional".
	ClientAuth string
	// EndpointVerification is require_endpoint_verification.
	EndpointVerification bool
	// Factory is the short class name of ssl_context_factory.
	Factory string
	// Protocols are accepted_protocols and protocol as Cassandra joins them; empty is the JVM's default.
	Protocols []string
	// Line of the section's key in cassandra.yaml, 0 when absent.
	Line int

	server                     bool
	keystore, truststore       string
	keystorePass, truststorePw []byte
	truststoreSet              bool
	// inline and inlineTrust are true if the key or the anchors are inline in cassandra.yaml.
	inline, inlineTrust bool
	// namesOutbound is true if the section has the key outbound_keystore.
	namesOutbound bool
	format        keystore.Format
	blocks        []Finding
	rsaOnly       bool
}

// Active reports whether the section's port may use TLS: it is enabled, optional or unknown.
func (s *Section) Active() bool { return s.Enabled || s.Optional || s.Unknown }

// files reports whether Cassandra loads a keystore from a file for this section.
func (s *Section) files() bool { return s.Active() && !s.inline && s.keystore != "" }

// loadsTrust reports whether Cassandra loads the truststore. It always does for internode links, and for CQL only if
// the port asks for client certificates (SSLFactory.validateSslContext).
func (s *Section) loadsTrust() bool { return s.server || s.ClientAuth != "false" }

// Store is one keystore and truststore pair.
type Store struct {
	// Name is StoreNode, StoreInternode, StoreClient or that of a nodeconfig.PeerTrust.
	Name   string
	Format keystore.Format
	// KeystorePath and TruststorePath are absolute; the last element may be a symbolic link only where Manageable is false.
	KeystorePath, TruststorePath string
	// Passwords are nil where none is configured (PEM).
	KeystorePassword, TruststorePassword []byte
	// Ports that serve this store over TLS.
	Ports []Port
	// ClientAuth reports whether each of the ports asks for a client certificate and so builds a trust context.
	ClientAuth bool
	// EndpointVerification reports whether names are checked against addresses by Cassandra itself.
	EndpointVerification bool
	// TrustUnused is true if Cassandra loads no truststore with this keystore. The agent still writes its anchors to
	// TruststorePath, in case the port later asks for client certificates.
	TrustUnused bool
	// Manageable is true if the agent may write these files. If not, the blocking findings say why.
	Manageable bool
	// Dormant is true if the running Cassandra started before cassandra.yaml turned TLS on, and so does not serve the store.
	// Read leaves it to its caller.
	Dormant bool
	// ExternalCA is set if the store serves only CQL, so that another CA may sign its leaf.
	ExternalCA externalca.File

	sections []*Section
	needsRSA bool
}

// Port is one TLS port of the instance, with the address a probe on this host connects to.
type Port struct {
	Kind    agentv1.PortKind
	Address netip.Addr
	Port    uint16
}

// Proto converts the port to its protocol message.
func (p Port) Proto() *agentv1.Port {
	return &agentv1.Port{Kind: p.Kind, Address: p.Address.String(), Port: uint32(p.Port)}
}

// Store returns the store of this name, nil when there is none.
func (i *Instance) Store(name string) *Store {
	for _, s := range i.Stores {
		if s.Name == name {
			return s
		}
	}
	return nil
}

// RequiredNames are the names that a certificate for all stores of the instance must carry.
func (i *Instance) RequiredNames() certificate.Names {
	return i.names(true, true)
}

// RequiredNamesFor returns the names that one store's certificate must contain. Peers and drivers compare them with the
// address that they dial. With endpoint verification, internode ports also compare them with our source address
// (CASSANDRA-9220; 5.0 checks inbound peers by remote address).
func (i *Instance) RequiredNamesFor(store string) certificate.Names {
	return i.names(store != StoreClient, servesClients(store))
}

func (i *Instance) names(internode, client bool) certificate.Names {
	var n certificate.Names
	add := func(a netip.Addr) {
		a = a.Unmap()
		if !a.IsValid() || a.IsUnspecified() {
			return
		}
		for _, have := range n.IPs {
			if have == a {
				return
			}
		}
		n.IPs = append(n.IPs, a)
	}
	if internode {
		add(i.Listen)
		add(i.Broadcast)
		if i.Listen.IsLoopback() && i.Listen.Is4() {
			// Cassandra does not bind outbound links: on loopback each of them comes from 127.0.0.1.
			add(loopbackIPv4)
		}
	}
	if client && i.NativeTransport {
		add(i.RPC)
		add(i.BroadcastRPC)
	}
	return n
}

// Facts converts the instance to its protocol message. running is the result of Detect.
func (i *Instance) Facts(running bool) *agentv1.InstanceFacts {
	f := &agentv1.InstanceFacts{
		ClusterName: i.ClusterName, ConfigPath: i.ConfigPath, ListenAddress: text(i.Listen), BroadcastAddress: text(i.Broadcast),
		RpcAddress: text(i.RPC), StoragePort: uint32(i.StoragePort), NativePort: uint32(i.NativePort),
		Datacenter: i.Datacenter, Rack: i.Rack, Running: running, CassandraVersion: i.Process.Version,
		Internode: i.Internode.proto(), Client: i.Client.proto(), Jmx: i.JMX.proto(), Authenticator: clip.Bytes(i.Authenticator, 128),
		BroadcastRpcAddress: text(i.BroadcastRPC),
	}
	for _, a := range i.LinkSources {
		f.LinkSources = append(f.LinkSources, a.String())
	}
	for n, x := range i.Findings {
		if n == 100 { // the protocol's limit
			break
		}
		f.Findings = append(f.Findings, x.Proto())
	}
	return f
}

func text(a netip.Addr) string {
	if !a.IsValid() {
		return ""
	}
	return a.String()
}

// proto returns nil, meaning unknown, if the file does not show whether the section is on.
func (s *Section) proto() *agentv1.TLSSection {
	if s.Unknown {
		return nil
	}
	return &agentv1.TLSSection{Enabled: s.Enabled, Optional: s.Optional, Mode: s.Mode, ClientAuth: s.ClientAuth,
		EndpointVerification: s.EndpointVerification, Factory: clip.Bytes(s.Factory, 256),
		RsaOnly: s.rsaOnly}
}
