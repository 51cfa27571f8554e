package cassandra

import (
	"os"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/agent/cassandra/snakeyaml"
	"github.com/cassandra-security-manager/csm/shared/cassandra/release"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

// Options of both TLS sections in 4.0 to 6.0 (EncryptionOptions.java), and those of one section alone.
var (
	bothOptions = strings.Fields(`keystore keystore_password keystore_password_file truststore truststore_password truststore_password_file
		store_type protocol accepted_protocols cipher_suites algorithm require_client_auth require_endpoint_verification optional
		enabled ssl_context_factory max_certificate_validity_period certificate_validity_warn_threshold`)
	serverOptions = strings.Fields(`internode_encryption enable_legacy_ssl_storage_port legacy_ssl_storage_port_enabled
		outbound_keystore outbound_keystore_password outbound_keystore_password_file`)
	// valued are the options that Cassandra refuses without a value; all others may be empty.
	valued = strings.Fields(`keystore truststore store_type require_client_auth require_endpoint_verification optional enabled internode_encryption
		ssl_context_factory enable_legacy_ssl_storage_port legacy_ssl_storage_port_enabled`)
)

// section reads server_encryption_options or client_encryption_options as Cassandra computes it. Findings about a store
// stay in the section until stores assigns them to one.
func (r *reader) section(top *snakeyaml.Mapping, server bool) {
	key, s := "client_encryption_options", &r.inst.Client
	if server {
		key, s = "server_encryption_options", &r.inst.Internode
	}
	s.ClientAuth, s.Factory, s.Mode = "false", FactoryDefault, ""
	if server {
		s.Mode = "none"
	}
	s.server, s.Line = server, top.LineOf(key)
	if top.Empty(key) {
		s.Present = true
		r.unknownSection(s, "empty-option", key+" has no options below it, which Cassandra refuses",
			"write the options indented below it, or comment it out")
		return
	}
	if !top.Has(key) {
		s.Line = 0
		s.keystore, s.truststore, s.format = "conf/.keystore", "conf/.truststore", keystore.JKS
		s.Optional = r.implicitOptional(s)
		return
	}
	s.Present = true
	m := snakeyaml.AsMapping(top.Get(key))
	if m == nil {
		r.unknownSection(s, "not-understood", key+" is not a mapping of options, which Cassandra refuses",
			"write the options indented below it")
		return
	}
	sr := sectionReader{r: r, s: s, m: m, server: server}
	sr.read()
}

// unknownSection marks a section as unreadable. It may share files with the other section, so all stores are blocked.
func (r *reader) unknownSection(s *Section, code, message, remedy string) {
	s.Unknown = true
	r.add(Finding{Code: code, Severity: Error, Line: s.Line, Message: message, Remedy: remedy, Blocks: true})
}

type sectionReader struct {
	r      *reader
	s      *Section
	m      *snakeyaml.Mapping
	server bool
}

func (s *Section) block(code string, line int, message, remedy string) {
	s.blocks = append(s.blocks, Finding{Code: code, Severity: Error, Line: line, Message: message, Remedy: remedy, Blocks: true})
}

func (s *Section) note(sev Severity, code string, line int, message, remedy string) {
	s.blocks = append(s.blocks, Finding{Code: code, Severity: sev, Line: line, Message: message, Remedy: remedy})
}

func (x *sectionReader) unclear(key string) {
	x.s.block("not-understood", x.m.LineOf(key), "the value of "+key+" is not understood",
		"write it as Cassandra's documentation does, or report the line")
}

func (x *sectionReader) boolean(key string, absent bool) bool {
	v, ok := x.m.Boolean(key, absent)
	if !ok && !x.m.Empty(key) {
		x.s.block("not-understood", x.m.LineOf(key), key+" is neither true nor false, which Cassandra refuses", "write true or false")
	}
	return v
}

// policy reads a boolean that decides whether the section is on. An invalid value marks the section as Unknown.
func (x *sectionReader) policy(key string) bool {
	v, ok := x.m.Boolean(key, false)
	x.s.Unknown = x.s.Unknown || !ok
	return x.boolean(key, v)
}

func (x *sectionReader) string(key, absent string) string {
	if v, ok := x.m.Scalar(key); ok {
		return v
	}
	if x.m.Has(key) {
		x.unclear(key)
	}
	return absent
}

func (x *sectionReader) read() {
	s, m := x.s, x.m
	for _, d := range m.Duplicates {
		x.r.doubled(d)
	}
	for _, k := range m.Keys {
		switch {
		case !slices.Contains(bothOptions, k) && !(x.server && slices.Contains(serverOptions, k)):
			s.block("unknown-option", m.LineOf(k), "the option "+k+" is not known",
				"correct its spelling or remove it; if Cassandra runs with it, keep it and report it: it belongs to a newer release")
		case m.Empty(k) && slices.Contains(valued, k):
			s.block("empty-option", m.LineOf(k), k+" has no value, which Cassandra refuses", "write a value, or remove the line")
		}
	}
	x.enabled()
	x.factory()
	x.paths()
	s.EndpointVerification = x.boolean("require_endpoint_verification", false)
	x.protocols()
	x.clientAuth()
	x.computeOptional()
}

// protocols follows EncryptionOptions.acceptedProtocols: protocol is one more accepted version, unless it is "TLS".
func (x *sectionReader) protocols() {
	s := x.s
	var ok bool
	if s.Protocols, ok = x.m.List("accepted_protocols"); !ok {
		x.unclear("accepted_protocols")
	}
	one := x.string("protocol", "TLS")
	if !strings.EqualFold(one, "TLS") && !slices.ContainsFunc(s.Protocols, func(p string) bool { return strings.EqualFold(p, one) }) {
		s.Protocols = append(s.Protocols, one)
	}
}

// clientAuth reads require_client_auth. Up to 5.0 it is a boolean. Since 6.0 it is true, false, optional or a name from
// ClientAuth, and yes and no are refused.
func (x *sectionReader) clientAuth() {
	s, key := x.s, "require_client_auth"
	v := strings.ToLower(x.string(key, "false"))
	switch v {
	case "true", "yes", "on", "required":
		s.ClientAuth = "true"
	case "false", "no", "off", "not_required":
		s.ClientAuth = "false"
	case "optional":
		s.ClientAuth = "optional"
	default:
		x.unclear(key)
		s.ClientAuth = "true" // the safe guess: the truststore counts as in use
	}
	if !slices.Contains([]string{"yes", "on", "no", "off"}, v) {
		return
	}
	severity := Warning
	if r, known := release.Parse(x.r.inst.Process.Version); known && r.Major >= 6 {
		severity = Error
	}
	s.note(severity, "client-auth-spelling", x.m.LineOf(key), "Cassandra 6.0 does not start with "+key+": "+v, "write "+key+": "+s.ClientAuth)
}

// enabled reads whether the section is on.
func (x *sectionReader) enabled() {
	s := x.s
	if !x.server {
		s.Enabled = x.policy("enabled")
		return
	}
	s.Mode = x.string("internode_encryption", "none")
	if !slices.Contains([]string{"none", "dc", "rack", "all"}, s.Mode) {
		if !x.m.Empty("internode_encryption") {
			s.block("not-understood", x.m.LineOf("internode_encryption"),
				"internode_encryption has none of the values that Cassandra takes", "write none, dc, rack or all, in small letters")
		}
		s.Mode, s.Unknown = "none", true
	}
	s.Unknown = s.Unknown || x.m.Empty("internode_encryption")
	s.Enabled = s.Mode != "none"
	for _, k := range []string{"enable_legacy_ssl_storage_port", "legacy_ssl_storage_port_enabled"} {
		if x.boolean(k, false) {
			s.note(Warning, "legacy-port", x.m.LineOf(k),
				"the legacy TLS port for releases before 4.0 is open as well; before 4.1.4 it keeps an old certificate after a reload",
				"close it once no 3.x node is left")
		}
	}
	s.namesOutbound = x.m.Has("outbound_keystore")
	for _, k := range []string{"outbound_keystore", "outbound_keystore_password", "outbound_keystore_password_file"} {
		// The same value as for incoming links names the same file, as rings with MutualTlsInternodeAuthenticator often do.
		if x.m.Has(k) && x.m.Text(k, "") != x.m.Text(strings.TrimPrefix(k, "outbound_"), "") {
			s.block("outbound-keystore", x.m.LineOf(k),
				"a keystore of its own is used for outgoing links; what a node presents there cannot be probed",
				"if the certificate in keystore has serverAuth and clientAuth and peers accept it, give outbound_keystore and its password "+
					"the values of keystore and restart Cassandra; otherwise keep managing this pair by hand")
			break
		}
	}
}

// computeOptional follows EncryptionOptions.applyConfig. If `optional` is unset, it is true when a keystore exists and
// `enabled` is not true. That is the only use of `enabled` in server_encryption_options. With internode_encryption: all
// and `optional` unset, a node refuses inbound plaintext (isExplicitlyOptional) but falls back to plaintext when it
// dials (5.0 and later, CASSANDRA-17923).
func (x *sectionReader) computeOptional() {
	s := x.s
	switch {
	case x.m.Has("optional") || x.m.Empty("optional"):
		s.Optional = x.policy("optional")
		s.Fallback = x.server && s.Enabled && s.Optional
	case x.server && x.boolean("enabled", false):
	case x.server && s.Enabled:
		s.Fallback = true
	default:
		s.Optional = x.r.implicitOptional(s)
	}
	if s.Mode == "dc" || s.Mode == "rack" {
		s.Optional, s.Fallback = true, true
	}
}

func (r *reader) implicitOptional(s *Section) bool {
	if s.Enabled {
		return false
	}
	if s.inline {
		return true
	}
	p := r.absolute(s.keystore)
	if p == "" {
		return false
	}
	if _, err := os.Stat(p); err != nil {
		return false
	}
	s.note(Warning, "implicit-optional", s.Line,
		"TLS is off, but the keystore "+p+" exists, so Cassandra accepts TLS beside plaintext and will not start if that store is broken",
		"write optional: true if you are turning TLS on, otherwise optional: false")
	return true
}
