package cli

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/staleness"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// maxAnswer limits the size of a response, in bytes.
const maxAnswer = 64 << 20

const dialTimeout = 5 * time.Second

// client calls controllers over REST, and fails over to the next one if one is unreachable.
type client struct {
	Servers []*url.URL
	login   *login
	// bearer is nil if requests carry a client certificate, or no credentials.
	bearer *bearer
	g      *term.Global
	Reason string
	// OmitsAge turns off the warning of old answers, for a command that says so in its result.
	OmitsAge bool
	// warned holds the warnings that were shown, because one command may send many requests.
	warned sync.Map
	// toldOld is set while the user has been warned of old answers.
	toldOld atomic.Bool
	// probeEvery and probeWithin replace the constants of these names, unless they are zero.
	probeEvery, probeWithin time.Duration

	mu   sync.Mutex
	http *http.Client
	// first is the index of the server to try first, normally the last one that answered. by is that controller's name.
	first int
	by    string
	// searched is when the client last looked for a controller with a current state.
	searched time.Time
}

// answeredBy names the controller that answered last.
func (c *client) answeredBy() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.by
}

// noteAnswer makes the server that has answered the first one to try.
func (c *client) noteAnswer(server int, a *answer) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.first, c.by = server, a.controller()
}

// prefer makes server the first one to try.
func (c *client) prefer(server int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.first = server % len(c.Servers)
}

// order returns the server indexes: the preferred one, then the others in the context's order.
func (c *client) order() []int {
	c.mu.Lock()
	defer c.mu.Unlock()
	out := []int{c.first}
	for i := range c.Servers {
		if i != c.first {
			out = append(out, i)
		}
	}
	return out
}

func newClient(c Context, g *term.Global) (*client, error) {
	if len(c.Servers) == 0 {
		return nil, fault.New(fault.Invalid, "no-server", "no controller is named").Do("%s", loginAdvice(controllerConfig))
	}
	cl := &client{g: g}
	for _, s := range c.Servers {
		if !strings.Contains(s, "://") {
			s = "https://" + s
		}
		u, err := url.Parse(strings.TrimSpace(s))
		if err != nil || u.Scheme != "https" || u.Host == "" {
			return nil, fault.New(fault.Invalid, "bad-server", "%.200q is not the address of a controller", s).Do("write https://HOST:9640")
		}
		if u.Port() == "" {
			u.Host = net.JoinHostPort(u.Hostname(), "9640")
		}
		if _, err := strconv.ParseUint(u.Port(), 10, 16); err != nil {
			return nil, fault.New(fault.Invalid, "bad-server", "%.200q has no valid port", s).Do("write https://HOST:9640")
		}
		cl.Servers = append(cl.Servers, u)
	}
	var err error
	if cl.login, err = newLogin(c, g.Env); err != nil {
		return nil, err
	}
	cl.dial()
	return cl, nil
}

// dial creates a new HTTP client with the login's current certificate. Existing connections are not reused.
func (c *client) dial() {
	t := c.login.tls(c.g.Now)
	c.mu.Lock()
	defer c.mu.Unlock()
	direct := &http.Transport{TLSClientConfig: t, ForceAttemptHTTP2: true, MaxIdleConnsPerHost: 4,
		DialContext: (&net.Dialer{Timeout: dialTimeout}).DialContext, TLSHandshakeTimeout: 10 * time.Second,
		HTTP2: &http.HTTP2Config{SendPingTimeout: 20 * time.Second}} // tells a controller that hangs from one that works slowly
	c.http = &http.Client{Transport: newProxyFallback(direct, http.ProxyFromEnvironment)}
}

func (c *client) connections() *http.Client {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.http
}

// call is one request.
type call struct {
	Method, Path string
	Query        url.Values
	Body         any
	Header       http.Header
	// stream keeps the answer open and without a time limit.
	stream bool
}

// answer is a controller's response.
type answer struct {
	Body   json.RawMessage
	header http.Header
	stream io.ReadCloser
}

// controller names the controller that has answered.
func (a *answer) controller() string { return Pick(a.header.Get("CSM-Controller"), "the controller") }

// age is that of the state behind the answer.
func (a *answer) age() time.Duration { return staleness.Parse(a.header.Get(staleness.Header)) }

// do sends a request. It also refreshes the session or renews the client certificate when that is due.
func (c *client) do(ctx context.Context, q call) (*answer, error) {
	if c.bearer != nil {
		return c.sendAsBearer(ctx, q)
	}
	if c.login.expired(c.g.Now()) {
		c.renewLogin(ctx)
	}
	a, err := c.send(ctx, q)
	if err == nil && a.header.Get("CSM-Renew") != "" {
		c.renewLogin(ctx)
	} else if err == nil {
		c.warnOfExpiry()
	}
	return a, err
}

func timedOut(ctx context.Context, err error) error {
	if errors.Is(ctx.Err(), context.Canceled) {
		return fmt.Errorf("interrupted: %w", ctx.Err())
	}
	late := fault.Wrap(err, fault.Unavailable, "timeout", "no answer in time")
	var waited *url.Error
	if errors.Is(err, context.DeadlineExceeded) && errors.As(err, &waited) {
		late = fault.New(fault.Unavailable, "timeout", "no answer in time to %s %s", strings.ToUpper(waited.Op), waited.URL)
	}
	return late.Do("ask again with a longer --timeout; `csm status` shows whether there is a quorum")
}

// ask sends a request to one controller, without failover. A refusal comes with an answer that has only the header.
func (c *client) ask(ctx context.Context, server *url.URL, q call, payload []byte) (*answer, error) {
	u := *server
	path, query, _ := strings.Cut(q.Path, "?")
	u.Path = "/" + strings.TrimPrefix(path, "/")
	u.RawQuery = escapeQuery(query)
	if len(q.Query) > 0 {
		u.RawQuery = strings.Trim(u.RawQuery+"&"+q.Query.Encode(), "&")
	}
	req, err := http.NewRequestWithContext(ctx, q.Method, u.String(), bytes.NewReader(payload))
	if err != nil {
		return nil, fault.Wrap(err, fault.Invalid, "bad-path", "%s %s", q.Method, q.Path)
	}
	req.Header = q.Header.Clone()
	req.Header.Set("User-Agent", "csm/"+term.Version)
	if c.Reason != "" {
		req.Header.Set("CSM-Reason", spaceForControls(c.Reason))
	}
	if payload != nil && req.Header.Get("Content-Type") == "" {
		req.Header.Set("Content-Type", "application/json")
	}
	if err := checkSendable(req); err != nil {
		return nil, err
	}
	resp, err := c.connections().Do(req)
	if err != nil {
		return nil, unreachable(server, err)
	}
	c.g.Detail("%s %s: %d from %s, request %s", q.Method, u.RequestURI(), resp.StatusCode, resp.Header.Get("CSM-Controller"),
		resp.Header.Get("X-Request-Id"))
	if resp.TLS != nil {
		if err := c.login.followChain(resp.TLS.PeerCertificates, c.g.Now()); err != nil {
			c.g.Detail("failed to store the pin of the new system CA: %v", err)
		}
	}
	if id := resp.Header.Get("X-Trace-Id"); id != "" {
		c.g.Detail("trace %s", id)
	}
	if resp.StatusCode < 300 && q.stream {
		return &answer{header: resp.Header, stream: resp.Body}, nil
	}
	defer resp.Body.Close()
	b, err := io.ReadAll(io.LimitReader(resp.Body, maxAnswer))
	if err != nil {
		return nil, unreachable(server, err)
	}
	for _, warning := range resp.Header.Values(plan.WarningHeader) {
		if _, shown := c.warned.LoadOrStore(warning, true); !shown {
			c.g.Say("warning: %s", term.OneLine(warning))
		}
	}
	if resp.StatusCode >= 300 {
		return &answer{header: resp.Header}, markPending(problem(resp, b), resp.Header)
	}
	return &answer{Body: b, header: resp.Header}, nil
}

// unreachable wraps a connection error. It passes faults through, such as an untrusted certificate, because trying
// another controller does not fix those.
func unreachable(server *url.URL, err error) error {
	var f *fault.Error
	if errors.As(err, &f) {
		return f
	}
	if e, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return untrusted(server.Host, e)
	}
	return fault.Wrap(err, fault.Unavailable, "unreachable", "the controller %s cannot be reached", server.Host).
		Do("check that csm-controller runs there and that its API port is open; name more controllers with --server")
}

// problem converts a problem document back into a fault.
func problem(resp *http.Response, b []byte) error {
	var p struct {
		Code, Reason, Detail, Remedy, RequestID, TraceID string
		Status                                           int
	}
	if json.Unmarshal(b, &p) != nil || p.Reason == "" {
		return fault.New(fault.Internal, "no-problem", "%s answered %s", resp.Request.URL.Host, resp.Status).
			Do("check that this is the API port of a controller")
	}
	f := fault.New(fault.ParseCode(p.Code), p.Reason, "%s", p.Detail)
	if f.Code == fault.Internal {
		f.Message += " (request " + p.RequestID + ")"
	}
	if p.TraceID != "" {
		f.Message += " (trace " + p.TraceID + ")"
	}
	if p.Remedy != "" {
		f = f.Do("%s", p.Remedy)
	}
	return f
}

// Decode reads an answer into a value.
func Decode(b []byte, v any) error {
	if err := json.Unmarshal(b, v); err != nil {
		return fault.Wrap(err, fault.Internal, "answer", "the answer cannot be read").
			Do("compare versions: csm version, csm api GET /v1/version")
	}
	return nil
}
