package cassandra_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

func TestARelativeOfCassandraGetsOneFinding(t *testing.T) {
	for text, product := range map[string]string{
		"server_encryption_options: {internode_encryption: all, keystore_type: JKS, truststore_type: JKS}": cassandra.DSE,
		"native_transport_address: 10.0.0.1":                                             cassandra.DSE,
		"authenticator: com.datastax.bdp.cassandra.auth.DseAuthenticator":                cassandra.DSE,
		"client_encryption_options: {enabled: true, certificate: a.crt, keyfile: a.key}": cassandra.ScyllaDB,
		"api_port: 10000": cassandra.ScyllaDB,
		"authenticator: com.scylladb.auth.CertificateAuthenticator": cassandra.ScyllaDB,
	} {
		i, fs := newFolder(t).read(text)
		if i.Product != product || len(fs) != 1 || !fs[0].Blocks || fs[0].Line != 1 || !strings.Contains(fs[0].Message, product) {
			t.Errorf("%s: %q, %+v", text, i.Product, fs)
		}
		if slices.ContainsFunc(i.Stores, func(s *cassandra.Store) bool { return s.Manageable }) {
			t.Errorf("%s: a store is manageable", text)
		}
	}
}

func TestDSEIsRecognisedByItsOwnFile(t *testing.T) {
	f := newFolder(t)
	if err := os.WriteFile(filepath.Join(f.conf, "..", "dse.yaml"), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	if i, _ := f.read(f.yaml()); i.Product != cassandra.DSE {
		t.Errorf("product %q", i.Product)
	}
}

func TestTheOptionsOfDSEAreUnderstood(t *testing.T) {
	f := newFolder(t)
	i, _ := f.read(strings.NewReplacer("store_type: PKCS12", "keystore_type: PKCS12\n  truststore_type: JKS",
		"broadcast_rpc_address", "native_transport_broadcast_address", "rpc_address", "native_transport_address").Replace(f.yaml()))
	s := i.Store(cassandra.StoreNode)
	if s == nil || s.Format != keystore.PKCS12 || s.KeystorePath != f.tls+"/ks.p12" || s.TruststorePath != f.tls+"/ts.p12" {
		t.Errorf("%+v", s)
	}
	if i.RPC.String() != "0.0.0.0" || i.BroadcastRPC.String() != "192.0.2.1" {
		t.Errorf("CQL listens on %s and is known as %s", i.RPC, i.BroadcastRPC)
	}
}

func TestProtocolCountsLikeAcceptedProtocols(t *testing.T) {
	for options, old := range map[string]bool{
		"protocol: TLSv1.1": true, "protocol: TLSv1": true, "protocol: TLSv1.1\n  accepted_protocols: [TLSv1.2]": true,
		"protocol: TLS": false, "protocol: TLSv1.2": false, "protocol: tls\n  accepted_protocols: [TLSv1.3]": false,
	} {
		f := newFolder(t)
		f.internode += options + "\n  "
		if _, fs := f.read(f.yaml()); (has(fs, "old-protocol") != nil) != old {
			t.Errorf("%s: %+v", options, fs)
		}
	}
}
