package cassandra

import (
	"strings"

	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

func (x *sectionReader) paths() {
	s, m := x.s, x.m
	s.keystore = x.string("keystore", "conf/.keystore")
	s.truststore = x.string("truststore", "conf/.truststore")
	s.truststoreSet = m.Has("truststore")
	s.keystorePass = x.password("keystore_password")
	s.truststorePw = x.password("truststore_password")
	if s.Factory == FactoryPEM {
		if s.keystorePass != nil {
			s.block("pem-encrypted-key", m.LineOf("keystore_password"),
				"keystore_password makes Cassandra expect an encrypted PEM key, which is not written",
				"copy the keystore with its key decrypted (`openssl pkey`) and mode 0600, name the copy, remove keystore_password, and restart Cassandra")
		}
		s.truststorePw = nil // Cassandra ignores it
		return
	}
	if s.keystorePass == nil {
		s.block("no-password", s.Line, "keystore_password is not set: up to 4.1.1 it was \"cassandra\", later releases refuse the keystore",
			"set keystore_password to the password that the file has now; without a file, to any of six or more ASCII characters")
	}
	if s.truststorePw == nil {
		why := "up to 4.1.1 it was \"cassandra\", later releases find no certificate in a PKCS12 truststore without it"
		if s.format == keystore.JKS {
			why = "Cassandra reads a JKS truststore without it, and the agent needs it to write one"
		}
		s.blockTrust("no-password", s.Line, "truststore_password is not set: "+why,
			"set truststore_password to the password that the file has now; without a file, to any of six or more ASCII characters")
	}
}

// blockTrust adds a blocking finding that applies only if Cassandra loads the truststore.
func (s *Section) blockTrust(code string, line int, message, remedy string) {
	s.block(code, line, message, remedy)
	s.blocks[len(s.blocks)-1].trust = true
}

// password reads the inline value, or else the first line of the file (6.0, FileBasedSslContextFactory.resolvePassword).
func (x *sectionReader) password(key string) []byte {
	if v, ok := x.m.Scalar(key); ok {
		if v == "cassandra" {
			x.s.note(Warning, "default-password", x.m.LineOf(key), "the password of the store is Cassandra's old default, known to everyone",
				"while Cassandra is stopped, change it in cassandra.yaml and in the files (`keytool -storepasswd`; for a JKS keystore "+
					"also `-keypasswd`). docs/reference/stores.md has the steps")
		}
		return []byte(v)
	}
	if x.m.Has(key) {
		x.unclear(key)
		return nil
	}
	file := x.string(key+"_file", "")
	if file == "" {
		return nil
	}
	line := x.m.LineOf(key + "_file")
	p := x.r.absolute(file)
	if p == "" {
		x.s.block("relative-path", line, key+"_file is relative and Cassandra's working directory is not known", x.r.remedyForRelative())
		return nil
	}
	data, err := readBounded(p)
	if err != nil {
		x.s.block("password-unreadable", line, "the password file cannot be read: "+err.Error(), "let the agent's user read "+p)
		return nil
	}
	first, _, _ := strings.Cut(string(data), "\n")
	return []byte(strings.TrimSuffix(first, "\r"))
}
