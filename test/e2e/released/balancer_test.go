//go:build linux && components

package released_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/test/e2e/released"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/process"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// balance starts HAProxy with the configuration of docs/guides/api-port.md, at an address beside those of the controllers.
func balance(t *testing.T, hosts *process.Range, at int) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, "docs", "guides/api-port.md"))
	if err != nil {
		t.Fatal(err)
	}
	_, block, found := strings.Cut(string(text), "```haproxy\n")
	config, _, ended := strings.Cut(block, "```")
	if !found || !ended {
		t.Fatal("docs/guides/api-port.md has no configuration of HAProxy")
	}
	config = strings.ReplaceAll(config, "bind :", "bind "+hosts.Host(at).String()+":")
	config = regexp.MustCompile(`csm(\d)\.example\.net`).ReplaceAllStringFunc(config, func(name string) string {
		return hosts.Host(int(name[3] - '0')).String()
	})
	dir := t.TempDir()
	file, log := filepath.Join(dir, "haproxy.cfg"), filepath.Join(dir, "haproxy.log")
	if err := os.WriteFile(file, []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	p, err := process.Start(process.Spec{Name: "haproxy", Path: "haproxy", Args: []string{"-db", "-f", file}, Dir: dir, Log: log})
	if err != nil {
		t.Fatalf("%v: `make setup` installs it", err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(process.Tail(log, 40))
		}
		p.Kill()
	})
}

// client sends requests through the balancer, one after the other, as csm does: with a key by which a repeated POST is the same one.
type client struct {
	base string

	mu sync.Mutex
	// during is what happens now; sent and failed count the attempts by it.
	during       string
	sent, failed map[string]int
	why          []string
}

func (c *client) now(what string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.during = what
}

// attempt sends a request once.
func (c *client) attempt(ctx context.Context, by http.RoundTripper, method, path, key string, in, out any) error {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	body, err := json.Marshal(in)
	if err != nil {
		return err
	}
	r, err := http.NewRequestWithContext(ctx, method, c.base+path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("Idempotency-Key", key)
	resp, err := (&http.Client{Transport: by}).Do(r)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	answer, err := io.ReadAll(resp.Body)
	if err == nil && resp.StatusCode >= 300 {
		err = fmt.Errorf("%s by %s: %.300s", resp.Status, resp.Header.Get("CSM-Controller"), answer)
	}
	if err != nil || out == nil {
		return err
	}
	return json.Unmarshal(answer, out)
}

// do repeats a request until it is answered, and counts the attempts that were not.
func (c *client) do(ctx context.Context, by http.RoundTripper, method, path string, in, out any) error {
	key := rand.Text()
	for tries := 1; ; tries++ {
		c.mu.Lock()
		during := c.during
		c.mu.Unlock()
		began := time.Now()
		err := c.attempt(ctx, by, method, path, key, in, out)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		c.mu.Lock()
		c.sent[during]++
		if err != nil {
			c.failed[during]++
			c.why = append(c.why, fmt.Sprintf("%s: %s %s after %s: %v", during, method, path,
				time.Since(began).Round(time.Millisecond), err))
		}
		c.mu.Unlock()
		if err == nil || tries == 10 {
			return err
		}
		time.Sleep(200 * time.Millisecond)
	}
}

// work issues, reads and revokes until the context ends.
func (c *client) work(ctx context.Context, by http.RoundTripper, name string) error {
	for i := 0; ctx.Err() == nil; i++ {
		time.Sleep(100 * time.Millisecond) // both clients are one caller, and at times one controller serves it alone: 100 requests a second
		csr, err := released.Request(fmt.Sprintf("%s-%d.example", name, i))
		if err != nil {
			return err
		}
		var made struct{ Name, State string }
		for _, step := range []func() error{
			func() error {
				return c.do(ctx, by, http.MethodPost, "/v1/tenants/default/certificates:issue",
					map[string]string{"authority": "root", "csr": csr}, &made)
			},
			func() error {
				return c.do(ctx, by, http.MethodGet, "/v1/"+made.Name+"?consistency=linearizable", nil, &made)
			},
			func() error {
				return c.do(ctx, by, http.MethodPost, "/v1/"+made.Name+":revoke", map[string]string{"reason": "superseded"}, nil)
			},
			func() error {
				return c.do(ctx, by, http.MethodGet, "/v1/"+made.Name+"?consistency=linearizable", nil, &made)
			},
		} {
			if err := step(); err != nil {
				if ctx.Err() != nil {
					return nil
				}
				return err
			}
		}
		if made.State != "revoked" {
			return fmt.Errorf("%s is %s after it was revoked", made.Name, made.State)
		}
	}
	return nil
}

// TestAnUpgradeBehindABalancerIsNotNoticed replaces the controllers one at a time, as `csm system plan-upgrade` says, then
// back and there again, and finalizes the upgrade, while clients and agents go through HAProxy.
func TestAnUpgradeBehindABalancerIsNotNoticed(t *testing.T) {
	t.Parallel()
	tier.Full(t) // needs HAProxy, and replaces each controller three times

	hosts, err := process.Claim(230, 6, 9640, 9641, 9642, 9643, 9644)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(hosts.Release)
	dir := t.TempDir()
	p, err := controllers.Start(t.Context(),
		controllers.Options{Dir: dir, Bin: old(t), Host: hosts.Host,
			Regions: []string{"eu-west", "us-east", "ap-south"}, Root: "lab",
			Extra: "backup: {to: \"file://" + t.TempDir() + "\"}\n"})
	if p != nil {
		t.Cleanup(p.Stop)
	}
	if err != nil {
		t.Fatal(err)
	}
	m := &mixed{deployment: &deployment{System: &released.System{Plane: p, CSM: today(t)}, t: t}, of: map[string]string{}}
	m.csm("context", "set", "test", "--server", m.Servers(), "--ca-pin", p.API.Pin, "--cert", p.AdminFile, "--key", p.AdminFile)
	const balancer = 4
	balance(t, hosts, balancer)
	c := &client{base: "https://" + hosts.Host(balancer).String() + ":9640", sent: map[string]int{}, failed: map[string]int{}}
	one := p.API.Client.Transport.(*http.Transport)
	two := one.Clone()
	two.ForceAttemptHTTP2 = true
	m.must(controllers.Eventually(t.Context(), 15*time.Second, func() error {
		return c.attempt(t.Context(), two, http.MethodGet, "/v1/system", "x", nil, nil)
	}))
	agents := m.joinedAt(hosts, hosts.Host(balancer).String()+":9641")

	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error, 2)
	go func() { ended <- c.work(ctx, one, "one") }()
	go func() { ended <- c.work(ctx, two, "two") }()
	c.now("the release is replaced")
	m.follow(today(t))
	agents()
	c.now("today's is replaced by the release")
	for _, x := range p.Controllers {
		m.replace(x, old(t))
	}
	agents()
	c.now("the release is replaced again")
	for _, x := range p.Controllers {
		m.replace(x, today(t))
	}
	c.now("the upgrade is finalized")
	m.finalize()
	agents()
	stop()
	for range cap(ended) {
		err = errors.Join(err, <-ended)
	}
	if err != nil {
		t.Error(err)
	}
	for what, n := range c.sent {
		t.Logf("%s: %d of %d attempts failed", what, c.failed[what], n)
		// The release closes its ports at once, so a request may be on the way to it: it is sent again. Today's does not.
		if most := 2 * len(p.Controllers); c.failed[what] > most || n == 0 {
			t.Errorf("%s: %d of %d attempts failed", what, c.failed[what], n)
		}
	}
	if n := c.failed["today's is replaced by the release"] + c.failed["the upgrade is finalized"]; n > 0 {
		t.Errorf("%d attempts failed although no controller of the release was stopped", n)
	}
	for _, why := range c.why {
		t.Log(why)
	}
}

// joinedAt lets an agent of the release and one of today join at an address. The function that it gives lets both renew.
func (m *mixed) joinedAt(hosts *process.Range, address string) (renew func()) {
	m.t.Helper()
	m.must(m.API.Do(m.t.Context(), http.MethodPost, "/v1/tenants/default/clusters",
		map[string]any{"id": "real", "authority": "root", "cassandraName": "ring"}, nil))
	fleet, names := m.Fleet("real"), []string{"n1", "n2"}
	fleet.Controllers = []string{address}
	for i, bin := range []string{old(m.t), today(m.t)} {
		dir := m.t.TempDir()
		n := stopped(m.t, filepath.Join(dir, "node"), hosts.Host(5+i))
		a := controllers.NewAgent(filepath.Join(dir, "agent"), bin, n)
		m.must(a.Write(fleet, "manage"))
		var token struct{ Token string }
		m.must(m.API.Do(m.t.Context(), http.MethodPost, "/v1/tenants/default/clusters/real/joinTokens",
			map[string]any{"node": names[i], "ips": []string{n.Address.String(), "127.0.0.1"}}, &token))
		m.must(os.WriteFile(a.Token, []byte(token.Token+"\n"), 0o600))
		m.must(a.Start())
		m.t.Cleanup(a.Process.Kill)
	}
	return func() {
		m.t.Helper()
		for _, name := range names {
			path := "/v1/tenants/default/clusters/real/nodes/" + name
			var r struct{ Generation uint64 }
			m.must(controllers.Eventually(m.t.Context(), patience, func() error {
				return m.API.Do(m.t.Context(), http.MethodPost, path+":renew", map[string]string{"reason": "test"}, &r)
			}))
			m.must(controllers.Eventually(m.t.Context(), patience, func() error {
				var n released.Node
				err := m.API.Do(m.t.Context(), http.MethodGet, path, nil, &n)
				if err == nil && (!installed(n) || n.Store[0].Installed < r.Generation) {
					err = fmt.Errorf("it has not renewed: %+v", n)
				}
				return err
			}))
		}
	}
}
