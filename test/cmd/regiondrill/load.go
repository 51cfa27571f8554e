//go:build linux

package main

import (
	"context"
	"crypto/rand"
	"encoding/pem"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
)

// request is one that was answered, or not.
type request struct {
	controller   string
	began, ended time.Time
	// name of the certificate; empty when there is none.
	name string
	err  error
}

// load asks each controller for certificates all the time, without a second try anywhere.
type load struct {
	mu   sync.Mutex
	all  []request
	done sync.WaitGroup
}

// pause is between two requests of one client.
const pause = 100 * time.Millisecond

func startLoad(ctx context.Context, p *controllers.Plane) (*load, error) {
	l := &load{}
	for _, c := range p.Controllers {
		key, err := algorithm.Generate(algorithm.P384, rand.Reader)
		if err != nil {
			return nil, err
		}
		l.done.Go(func() {
			for i := 0; ctx.Err() == nil; i++ {
				csr, err := certificate.NewRequest(key, certificate.Names{DNS: []string{fmt.Sprintf("app-%s-%d.example", c.Name, i)}})
				r := request{controller: c.Name, began: time.Now(), err: err}
				if err == nil {
					r.name, r.err = ask(ctx, p.API, c.Address(9640), csr)
				}
				r.ended = time.Now()
				if ctx.Err() == nil {
					l.mu.Lock()
					l.all = append(l.all, r)
					l.mu.Unlock()
				}
				time.Sleep(pause)
			}
		})
	}
	return l, nil
}

func ask(ctx context.Context, api *controllers.API, host string, csr []byte) (string, error) {
	var made struct{ Name string }
	body := map[string]any{"authority": "root", "profile": "application",
		"csr": string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: csr}))}
	err := api.On(ctx, host, http.MethodPost, "/v1/tenants/default/certificates:issue", body, &made)
	return made.Name, err
}

func (l *load) requests() []request {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.all)
}

// next is the time from a moment until the first certificate of a request that began after it. The controller named is left out.
func next(all []request, from time.Time, without string) (time.Duration, bool) {
	best, found := time.Duration(0), false
	for _, r := range all {
		if took := r.ended.Sub(from); r.err == nil && r.controller != without && r.began.After(from) && (!found || took < best) {
			best, found = took, true
		}
	}
	return best, found
}

// failed are requests that began within a time and got no certificate, but those of one controller.
func failed(all []request, from, to time.Time, without string) (n int, last error) {
	for _, r := range all {
		if r.err != nil && r.controller != without && r.began.After(from) && r.began.Before(to) {
			n, last = n+1, r.err
		}
	}
	return n, last
}
