package probe

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"io"
	"math/big"
	"net"
	"slices"
	"strings"
	"testing"
	"time"
)

// expired returns a certificate with the serial number 0x7b7b.
func expired(t *testing.T) tls.Certificate {
	key, _ := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	template := &x509.Certificate{SerialNumber: big.NewInt(0x7b7b), NotAfter: time.Unix(1e9, 0)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}
}

// examine probes a server on loopback.
func examine(t *testing.T, target Target, serve func(net.Conn)) Result {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			go func() { defer c.Close(); serve(c) }()
		}
	}()
	target.Dial = func(context.Context) (net.Conn, error) { return net.Dial("tcp", l.Addr().String()) }
	if target.Timeout == 0 {
		target.Timeout = time.Minute
	}
	r, err := Probe(t.Context(), target)
	if err != nil || !target.Deep && r.Connections > 2 {
		t.Fatalf("%+v, %v", r, err)
	}
	return r
}

func serveTLS(config *tls.Config, certs ...tls.Certificate) func(net.Conn) {
	config.Certificates = certs
	return func(c net.Conn) {
		tls.Server(c, config).Read(make([]byte, 100))
	}
}

func TestTheChainIsTakenFromAServerThatDemandsACertificate(t *testing.T) {
	for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
		config := &tls.Config{MaxVersion: version, ClientAuth: tls.RequireAnyClientCert,
			CipherSuites: []uint16{tls.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256}}
		r := examine(t, Target{}, serveTLS(config, expired(t)))
		if len(r.Chain) != 1 || r.ClientAuth != "required" || !r.Exhaustive || r.Protocols[0] != tls.VersionName(version) {
			t.Errorf("%+v", r)
		}
	}
}

func TestADeepProbeListsAllWeaknesses(t *testing.T) {
	serve := serveTLS(&tls.Config{MinVersion: tls.VersionTLS10,
		CipherSuites: []uint16{tls.TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA, tls.TLS_ECDHE_ECDSA_WITH_RC4_128_SHA}}, expired(t))
	if r := examine(t, Target{}, serve); len(r.WeakSuites) != 1 || r.Exhaustive {
		t.Errorf("two connections: %+v", r)
	}
	r := examine(t, Target{Deep: true}, serve)
	if len(r.WeakSuites) != 2 || !r.Exhaustive || !slices.Equal(r.Protocols, []string{"TLS 1.3", "TLS 1.2", "TLS 1.1", "TLS 1.0"}) {
		t.Errorf("deep: %+v", r)
	}
}

func TestANegativeSerialNumberIsRead(t *testing.T) {
	cert := expired(t)
	cert.Certificate[0] = bytes.Replace(cert.Certificate[0], []byte{2, 2, 0x7b, 0x7b}, []byte{2, 2, 0xfb, 0x7b}, 1)
	r := examine(t, Target{}, serveTLS(&tls.Config{}, cert))
	if len(r.Chain) != 1 {
		t.Fatalf("%+v", r)
	}
	if c, err := ParseCertificate(r.Chain[0]); err != nil || c.SerialNumber.Sign() >= 0 || !bytes.Equal(c.Raw, cert.Certificate[0]) {
		t.Errorf("%v, %v", c, err)
	}
}

func TestAHugeChainIsCutOff(t *testing.T) {
	cert := expired(t)
	cert.Certificate = append(cert.Certificate, make([]byte, 10<<20))
	if r := examine(t, Target{}, serveTLS(&tls.Config{}, cert)); r.Encryption != TLS || len(r.Chain) > 0 || r.Problem == "" {
		t.Errorf("%+v", r)
	}
}

func TestAServerThatSendsOneByteASecondIsLeft(t *testing.T) {
	r := examine(t, Target{Timeout: 1200 * time.Millisecond}, func(c net.Conn) {
		for _, b := range append([]byte{22, 3, 3, 16, 0}, make([]byte, 4096)...) {
			if _, err := c.Write([]byte{b}); err != nil {
				return
			}
			<-time.After(time.Second)
		}
	})
	if !strings.Contains(r.Problem, "no complete answer") {
		t.Errorf("%+v", r)
	}
}

func TestPlaintextCQLIsRecognisedOnAnyPort(t *testing.T) {
	r := examine(t, Target{}, func(c net.Conn) {
		request := make([]byte, 9)
		if io.ReadFull(c, request); bytes.Equal(request, cqlOptions) {
			c.Write([]byte{0x84, 0, 0, 0, cqlOpSupported, 0, 0, 0, 0})
		}
	})
	if r.Service != CQL || !r.Confirmed || r.Encryption != Plaintext || r.Problem != "" {
		t.Errorf("%+v", r)
	}
}
