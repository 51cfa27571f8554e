// Package csm is the Go SDK of Cassandra Security Manager. A Client verifies the controllers, logs in, and retries a
// call at the next controller when that is safe. Package api lists its methods.
package csm

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"github.com/cassandra-security-manager/csm/deploy/sdk/go/api"
	"github.com/cassandra-security-manager/csm/deploy/sdk/go/option"
)

// Config says where the controllers are, how to verify them, and how to log in.
type Config struct {
	// Servers are the controllers, each as https://host:port, as host:port, or as a host with the port 9640.
	Servers []string

	// Pin is the fingerprint of the system CA, as `csm status` prints it. Without a pin, the client checks the host name
	// against RootCAs, or against the CAs of the operating system if RootCAs is nil.
	Pin     string
	RootCAs *x509.CertPool

	// APIKey, Token, Username and Certificate are the ways to log in. Set at most one.
	APIKey string
	// Token returns the bearer token for a call.
	Token func(context.Context) (string, error)
	// Username and Password start a session, which the client refreshes. The user must not need a second factor.
	Username, Password string
	// Certificate is an administrator's client certificate.
	Certificate *tls.Certificate

	// Timeout limits each attempt. The default is 35 s, which is longer than a controller works on a request.
	Timeout time.Duration
	// OnWarning receives the warnings of a controller. The default logs them with slog.
	OnWarning func(ctx context.Context, warning string)
}

// Client calls the REST API. It is safe for concurrent use.
type Client struct {
	api.Methods
	config  Config
	http    *http.Client
	session *session
	// server indexes config.Servers, modulo their number. It moves on when an attempt fails.
	server atomic.Uint64
}

// New checks the configuration and returns a client. It makes no request.
func New(config Config) (*Client, error) {
	config.Servers = serverURLs(config.Servers)
	if err := config.check(); err != nil {
		return nil, err
	}
	tlsConfig, err := config.tls()
	if err != nil {
		return nil, err
	}
	if config.OnWarning == nil {
		config.OnWarning = func(ctx context.Context, warning string) { slog.WarnContext(ctx, "csm: "+warning) }
	}
	c := &Client{config: config, http: &http.Client{
		Timeout:       cmp.Or(config.Timeout, 35*time.Second),
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		Transport: &http.Transport{TLSClientConfig: tlsConfig, Proxy: http.ProxyFromEnvironment, DialContext: dialer.DialContext,
			TLSHandshakeTimeout: dialer.Timeout, MaxIdleConnsPerHost: 16, IdleConnTimeout: time.Minute,
			ForceAttemptHTTP2: true, HTTP2: &http.HTTP2Config{SendPingTimeout: pingAfter, PingTimeout: pingWithin}},
	}}
	c.Methods = c.Call
	if config.Username != "" {
		c.session = &session{login: api.LoginRequest{Username: config.Username, Password: config.Password},
			anonymous: func(ctx context.Context, method, path string, body, result any, opts ...option.Option) error {
				return c.call(ctx, "", method, path, body, result, opts)
			}}
	}
	return c, nil
}

func serverURLs(servers []string) (urls []string) {
	for _, server := range servers {
		if server = strings.TrimSpace(server); !strings.Contains(server, "://") {
			if _, _, err := net.SplitHostPort(server); err != nil {
				server += ":9640"
			}
			server = "https://" + server
		}
		urls = append(urls, server)
	}
	return urls
}

func (c Config) check() error {
	if len(c.Servers) == 0 {
		return errors.New("csm: no server is configured")
	}
	for _, server := range c.Servers {
		if u, err := url.Parse(server); err != nil || u.Hostname() == "" || strings.TrimSuffix(server, "/") != "https://"+u.Host {
			return fmt.Errorf("csm: the server %q is not of the form https://host:port", server)
		}
	}
	logins := 0
	for _, set := range []bool{c.APIKey != "", c.Token != nil, c.Username != "", c.Certificate != nil} {
		if set {
			logins++
		}
	}
	if logins > 1 {
		return errors.New("csm: set only one of API key, token, user name and client certificate")
	}
	return nil
}

// Call sends a request to any path. It encodes body as JSON unless it is nil. It decodes the response into result
// unless that is nil; a *[]byte receives it unchanged. A refusal is an *Error.
func (c *Client) Call(ctx context.Context, method, path string, body, result any, opts ...option.Option) error {
	for retried := false; ; retried = true {
		token, err := c.token(ctx)
		if err != nil {
			return err
		}
		err = c.call(ctx, token, method, path, body, result, opts)
		if c.session == nil || retried || !hasStatus(err, http.StatusUnauthorized) {
			return err
		}
		c.session.discard(token)
	}
}

func (c *Client) token(ctx context.Context) (string, error) {
	switch {
	case c.session != nil:
		return c.session.token(ctx)
	case c.config.Token != nil:
		return c.config.Token(ctx)
	}
	return strings.TrimSpace(c.config.APIKey), nil
}

// Plan returns what a dangerous operation would do, and changes nothing. Confirm it with option.Plan.
func (c *Client) Plan(ctx context.Context, method, path string, body any) (*api.ChangePlan, error) {
	var plan api.ChangePlan
	if err := c.Call(ctx, method, path, body, &plan, option.Query("planOnly", "true")); err != nil {
		return nil, err
	}
	return &plan, nil
}
