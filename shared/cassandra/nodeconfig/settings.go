// Package nodeconfig defines the passes that take a Cassandra node to mutual TLS and logins, and the keys of cassandra.yaml
// that each pass changes. The controller's plan and the agent's edit both come from it, so the two cannot differ. It is pure.
package nodeconfig

import (
	"slices"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// The passes, in order. Each is one rolling restart.
const (
	Accept  = 1 // both ports accept mutual TLS beside plaintext
	Encrypt = 2 // nodes dial each other with TLS
	Require = 3 // both ports refuse plaintext
	Logins  = 4 // a client's certificate is its login (Cassandra 5.0)
)

// The authenticators between which a migration changes.
const (
	NoLogins     = "AllowAllAuthenticator"
	Passwords    = "PasswordAuthenticator"
	Certificates = "MutualTlsWithPasswordFallbackAuthenticator"
)

// Settings are the options that a migration changes, as Cassandra computes them.
type Settings struct {
	Internode Internode `json:"internode"`
	Client    Client    `json:"client"`
	// Authenticator is a class without its package.
	Authenticator string `json:"authenticator"`
	// Access is zero in the settings of a migration that leaves it alone, and in stored settings that lack it.
	Access Access `json:"access,omitzero"`
	JVM    JVM    `json:"jvm,omitzero"`
	// AuthReads is auth_read_consistency_level. Like Access, it is empty if a migration leaves it alone or an agent does not tell.
	AuthReads string `json:"authReads,omitempty"`
	// SSLStoragePort is ssl_storage_port, and empty in the same cases.
	SSLStoragePort string `json:"sslStoragePort,omitempty"`
}

// Internode is server_encryption_options.
type Internode struct {
	// Mode is internode_encryption: none, dc, rack or all.
	Mode     string `json:"mode"`
	Optional bool   `json:"optional"`
	// OptionalUnset is true for mode all without the key optional. Cassandra 5.0 may then dial in plaintext.
	OptionalUnset   bool      `json:"optionalUnset"`
	ClientAuth      string    `json:"clientAuth"`
	VerifyEndpoints bool      `json:"verifyEndpoints"`
	Peers           PeerTrust `json:"peers,omitempty"`
}

// Client is client_encryption_options.
type Client struct {
	Enabled    bool   `json:"enabled"`
	Optional   bool   `json:"optional"`
	ClientAuth string `json:"clientAuth"`
}

// AcceptsTLS reports whether the internode port accepts TLS.
func (i Internode) AcceptsTLS() bool { return i.Mode != "none" || i.Optional }

func (i Internode) requiresTLS() bool { return i.Mode == "all" && !i.Optional }

func (i Internode) requiresCertificates() bool { return i.requiresTLS() && i.ClientAuth == "true" }

// AcceptsTLS reports whether the CQL port accepts TLS.
func (c Client) AcceptsTLS() bool { return c.Enabled || c.Optional }

// AcceptsPlaintext reports whether the CQL port accepts plaintext.
func (c Client) AcceptsPlaintext() bool { return !c.Enabled || c.Optional }

// After returns the settings after all passes up to and including pass. No pass weakens what is already on.
func (s Settings) After(pass int, verifyEndpoints bool) Settings {
	node, client := &s.Internode, &s.Client
	if pass >= Accept {
		node.Optional = node.Optional || node.Mode == "none"
		node.ClientAuth, node.VerifyEndpoints = "true", node.VerifyEndpoints || verifyEndpoints
		// A port without TLS clients can ask for certificates at once. Every client that moves to TLS then proves its own.
		if !client.AcceptsTLS() {
			client.ClientAuth = "true"
		}
		client.Enabled, client.Optional = true, client.AcceptsPlaintext()
	}
	if pass >= Encrypt {
		node.Mode = "all"
	}
	if pass >= Require {
		node.Optional, node.OptionalUnset = false, false
		client.Optional, client.ClientAuth = false, "true"
	}
	if pass >= Logins && s.Authenticator == Passwords {
		s.Authenticator = Certificates
	}
	return s
}

// FromProto converts the protocol message. It returns nil for nil.
func FromProto(p *agentv1.TLSSettings) *Settings {
	if p == nil {
		return nil
	}

	s := &Settings{Client: Client{p.ClientEnabled, p.ClientOptional, p.ClientAuth},
		Internode: Internode{p.Internode, p.InternodeOptional, p.InternodeOptionalUnset, p.InternodeClientAuth, p.VerifyEndpoints,
			PeerTrust(p.PeerTrust)},
		Access: Access{AuditLog: p.AuditLog}, JVM: JVM{p.GuardJmx, p.PostQuantum, p.JmxLogin}}
	for _, o := range Options {
		o.Set(s, *o.wire(p))
	}
	return s
}

// Proto converts to the protocol message. It returns nil for nil.
func (s *Settings) Proto() *agentv1.TLSSettings {
	if s == nil {
		return nil
	}

	n, c := s.Internode, s.Client
	p := &agentv1.TLSSettings{Internode: n.Mode, InternodeOptional: n.Optional, InternodeOptionalUnset: n.OptionalUnset,
		InternodeClientAuth: n.ClientAuth, VerifyEndpoints: n.VerifyEndpoints, ClientEnabled: c.Enabled, ClientOptional: c.Optional,
		ClientAuth: c.ClientAuth, AuditLog: s.Access.AuditLog, PeerTrust: uint32(n.Peers), GuardJmx: s.JVM.GuardJMX, PostQuantum: s.JVM.PostQuantum,
		JmxLogin: s.JVM.JMXLogin}
	for _, o := range Options {
		*o.wire(p) = *o.field(s)
	}
	return p
}

// Same reports whether both settings are known and equal. It compares Access and each Option only if both have them.
func Same(a, b *Settings) bool {
	switch {
	case a == nil || b == nil:
		return false
	case a.Internode != b.Internode, a.Client != b.Client, a.JVM != b.JVM:
		return false
	case a.Access.Known() && b.Access.Known() && a.Access != b.Access:
		return false
	}
	return !slices.ContainsFunc(Options, func(o Option) bool { return o.differs(a, b) })
}
