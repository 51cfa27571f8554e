package cassandra

import (
	"crypto/x509"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/cassandra-security-manager/csm/shared/cassandra/release"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

// findingsOf reports problems with a section's files. It skips a truststore that Cassandra does not load.
func (r *reader) findingsOf(s *Section, store string) {
	for _, f := range s.blocks {
		if f.trust && !s.loadsTrust() {
			continue
		}
		f.Store = store
		r.add(f)
	}
}

// refusals are the codes of findings that stop Cassandra from starting, even if the section is off.
var refusals = []string{"not-understood", "unknown-option", "empty-option", "client-auth-spelling"}

// unloaded reports problems of a section that loads no files. With TLS off, it ignores problems of the unused store.
func (r *reader) unloaded(s *Section) {
	if s.files() || !s.Present {
		return
	}
	for _, f := range s.blocks {
		switch {
		case !s.inline && !slices.Contains(refusals, f.Code), f.Code == "no-password":
			continue
		case !s.inline:
			f.Blocks = false
		case s.server:
			f.Store = StoreInternode
		default:
			f.Store = StoreClient
		}
		r.add(f)
	}
}

// ownTruststore picks the file for the anchors of a store whose truststore Cassandra does not load. It uses the file
// named in cassandra.yaml if the agent may write it and no other store uses it, and otherwise a file beside the
// keystore.
func (r *reader) ownTruststore(s *Store) {
	first := s.sections[0]
	if s.KeystorePath == "" {
		return
	}
	if s.TruststorePassword == nil {
		s.TruststorePassword = s.KeystorePassword
	}
	if p := r.absolute(first.truststore); first.truststoreSet && p != "" && p != s.KeystorePath &&
		first.truststore != r.inst.Internode.truststore {
		known := len(r.inst.Findings)
		real := r.file(s, "truststore", first.truststore, first.Line)
		if !slices.ContainsFunc(r.inst.Findings[known:], func(f Finding) bool { return f.Blocks }) {
			s.TruststorePath = real
			return
		}
		r.inst.Findings = r.inst.Findings[:known]
	}
	s.TruststorePath = filepath.Join(filepath.Dir(s.KeystorePath), "csm-anchors-"+filepath.Base(s.KeystorePath))
}

// Check is keystore.Check adapted to the store's use. A keystore that serves only CQL needs no clientAuth, and problems
// of a truststore that Cassandra does not load are ignored. A leaf may be a CA, as `openssl req -x509` makes it by default.
func (s *Store) Check(ks *keystore.KeyStore, anchors []*x509.Certificate, e keystore.Expect) []keystore.Problem {
	if ks != nil && s.ExternalCA.Signed(ks.Chain) {
		ks, e = s.ExpectExternalCA(*ks, e)
	}
	if s.Name == StoreClient && e.EKUs == nil {
		e.EKUs = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}
	}

	problems := keystore.Check(ks, anchors, e)
	for i, p := range problems {
		problems[i].Fatal = p.Fatal && p.Code != "leaf-is-ca"
	}
	return slices.DeleteFunc(problems, func(p keystore.Problem) bool {
		return s.TrustUnused && slices.Contains([]string{"empty-truststore", "untrusted", "anchor-expired", "anchor-not-ca"}, p.Code)
	})
}

// fallback reports that links may fall back to plaintext although the configuration does not ask for it.
func (r *reader) fallback(server *Section) {
	v, known := release.Parse(r.inst.Process.Version)
	if !server.Fallback || server.Optional || known && v.Before(release.Release{Major: 5}) {
		return
	}
	f := Finding{Code: "plaintext-fallback", Severity: Warning, Line: server.Line,
		Message: fmt.Sprintf("optional is not set: Cassandra %s retries in plaintext if a peer keeps hanging up during the TLS handshake",
			r.inst.Process.Version),
		Remedy: "write optional: false into server_encryption_options and restart node by node"}
	if !known {
		f.Severity = Info
		f.Message = "optional is not set: Cassandra 5.0 and later retry in plaintext if a peer keeps hanging up during the TLS handshake"
	}
	r.add(f)
}

func (r *reader) remedyForRelative() string {
	return "set work_dir of this instance in agent.yaml to the folder that Cassandra is started in, or write an absolute path into cassandra.yaml"
}
