package s3

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
	"net/http"
	"os"
	"sync/atomic"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// stallTimeout ends a request that moves no byte for this long. A limit on the whole request would cap a file's size.
const stallTimeout = time.Minute

func (c Config) roots() (*x509.CertPool, error) {
	if c.CA == "" {
		return nil, nil
	}
	roots := x509.NewCertPool()
	if data, err := os.ReadFile(c.CA); err != nil || !roots.AppendCertsFromPEM(data) {
		return nil, fault.New(fault.Invalid, "bad-ca-file", "cannot read a PEM certificate from %s", c.CA).
			Do("check s3.ca, and that the controller's user may read the file")
	}
	return roots, nil
}

// transport counts requests and watches the store's clock.
type transport struct {
	next http.RoundTripper
	// ahead is how far the store's clock was ahead of ours in its last answer, in nanoseconds.
	ahead            atomic.Int64
	requests, failed atomic.Uint64
}

func newTransport(roots *x509.CertPool) *transport {
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := (&net.Dialer{Timeout: 10 * time.Second}).DialContext(ctx, network, address)
		if err != nil {
			return nil, err
		}
		return stallConn{conn}, nil
	}
	return &transport{next: &http.Transport{Proxy: http.ProxyFromEnvironment, DialContext: dial, DisableCompression: true,
		TLSClientConfig: &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}, IdleConnTimeout: stallTimeout / 2}}
}

func (t *transport) RoundTrip(r *http.Request) (*http.Response, error) {
	t.requests.Add(1)
	resp, err := t.next.RoundTrip(r)
	if err != nil || resp.StatusCode >= http.StatusInternalServerError {
		t.failed.Add(1)
	}
	if err != nil {
		return nil, err
	}
	if date, err := http.ParseTime(resp.Header.Get("Date")); err == nil {
		t.ahead.Store(int64(time.Until(date)))
	}
	return resp, nil
}

// stallConn moves both deadlines at each call, because a read waits for the answer during the whole of an upload.
type stallConn struct{ net.Conn }

func (c stallConn) Read(b []byte) (int, error) {
	c.SetDeadline(time.Now().Add(stallTimeout))
	return c.Conn.Read(b)
}

func (c stallConn) Write(b []byte) (int, error) {
	c.SetDeadline(time.Now().Add(stallTimeout))
	return c.Conn.Write(b)
}
