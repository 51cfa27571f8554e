package cassandra_test

import (
	"crypto/x509"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/cassandra/cassandratest"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

// operator edits a cassandra.yaml that has no finding at first, and whose stores exist.
type operator struct {
	*folder
	text string
	ca   *cassandratest.CA
}

func newOperator(t *testing.T) *operator {
	o := &operator{folder: newFolder(t), ca: cassandratest.NewCA(t, "corp")}
	o.o.Identity, o.more = ownIdentity, internodeAuthenticator(listing(ownIdentity))
	o.text = o.yaml()
	o.writePair(keystore.PKCS12, "changeit", o.tls+"/ks.p12", o.tls+"/ts.p12")
	return o
}

func (o *operator) check(err error) {
	o.t.Helper()
	if err != nil {
		o.t.Fatal(err)
	}
}

func (o *operator) writePair(f keystore.Format, password, ks, ts string, more ...*x509.Certificate) {
	s := &cassandra.Store{Format: f, KeystorePath: ks, TruststorePath: ts}
	if password != "" {
		s.KeystorePassword, s.TruststorePassword = []byte(password), []byte(password)
	}
	cassandratest.Write(o.t, s, o.ca.Leaf(), append(more, o.ca.Root)...)
}

func (o *operator) copy(from, to string) {
	data, err := os.ReadFile(from)
	o.check(err)
	o.check(os.WriteFile(to, data, 0o600))
}

// replace changes both TLS sections, replaceClient only that of the CQL port.
func (o *operator) replace(old, new string) { o.replaceFrom(0, old, new) }

func (o *operator) replaceClient(old, new string) {
	o.replaceFrom(strings.Index(o.text, "client_encryption_options"), old, new)
}

func (o *operator) replaceFrom(at int, old, new string) {
	o.t.Helper()
	if !strings.Contains(o.text[at:], old) {
		o.t.Fatalf("no %q in %s", old, o.text)
	}
	o.text = o.text[:at] + strings.ReplaceAll(o.text[at:], old, new)
}

func edit(old, new string) func(*operator) { return func(o *operator) { o.replace(old, new) } }

// advice is a mistake, the key words of its remedy, and the edit that follows the remedy.
type advice struct {
	code, says      string
	mistake, follow func(*operator)
}

// undone is a mistake in cassandra.yaml whose remedy leads back to the original text.
func undone(code, says, right, wrong string) advice {
	return advice{code, says, edit(right, wrong), edit(wrong, right)}
}

const (
	p12        = "store_type: PKCS12"
	pemFactory = "ssl_context_factory: {class_name: PEMBasedSslContextFactory}"
	encrypted  = "internode_encryption: all"
)

func toPEM(o *operator) {
	o.writePair(keystore.PEM, "", o.tls+"/ks.pem", o.tls+"/ts.pem")
	o.replace(p12, pemFactory)
	o.replace(".p12", ".pem")
}

var allAdvice = []advice{
	undone("internode-plaintext", "3. set optional: false", encrypted, "internode_encryption: none"),
	undone("internode-partly", "all and optional: true", encrypted, "internode_encryption: dc"),
	undone("internode-authenticator-needs-tls", "require_client_auth: true", "require_client_auth: true", "require_client_auth: false"),
	undone("cql-plaintext", "enabled: true", "enabled: true", "enabled: false"),
	undone("optional", "optional: false", "optional: false", "optional: true"),
	undone("plaintext-fallback", "optional: false", "optional: false", "# optional"),
	undone("no-client-auth", "require_client_auth: true", "require_client_auth: true", "require_client_auth: false"),
	undone("client-auth-spelling", "require_client_auth: true", "require_client_auth: true", "require_client_auth: yes"),
	undone("no-endpoint-verification", "require_endpoint_verification: true", "verification: true", "verification: false"),
	undone("client-endpoint-verification", "off", "enabled: true", "enabled: true\n  require_endpoint_verification: true"),
	undone("legacy-port", "close it", encrypted, encrypted+"\n  legacy_ssl_storage_port_enabled: true"),
	undone("native-port-ssl", "remove this option", "cluster_name", "native_transport_port_ssl: 9142\ncluster_name"),
	undone("cql-newer-only", "older_protocols: true", "cluster_name", "native_transport_allow_older_protocols: false\ncluster_name"),
	undone("duplicate-key", "remove the line", "cluster_name", "cluster_name: other\ncluster_name"),
	undone("unknown-option", "spelling", "require_endpoint_verification", "require_endpoint_verifcation"),
	undone("empty-option", "write a value", p12, "store_type: ~"),
	undone("not-understood", "true or false", "enabled: true", "enabled: perhaps"),
	undone("no-password", "the password that the file has now", "truststore_password: changeit", "# no password"),
	undone("unknown-store-type", "store_type: PKCS12", p12, "store_type: JCEKS"),
	undone("listen-wildcard", "set the address", "listen_address: 10.0.0.1", "listen_address: 0.0.0.0"),
	undone("address-unknown", "an IP address", "10.0.0.1", "no.such.host"),
	undone("no-broadcast-rpc-address", "set broadcast_rpc_address", "broadcast_rpc_address: 192.0.2.1", "# no address"),
	undone("internode-identity", "trusted_peer_identities", ownIdentity, peerIdentity),
	undone("peer-identity-space", "without spaces", ownIdentity+`"`, ownIdentity+", "+peerIdentity+`"`),
	{"old-protocol", "remove protocol", edit(p12, p12+"\n  protocol: TLSv1.1"),
		edit("protocol: TLSv1.1", "accepted_protocols: [TLSv1.2, TLSv1.3]")},
	{"weak-cipher", "ECDHE and GCM", edit(p12, p12+"\n  cipher_suites: [TLS_RSA_WITH_AES_128_CBC_SHA]"),
		edit("TLS_RSA_WITH_AES_128_CBC_SHA", "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384, TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384")},
	{"implicit-optional", "optional: false", edit("enabled: true\n  optional: false", "enabled: false"),
		edit("enabled: false", "optional: false")},
	{"unknown-factory", "DefaultSslContextFactory", edit(p12, p12+"\n  ssl_context_factory: {class_name: com.example.Vault}"),
		edit("com.example.Vault", "DefaultSslContextFactory")},
	{"broadcast-by-snitch", "broadcast_address", edit("cluster_name", "endpoint_snitch: Ec2MultiRegionSnitch\ncluster_name"),
		edit("cluster_name", "broadcast_address: 192.0.2.1\ncluster_name")},
	{"outbound-keystore", "the values of keystore",
		edit(encrypted, encrypted+"\n  outbound_keystore: OTHER\n  outbound_keystore_password: other"),
		func(o *operator) {
			o.replace("OTHER", o.tls+"/ks.p12")
			o.replace("password: other", "password: changeit")
		}},
	{"default-password", "in cassandra.yaml and in the files", edit("changeit", "cassandra"), func(o *operator) {
		o.replace("password: cassandra", "password: another-one")
		o.writePair(keystore.PKCS12, "another-one", o.tls+"/ks.p12", o.tls+"/ts.p12")
	}},
	{"pem-encrypted-key", "remove keystore_password", toPEM, edit("keystore_password: changeit", "")},
	{"pem-inline", "remove these parameters", func(o *operator) {
		toPEM(o)
		o.replace("keystore_password: changeit", "")
		o.replace("Factory}", "Factory, parameters: {private_key: x}}")
	}, edit(", parameters: {private_key: x}", "")},
	{"one-file", "name the copy as truststore", edit("ts.p12", "ks.p12"), func(o *operator) {
		o.copy(o.tls+"/ks.p12", o.tls+"/copy.p12")
		o.replace("truststore: "+o.tls+"/ks.p12", "truststore: "+o.tls+"/copy.p12")
	}},
	{"half-shared", "name the copy in client_encryption_options", func(o *operator) {
		o.copy(o.tls+"/ts.p12", o.tls+"/client-ts.p12")
		o.replaceClient("/ts.p12", "/client-ts.p12")
	}, func(o *operator) {
		o.copy(o.tls+"/ks.p12", o.tls+"/client-ks.p12")
		o.replaceClient("/ks.p12", "/client-ks.p12")
	}},
	{"outside-roots", "store_roots", func(o *operator) { o.o.Roots = []string{o.conf} }, func(o *operator) {
		o.o.Roots = append(o.o.Roots, o.tls)
	}},
	{"outside-roots", "name the copy", func(o *operator) { o.o.Roots = []string{o.conf} }, func(o *operator) {
		o.copy(o.tls+"/ks.p12", o.conf+"/ks.p12")
		o.copy(o.tls+"/ts.p12", o.conf+"/ts.p12")
		o.replace(o.tls, o.conf)
	}},
	{"relative-path", "work_dir", func(o *operator) { o.replace(o.tls, "tls") }, func(o *operator) { o.o.WorkDir = filepath.Dir(o.tls) }},
	{"default-location", "the agent creates it", edit("ks.p12", ".keystore"), edit(".keystore", "new.p12")},
	{"store-folder-missing", "install -d", edit("/tls/", "/tls/new/"), func(o *operator) { o.check(os.Mkdir(o.tls+"/new", 0o750)) }},
	{"broken-link", "remove the link", func(o *operator) {
		o.check(os.Symlink("nowhere", o.tls+"/link"))
		o.replace("ks.p12", "link")
	}, func(o *operator) { o.check(os.Remove(o.tls + "/link")) }},
	{"keystore-readable", "chown cassandra", func(o *operator) { o.check(os.Chmod(o.tls+"/ks.p12", 0o644)) },
		func(o *operator) { o.check(os.Chmod(o.tls+"/ks.p12", 0o600)) }},
	{"no-rackdc", "cassandra-rackdc.properties", edit("cluster_name", "endpoint_snitch: GossipingPropertyFileSnitch\ncluster_name"),
		func(o *operator) {
			o.check(os.WriteFile(o.conf+"/cassandra-rackdc.properties", []byte("dc=a\nrack=b\n"), 0o644))
		}},
	undone("internode-accepts-applications", "MutualTlsInternodeAuthenticator", "MutualTlsInternode", "AllowAllInternode"),
	{"internode-accepts-applications", "a CA of their own", edit("MutualTlsInternode", "AllowAllInternode"), func(o *operator) {
		o.writePair(keystore.PKCS12, "changeit", o.tls+"/client-ks.p12", o.tls+"/client-ts.p12", cassandratest.NewCA(o.t, "apps").Root)
		o.replaceClient("/tls/", "/tls/client-")
	}},
}

func TestFollowingAdviceEndsTheFindingAndLeavesStoresThatWork(t *testing.T) {
	for _, a := range allAdvice {
		t.Run(a.code, func(t *testing.T) {
			t.Parallel()
			o := newOperator(t)
			a.mistake(o)
			if _, fs := o.read(o.text); has(fs, a.code) == nil || !strings.Contains(has(fs, a.code).Remedy, a.says) {
				t.Fatalf("no finding whose remedy says %q: %+v", a.says, fs)
			}
			a.follow(o)
			i, fs := o.read(o.text)
			if has(fs, a.code) != nil || len(i.Stores) == 0 || slices.ContainsFunc(fs, func(f cassandra.Finding) bool { return f.Blocks }) {
				t.Fatalf("after the remedy: %+v", fs)
			}
			for _, s := range i.Stores {
				o.opensAndCanBeWritten(s)
			}
		})
	}
}

func (o *operator) opensAndCanBeWritten(s *cassandra.Store) {
	if data, err := os.ReadFile(s.KeystorePath); err == nil {
		_, err = keystore.DecodeKeyStore(s.Format, data, s.KeystorePassword)
		o.check(err)
	}
	if data, err := os.ReadFile(s.TruststorePath); err == nil {
		_, err = keystore.DecodeTrustStore(s.Format, data, s.TruststorePassword)
		o.check(err)
	}
	cassandratest.Write(o.t, s, o.ca.Leaf(), o.ca.Root)
}

func TestAKeystoreThatExistsAtTheDefaultPlaceIsManaged(t *testing.T) {
	o := newOperator(t)
	o.writePair(keystore.PKCS12, "changeit", o.tls+"/.keystore", o.tls+"/.truststore")
	o.replace("ks.p12", ".keystore")
	o.replace("ts.p12", ".truststore")
	if i, fs := o.read(o.text); !i.Stores[0].Manageable {
		t.Errorf("%+v", fs)
	}
}
