package cli

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/cassandra/peerca"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

func TestEachStoreIsComparedWithItsOwnKindOfCA(t *testing.T) {
	root := &x509.Certificate{Raw: []byte("root")}
	sum := certificate.Hex(certificate.Fingerprint(root.Raw))
	peer := &x509.Certificate{Raw: []byte("peer"), IsCA: true,
		Subject: pkix.Name{SerialNumber: sum, OrganizationalUnit: []string{peerca.Unit}}}
	noRoot, noPeerCA := "the anchor "+sum[:16], "the peer CA of the anchor "+sum[:16]

	for _, c := range []struct {
		trust   nodeconfig.PeerTrust
		anchors []*x509.Certificate
		want    string
	}{
		{nodeconfig.NoPeerCA, []*x509.Certificate{root}, ""},
		{nodeconfig.NoPeerCA, []*x509.Certificate{peer}, noRoot},
		{nodeconfig.AcceptPeerCA, []*x509.Certificate{root, peer}, ""},
		{nodeconfig.AcceptPeerCA, []*x509.Certificate{root}, noPeerCA},
		{nodeconfig.ServePeerCA, []*x509.Certificate{peer}, noRoot},
		{nodeconfig.OnlyPeerCA, []*x509.Certificate{peer}, ""},
		{nodeconfig.OnlyPeerCA, []*x509.Certificate{root}, noPeerCA},
	} {
		got := strings.Join(missingAnchors(c.trust, c.anchors, []string{sum}), ", ")
		if got != c.want {
			t.Errorf("store %q with %d anchors: got %q missing, want %q", c.trust.Store(), len(c.anchors), got, c.want)
		}
	}
}
