//go:build linux

package main

import (
	"context"
	"crypto"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"math/big"
	"net/http"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/server"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/validation"
)

// certificates measures what takes long about some of them: keys of RSA, large revocation lists, and paths among many cross-certificates.
func (b *bench) certificates(ctx context.Context) error {
	for _, part := range []func(context.Context) error{b.paths, b.revocations, b.serverKeys} {
		if err := part(ctx); err != nil {
			return err
		}
	}
	return nil
}

const (
	keyClients = 4
	// keyStock is how many RSA keys a controller prepares once they are asked for (package serverkeys).
	keyStock = 32
)

// serverKeys asks for RSA-4096 certificates whose keys the controller makes: first with none prepared, then once it
// has prepared them.
func (b *bench) serverKeys(ctx context.Context) error {
	p, release, err := b.plane(ctx, "keys", 1)
	if err != nil {
		return err
	}
	defer release()
	if err := b.authority(ctx, p); err != nil {
		return err
	}
	body := map[string]any{"authority": authorityID, "serverKey": string(algorithm.RSA4096), "subject": "bench",
		"dns": []string{"app.bench.example"}}
	issue := func(ctx context.Context, _, _ int) error {
		return p.API.Do(ctx, http.MethodPost, "/v1/tenants/default/certificates:issue", body, nil)
	}
	load := fmt.Sprintf("%d clients over REST, one fsynced voter on this machine", keyClients)
	cold, err := drive(ctx, keyClients, 3*b.phase(), issue)
	if err != nil {
		return err
	}
	b.add(figure{Name: "RSA-4096 certificate with a server-made key, none prepared, p95", Value: ms(cold.p95), Unit: "ms", Load: load})

	// Preparing takes a quarter of a core or more, so the stock is full when the controller rests.
	emptied := time.Now()
	if err := awaitRest(ctx, p, 0.1); err != nil {
		return err
	}
	b.add(figure{Name: fmt.Sprintf("%d RSA-4096 keys prepared", keyStock), Value: time.Since(emptied).Seconds(), Unit: "s",
		Load: "one controller without requests; until it has rested for five seconds"})

	var took []time.Duration
	began := time.Now()
	for range keyStock / keyClients {
		each, failed := make([]time.Duration, keyClients), make([]error, keyClients)
		var wg sync.WaitGroup
		for c := range keyClients {
			wg.Go(func() {
				began := time.Now()
				failed[c] = issue(ctx, c, 0)
				each[c] = time.Since(began)
			})
		}
		wg.Wait()
		if err := errors.Join(failed...); err != nil {
			return err
		}
		took = append(took, each...)
	}
	warm, err := summary(took, time.Since(began))
	if err != nil {
		return err
	}
	b.add(figure{Name: "RSA-4096 certificate with a server-made key, p95", Value: ms(warm.p95), Unit: "ms",
		Goal: "< 2000 ms", Holds: yes(warm.p95 < 2*time.Second),
		Load: fmt.Sprintf("%s, %d certificates with prepared keys", load, len(took))})
	return nil
}

const revoked = 100_000

// revocations has a controller build and sign the list of a CA again, each time from its state.
func (b *bench) revocations(ctx context.Context) error {
	var took []time.Duration
	var size int
	err := inWorld(func(w *resttest.World) error {
		a, err := w.Authorities.Get(ctx, "tenants/default/authorities/internal")
		if err != nil {
			return err
		}
		root, list := a.Issuers[0], &x509.RevocationList{}
		for i := range revoked {
			serial := make([]byte, 16)
			_, _ = rand.Read(serial) // never fails (crypto/rand, Go 1.24)
			serial[0] = 1
			list.RevokedCertificateEntries = append(list.RevokedCertificateEntries,
				x509.RevocationListEntry{SerialNumber: new(big.Int).SetBytes(serial), RevocationTime: w.Log.Clock.Now(), ReasonCode: i % 2})
		}
		if err := ledger.Inherit(ctx, w.Log, root.Name, root.Certificate, list,
			state.Proposal{Actor: "bench", Tenant: "default"}); err != nil {
			return err
		}
		for range 9 {
			w.Log.Clock.Advance(4 * 24 * time.Hour) // each list serves for half a week
			before := processor()
			l, err := w.Publisher.CRL(ctx, root.PublicID, 0)
			if err != nil {
				return err
			}
			took, size = append(took, processor()-before), len(l.DER)
		}
		return nil
	})
	if err != nil {
		return err
	}
	if size < revoked*20 {
		return fmt.Errorf("the list has %d bytes, too few for %d revocations", size, revoked)
	}
	slices.Sort(took)
	b.add(figure{Name: fmt.Sprintf("revocation list of %d certificates, built and signed, longest of %d", revoked, len(took)),
		Value: ms(took[len(took)-1]), Unit: "ms", Goal: "< 1000 ms",
		Holds: yes(took[len(took)-1] < time.Second),
		Load: fmt.Sprintf("read from the state of one voter, %.1f MB, signed by P-384 and ML-DSA-65; time of a processor",
			float64(size)/1e6)})
	return nil
}

const (
	// meshCAs certify each other: each is certified by meshAbove others.
	meshCAs, meshAbove = 20, 10
)

// paths looks for the way from a leaf to the only trusted CA of a mesh, and for one to a CA that is not in it.
func (b *bench) paths(ctx context.Context) error {
	const all = meshCAs + 1 // no node trusts the last one
	keys, names := make([]crypto.Signer, all), make([]*x509.Certificate, all)
	now, serial := time.Now(), int64(0)
	template := func(i int) *x509.Certificate {
		serial++
		return &x509.Certificate{SerialNumber: big.NewInt(serial), Subject: pkix.Name{CommonName: fmt.Sprintf("CA %d", i)},
			NotBefore: now.Add(-time.Hour), NotAfter: now.Add(time.Hour),
			IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign, SubjectKeyId: []byte{byte(i), 1}}
	}
	sign := func(t *x509.Certificate, of int, by int) (*validation.Certificate, *x509.Certificate, error) {
		der, err := certificate.Create(t, names[by], keys[of].Public(), certificate.Signing{Key: keys[by]})
		if err != nil {
			return nil, nil, err
		}
		parsed, err := validation.Parse(der)
		if err != nil {
			return nil, nil, err
		}
		c, err := certificate.Parse(der)
		return parsed, c, err
	}
	anchors := make([]*validation.Certificate, all)
	for i := range all {
		var err error
		if keys[i], err = algorithm.Generate(algorithm.P384, rand.Reader); err != nil {
			return err
		}
		names[i] = template(i)
		if anchors[i], names[i], err = sign(names[i], i, i); err != nil {
			return err
		}
	}
	var mesh []*validation.Certificate
	for i := range meshCAs {
		for above := range meshAbove {
			cross, _, err := sign(template(i), i, (i+1+above)%meshCAs)
			if err != nil {
				return err
			}
			mesh = append(mesh, cross)
		}
	}
	leaf := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "leaf"},
		NotBefore: now.Add(-time.Hour), NotAfter: now.Add(time.Hour), DNSNames: []string{"n1.example"},
		KeyUsage: x509.KeyUsageDigitalSignature}
	target, _, err := sign(leaf, 0, 0)
	if err != nil {
		return err
	}
	for _, x := range []struct {
		what   string
		anchor int
	}{{"path", meshCAs - 1}, {"no path", meshCAs}} {
		var took []time.Duration
		for range 50 {
			before := processor()
			r := validation.Verify(ctx,
				validation.Query{Target: target, Chain: mesh, Anchors: anchors[x.anchor : x.anchor+1], At: now,
					Purpose: validation.AnyPurpose, Revocation: validation.NoRevocation})
			took = append(took, processor()-before)
			if r.Valid != (x.what == "path") {
				return fmt.Errorf("%s: the verdict is %v", x.what, r.Valid)
			}
		}
		slices.Sort(took)
		longest := took[len(took)-1]
		f := figure{Name: fmt.Sprintf("%s found among %d cross-certificates, longest of %d", x.what, len(mesh), len(took)),
			Value: ms(longest), Unit: "ms",
			Load: fmt.Sprintf("%d CAs that certified each other, P-384, one trusted; time of a processor", meshCAs)}
		if x.what == "path" {
			f.Goal, f.Holds = "< 100 ms", yes(longest < 100*time.Millisecond)
		}
		b.add(f)
	}
	return nil
}

// processor is the time that this process has had of a processor. What waits for nothing takes as long on a quiet
// machine, and other programs do not disturb this figure.
func processor() time.Duration {
	var u syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u) // fails for a bad address alone
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// inWorld runs something in a world of package resttest, which wants a test; a benchmark that runs once is one.
func inWorld(do func(*resttest.World) error) (err error) {
	testing.Init()
	done := false
	testing.Benchmark(func(t *testing.B) {
		if done {
			return
		}
		done = true
		w := resttest.New(t, func(d *rest.Deps, _ *server.Services) { d.Limits.Timeout = 5 * time.Minute })
		err = do(w)
	})
	return err
}
