package connection

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"net"
	"slices"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/keepalive"

	"github.com/cassandra-security-manager/csm/agent/state"
	"github.com/cassandra-security-manager/csm/shared/bounds"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// PinnedTLS returns the TLS configuration for an agent that has only the pin of the system CA. The controller's chain
// must contain the pinned root and verify against it.
func PinnedTLS(pin string, now func() time.Time, morePins ...string) (*tls.Config, error) {
	if _, err := identity.ParsePin(pin); err != nil {
		return nil, err
	}
	c := identity.ClientConfig(nil, identity.Verifier{Now: now})
	c.VerifyConnection = func(cs tls.ConnectionState) error {
		root, err := PinnedRoot(cs.PeerCertificates, append([]string{pin}, morePins...))
		if err != nil {
			return err
		}
		v := identity.Verifier{Roots: func() []*x509.Certificate { return []*x509.Certificate{root} },
			Kinds: []identity.Kind{identity.Controller}, Now: now}
		return v.VerifyConnection(cs)
	}
	return c, nil
}

// PinnedRoot returns the certificate that has one of the pins. There must be at least one pin.
func PinnedRoot(certificates []*x509.Certificate, pins []string) (root *x509.Certificate, err error) {
	for _, pin := range pins {
		sum, _ := identity.ParsePin(pin) // a malformed pin matches nothing
		if root, err = identity.PinnedRoot(certificates, sum); err == nil {
			break
		}
	}
	return root, err
}

// IdentityTLS returns the TLS configuration that uses the agent's identity and the system bundle. It calls current at
// each handshake, so a renewed identity or a new bundle applies to the next connection. It resumes sessions.
func IdentityTLS(current func() *state.Identity, now func() time.Time) *tls.Config {
	own := func() (*tls.Certificate, error) {
		id := current()
		if id == nil {
			return nil, fault.New(fault.Unauthenticated, "not-joined", "this agent has no identity yet").Do("join first")
		}
		c := &tls.Certificate{PrivateKey: id.Key, Leaf: id.Chain[0]}
		for _, x := range id.Chain {
			c.Certificate = append(c.Certificate, x.Raw)
		}
		return c, nil
	}
	v := identity.Verifier{Kinds: []identity.Kind{identity.Controller}, Now: now,
		Roots: func() []*x509.Certificate {
			if id := current(); id != nil {
				return id.Bundle
			}
			return nil
		}}
	c := identity.ClientConfig(own, v)
	c.ClientSessionCache = &identity.Sessions{Owner: func() (none [sha256.Size]byte) {
		if id := current(); id != nil {
			return identity.Mark(id.Chain, id.Bundle)
		}
		return none
	}}
	c.VerifyConnection = func(cs tls.ConnectionState) error {
		v := v
		if id := current(); id != nil {
			v.TrustDomain = id.TrustDomain
		}
		if cs.DidResume && v.Recheck(cs.PeerCertificates) == nil { // sessions resume only with the same identity and bundle
			return nil
		}
		if next := successorOfExpired(v.Roots(), cs.PeerCertificates, now()); next != nil {
			v.Roots = func() []*x509.Certificate { return []*x509.Certificate{next} }
		}
		err := v.VerifyConnection(cs)
		if err != nil && missed(current(), cs.PeerCertificates) {
			return fault.Wrap(err, fault.Unauthenticated, "system-ca-changed",
				"the controller shows an unknown root of the system CA and may be an impostor; if the root was replaced, run "+
					"`csm cluster join-command %s --rejoin`",
				nodeOf(current()))
		}
		return err
	}
	return c
}

// missed reports whether a chain claims a root of this trust domain that the agent does not know. The claim is easy to
// forge, so it only selects the error message.
func missed(id *state.Identity, chain []*x509.Certificate) bool {
	if id == nil || len(chain) < 2 {
		return false
	}
	for _, root := range chain[1:] {
		if chain[0].CheckSignatureFrom(root) == nil && len(root.URIs) == 1 && root.URIs[0].Host == id.TrustDomain &&
			!slices.ContainsFunc(id.Bundle, root.Equal) {
			return true
		}
	}
	return false
}

// nodeOf returns the node's name as commands take it: cluster/node.
func nodeOf(id *state.Identity) string {
	return resource.Last(resource.Parent(id.Node)) + "/" + resource.Last(id.Node)
}

// Dialer opens the transport to a controller. Nil means plain TCP.
type Dialer func(ctx context.Context, address string) (net.Conn, error)

// Dial opens a lazy connection to one controller.
func Dial(address string, c credentials.TransportCredentials, through Dialer) (*grpc.ClientConn, error) {
	options := []grpc.DialOption{grpc.WithTransportCredentials(c),
		// A controller pings every 30 s, so these pings start only when it hangs. closeWhenSilent detects a host that
		// stops answering.
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 45 * time.Second, Timeout: 10 * time.Second}),
		// Messages from a controller have the same limits as messages to it.
		grpc.WithUnaryInterceptor(bounds.UnaryClient), grpc.WithStreamInterceptor(bounds.StreamClient),
		// Allow time for one full attempt. The caller decides when to give up.
		grpc.WithConnectParams(grpc.ConnectParams{Backoff: backoff.DefaultConfig, MinConnectTimeout: openFor + answerFor}),
		grpc.WithDisableServiceConfig(), grpc.WithIdleTimeout(0), grpc.WithUserAgent("csm-agent"),
		// Use small buffers: an agent sends little and must stay under 30 MB.
		grpc.WithReadBufferSize(8 << 10), grpc.WithWriteBufferSize(8 << 10)}
	if through != nil {
		options = append(options, grpc.WithContextDialer(through))
	}
	conn, err := grpc.NewClient("passthrough:///"+address, options...)
	if err != nil {
		return nil, fault.Wrap(err, fault.Invalid, "bad-address", "the controller %q cannot be used", address).Do("write it as host:port")
	}
	return conn, nil
}
