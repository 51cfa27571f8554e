//go:build linux

package main

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	cryptorand "crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/controllers"
)

// each try at one controller ends a little later than the controller's own patience, 5 s.
const each = 6 * time.Second

// load is what the clients of one run share.
type load struct {
	api     *controllers.API
	hosts   []string
	names   map[string]string
	history *History
	csr     string
	// clocks jump in this run.
	clocks bool

	guests   guests
	observed observations

	mu sync.Mutex
	// issued are the certificates of which clients know, revoked those of which a revocation was acknowledged.
	issued     []string
	revoked    []string
	signatures []signature
	rotations  []rotation
	// asked and answered count the requests that a healthy quorum could serve.
	asked []request
	// odd are answers that no request should get.
	odd []string
}

// request is sent until a controller answers or the time is up.
type request struct {
	what     string
	at, took time.Duration
	answered bool
	last     error
}

func newLoad(p *controllers.Plane) (*load, error) {
	key, err := ecdsa.GenerateKey(elliptic.P384(), cryptorand.Reader)
	if err != nil {
		return nil, err
	}
	der, err := x509.CreateCertificateRequest(cryptorand.Reader, &x509.CertificateRequest{}, key)
	if err != nil {
		return nil, err
	}
	l := &load{api: p.API, names: map[string]string{}, history: &History{began: time.Now()},
		csr: string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: der}))}
	for _, c := range p.Controllers {
		l.hosts = append(l.hosts, c.Address(9640))
		l.names[c.Address(9640)] = c.Name
	}
	return l, nil
}

// client asks one thing after the other until ctx ends. It finishes what it has begun.
func (l *load) client(ctx context.Context, number int, r *rand.Rand) {
	known := map[string]int{}
	for n := 0; ctx.Err() == nil; n++ {
		key := fmt.Sprintf("p%d", r.IntN(3))
		switch r.IntN(10) {
		case 0, 1, 2:
			if s, ok := l.set(number, r, key, fmt.Sprintf("client %d, %d", number, n), known[key]); ok {
				known[key] = s.Version
				break
			}
			fallthrough
		case 3, 4:
			if s, ok := l.get(number, r, key); ok {
				known[key] = s.Version
			}
		case 5:
			l.peek(number, r, key)
		case 6, 7:
			l.issue(number, r, fmt.Sprintf("app-%d-%d.example", number, n/100)) // no application may have more than 60 in an hour
		case 8:
			if c := l.some(r); c != "" {
				l.revoke(number, r, c)
			}
		case 9:
			if c := l.some(r); c != "" {
				l.get(number, r, c)
				l.peek(number, r, c)
			}
		}
		sleep(ctx, time.Duration(20+r.IntN(120))*time.Millisecond)
	}
}

// some is one of the newest certificates.
func (l *load) some(r *rand.Rand) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.issued) == 0 {
		return ""
	}
	return l.issued[len(l.issued)-1-r.IntN(min(len(l.issued), 8))]
}

// certain says that a request which failed so was not done, and will not be. A failed dial is not certain: Go's client repeats a request
// with an idempotency key by itself when its connection breaks.
func certain(err error) bool {
	var p *controllers.Problem
	return errors.As(err, &p) && p.Status != http.StatusGatewayTimeout && p.Status != http.StatusInternalServerError
}

// passing says that another controller, or the same one later, may answer. No fault excuses an internal error.
func passing(err error) bool {
	var p *controllers.Problem
	return !errors.As(err, &p) || p.Status > http.StatusInternalServerError || p.Status == http.StatusTooManyRequests
}

// ask tries the controllers in turn, as csm and agents do. maybe is true if the outcome is unknown.
func (l *load) ask(r *rand.Rand, what string, try func(ctx context.Context, host string) error) (host string, maybe bool, err error) {
	began := time.Now()
	order := r.Perm(len(l.hosts))
	for n := 0; ; n++ {
		host = l.hosts[order[n%len(order)]]
		ctx, cancel := context.WithTimeout(context.Background(), min(each, time.Until(began.Add(patience))))
		err = try(ctx, host)
		cancel()
		if err == nil || !passing(err) {
			break
		}
		maybe = maybe || !certain(err)
		if time.Since(began) > patience-50*time.Millisecond {
			break
		}
		time.Sleep(50 * time.Millisecond)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.asked = append(l.asked,
		request{what: what, at: began.Sub(l.history.began), took: time.Since(began), answered: err == nil || !passing(err), last: err})
	return l.names[host], maybe, err
}

// refused says that the answer is one that the request may get.
func (l *load) refused(what string, err error, statuses ...int) bool {
	var p *controllers.Problem
	if !errors.As(err, &p) {
		return false
	}
	for _, s := range statuses {
		if p.Status == s {
			return true
		}
	}
	if l.clocks && p.Status == http.StatusUnauthorized { // by the time of a wrong majority, the client's certificate is invalid
		return false
	}
	if !passing(err) {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.odd = append(l.odd, fmt.Sprintf("%s: %v", what, err))
	}
	return false
}

// set returns the version that the policy has then. It is refused when another client was quicker.
func (l *load) set(client int, r *rand.Rand, key, value string, after int) (s State, ok bool) {
	in := Input{Do: Set, Key: key, Value: value, After: after}
	body := map[string]any{"text": fmt.Sprintf("description: %q\nrules: []\n", value), "after": after}
	id, began := cryptorand.Text(), time.Now()
	var made struct{ Version int }
	by, maybe, err := l.ask(r, "set", func(ctx context.Context, host string) error {
		return l.api.Once(ctx, host, "/v1/tenants/default/policies/"+key+"/versions", id, body, &made)
	})
	out := Output{State: State{made.Version, value}, By: by}
	switch {
	case err == nil:
	case l.refused("set "+key, err, http.StatusConflict, http.StatusPreconditionFailed):
		out = Output{Refused: true, By: by}
	case maybe:
		out = Output{Unknown: true}
	default:
		return s, false
	}
	l.history.Add(client, in, out, began)
	return out.State, err == nil
}

func path(key string) string {
	if strings.HasPrefix(key, "tenants/") {
		return "/v1/" + key
	}
	return "/v1/tenants/default/policies/" + key
}

// read returns the state of a policy or a certificate; one that does not exist is the zero state.
func (l *load) read(ctx context.Context, host, key, query string) (State, error) {
	var v struct {
		Version     int
		Text, State string
	}
	err := l.api.On(ctx, host, http.MethodGet, path(key)+query, nil, &v)
	var p *controllers.Problem
	if errors.As(err, &p) && p.Status == http.StatusNotFound {
		return State{}, nil
	}
	if v.State == "expired" && l.clocks { // not stored: a controller says it of an active certificate, by its own clock
		v.State = active
	}
	if v.State != "" {
		return State{Value: v.State}, err
	}
	var value string
	if err == nil {
		_, err = fmt.Sscanf(v.Text, "description: %q", &value)
	}
	return State{v.Version, value}, err
}

func (l *load) get(client int, r *rand.Rand, key string) (s State, ok bool) {
	var began time.Time
	by, _, err := l.ask(r, "get", func(ctx context.Context, host string) (err error) {
		began = time.Now()
		s, err = l.read(ctx, host, key, "?consistency=linearizable")
		return err
	})
	if err != nil {
		l.refused("get "+key, err)
		return s, false
	}
	l.history.Add(client, Input{Do: Get, Key: key}, Output{State: s, By: by}, began)
	return s, true
}

// peek reads what one controller has, however old it is.
func (l *load) peek(client int, r *rand.Rand, key string) {
	host, began := l.hosts[r.IntN(len(l.hosts))], time.Now()
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	if s, err := l.read(ctx, host, key, ""); err == nil {
		l.history.AddStale(client, Input{Do: Get, Key: key}, Output{State: s, By: l.names[host]}, began)
	}
}

func (l *load) issue(client int, r *rand.Rand, application string) {
	id, began := cryptorand.Text(), time.Now()
	var made struct{ Name, Issuer string }
	by, _, err := l.ask(r, "issue", func(ctx context.Context, host string) error {
		return l.api.Once(ctx, host, "/v1/tenants/default/certificates:issue", id,
			map[string]any{"authority": "root", "csr": l.csr, "subject": application, "dns": []string{application}}, &made)
	})
	if err != nil {
		l.refused("issue", err)
		return
	}
	l.history.Add(client, Input{Do: Issue, Key: made.Name}, Output{State: State{Value: active}, By: by}, began)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.issued = append(l.issued, made.Name)
	l.signatures = append(l.signatures, signature{made.Name, made.Issuer, began})
}

func (l *load) revoke(client int, r *rand.Rand, certificate string) {
	id, began := cryptorand.Text(), time.Now()
	by, maybe, err := l.ask(r, "revoke", func(ctx context.Context, host string) error {
		return l.api.Once(ctx, host, "/v1/"+certificate+":revoke", id, map[string]string{"reason": "superseded"}, nil)
	})
	switch {
	case err == nil:
		l.mu.Lock()
		l.revoked = append(l.revoked, certificate)
		l.mu.Unlock()
	case l.refused("revoke "+certificate, err), !maybe:
		return
	}
	l.history.Add(client, Input{Do: Revoke, Key: certificate}, Output{State: State{Value: revoked}, Unknown: err != nil, By: by}, began)
}
