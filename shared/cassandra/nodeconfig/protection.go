package nodeconfig

import (
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/shared/cassandra/authreads"
)

// The protections that a cluster can be required to keep.
const (
	InternodeTLS          = "internode-tls"
	InternodeCertificates = "internode-certificates"
	ClientTLS             = "client-tls"
	ClientCertificates    = "client-certificates"
	LoginsRequired        = "logins"
	PermissionsChecked    = "permissions"
	AuditLogOn            = "audit-log"
	NodesOnly             = "nodes-only"
	Endpoints             = "endpoints"
	JMXClosed             = "jmx"
	PostQuantum           = "post-quantum"

	// LocalLogins binds only the nodes of a small data centre; package authreads says why.
	LocalLogins = "local-logins"
	// These two are in system_auth, so no setting shows them.
	NoDefaultPassword = "no-default-password"
	RoleReplicas      = "role-replicas"
)

const (
	// tryOften is for what CQL or nodetool can change, and for what Cassandra does not log.
	tryOften = 2 * time.Minute
	// tryRarely is for what only a restart changes. Cassandra logs an error for each refused handshake.
	tryRarely = 6 * time.Hour
)

// A Protection is one thing that a cluster can be required to keep.
type Protection struct {
	Name, Title string
	// Needs is the protection without which this one has no effect.
	Needs string
	// Loss and Proof are sentences without their subject, which is a node. They are empty if the controllers keep the protection.
	Loss, Proof string
	Exposure    Exposure

	// IsOptional means that a cluster can be safe without it. IsDoor means that not every node can have it.
	IsOptional, IsConditional bool
	// IsExtra means that a cluster has it only if a run has chosen it. No view names it otherwise.
	IsExtra bool
	// IsLive means that a node can lose it without a restart.
	IsLive bool
	// TryEvery is how often an agent tries it. It is zero if an agent cannot.
	TryEvery time.Duration

	// Section and Keys come back with it, when an agent repairs cassandra.yaml. Keys are at the top level, and add to its Options.
	Section string
	Keys    []string

	// has is nil for a protection in system_auth. raise turns it on, with the values of model.
	has   func(s Settings) (has, known bool)
	raise func(s *Settings, model Settings)
}

// An Exposure says what follows from the loss of a protection, and what to do afterwards.
type Exposure struct {
	// Rank is higher for a worse one, which includes the lesser ones. It is zero if the loss lets no stranger in.
	Rank         int
	Risk, Advice string
}

const checkRoles = "check the roles with `csm db export`"

var (
	exposesLogins  = Exposure{1, "a password alone was enough to log in", "check the logins of that time"}
	exposesRecords = Exposure{2, "logins and changes of roles were not recorded", checkRoles}
	exposesTraffic = Exposure{3, "passwords and data could cross the network in plaintext", "change the passwords"}

	exposesToClients = Exposure{4, "each client could read and change data, password hashes and roles",
		checkRoles + ", and change the passwords"}
	exposesToAnyone = Exposure{5, "anyone who could connect could read and change data, password hashes and roles",
		checkRoles + ", and change the passwords"}
	exposesHost = Exposure{6, "anyone who reached JMX could command the node, and through it read its data and keys",
		"check the host, " + checkRoles + ", change the passwords, and renew the node's certificate"}
)

// AllProtections lists each protection after the one that it needs. Apply reads it, so a new row needs a schema number.
var AllProtections = []Protection{{
	Name: InternodeTLS, Title: "TLS between nodes",
	Loss: "accepts plaintext from other nodes", Proof: "refused plaintext on the internode port",
	Exposure: exposesToAnyone, TryEvery: tryRarely, Section: InternodeSection,
	has: func(s Settings) (bool, bool) { return s.Internode.requiresTLS(), true },
	raise: func(s *Settings, model Settings) {
		s.Internode.Mode, s.Internode.Optional, s.Internode.OptionalUnset = "all", false, false
		s.Internode.VerifyEndpoints = s.Internode.VerifyEndpoints || model.Internode.VerifyEndpoints
		s.Internode.Peers = max(s.Internode.Peers, model.Internode.Peers) // or the node could not link with the others
	},
}, {
	Name: InternodeCertificates, Title: "node certificates", Needs: InternodeTLS,
	Loss: "accepts nodes without a certificate", Proof: "refused a node without a certificate",
	Exposure: exposesToAnyone, TryEvery: tryRarely, Section: InternodeSection, Keys: []string{"internode_authenticator"},
	has:   func(s Settings) (bool, bool) { return s.Internode.requiresCertificates(), true },
	raise: func(s *Settings, _ Settings) { s.Internode.ClientAuth = "true" },
}, {
	Name: ClientTLS, Title: "TLS for clients",
	Loss: "accepts clients in plaintext", Proof: "refused a plaintext connection",
	Exposure: exposesTraffic, TryEvery: tryRarely, Section: ClientSection,
	has:   func(s Settings) (bool, bool) { return !s.Client.AcceptsPlaintext(), true },
	raise: func(s *Settings, _ Settings) { s.Client.Enabled, s.Client.Optional = true, false },
}, {
	Name: ClientCertificates, Title: "client certificates", Needs: ClientTLS,
	Loss: "accepts clients without a certificate", Proof: "refused a connection without a certificate",
	Exposure: exposesLogins, IsOptional: true, TryEvery: tryRarely, Section: ClientSection,
	has: func(s Settings) (bool, bool) {
		return !s.Client.AcceptsPlaintext() && s.Client.ClientAuth == "true", true
	},
	raise: func(s *Settings, _ Settings) { s.Client.ClientAuth = "true" },
}, {
	Name: LoginsRequired, Title: "logins",
	Loss: "accepts sessions without a login", Proof: "refused a session without a login",
	Exposure: exposesToAnyone, TryEvery: tryOften, Keys: []string{"role_manager", "network_authorizer", "cidr_authorizer"},
	has:   func(s Settings) (bool, bool) { return s.HasLogins(), true },
	raise: func(s *Settings, model Settings) { s.Authenticator = model.Authenticator },
}, {
	Name: PermissionsChecked, Title: "permissions", Needs: LoginsRequired,
	Loss: "checks no permissions", Proof: "refused a query without permission",
	Exposure: exposesToClients, TryEvery: tryRarely,
	has: func(s Settings) (bool, bool) {
		return s.Access.Known() && s.Access.Authorizer != NoPermissions, s.Access.Known()
	},
	raise: func(s *Settings, model Settings) { s.Access.Authorizer = model.Access.Authorizer },
}, {
	Name: AuditLogOn, Title: "audit log",
	Loss: "has its audit log off or filtered", Proof: "has its audit log on",
	Exposure: exposesRecords, IsOptional: true, IsLive: true, TryEvery: tryOften, Section: AuditSection,
	has:   func(s Settings) (bool, bool) { return s.Access.AuditLog, s.Access.Known() },
	raise: func(s *Settings, _ Settings) { s.Access.AuditLog = true },
}, {
	Name: NoDefaultPassword, Title: "no default password", Needs: LoginsRequired,
	Loss: "accepts the default password of cassandra", Proof: "refused the default password of cassandra",
	Exposure: exposesToAnyone, IsLive: true, TryEvery: tryOften,
}, {
	Name: NodesOnly, Title: "only nodes on the internode port", Needs: InternodeCertificates,
	Loss: "accepts other certificates than its nodes' on the internode port", Proof: "refused the CA of applications on the internode port",
	Exposure: exposesToClients, IsConditional: true, TryEvery: tryRarely,
	has: func(s Settings) (bool, bool) {
		return s.Internode.requiresCertificates() && s.Internode.Peers == OnlyPeerCA, true
	},
	raise: func(s *Settings, _ Settings) { s.Internode.Peers = OnlyPeerCA },
}, {
	Name: JMXClosed, Title: "JMX local or with a login",
	Loss: "accepts remote JMX without a login", Proof: "refused remote JMX without a login",
	Exposure: exposesHost, IsConditional: true, TryEvery: tryRarely,
	has: func(s Settings) (bool, bool) { return s.JVM.GuardJMX, true },
	raise: func(s *Settings, model Settings) { // without its login, JMX would become local
		s.JVM.GuardJMX, s.JVM.JMXLogin = true, s.JVM.JMXLogin || model.JVM.JMXLogin
	},
}, {
	Name: PostQuantum, Title: "post-quantum key exchange", Needs: ClientTLS,
	Loss: "uses a classical key exchange", Proof: "chose X25519MLKEM768 on both ports",
	IsOptional: true, IsConditional: true, TryEvery: tryRarely,
	has:   func(s Settings) (bool, bool) { return s.JVM.PostQuantum, true },
	raise: func(s *Settings, _ Settings) { s.JVM.PostQuantum = true },
}, {
	Name: RoleReplicas, Title: "replicas of roles", Needs: LoginsRequired,
}, {
	Name: Endpoints, Title: "addresses of nodes", Needs: InternodeCertificates,
	Loss: "accepts a node's certificate from any address", Proof: "refused a node's certificate from another address",
	IsOptional: true, IsExtra: true, TryEvery: tryRarely,
	has: func(s Settings) (bool, bool) {
		return s.Internode.requiresCertificates() && s.Internode.VerifyEndpoints, true
	},
	raise: func(s *Settings, _ Settings) { s.Internode.VerifyEndpoints = true },
}, {
	Name: JMXLogin, Title: "a login for JMX",
	Loss: "runs without CSM's login for JMX", Proof: "refused local JMX without a login",
	IsOptional: true, IsExtra: true, TryEvery: tryRarely,
	has:   func(s Settings) (bool, bool) { return s.JVM.JMXLogin, true },
	raise: func(s *Settings, _ Settings) { s.JVM.JMXLogin = true },
}, {
	Name: LocalLogins, Title: "logins with one of two nodes", Needs: LoginsRequired,
	Loss: "needs both nodes of its data centre for a login", Proof: "in a small data centre reads roles from one replica",
	IsOptional: true, IsExtra: true, TryEvery: tryRarely,
	has: func(s Settings) (bool, bool) { // CSM leaves any other level to the operator
		return s.AuthReads == authreads.OneReplica, s.AuthReads == authreads.OneReplica || s.AuthReads == authreads.Default
	},
	raise: func(s *Settings, _ Settings) { s.AuthReads = authreads.OneReplica },
}, {
	Name: RestorePort, Title: "a port for Medusa's restore", Needs: InternodeTLS,
	Loss: "sends Medusa's restore to a closed port", Proof: "names its internode port as ssl_storage_port",
	IsOptional: true, IsExtra: true, TryEvery: tryOften,
	has: func(s Settings) (bool, bool) {
		return s.SSLStoragePort != "" && s.SSLStoragePort != shippedSSLStoragePort, s.SSLStoragePort != ""
	},
	raise: func(s *Settings, model Settings) { s.SSLStoragePort = model.SSLStoragePort },
}}

// SettingProtections lists the protections that cassandra.yaml and EnvFile decide.
var SettingProtections = ProtectionNames(func(p *Protection) bool { return p.has != nil })

// ProtectionNames returns the names of the protections that match.
func ProtectionNames(matches func(*Protection) bool) (names []string) {
	for i := range AllProtections {
		if matches(&AllProtections[i]) {
			names = append(names, AllProtections[i].Name)
		}
	}
	return names
}

// ProtectionNamed returns an empty Protection for a name that this release does not know.
func ProtectionNamed(name string) *Protection {
	for i := range AllProtections {
		if AllProtections[i].Name == name {
			return &AllProtections[i]
		}
	}
	return &Protection{}
}

// TopKeys returns all keys at the top level of cassandra.yaml that belong to the protection.
func (p *Protection) TopKeys() (keys []string) {
	for _, o := range Options {
		if o.Protection == p.Name {
			keys = append(keys, o.Key)
		}
	}
	return append(keys, p.Keys...)
}

// Secured returns the settings of a new ring that has all protections but these and the extras.
func Secured(without ...string) Settings {
	s, model := Shipped(), Settings{Authenticator: Passwords, Access: Access{Authorizer: Permissions}}
	for _, name := range SettingProtections {
		if p := ProtectionNamed(name); !p.IsExtra && !slices.Contains(without, name) {
			p.raise(&s, model)
		}
	}
	return s
}

// Has reports whether the settings give a protection. known is false if they do not tell.
func (s Settings) Has(protection string) (has, known bool) {
	if p := ProtectionNamed(protection); p.has != nil {
		return p.has(s)
	}
	return false, false
}

// Protections returns the protections that the settings give.
func (s Settings) Protections() []string {
	return slices.DeleteFunc(slices.Clone(SettingProtections), func(name string) bool {
		has, _ := s.Has(name)
		return !has
	})
}

// Lacks returns the required protections that the settings are known to lack.
func (s Settings) Lacks(required []string) []string {
	return slices.DeleteFunc(slices.Clone(required), func(name string) bool {
		has, known := s.Has(name)
		return has || !known
	})
}

// Raised returns the settings with the required protections, whose values it takes from model. It turns nothing off.
func (s Settings) Raised(required []string, model Settings) Settings {
	for _, name := range s.Lacks(required) {
		if has, _ := model.Has(name); !has {
			continue
		}

		// No protection needs the key. But without it, this node could dial in plaintext while the others cannot.
		if has, _ := model.Has(InternodeTLS); has && !model.Internode.OptionalUnset {
			s.Internode.OptionalUnset = false
		}

		ProtectionNamed(name).raise(&s, model)
	}
	return s
}

// Differences returns the options whose values differ. Unlike Changes, it leaves out the keys that only accompany them, such as stores.
func Differences(from, to Settings) []KeyChange {
	anyFile := Paths{Keystore: "/.../FILE", Truststore: "/.../FILE"}
	return slices.DeleteFunc(Changes(from, to, anyFile), func(c KeyChange) bool { return c.From == "" && c.Section != "" })
}

// Path returns the key with its section, such as client_encryption_options.enabled.
func (c KeyChange) Path() string {
	if c.Section == "" {
		return c.Key
	}
	if c.Section == EnvFile {
		return "the line " + c.Key + " in " + EnvFile
	}
	return c.Section + "." + c.Key
}
