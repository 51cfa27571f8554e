//go:build linux && components

package hsmfaults

import (
	"context"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
)

// load asks each controller for certificates, without a second try anywhere.
type load struct {
	sent, failed atomic.Int64
	mu           sync.Mutex
	// slowest since the last look, last error, and how many certificates each issuing CA signed.
	slowest time.Duration
	last    error
	issuers map[string]int
	done    sync.WaitGroup
}

const clientsOfEach = 2

func startLoad(ctx context.Context, p *controllers.Plane, root *x509.Certificate) (*load, error) {
	l := &load{issuers: map[string]int{}}
	for _, c := range p.Controllers {
		for n := range clientsOfEach {
			key, err := algorithm.Generate(algorithm.P384, rand.Reader)
			if err != nil {
				return nil, err
			}
			l.done.Go(func() {
				for i := 0; ctx.Err() == nil; i++ {
					name := fmt.Sprintf("app-%s-%d-%d.example", c.Name, n, i)
					csr, err := certificate.NewRequest(key, certificate.Names{DNS: []string{name}})
					if err != nil {
						l.note(0, "", err)
						return
					}
					began := time.Now()
					issuer, err := ask(ctx, p.API, c.Address(9640), csr, root)
					if ctx.Err() == nil {
						l.note(time.Since(began), issuer, err)
					}
					time.Sleep(20 * time.Millisecond)
				}
			})
		}
	}
	return l, nil
}

// ask returns the name of the CA that signed, after verifying the chain up to the root.
func ask(ctx context.Context, api *controllers.API, host string, csr []byte, root *x509.Certificate) (string, error) {
	var made struct{ Chain string }
	body := map[string]any{"authority": "prod", "profile": "application",
		"csr": string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: csr}))}
	if err := api.On(ctx, host, http.MethodPost, "/v1/tenants/default/certificates:issue", body, &made); err != nil {
		return "", err
	}
	chain, err := certificate.ReadCertificates([]byte(made.Chain))
	if err != nil {
		return "", err
	}
	if err := certificate.VerifyChain(chain[0], chain[1:], []*x509.Certificate{root}, time.Now()); err != nil {
		return "", err
	}
	return chain[0].Issuer.CommonName, nil
}

func (l *load) note(took time.Duration, issuer string, err error) {
	l.sent.Add(1)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.slowest = max(l.slowest, took)
	if err != nil {
		l.failed.Add(1)
		l.last = err
		return
	}
	l.issuers[issuer]++
}

// look returns the slowest request since the look before.
func (l *load) look() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	s := l.slowest
	l.slowest = 0
	return s
}
