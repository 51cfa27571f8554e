package proxy

import (
	"bytes"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

func wantClosed(t *testing.T, c net.Conn) {
	t.Helper()
	if _, err := io.ReadAll(c); errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatal("the connection is still open")
	}
}

func wantEcho(t *testing.T, c net.Conn, size int) {
	t.Helper()
	sent, got := make([]byte, size), make([]byte, size)
	rand.Read(sent)
	go c.Write(sent)
	if _, err := io.ReadFull(c, got); err != nil || !bytes.Equal(sent, got) {
		t.Fatalf("the echo of %d bytes differs: %v", size, err)
	}
}

func TestTheServerNameSelectsTheNode(t *testing.T) {
	f := start(t, 0, "a", "b")
	f.reaches("a", "a").Close()
	c := f.reaches("B", "b")
	for _, size := range []int{1, idleBuffer, 3 << 20, 7} {
		wantEcho(t, c, size)
	}
	c.Close()
	f.await("both connections to end", 0, func() bool { return f.cql.count() == 0 })
}

func TestAServerNameNeverBecomesAnAddress(t *testing.T) {
	f := start(t, 0, "a")
	for _, name := range []string{"localhost", f.node("outsider").Address} {
		f.refuses(name, "unrecognized name")
	}
}

func TestAClientWithoutAServerNameGetsALocalNodeThatAnswers(t *testing.T) {
	f := start(t, 0, "local", "remote", "stopped", "lost")
	f.change(func() {
		r := slices.Clone(f.table.Routes)
		r[1].Local, r[2].Running, r[3].Address = false, false, "127.0.0.1:0" // nothing can listen on port 0
		f.table.Routes = r
	})
	for range 4 {
		f.reaches("", "local")
		f.reaches(host, "local")
	}
	f.reaches("remote", "remote")
	f.refuses("lost", "internal error")
}

func TestRoutesFollowTheRingAndOutliveTheControllers(t *testing.T) {
	f := start(t, 0, "a")
	open := f.reaches("a", "a")
	f.change(func() { f.table.Routes = []NodeRoute{f.node("b")} })
	f.refuses("a", "unrecognized name")

	f.change(func() { f.failure = fault.New(fault.Unavailable, "unreachable", "no controller answers") })
	f.reaches("b", "b")
	wantEcho(t, open, 10)

	f.change(func() { f.failure = fault.New(fault.NotFound, "no-gateway", "deleted") })
	wantClosed(t, open)
	f.refuses("b", "unrecognized name")
	if f.Ready() == nil {
		t.Error("a deleted gateway is ready")
	}
}

func TestAnUnknownHostIDMakesTheGatewayReadItsRoutesEarly(t *testing.T) {
	f := start(t, 0, "a")
	must(0, f.clock.BlockUntilContext(t.Context(), 2)) // both loops pause
	f.locked(func() { f.table.Routes = []NodeRoute{f.node("new")} })
	f.clock.Advance(refreshRest)
	f.await("the new node", 0, func() bool { _, id, _ := f.connect("new"); return id == "new" })
}

func TestSilentClientsMakeRoomAndRoutedOnesDoNot(t *testing.T) {
	f := start(t, 2, "a")
	first, silent := f.reaches("a", "a"), f.dial()
	f.reaches("a", "a")
	wantClosed(t, silent)
	if _, _, err := f.connect("a"); err == nil {
		t.Error("a third client got through")
	}
	wantEcho(t, first, 10)
}

func TestAClientThatSendsNoClientHelloIsClosed(t *testing.T) {
	for sent, want := range map[string]result{"": silent, "\x16\x03\x01\x02\x00\x01": silent,
		"\x04\x00\x00\x00\x05\x00\x00\x00\x00": notTLS, "GET / HTTP/1.1\r\n\r\n": notTLS} {
		synctest.Test(t, func(t *testing.T) {
			client, server := net.Pipe()
			defer client.Close()
			go io.WriteString(client, sent)
			p := &Proxy{cql: newConnections(1)}
			if _, got := p.connect(p.cql.admit(server)); got != want {
				t.Errorf("%q: got %s, want %s", sent, resultNames[got], resultNames[want])
			}
		})
	}
}

func clientHello(serverName string) []byte {
	client, server := net.Pipe()
	defer server.Close()
	go tls.Client(client, &tls.Config{ServerName: serverName}).Handshake()
	hello := make([]byte, maxHello)
	return hello[:must(server.Read(hello))]
}

func TestAClientHelloMayArriveByteByByte(t *testing.T) {
	hello := clientHello("a")
	name, taken, err := readHello(readOnly{from: iotest.OneByteReader(bytes.NewReader(hello)), Conn: &net.TCPConn{}})
	if name != "a" || !bytes.Equal(taken, hello) || err != nil {
		t.Errorf("name %q, %d of %d bytes, %v", name, len(taken), len(hello), err)
	}
}

// getMetadata returns the answer for a client with the given certificate, which offers what JDK 17 does.
func (f *fixture) getMetadata(own []tls.Certificate) (string, error) {
	roots := x509.NewCertPool()
	roots.AddCert(f.ca.root)
	client := http.Client{Timeout: patience, Transport: &http.Transport{TLSClientConfig: &tls.Config{ServerName: host, RootCAs: roots,
		Certificates: own, CurvePreferences: []tls.CurveID{tls.X25519, tls.CurveP256}}}}
	r, err := client.Get("https://" + f.metadataAddress + "/metadata")
	if err != nil {
		return "", err
	}
	defer r.Body.Close()
	return strings.TrimSpace(string(must(io.ReadAll(r.Body)))), nil
}

func TestMetadataGoesOnlyToClientsOfTheRingsCAs(t *testing.T) {
	f := start(t, 0, "a")
	const want = `{"version":1,"contact_info":{"type":"sni_proxy","local_dc":"dc1","contact_points":["a"],` +
		`"sni_proxy_address":"cql.example.com:29042"}}`
	if got, err := f.getMetadata(f.ca.pair(t)); got != want {
		t.Errorf("got %s, %v", got, err)
	}
	for _, own := range [][]tls.Certificate{nil, newCA(t).pair(t)} {
		if got, err := f.getMetadata(own); err == nil {
			t.Errorf("a stranger got %s", got)
		}
	}
	f.change(func() { f.table.Routes = nil })
	if got, err := f.getMetadata(f.ca.pair(t)); !strings.Contains(got, "csm gateway get") {
		t.Errorf("without nodes: %s, %v", got, err)
	}
}

func TestTheCertificateIsReplacedWhenItIsDueOrTheAuthorityChanges(t *testing.T) {
	f := start(t, 0, "a")
	replacedAfter := func(what string, change func()) {
		previous := f.certificate.Load()
		change()
		f.await("a certificate after "+what, 10*time.Second, func() bool { return f.certificate.Load() != previous })
	}
	replacedAfter("a rotation", func() { f.locked(func() { f.table.Authority = "second" }) })
	replacedAfter("21 days", func() { f.clock.Advance(21 * 24 * time.Hour) })
	f.clock.Advance(time.Hour)
	f.change(func() {})
	f.locked(func() {
		if f.certified != 3 {
			t.Errorf("the gateway asked for %d certificates, want 3", f.certified)
		}
	})
}

func TestTheGatewayCompletesAClientsChain(t *testing.T) {
	f, issuer := start(t, 0, "a"), newCA(t)
	issuer.root.RawSubject, issuer.root.Subject.CommonName = nil, "issuer"
	issuer.root = must(x509.ParseCertificate(must(x509.CreateCertificate(rand.Reader, issuer.root, f.ca.root, issuer.root.PublicKey, f.ca.key))))
	if got, err := f.getMetadata(issuer.pair(t)); err == nil {
		t.Errorf("with an unknown issuer: got %s, want a refusal", got)
	}

	f.change(func() { f.table.Issuers = [][]byte{issuer.root.Raw} })
	if _, err := f.getMetadata(issuer.pair(t)); err != nil {
		t.Errorf("with a known issuer: got %v, want the metadata", err)
	}
}
