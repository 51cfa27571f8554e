package sender

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/netip"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/egress"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// transport makes the connections to one host.
type transport struct {
	dialer *net.Dialer
	tls    *tls.Config
	http   *http.Transport
}

var errNotAllowed = errors.New("the system's administrator has not allowed this destination (csm notify settings --allow HOST)")

func newTransport(host string, d Destination, s Secrets, allowed *egress.Allowlist) (transport, error) {
	t := transport{dialer: &net.Dialer{}, tls: &tls.Config{ServerName: host, MinVersion: tls.VersionTLS12}}
	if d.CACertificates != "" {
		t.tls.RootCAs = x509.NewCertPool()
		if !t.tls.RootCAs.AppendCertsFromPEM([]byte(d.CACertificates)) {
			return t, invalid("the CA file holds no PEM certificate").Do("give the certificate of the server's CA")
		}
		acceptPinned(t.tls, d.CACertificates)
	}
	if strings.Contains(d.CACertificates+d.ClientCertificate, "PRIVATE KEY") {
		return t, invalid("a certificate file contains a private key, which would be stored and shown in clear").
			Do("put the key into a file of its own")
	}
	if d.ClientCertificate+s.ClientKey != "" {
		pair, err := tls.X509KeyPair([]byte(d.ClientCertificate), []byte(s.ClientKey))
		if err != nil {
			return t, invalid("the client certificate cannot be used: %v",
				err).Do("give the certificate and its key as PEM")
		}
		t.tls.Certificates = []tls.Certificate{pair}
	}
	t.http = &http.Transport{
		DialContext: t.dialer.DialContext, TLSClientConfig: t.tls.Clone(), Proxy: http.ProxyFromEnvironment,
		IdleConnTimeout: 30 * time.Second, MaxResponseHeaderBytes: 64 << 10,
	}
	if allowed != nil {
		// A proxy would resolve the name again, behind this check.
		t.http.Proxy = nil
		// Control runs for each resolved address, just before connect, so a changing DNS answer cannot get around it.
		t.dialer.Control = func(_, address string, _ syscall.RawConn) error {
			if to, err := netip.ParseAddrPort(address); err != nil || !allowed.Allows(host, to) {
				return errNotAllowed
			}
			return nil
		}
	}
	return t, nil
}

// Close closes idle connections.
func (t transport) Close() { t.http.CloseIdleConnections() }

// dial opens a connection that is closed when ctx ends.
func (s *Sender) dial(ctx context.Context) (net.Conn, error) {
	conn, err := s.dialer.DialContext(ctx, "tcp", s.Address())
	if err == nil {
		context.AfterFunc(ctx, func() { _ = conn.Close() })
	}
	return conn, err
}

func (s *Sender) dialTLS(ctx context.Context) (*tls.Conn, error) {
	raw, err := s.dial(ctx)
	if err != nil {
		return nil, err
	}
	conn := tls.Client(raw, s.tls)
	return conn, conn.HandshakeContext(ctx)
}

func (s *Sender) postJSON(ctx context.Context, payload any, header http.Header) error {
	body, err := json.Marshal(payload)
	if err != nil {
		return err
	}
	_, err = s.post(ctx, body, header)
	return err
}

// authorization returns the header for a token, which may be empty. A token with a space names its own scheme.
func authorization(scheme, token string) http.Header {
	header := http.Header{}
	if strings.Contains(token, " ") {
		header.Set("Authorization", token)
	} else if token != "" {
		header.Set("Authorization", scheme+" "+token)
	}
	return header
}

// statusCauses includes 403, with which web application firewalls answer a body that they dislike.
var statusCauses = map[int]Cause{
	http.StatusBadRequest: Rejected, http.StatusForbidden: Rejected, http.StatusNotAcceptable: Rejected,
	http.StatusConflict: Rejected, http.StatusRequestEntityTooLarge: Rejected, http.StatusUnprocessableEntity: Rejected,
	http.StatusInternalServerError: ServerError, http.StatusGone: Gone,
}

// post succeeds on status 2xx. It follows no redirect, which would take the message and its credentials elsewhere.
func (s *Sender) post(ctx context.Context, body []byte, header http.Header) (answer []byte, err error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, s.url.String(), bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	maps.Copy(req.Header, header)
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("User-Agent", "csm/"+term.Version)
	resp, err := s.http.RoundTrip(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	answer, _ = io.ReadAll(io.LimitReader(resp.Body, 16<<10)) // the status alone decides
	switch resp.StatusCode / 100 {
	case 2:
		return answer, nil
	case 3:
		return nil, fmt.Errorf("HTTP %d: redirects are not followed; give the channel the final URL", resp.StatusCode)
	}
	seconds, _ := strconv.ParseUint(resp.Header.Get("Retry-After"), 10, 16)
	return nil, &Error{
		Cause:      statusCauses[resp.StatusCode],
		Problem:    strings.TrimSpace(fmt.Sprintf("HTTP %d %s", resp.StatusCode, answer)),
		RetryAfter: time.Duration(seconds) * time.Second,
	}
}
