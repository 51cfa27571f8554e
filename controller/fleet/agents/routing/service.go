package routing

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"net/http"

	"google.golang.org/grpc"

	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/bounds"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	// notServed is the reason for a forwarded call that was refused before it had any effect.
	notServed = "not-served"
	// partSize is the bound of ServeHTTPResponse.body.
	partSize = 64 << 10
)

// service serves the calls of other controllers with the local handlers.
type service struct {
	clusterv1.UnimplementedResidencyServiceServer
	router   *Router
	api, pki http.Handler
	issuer   Issuer
}

// ServePeers registers the calls that other controllers forward. Call API, PKI and Issuer first.
func (r *Router) ServePeers(to grpc.ServiceRegistrar) {
	r.peers.router = r
	clusterv1.RegisterResidencyServiceServer(to, &r.peers)
}

// ServeHTTP serves a request as if the client had sent it here. The handler authenticates and authorises the client. It
// trusts the sending controller only for the proof that the client holds the key of its certificate.
func (s *service) ServeHTTP(call *clusterv1.ServeHTTPRequest, stream grpc.ServerStreamingServer[clusterv1.ServeHTTPResponse]) (err error) {
	req, err := decodeRequest(call, stream)
	if err != nil {
		return fault.Wrap(err, fault.Invalid, notServed, "the forwarded request cannot be read")
	}
	if !s.router.Unsealed() {
		return fault.New(fault.Unavailable, notServed, "%s is sealed", s.router.Controller)
	}
	handler := s.api
	if call.Port == pkiPort {
		handler = s.pki
	}
	defer func() { // as an http.Server does
		if p := recover(); p != nil {
			err = fault.New(fault.Internal, "aborted", "the handler on %s ended the response early: %v", s.router.Controller, p)
		}
	}()
	s.router.catchUp(req.Context(), call.Applied)
	w := &responseWriter{header: http.Header{}, stream: stream, applied: s.router.Store.Applied}
	handler.ServeHTTP(w, req)
	return w.FlushError()
}

func decodeRequest(call *clusterv1.ServeHTTPRequest, stream grpc.ServerStream) (*http.Request, error) {
	if err := bounds.Check(call); err != nil {
		return nil, err
	}
	req, err := http.NewRequestWithContext(stream.Context(), call.Method, "http://holder"+call.Target, bytes.NewReader(call.Body))
	if err != nil {
		return nil, err
	}
	req.URL.Scheme, req.URL.Host = "", ""
	req.Host, req.RemoteAddr, req.RequestURI = call.Host, call.RemoteAddress, call.Target
	decodeHeader(req.Header, call.Headers)
	if call.Port == apiPort {
		req.TLS = &tls.ConnectionState{HandshakeComplete: true}
		for _, der := range call.ClientCertificates {
			c, err := x509.ParseCertificate(der)
			if err != nil {
				return nil, err
			}
			req.TLS.PeerCertificates = append(req.TLS.PeerCertificates, c)
		}
	}
	return req, nil
}

// responseWriter sends a response in parts.
type responseWriter struct {
	stream  grpc.ServerStreamingServer[clusterv1.ServeHTTPResponse]
	applied func() uint64
	header  http.Header
	status  int
	started bool
	pending []byte
}

func (w *responseWriter) Header() http.Header { return w.header }

func (w *responseWriter) WriteHeader(status int) { w.status = cmp.Or(w.status, status) }

func (w *responseWriter) Write(b []byte) (written int, err error) {
	for written < len(b) {
		n := min(len(b)-written, partSize-len(w.pending))
		w.pending, written = append(w.pending, b[written:written+n]...), written+n
		if len(w.pending) == partSize {
			if err := w.FlushError(); err != nil {
				return written, err
			}
		}
	}
	return written, nil
}

// FlushError is what http.ResponseController.Flush calls.
func (w *responseWriter) FlushError() error {
	part := &clusterv1.ServeHTTPResponse{Body: w.pending}
	if !w.started {
		part.Status, part.Headers, part.Applied = uint32(cmp.Or(w.status, http.StatusOK)), encodeHeader(w.header), w.applied()
	}
	w.started, w.pending = true, nil
	return w.stream.Send(part)
}
