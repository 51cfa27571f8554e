package cli

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/cassandra/peerca"
	"github.com/cassandra-security-manager/csm/shared/cassandra/tlschange"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

func TestEachStoreIsComparedWithItsOwnKindOfCA(t *testing.T) {
	root := &x509.Certificate{Raw: []byte("root")}
	sum := certificate.Hex(certificate.Fingerprint(root.Raw))
	peer := &x509.Certificate{Raw: []byte("peer"), IsCA: true,
		Subject: pkix.Name{SerialNumber: sum, OrganizationalUnit: []string{peerca.Unit}}}
	noRoot, noPeerCA := "the anchor "+sum[:16], "the peer CA of the anchor "+sum[:16]

	for _, c := range []struct {
		trust   tlschange.PeerTrust
		anchors []*x509.Certificate
		want    string
	}{
		{tlschange.NoPeerCA, []*x509.Certificate{root}, ""},
		{tlschange.NoPeerCA, []*x509.Certificate{peer}, noRoot},
		{tlschange.AcceptPeerCA, []*x509.Certificate{root, peer}, ""},
		{tlschange.AcceptPeerCA, []*x509.Certificate{root}, noPeerCA},
		{tlschange.ServePeerCA, []*x509.Certificate{peer}, noRoot},
		{tlschange.OnlyPeerCA, []*x509.Certificate{peer}, ""},
		{tlschange.OnlyPeerCA, []*x509.Certificate{root}, noPeerCA},
	} {
		got := strings.Join(missingAnchors(c.trust, c.anchors, []string{sum}), ", ")
		if got != c.want {
			t.Errorf("store %q with %d anchors: got %q missing, want %q", c.trust.Store(), len(c.anchors), got, c.want)
		}
	}
}
