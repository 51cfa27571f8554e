package cassandra_test

import (
	"crypto/tls"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/cassandra/cassandratest"
	"github.com/cassandra-security-manager/csm/agent/probe"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

func TestAProbeWithTheLinkOfferUsesOnlyWhatTheFileAllows(t *testing.T) {
	ca, store := cassandratest.NewCA(t, "a"), cassandratest.NewStore(t, keystore.PEM)
	cassandratest.Write(t, store, ca.Leaf(), ca.Root)
	peer := cassandratest.Start(t, store).Instance().InternodePort()
	for option, version := range map[string]uint16{
		"protocol: TLS":                 tls.VersionTLS13,
		"accepted_protocols: [TLSv1.2]": tls.VersionTLS12,
		"cipher_suites: [TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384]":              tls.VersionTLS12,
		"cipher_suites: [TLS_RSA_WITH_AES_128_CBC_SHA, TLS_AES_256_GCM_SHA384]": tls.VersionTLS13,
		"cipher_suites: [TLS_RSA_WITH_AES_128_CBC_SHA]":                         0,
	} {
		i, _ := newFolder(t).read("listen_address: 127.0.0.1\nserver_encryption_options:\n  " + option + "\n")
		r := probe.Probe(t.Context(), probe.Request{Kind: peer.Kind, Address: peer.Address.String(), Port: peer.Port,
			Certificate: ca.Leaf().TLS(), Offer: i.LinkOffer})
		if rsaOnly := i.Facts(true).Internode.RsaOnly; r.TLS != version || rsaOnly != (version == 0) {
			t.Errorf("%s: version %x (%s), RSA only: %t", option, r.TLS, r.Detail, rsaOnly)
		}
	}
}
