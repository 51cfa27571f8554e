package connection

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"net/url"
	"sync/atomic"

	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/credentials"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// proxyFor returns the host and port of the proxy that gRPC uses for an address, or "".
func proxyFor(address string) string {
	proxy, _ := http.ProxyFromEnvironment(&http.Request{URL: &url.URL{Scheme: "https", Host: address}})
	if proxy == nil {
		return ""
	}
	return proxy.Host
}

// NameProxy adds the proxy, if there is one, to the error of a controller that could not be reached.
func NameProxy(address string, err error) error {
	proxy := proxyFor(address)
	if proxy == "" || !fault.HasReason(err, "unreachable") && !fault.HasReason(err, "no-answer") {
		return err
	}
	named := *fault.From(err)
	named.Message += " (through the proxy " + proxy + " in HTTPS_PROXY)"
	return named.Do("let the proxy connect to %s, or add the controllers to NO_PROXY in the agent's environment", address)
}

// Handshake returns the chain of a controller, which it reaches in the same way as the agent. c is a PinnedTLS.
func Handshake(ctx context.Context, address string, c *tls.Config) ([]*x509.Certificate, error) {
	if proxyFor(address) != "" {
		return handshakeThroughProxy(ctx, address, c)
	}
	conn, err := (&tls.Dialer{Config: c}).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	return conn.(*tls.Conn).ConnectionState().PeerCertificates, nil
}

func handshakeThroughProxy(ctx context.Context, address string, c *tls.Config) ([]*x509.Certificate, error) {
	var seen atomic.Pointer[tls.ConnectionState]
	watched := c.Clone()
	watched.VerifyConnection = func(cs tls.ConnectionState) error {
		seen.Store(&cs)
		return c.VerifyConnection(cs)
	}
	conn, err := Dial(address, credentials.NewTLS(watched), nil)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	conn.Connect()
	conn.WaitForStateChange(ctx, connectivity.Idle)
	conn.WaitForStateChange(ctx, connectivity.Connecting)
	if cs := seen.Load(); cs != nil {
		if err := c.VerifyConnection(*cs); err != nil || conn.GetState() == connectivity.Ready {
			return cs.PeerCertificates, err
		}
	}
	return nil, NameProxy(address, fault.New(fault.Unavailable, "unreachable", "the controller cannot be reached"))
}
