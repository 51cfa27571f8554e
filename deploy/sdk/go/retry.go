package csm

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	mathrand "math/rand/v2"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/deploy/sdk/go/option"
)

const (
	// maxAttempts and firstDelay give a call 6 to 13 s, which outlasts the election of a leader.
	maxAttempts = 7
	firstDelay  = 100 * time.Millisecond
	// maxRetryAfter keeps a call from waiting for a quota that is reset tomorrow.
	maxRetryAfter = 30 * time.Second
	maxResponse   = 256 << 20
	// HTTP/2 pings tell a controller that hangs from a request that takes long, whatever Config.Timeout allows.
	pingAfter  = 2 * time.Second
	pingWithin = 8 * time.Second
)

var (
	dialer      = net.Dialer{Timeout: 10 * time.Second}
	errTooLarge = errors.New("the response is larger than 256 MiB")
)

// call sends a request until it gets a final answer. All attempts carry one idempotency key, so a write happens once.
func (c *Client) call(ctx context.Context, token, method, path string, body, result any, opts []option.Option) (err error) {
	query, header := url.Values{}, http.Header{"User-Agent": {"csm-sdk-go"}}
	if token != "" {
		header.Set("Authorization", "Bearer "+token)
	}
	if method != http.MethodGet {
		header.Set("Idempotency-Key", rand.Text())
	}
	var payload []byte
	if body != nil {
		header.Set("Content-Type", "application/json")
		if payload, err = json.Marshal(body); err != nil {
			return err
		}
	}
	for _, set := range opts {
		set(query, header)
	}
	if len(query) > 0 {
		path += "?" + query.Encode()
	}
	for attempt := 1; ; attempt++ {
		index := c.server.Load()
		server := strings.TrimSuffix(c.config.Servers[index%uint64(len(c.config.Servers))], "/")
		request, err := http.NewRequestWithContext(ctx, method, server+path, bytes.NewReader(payload))
		if err != nil {
			return err
		}
		request.Header = header
		response, err := c.send(request)
		if err == nil {
			return decode(response, result)
		}
		delay, retry := retryDelay(err, attempt)
		if !retry {
			return err
		}
		c.server.CompareAndSwap(index, index+1)
		select {
		case <-ctx.Done():
			return errors.Join(err, ctx.Err())
		case <-time.After(delay):
		}
	}
}

func (c *Client) send(request *http.Request) ([]byte, error) {
	response, err := c.http.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(io.LimitReader(response.Body, maxResponse+1))
	switch {
	case err != nil:
		return nil, err
	case len(body) > maxResponse:
		return nil, errTooLarge
	case response.StatusCode >= 300:
		return nil, errorOf(response, body)
	}
	for _, warning := range response.Header.Values("CSM-Warning") {
		c.config.OnWarning(request.Context(), warning)
	}
	return body, nil
}

func decode(response []byte, result any) error {
	switch r := result.(type) {
	case nil:
	case *[]byte:
		*r = response
	default:
		if err := json.Unmarshal(response, result); err != nil {
			return fmt.Errorf("csm: cannot read the response: %w", err)
		}
	}
	return nil
}

// retryDelay decides whether to repeat a failed attempt, and after how long.
func retryDelay(err error, attempt int) (time.Duration, bool) {
	delay := firstDelay << (attempt - 1)
	delay += mathrand.N(delay)
	if e, ok := errors.AsType[*Error](err); ok {
		temporary := slices.Contains([]int64{429, 502, 503, 504}, e.Status) && e.retryAfter <= maxRetryAfter
		return max(delay, e.retryAfter), temporary && attempt < maxAttempts
	}
	_, untrusted := errors.AsType[*tls.CertificateVerificationError](err)
	return delay, !untrusted && !errors.Is(err, errTooLarge) && attempt < maxAttempts
}
