//go:build components

package authority_test

import (
	"crypto/x509"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

var acceptWeak = authority.ServeOptions{AllowWeak: true, Actor: "test", Reason: "CHG-1"}

// crossSign has a new root with such a key sign the request. extensions replace those of the request.
func (w *world) crossSign(t *testing.T, key, days, extensions string) []*x509.Certificate {
	t.Helper()
	csr, err := w.RequestCross(ctx, corp, "test")
	must(t, err)

	c := corporate{t, t.TempDir()}
	c.file("ours.csr", string(certificate.EncodeRequest(csr)))
	c.file("ours.ext", extensions+"\n")
	c.openssl(strings.Fields("req -x509 -nodes -keyout root.key -out root.pem -days 3650 -subj /CN=Company " +
		"-addext keyUsage=keyCertSign -newkey " + key)...)
	c.openssl(strings.Fields("x509 -req -in ours.csr -copy_extensions copy -extfile ours.ext -CA root.pem -CAkey root.key -out x.pem -days " +
		days)...)

	certs, err := certificate.DecodePEM(append(c.read("x.pem"), c.read("root.pem")...))
	must(t, err)
	return certs
}

const p256 = "ec -pkeyopt ec_paramgen_curve:P-256"

func TestNodesGetTheLatestUnexpiredCrossCertificate(t *testing.T) {
	t.Parallel()
	w := today(t)
	w.corp(t, 1, authority.HybridSignatures)
	i, err := w.CreateIssuer(ctx, corp, "eu", "test")
	must(t, err)
	leaf, own, _ := w.node(t, i, "n1.corp.example")

	expect := func(when string, cross ...*x509.Certificate) {
		t.Helper()
		got, err := w.WithCross(ctx, corp, certificate.Raw(own))
		if !slices.EqualFunc(got, certificate.Raw(slices.Concat(own, cross)), slices.Equal) {
			t.Errorf("%s: got another chain of %d CAs (%v), want %d", when, len(got), err, len(own)+len(cross))
		}
	}

	long, short := w.crossSign(t, "rsa:2048", "900", ""), w.crossSign(t, p256, "40", "")
	for _, chain := range [][]*x509.Certificate{long, short} {
		_, err = w.ServeCross(ctx, corp, chain, acceptWeak)
		must(t, err)
		expect("after the installation", chain[0])
		if said := verify(t, leaf, slices.Concat(own, chain[:1]), chain[1:]); !strings.Contains(said, "OK") {
			t.Error(said)
		}
	}
	if anchors, err := w.Anchors(ctx, corp); len(anchors) != 1 {
		t.Errorf("got %d anchors (%v), want only CSM's root", len(anchors), err)
	}

	w.log.Clock.Advance(41 * 24 * time.Hour)
	expect("after the expiry", long[0])

	sum := certificate.Fingerprint(long[0].Raw)
	must(t, w.RemoveCross(ctx, corp, sum[:], "test", "over"))
	expect("after the removal")
}

func TestAnUnfitCrossCertificateIsNotServed(t *testing.T) {
	t.Parallel()
	w := today(t)
	w.corp(t, 1, authority.HybridSignatures)
	_, err := w.CreateIssuer(ctx, corp, "eu", "test")
	must(t, err)

	_, err = w.ServeCross(ctx, corp, w.crossSign(t, p256, "900", ""), authority.ServeOptions{Reason: "CHG-1"})
	wantReason(t, err, "weak-key")

	for reason, chain := range map[string][]*x509.Certificate{
		"weak-key":        w.crossSign(t, "rsa:1024", "900", ""),
		"expired-chain":   w.crossSign(t, p256, "20", ""),
		"path-length":     w.crossSign(t, p256, "900", "basicConstraints=CA:TRUE,pathlen:0"),
		"untrusted-chain": w.crossSign(t, p256, "900", "extendedKeyUsage=clientAuth"),
		"chain-too-large": w.crossSign(t, p256, "900", "nsComment="+strings.Repeat("x", 3000)),
	} {
		_, err = w.ServeCross(ctx, corp, chain, acceptWeak)
		wantReason(t, err, reason)
	}
}
