package proxy

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"strconv"

	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

const (
	maxMetadataConnections = 1024
	// maxContactPoints is enough for a driver to find a node that answers. It learns the others from that node.
	maxContactPoints = 8
)

// metadata is the document that the DataStax and Apache drivers expect.
type metadata struct {
	Version     int         `json:"version"`
	ContactInfo contactInfo `json:"contact_info"`
}

type contactInfo struct {
	Type            string   `json:"type"`
	LocalDC         string   `json:"local_dc"`
	ContactPoints   []string `json:"contact_points"`
	SNIProxyAddress string   `json:"sni_proxy_address"`
}

// ServeMetadata serves GET /metadata until Close is called. It ignores the server name and the Host header, because the
// Java driver sends neither reliably. It offers classical key exchanges too, because JDK 17 has no other.
func (p *Proxy) ServeMetadata(l net.Listener) error {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /metadata", p.writeMetadata)
	s := &http.Server{Handler: mux, ReadTimeout: helloTimeout, WriteTimeout: helloTimeout, MaxHeaderBytes: 8 << 10,
		ErrorLog: slog.NewLogLogger(p.Logger.Handler(), slog.LevelDebug)}
	s.SetKeepAlivesEnabled(false)
	err := s.Serve(tls.NewListener(p.metadata.listen(l), &tls.Config{MinVersion: tls.VersionTLS12, SessionTicketsDisabled: true,
		GetCertificate: p.currentCertificate, ClientAuth: tls.RequireAnyClientCert, VerifyConnection: p.verifyClient}))
	if errors.Is(err, net.ErrClosed) {
		return nil
	}
	return err
}

func (p *Proxy) currentCertificate(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	if c := p.certificate.Load(); c != nil {
		return c, nil
	}
	return nil, errors.New("the metadata service has no certificate yet")
}

// verifyClient completes the chain, because the C# driver sends only its leaf.
func (p *Proxy) verifyClient(s tls.ConnectionState) error {
	chain, r := s.PeerCertificates, p.routes.Load()
	err := certificate.VerifyChain(chain[0], slices.Concat(chain[1:], r.issuers), r.anchors, p.Clock.Now(), x509.ExtKeyUsageClientAuth)
	if err != nil {
		p.counters.metadataRefused.Add(1)
	}
	return err
}

func (p *Proxy) writeMetadata(w http.ResponseWriter, _ *http.Request) {
	r := p.routes.Load()
	info := contactInfo{Type: "sni_proxy", LocalDC: r.Datacenter, SNIProxyAddress: net.JoinHostPort(r.Host, strconv.Itoa(r.CQLPort))}
	for _, n := range r.someContactPoints(maxContactPoints) {
		info.ContactPoints = append(info.ContactPoints, n.HostID)
	}
	if len(info.ContactPoints) == 0 {
		http.Error(w, "no node of the local data centre has a route; `csm gateway get` says why", http.StatusServiceUnavailable)
		return
	}
	p.counters.metadataServed.Add(1)
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(metadata{Version: 1, ContactInfo: info})
}
