package nodeconfig

import (
	"strconv"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/authreads"
)

// An Option is a key at the top level of cassandra.yaml whose value is one word, and that a migration may change.
type Option struct {
	Key string
	// Unset is the value of a file that lacks the key. Unless Unset is empty itself, an empty value is unknown.
	Unset string
	// IsClass is false for a constant, which Cassandra reads in any case.
	IsClass bool
	// Protection is the one with which the key comes back, when an agent repairs the file.
	Protection string
	// IsAdded means that stored settings may lack the option.
	IsAdded bool

	// written has the values between which CSM changes the key, as YAML. An empty one removes the line.
	written map[string]string
	// isPort allows any port number instead.
	isPort bool
	field  func(*Settings) *string
	wire   func(*agentv1.TLSSettings) *string
}

const shippedSSLStoragePort = "7001"

// Options are in the order of their changes, which the hash of a plan covers.
var Options = []Option{{
	Key: "authenticator", IsClass: true, Protection: LoginsRequired,
	written: map[string]string{"": "", NoLogins: NoLogins, Passwords: Passwords,
		Certificates: "{class_name: org.apache.cassandra.auth." + Certificates +
			", parameters: {validator_class_name: org.apache.cassandra.auth.SpiffeCertificateValidator}}"},
	field: func(s *Settings) *string { return &s.Authenticator },
	wire:  func(p *agentv1.TLSSettings) *string { return &p.Authenticator },
}, {
	Key: authreads.Key, Unset: authreads.Default, Protection: LoginsRequired, IsAdded: true,
	written: map[string]string{authreads.Default: "", authreads.OneReplica: authreads.OneReplica},
	field:   func(s *Settings) *string { return &s.AuthReads },
	wire:    func(p *agentv1.TLSSettings) *string { return &p.AuthReads },
}, {
	Key: "authorizer", Unset: NoPermissions, IsClass: true, Protection: PermissionsChecked,
	written: map[string]string{NoPermissions: NoPermissions, Permissions: Permissions},
	field:   func(s *Settings) *string { return &s.Access.Authorizer },
	wire:    func(p *agentv1.TLSSettings) *string { return &p.Authorizer },
}, {
	Key: "ssl_storage_port", Unset: shippedSSLStoragePort, IsAdded: true, isPort: true,
	field: func(s *Settings) *string { return &s.SSLStoragePort },
	wire:  func(p *agentv1.TLSSettings) *string { return &p.SslStoragePort },
}}

// Shipped returns the settings of Apache's cassandra.yaml.
func Shipped() Settings {
	s := Settings{Internode: Internode{Mode: "none", ClientAuth: "false"}, Client: Client{ClientAuth: "false"}}
	for _, o := range Options {
		o.Set(&s, o.Unset)
	}

	s.Authenticator = NoLogins // the file names it
	return s
}

// Set gives the option a value in s.
func (o Option) Set(s *Settings, value string) { *o.field(s) = value }

// differs is false if either value is unknown.
func (o Option) differs(a, b *Settings) bool {
	from, to := *o.field(a), *o.field(b)
	if o.Unset != "" && (from == "" || to == "") {
		return false
	}
	return from != to
}

// mayChange leaves alone any value that the operator has chosen.
func (o Option) mayChange(from, to *Settings) bool {
	if !o.differs(from, to) {
		return true
	}
	return o.writes(*o.field(from)) && o.writes(*o.field(to))
}

func (o Option) writes(value string) bool {
	if o.isPort {
		_, err := strconv.ParseUint(value, 10, 16)
		return err == nil
	}

	_, isWritten := o.written[value]
	return isWritten
}

// yaml returns the option's value in s for cassandra.yaml. It is empty for an authenticator of the operator's, whose parameters
// CSM does not know.
func (o Option) yaml(s *Settings) string {
	value := *o.field(s)
	if text, isOurs := o.written[value]; isOurs || o.Unset == "" {
		return text
	}
	return value
}

// WithoutAddedOptions returns the settings without the options that stored ones may lack.
func (s Settings) WithoutAddedOptions() Settings {
	for _, o := range Options {
		if o.IsAdded {
			o.Set(&s, "")
		}
	}
	return s
}

// WithAddedOptions completes saved settings that lack such options, with the values of other.
func (s Settings) WithAddedOptions(other Settings) Settings {
	for _, o := range Options {
		if o.IsAdded && *o.field(&s) == "" {
			o.Set(&s, *o.field(&other))
		}
	}
	return s
}
