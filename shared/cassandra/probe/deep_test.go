package probe

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"net"
	"slices"
	"sync/atomic"
	"testing"
)

func TestADeepProbeFindsTheCertificateOfEachKeyType(t *testing.T) {
	key, _ := rsa.GenerateKey(rand.Reader, 2048)
	der, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{}, &x509.Certificate{}, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	for _, version := range []uint16{tls.VersionTLS10, tls.VersionTLS12, tls.VersionTLS13} {
		serve := serveTLS(&tls.Config{MinVersion: version, MaxVersion: version, ClientAuth: tls.RequireAnyClientCert},
			expired(t), tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key})
		if r := examine(t, Target{}, serve); r.AllKeyTypes || r.AllSuites {
			t.Errorf("two connections: %+v", r)
		}
		r := examine(t, Target{Deep: true}, serve)
		if len(r.OtherChains) != 1 || !slices.Equal(r.OtherChains[0][0], der) || !r.AllKeyTypes || !r.AllSuites ||
			len(SuitesOf(tls.VersionName(version), r.Suites)) < 3 {
			t.Errorf("%s: %+v", tls.VersionName(version), r)
		}
	}
}

func TestAServerThatLimitsConnectionsIsNotFullyExamined(t *testing.T) {
	var connections atomic.Int32
	serve := serveTLS(&tls.Config{}, expired(t))
	r := examine(t, Target{Deep: true}, func(c net.Conn) {
		if connections.Add(1) == 1 {
			serve(c)
		}
	})
	if r.Exhaustive || r.AllSuites || r.AllKeyTypes || r.Problem == "" {
		t.Errorf("%+v", r)
	}
}

func TestSuitesAreNamedAndClassified(t *testing.T) {
	for _, id := range goSuites() {
		if i := indexOf(allSuites, id); i < 0 || allSuites[i].name != tls.CipherSuiteName(id) {
			t.Errorf("%s is missing", tls.CipherSuiteName(id))
		}
	}
	for id, weak := range map[uint16]bool{0: false, 0x1301: false, 0xc02f: false, 0x009f: false, 0xc0b4: true, 0x00a7: true,
		0xc09c: true, 0xc076: true, 0xc031: true} {
		if got := indexOf(weakSuites, id) >= 0; got != weak {
			t.Errorf("%s: weak is %t", suiteName(id), got)
		}
	}
}
