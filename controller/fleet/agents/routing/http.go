package routing

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
	"time"

	"google.golang.org/grpc"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/slow"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

const (
	apiPort, pkiPort = "api", "pki"

	// RecoverVerb is never forwarded, because its body holds the recovery share.
	RecoverVerb = ":recoverKeys"

	// maxBody is the bound of ServeHTTPRequest.body. It is above what the ports accept.
	maxBody = 896 << 10
	// connectWithin bounds the wait for a connection to one holder.
	connectWithin = 2 * time.Second
	// answerWithin is a little more than the API's own limit. It also bounds each write to the client.
	answerWithin = 35 * time.Second
)

// API returns the handler of the API port. It forwards a bound tenant's REST and ACME requests, and gives all others to local.
func (r *Router) API(local http.Handler) http.Handler {
	r.peers.api = local
	return r.handler(apiPort, local, func(req *http.Request) (string, error) { return tenantOfPath(req.URL.Path), nil })
}

// PKI returns the handler of the PKI port. It forwards the requests for a bound tenant's revocation lists and OCSP responses.
func (r *Router) PKI(local http.Handler) http.Handler {
	r.peers.pki = local
	return r.handler(pkiPort, local, r.tenantOfIssuer)
}

func tenantOfPath(path string) string {
	for _, prefix := range []string{"/v1/tenants/", "/acme/"} {
		if rest, ok := strings.CutPrefix(path, prefix); ok && !strings.HasSuffix(path, RecoverVerb) {
			return rest[:strings.IndexAny(rest+"/", "/:")]
		}
	}
	return ""
}

func (r *Router) tenantOfIssuer(req *http.Request) (string, error) {
	parts := strings.SplitN(req.URL.Path, "/", 4)
	all, err := r.bindings(req.Context())
	if len(all) == 0 || len(parts) < 3 || parts[1] != "crl" && parts[1] != "ocsp" {
		return "", err
	}
	return state.Read(req.Context(), r.Store, func(ctx context.Context, q state.Querier) (tenant string, err error) {
		_, err = state.Found(q.QueryRowContext(ctx,
			`SELECT a.tenant FROM issuers i JOIN authorities a ON a.name = i.authority WHERE i.public_id = ?`, parts[2]).Scan(&tenant))
		return tenant, err
	})
}

// handler forwards a bound tenant's requests, and serves them locally if no holder takes them. Requests that need no
// key, such as a freeze, then still work. The others fail with the keyring's error.
func (r *Router) handler(port string, local http.Handler, tenantOf func(*http.Request) (string, error)) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		var b *keyring.Binding
		if tenant, err := tenantOf(req); err == nil && tenant != "" {
			b, _ = r.remoteBinding(req.Context(), tenant) // if the state cannot be read, the local handler says so
		}
		if b == nil || !r.forward(w, req, port, *b) {
			local.ServeHTTP(w, req)
		}
	})
}

// forward sends a request to a holder and reports whether it has answered the client. If it returns false, no holder
// has changed anything and the caller can still serve req.
func (r *Router) forward(w http.ResponseWriter, req *http.Request, port string, b keyring.Binding) bool {
	body, err := io.ReadAll(io.LimitReader(req.Body, maxBody+1))
	req.Body = struct {
		io.Reader
		io.Closer
	}{io.MultiReader(bytes.NewReader(body), req.Body), req.Body}
	if err != nil || len(body) > maxBody {
		return false
	}
	call := &clusterv1.ServeHTTPRequest{Port: port, Method: req.Method, Host: req.Host, Target: req.URL.RequestURI(),
		Headers: encodeHeader(req.Header), Body: body, RemoteAddress: req.RemoteAddr, Applied: r.Store.Applied()}
	if req.TLS != nil {
		call.ClientCertificates = certificate.Raw(req.TLS.PeerCertificates)
	}
	repeatable := port == pkiPort || req.Method == http.MethodGet || req.Method == http.MethodHead
	for _, holder := range r.holdersToTry(b) {
		sent, err := r.relay(w, req, holder, call)
		switch {
		case err == nil:
			r.Forwarded.Add(1)
			return true
		case sent && !repeatable:
			r.Unreached.Add(1)
			rest.WriteProblem(w, req, fault.Wrap(err, fault.Unknown, "forward-lost",
				"the request went to %s, which holds the keys of tenant %s, and no answer came", holder, b.Tenant).
				Do("send it again with the same Idempotency-Key"))
			return true
		}
	}
	r.Unreached.Add(1)
	return false
}

// relay copies a holder's response to the client. If it returns an error, it has written nothing, and sent says whether
// the holder may have served the request.
func (r *Router) relay(w http.ResponseWriter, req *http.Request, holder string, call *clusterv1.ServeHTTPRequest) (sent bool, err error) {
	ctx, cancel := context.WithCancel(req.Context())
	defer cancel()
	limit := time.AfterFunc(connectWithin, cancel)
	defer limit.Stop()
	conn, err := r.Quorum.Dial(ctx, holder)
	if err != nil {
		return false, err
	}
	stream, err := clusterv1.NewResidencyServiceClient(conn).ServeHTTP(ctx, call)
	if err != nil {
		return false, err
	}
	limit.Reset(answerWithin)
	if call.Port == apiPort && slow.Is(req.Method, req.URL.Path) {
		limit.Reset(slow.Limit + answerWithin)
	}
	part, err := stream.Recv()
	if err = fault.FromGRPC(err); err != nil {
		return !fault.HasReason(err, "starting") && !fault.HasReason(err, notServed), err
	}
	watch := call.Port == apiPort && rest.IsWatch(req)
	if watch {
		limit.Stop()
		_ = http.NewResponseController(w).SetReadDeadline(time.Time{}) // HTTP/1.1: the server's ReadTimeout would end the stream
	} else if call.Port == apiPort && req.Method != http.MethodGet {
		r.catchUp(ctx, part.Applied)
	}
	// A broken stream must not look like a complete response. A client resumes a watch, however it ends.
	if err := copyResponse(w, part, stream, watch); err != nil && !watch {
		panic(http.ErrAbortHandler)
	}
	return true, nil
}

func copyResponse(w http.ResponseWriter, part *clusterv1.ServeHTTPResponse, more grpc.ServerStreamingClient[clusterv1.ServeHTTPResponse],
	flush bool) error {
	decodeHeader(w.Header(), part.Headers)
	w.WriteHeader(int(part.Status))
	control := http.NewResponseController(w)
	defer func() { _ = control.SetWriteDeadline(time.Time{}) }()
	for {
		_ = control.SetWriteDeadline(time.Now().Add(answerWithin))
		_, err := w.Write(part.Body)
		if err != nil && !errors.Is(err, http.ErrBodyNotAllowed) {
			return err
		}
		if flush {
			_ = control.Flush() // the next write reports a lost client
			_ = control.SetWriteDeadline(time.Time{})
		}
		if part, err = more.Recv(); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
	}
}

func encodeHeader(h http.Header) (out []*clusterv1.HTTPHeader) {
	for name, values := range h {
		for _, v := range values {
			out = append(out, &clusterv1.HTTPHeader{Name: name, Value: []byte(v)})
		}
	}
	return out
}

func decodeHeader(to http.Header, lines []*clusterv1.HTTPHeader) {
	for _, l := range lines {
		to.Add(l.Name, string(l.Value))
	}
}
