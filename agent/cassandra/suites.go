package cassandra

import (
	"crypto/tls"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/agent/cassandra/snakeyaml"
	"github.com/cassandra-security-manager/csm/agent/probe"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
)

// KeyAlgorithm is the kind of key to make for this store when the controller asks for wanted.
func (s *Store) KeyAlgorithm(wanted algorithm.Key) algorithm.Key {
	if s.needsRSA {
		return algorithm.RSA4096
	}
	return wanted
}

// tlsSettings are the protocols and cipher suites of one section.
type tlsSettings struct {
	section      string
	line         int
	tls12, tls13 bool
	suites       []string // empty: the provider's defaults, which fit every key
}

// suites chooses the kind of key for each store, and blocks a store whose ports the agent could not verify with that key.
func (r *reader) suites(top *snakeyaml.Mapping) {
	// A migration needs to know this before the section has a store.
	links := readTLSSettings(top, &r.inst.Internode)
	r.inst.LinkOffer, r.inst.Internode.rsaOnly = links.offer(), links.rsaOnly()
	for _, s := range r.inst.Stores {
		var all []tlsSettings
		for _, section := range s.sections {
			t := readTLSSettings(top, section)
			section.rsaOnly = t.rsaOnly()
			all = append(all, t)
		}
		rsa := slices.IndexFunc(all, tlsSettings.needsRSA)
		s.needsRSA = rsa >= 0
		key := s.KeyAlgorithm(algorithm.Default)
		switch bad := slices.IndexFunc(all, func(t tlsSettings) bool { return !t.verifiable(s.needsRSA) }); {
		case bad >= 0 && !all[bad].tls12 && !all[bad].tls13:
			r.block(s, "protocols-unusable", all[bad].line,
				all[bad].section+" accepts neither TLSv1.2 nor TLSv1.3, so the agent cannot verify a new certificate",
				"add TLSv1.2 to accepted_protocols and restart Cassandra on one node at a time")
		case bad >= 0:
			r.block(s, "suites-unusable", all[bad].line,
				"cipher_suites of "+all[bad].section+" has no suite that the agent can verify with its protocols and a key of kind "+
					string(key),
				"add "+all[bad].suiteToAdd(s.needsRSA)+" to cipher_suites and restart Cassandra on one node at a time")
		case s.needsRSA:
			r.add(Finding{Code: "rsa-only-suites", Severity: Warning, Store: s.Name, Line: all[rsa].line,
				Message: "cipher_suites of " + all[rsa].section + " has no TLS 1.2 suite for a " + string(algorithm.Default) +
					" key, so the agent makes " + string(key) + " keys for this store",
				Remedy: "nothing; for faster handshakes add TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384 once all clients support it"})
		}
	}
}

// readTLSSettings follows EncryptionOptions.acceptedProtocols: `protocol` is added to `accepted_protocols`, and "TLS" stands
// for the defaults of the JVM.
func readTLSSettings(top *snakeyaml.Mapping, s *Section) tlsSettings {
	t := tlsSettings{section: "client_encryption_options", line: s.Line}
	if s.server {
		t.section = "server_encryption_options"
	}
	m := snakeyaml.AsMapping(top.Get(t.section))
	protocols, _ := m.List("accepted_protocols")
	if p, ok := m.Scalar("protocol"); ok {
		protocols = append(protocols, p)
	}
	accepts := func(version string) bool {
		return len(protocols) == 0 || slices.ContainsFunc(protocols, func(p string) bool {
			return strings.EqualFold(p, version) || strings.EqualFold(p, "TLS")
		})
	}
	t.tls12, t.tls13 = accepts("TLSv1.2"), accepts("TLSv1.3")
	if t.suites, _ = m.List("cipher_suites"); len(t.suites) > 0 {
		t.line = m.LineOf("cipher_suites")
	}
	return t
}

// needsRSA reports whether the TLS 1.2 suites require an RSA key. TLS 1.3 suites fit every key but do not change the
// result, because clients that support only TLS 1.2 would be cut off.
func (t tlsSettings) needsRSA() bool {
	return t.tls12 && !t.lists(isECDSA) && slices.ContainsFunc(t.suites, isRSA)
}

func (t tlsSettings) rsaOnly() bool { return t.needsRSA() && !t.verifiable(false) }

// offer returns what Cassandra offers when it dials with these settings. A list without a suite for a version turns that
// version off.
func (t tlsSettings) offer() probe.Offer {
	if len(t.suites) == 0 {
		return probe.Offer{NoTLS12: !t.tls12, NoTLS13: !t.tls13}
	}
	suites := t.listed(func(suite string) bool { return !isTLS13(suite) })
	return probe.Offer{NoTLS12: !t.tls12 || len(suites) == 0, NoTLS13: !t.tls13 || !t.lists(isTLS13), Suites: suites}
}

// verifiable reports whether the agent can complete a handshake with a port that serves such a key.
func (t tlsSettings) verifiable(rsa bool) bool {
	if len(t.suites) == 0 {
		return t.tls12 || t.tls13
	}
	fits := isECDSA
	if rsa {
		fits = isRSA
	}
	return t.tls13 && t.lists(isTLS13) || t.tls12 && t.lists(fits)
}

// lists reports whether the section has a suite of a kind that the agent speaks.
func (t tlsSettings) lists(kind func(string) bool) bool { return len(t.listed(kind)) > 0 }

func (t tlsSettings) listed(kind func(string) bool) (ids []uint16) {
	for _, id := range probe.CipherSuites() {
		name := tls.CipherSuiteName(id)
		// Netty takes each name with the prefix SSL_ too.
		if kind(name) && (slices.Contains(t.suites, name) || slices.Contains(t.suites, "SSL"+strings.TrimPrefix(name, "TLS"))) {
			ids = append(ids, id)
		}
	}
	return ids
}

func (t tlsSettings) suiteToAdd(rsa bool) string {
	switch {
	case !t.tls12:
		return "TLS_AES_256_GCM_SHA384"
	case rsa:
		return "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384"
	}
	return "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384"
}

func isTLS13(suite string) bool { return !strings.Contains(suite, "_WITH_") }
func isRSA(suite string) bool   { return strings.Contains(suite, "_RSA_") }

// isECDSA leaves out CBC with SHA-256, which BoringSSL, Cassandra's default provider, does not have.
func isECDSA(suite string) bool {
	return strings.Contains(suite, "_ECDSA_") && !strings.HasSuffix(suite, "_CBC_SHA256")
}
