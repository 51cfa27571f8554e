//go:build linux

package main

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/process"
)

// issuing measures certificates issued and durably stored per second over REST, beside step-ca on the same requests.
func (b *bench) issuing(ctx context.Context) error {
	three, release, err := b.plane(ctx, "three", 3)
	if err != nil {
		return err
	}
	defer release()
	one, free, err := b.plane(ctx, "one", 1)
	if err != nil {
		return err
	}
	defer free()
	peer, err := startStepCA(ctx, b.work)
	if err != nil {
		return err
	}
	defer peer.stop()
	csrs, err := requests()
	if err := errors.Join(err, b.authority(ctx, three), b.authority(ctx, one)); err != nil {
		return err
	}
	for _, clients := range []int{1, 16} {
		var ours, theirs result
		if err := b.takeTurns(ctx, 2, clients, turn{"three voters", &ours, issue(three, csrs), spent(three)},
			turn{"step-ca", &theirs, peer.sign(csrs), peer.process.Usage}); err != nil {
			return err
		}
		b.besideStepCA(clients, ours, theirs)
	}
	return b.compareAtFullLoad(ctx, three, one, peer, csrs)
}

func (b *bench) phase() time.Duration {
	if b.short {
		return time.Second
	}
	return 6 * time.Second
}

// most is how many clients the goals are about.
const most = 64

// takeTurns alternates between the servers, because a machine is not equally quiet at all times.
func (b *bench) takeTurns(ctx context.Context, rounds, clients int, turns ...turn) error {
	for range rounds {
		for _, t := range turns {
			r, err := t.drive(ctx, clients, b.phase()/2)
			if err != nil {
				return fmt.Errorf("%s: %w", t.who, err)
			}
			t.sum.add(r)
		}
	}
	return nil
}

func (b *bench) compareAtFullLoad(ctx context.Context, three, one *controllers.Plane, peer *stepCA, csrs [][]byte) error {
	if err := three.API.Do(ctx, http.MethodPost, "/v1/tenants/default/authorities",
		map[string]any{"id": "hybrid", "signatures": "hybrid", "regions": three.Regions}, nil); err != nil {
		return err
	}
	cryptography, err := onlyCryptography(csrs[0])
	if err != nil {
		return err
	}
	noServer := func() (process.Usage, error) { return process.Usage{}, nil }

	var ours, alone, theirs, hybrid, batched, limit result
	for range 6 {
		if err := b.takeTurns(ctx, 1, most,
			turn{"three voters", &ours, issue(three, csrs), spent(three)},
			turn{"step-ca", &theirs, peer.sign(csrs), peer.process.Usage},
			turn{"hybrid", &hybrid, issueBy(three, "hybrid", csrs), spent(three)},
			turn{"the limit", &limit, cryptography, noServer},
			turn{"one voter", &alone, issue(one, csrs), spent(one)}); err != nil {
			return err
		}
		if err := b.takeTurns(ctx, 1, batchClients, turn{"batches", &batched, issueBatches(three, csrs), spent(three)}); err != nil {
			return err
		}
	}
	b.besideStepCA(most, ours, theirs)
	b.add(figure{Name: "limit of issuing", Value: limit.rate, Unit: "1/s", Peer: "three voters", PeerValue: num(ours.rate),
		Load: "one P-384 verification and one signature, on all cores"})
	b.batches(batched, theirs)
	b.add(figure{Name: fmt.Sprintf("hybrid certificates/s, %d clients", most), Value: hybrid.rate, Unit: "1/s",
		Load: issuingLoad(most, "three fsynced voters"), Peer: "classical certificates, P-384", PeerValue: num(ours.rate),
		Goal: ">= 75% of peer", Holds: yes(hybrid.rate >= 0.75*ours.rate)})
	b.add(figure{Name: fmt.Sprintf("certificates/s, P-384, %d clients, one voter", most), Value: alone.rate, Unit: "1/s",
		Load: issuingLoad(most, "one fsynced voter"), Peer: stepCAName, PeerValue: num(theirs.rate),
		Goal: ">= 1.8 of peer", Holds: yes(alone.rate >= 1.8*theirs.rate)})
	return nil
}

func issuingLoad(clients int, voters string) string {
	return fmt.Sprintf("%d clients over REST, %s and all clients on this machine, P-384", clients, voters)
}

func (b *bench) besideStepCA(clients int, ours, theirs result) {
	beside := func(name, unit string, value, peer float64) figure {
		return figure{Name: fmt.Sprintf("%s, P-384, %d clients", name, clients), Value: value, Unit: unit,
			Load: issuingLoad(clients, "three fsynced voters"), Peer: stepCAName, PeerValue: num(peer)}
	}
	rate := beside("certificates/s", "1/s", ours.rate, theirs.rate)
	if clients == most {
		rate.Goal, rate.Holds = ">= 2 of peer", yes(ours.rate >= 2*theirs.rate)
	}
	b.add(rate)
	b.add(beside("p50", "ms", ms(ours.p50), ms(theirs.p50)))
	b.add(beside("p99", "ms", ms(ours.p99), ms(theirs.p99)))
	b.add(beside("CPU for a certificate", "ms", ms(ours.cpu), ms(theirs.cpu)))
}

type turn struct {
	who  string
	sum  *result
	call func(context.Context, int, int) error
	// usage is that of the servers; only its CPU counts.
	usage func() (process.Usage, error)
}

func spent(p *controllers.Plane) func() (process.Usage, error) {
	return func() (all process.Usage, err error) {
		for _, c := range p.Controllers {
			u, err := c.Usage()
			if err != nil {
				return all, err
			}
			all.CPU += u.CPU
		}
		return all, nil
	}
}

// drive also measures the processor time of servers and clients: unlike the rate it hardly depends on what else the machine does.
func (t turn) drive(ctx context.Context, clients int, d time.Duration) (result, error) {
	before, err := t.usage()
	if err != nil {
		return result{}, err
	}
	own, err := process.UsageOf(os.Getpid())
	if err != nil {
		return result{}, err
	}
	r, err := drive(ctx, clients, d, t.call)
	if err != nil {
		return r, err
	}
	after, err := t.usage()
	if err != nil {
		return r, err
	}
	ownAfter, err := process.UsageOf(os.Getpid())
	r.cpu = (after.CPU - before.CPU + ownAfter.CPU - own.CPU) / time.Duration(r.done)
	return r, err
}

func ms(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }

// plane starts n controllers whose rate limits are as high as they go. more changes their options.
func (b *bench) plane(ctx context.Context, name string, n int, more ...func(*controllers.Options)) (*controllers.Plane, func(), error) {
	r, err := process.Claim(140, n, 9640, 9641, 9642, 9643, 9644)
	if err != nil {
		return nil, nil, err
	}
	dir := filepath.Join(b.work, name)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, nil, err
	}
	o := controllers.Options{Dir: dir, Bin: b.bin, Host: r.Host,
		Regions: []string{"eu-west", "us-east", "ap-south"}[:n], Root: "none",
		Extra: "backup: {to: \"file://" + dir + "\", keep: 3}\n" +
			"limits: {requests_per_second: 1000000, certificates_per_hour: 1000000}\n"}
	for _, change := range more {
		change(&o)
	}
	p, err := controllers.Start(ctx, o)
	stop := func() {
		if p != nil {
			p.Stop()
		}
		r.Release()
	}
	if err != nil {
		stop()
		return nil, nil, err
	}
	return p, stop, nil
}

// authority makes a root and an issuer per region with P-384 keys.
func (b *bench) authority(ctx context.Context, p *controllers.Plane) error {
	base := "/v1/tenants/default/authorities"
	if err := p.API.Do(ctx, http.MethodPost, base, object{"id": authorityID, "signatures": "classical"}, nil); err != nil {
		return err
	}
	for _, c := range p.Controllers {
		if err := p.API.Do(ctx, http.MethodPost, base+"/"+authorityID+"/issuers", map[string]string{"region": c.Region},
			nil); err != nil {
			return err
		}
	}
	return nil
}

const authorityID = "p384"

// requests are made before the clock starts; a client takes them in turn.
func requests() ([][]byte, error) {
	key, err := ecdsa.GenerateKey(elliptic.P384(), rand.Reader)
	if err != nil {
		return nil, err
	}
	out := make([][]byte, 512)
	for i := range out {
		if out[i], err = request(key, fmt.Sprintf("app%d.bench.example", i)); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// issue asks each client's controller: clients are spread over all of them.
func issue(p *controllers.Plane, csrs [][]byte) func(context.Context, int, int) error {
	return issueBy(p, authorityID, csrs)
}

func issueBy(p *controllers.Plane, authority string, csrs [][]byte) func(context.Context, int, int) error {
	return issueThrough(p, p.API, authority, csrs)
}

func issueThrough(p *controllers.Plane, api *controllers.API, authority string, csrs [][]byte) func(context.Context, int, int) error {
	bodies := make([][]byte, len(csrs))
	for i, csr := range csrs {
		bodies[i], _ = json.Marshal(bodyFor(authority, csr))
	}
	return func(ctx context.Context, client, i int) error {
		host := p.Controllers[client%len(p.Controllers)].Address(9640)
		return api.On(ctx, host, http.MethodPost, "/v1/tenants/default/certificates:issue", bodies[(client*37+i)%len(bodies)], nil)
	}
}
