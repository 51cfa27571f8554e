package tlschange

import "slices"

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
	JMXClosed             = "jmx"
	PostQuantum           = "post-quantum"
	// These two are in system_auth, so no setting shows them.
	NoDefaultPassword = "no-default-password"
	RoleReplicas      = "role-replicas"
)

// SettingProtections lists the protections that cassandra.yaml and EnvFile decide.
var SettingProtections = []string{InternodeTLS, InternodeCertificates, ClientTLS, ClientCertificates, LoginsRequired, PermissionsChecked,
	AuditLogOn, NodesOnly, JMXClosed, PostQuantum}

// Has reports whether the settings give a protection. known is false if they do not tell.
func (s Settings) Has(protection string) (has, known bool) {
	internode := s.Internode.Mode == "all" && !s.Internode.Optional

	switch protection {
	case InternodeTLS:
		return internode, true
	case InternodeCertificates:
		return internode && s.Internode.ClientAuth == "true", true
	case ClientTLS:
		return !s.Client.AcceptsPlaintext(), true
	case ClientCertificates:
		return !s.Client.AcceptsPlaintext() && s.Client.ClientAuth == "true", true
	case LoginsRequired:
		return s.HasLogins(), true
	case PermissionsChecked:
		return s.Access.Known() && s.Access.Authorizer != NoPermissions, s.Access.Known()
	case AuditLogOn:
		return s.Access.AuditLog, s.Access.Known()
	case NodesOnly:
		return internode && s.Internode.ClientAuth == "true" && s.Internode.Peers == OnlyPeerCA, true
	case JMXClosed:
		return s.JVM.GuardJMX, true
	case PostQuantum:
		return s.JVM.PostQuantum, true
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

		switch name {
		case InternodeTLS:
			s.Internode.Mode, s.Internode.Optional, s.Internode.OptionalUnset = "all", false, false
			s.Internode.VerifyEndpoints = s.Internode.VerifyEndpoints || model.Internode.VerifyEndpoints
			s.Internode.Peers = max(s.Internode.Peers, model.Internode.Peers) // or the node could not link with the others
		case InternodeCertificates:
			s.Internode.ClientAuth = "true"
		case ClientTLS:
			s.Client.Enabled, s.Client.Optional = true, false
		case ClientCertificates:
			s.Client.ClientAuth = "true"
		case LoginsRequired:
			s.Authenticator = model.Authenticator
		case PermissionsChecked:
			s.Access.Authorizer = model.Access.Authorizer
		case AuditLogOn:
			s.Access.AuditLog = true
		case NodesOnly:
			s.Internode.Peers = OnlyPeerCA
		case JMXClosed:
			s.JVM.GuardJMX = true
		case PostQuantum:
			s.JVM.PostQuantum = true
		}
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
