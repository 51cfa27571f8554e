//go:build linux

package main

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/json"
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
	for _, alg := range []struct {
		name  string
		curve elliptic.Curve
	}{{"P-256", elliptic.P256()}, {"P-384", elliptic.P384()}} {
		csrs, err := requests(alg.curve)
		if err != nil {
			return err
		}
		for _, p := range []*controllers.Plane{three, one} {
			if err := b.authority(ctx, p, alg.name); err != nil {
				return err
			}
		}
		if err := b.compare(ctx, alg.name, alg.curve, three, one, peer, csrs); err != nil {
			return err
		}
	}
	return nil
}

func (b *bench) phase() time.Duration {
	if b.short {
		return time.Second
	}
	return 6 * time.Second
}

// most is how many clients the goals are about.
const most = 64

// compare takes turns: three voters, one voter, the peer, and again.
func (b *bench) compare(ctx context.Context, alg string, curve elliptic.Curve, three, one *controllers.Plane, peer *stepCA,
	csrs [][]byte) error {
	for _, clients := range []int{1, 16, most} {
		var ours, alone, theirs, twice, batched result
		turns := []turn{{"three voters", &ours, issue(three, alg, csrs), spent(three)}}
		if clients == most && alg == "P-384" {
			if err := three.API.Do(ctx, http.MethodPost, "/v1/tenants/default/authorities",
				map[string]any{"id": "hybrid", "signatures": "hybrid", "regions": three.Regions}, nil); err != nil {
				return err
			}
			turns = append(turns, turn{"three voters, hybrid", &twice, issueBy(three, "hybrid", csrs), spent(three)})
		}
		if clients == most {
			turns = append(turns, turn{"one voter", &alone, issue(one, alg, csrs), spent(one)})
		}
		if alg == "P-256" {
			turns = append(turns, turn{"step-ca", &theirs, peer.sign(csrs), peer.process.Usage})
		}
		limit, rounds := 0.0, 2
		if clients == most || clients > 1 && alg == "P-256" { // what the goals are about is measured in more turns: a machine is not equally quiet in each
			rounds = 8
		}
		for range rounds {
			for _, t := range turns {
				r, err := t.drive(ctx, clients, b.phase()/2)
				if err != nil {
					return fmt.Errorf("%s: %w", t.who, err)
				}
				t.sum.add(r)
			}
			if alg == "P-256" && clients == most {
				r, err := turn{call: issueBatches(three, alg, csrs), usage: spent(three)}.drive(ctx, batchClients, b.phase()/2)
				if err != nil {
					return fmt.Errorf("batches: %w", err)
				}
				batched.add(r)
			}
			if alg != "P-256" && clients == most {
				r, err := ceiling(ctx, curve, b.phase()/2)
				if err != nil {
					return err
				}
				limit += r / float64(rounds)
			}
		}
		load := fmt.Sprintf("%d clients over REST, three fsynced voters and all clients on this machine, %s", clients, alg)
		f := figure{Name: fmt.Sprintf("certificates/s, %s, %d clients", alg, clients), Value: ours.rate, Unit: "1/s", Load: load}
		switch {
		case alg == "P-256":
			f.Peer, f.PeerValue = "step-ca, one instance, badger", num(theirs.rate)
			switch clients {
			case 16:
				f.Goal, f.Holds = ">= 1.1 of peer, p99 not above its", yes(ours.rate >= 1.1*theirs.rate && ours.p99 <= theirs.p99)
			case most:
				f.Goal, f.Holds = ">= 1.3 of peer", yes(ours.rate >= 1.3*theirs.rate)
			}
		case clients == most:
			f.Peer, f.PeerValue = "CSR check, signature, one verification alone", num(limit)
			f.Goal, f.Holds = ">= 70% of peer", yes(ours.rate >= 0.7*limit)
		}
		b.add(f)
		b.latency(alg, clients, "", ours, load)
		cost := figure{Name: fmt.Sprintf("CPU for a certificate, %s, %d clients", alg, clients), Value: ms(ours.cpu),
			Unit: "ms", Load: load}
		if alg == "P-256" {
			b.latency(alg, clients, ", step-ca", theirs, load)
			cost.Peer, cost.PeerValue = "step-ca", num(ms(theirs.cpu))
		}
		b.add(cost)
		if batched.rate > 0 {
			b.batches(alg, batched, theirs)
		}
		if twice.rate > 0 {
			b.add(figure{Name: fmt.Sprintf("hybrid certificates/s, %d clients", clients), Value: twice.rate, Unit: "1/s",
				Load: load, Peer: "classical certificates, P-384", PeerValue: num(ours.rate),
				Goal: ">= 75% of peer", Holds: yes(twice.rate >= 0.75*ours.rate)})
		}
		if clients == most {
			f := figure{Name: fmt.Sprintf("certificates/s, %s, %d clients, one voter", alg, clients), Value: alone.rate, Unit: "1/s",
				Load: fmt.Sprintf("%d clients over REST, one fsynced voter and all clients on this machine, %s", clients, alg)}
			if alg == "P-256" {
				f.Peer, f.PeerValue, f.Goal, f.Holds = "step-ca, one instance, badger", num(theirs.rate), ">= 1.8 of peer", yes(alone.rate >= 1.8*theirs.rate)
			}
			b.add(f)
		}
	}
	return nil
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

func (b *bench) latency(alg string, clients int, whose string, r result, load string) {
	b.add(figure{Name: fmt.Sprintf("p50, %s, %d clients%s", alg, clients, whose), Value: ms(r.p50), Unit: "ms", Load: load})
	b.add(figure{Name: fmt.Sprintf("p99, %s, %d clients%s", alg, clients, whose), Value: ms(r.p99), Unit: "ms", Load: load})
}

func ms(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }

// plane starts n controllers built for benchmarks. more changes their options.
func (b *bench) plane(ctx context.Context, name string, n int, more ...func(*controllers.Options)) (*controllers.Plane, func(), error) {
	r, err := process.Claim(140, n, 9640, 9641, 9642, 9643, 9644)
	if err != nil {
		return nil, nil, err
	}
	dir := filepath.Join(b.work, name)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, nil, err
	}
	o := controllers.Options{Dir: dir, Bin: filepath.Join(b.bin, "benchmark"), Host: r.Host,
		Regions: []string{"eu-west", "us-east", "ap-south"}[:n], Root: "none",
		Extra: "backup: {to: \"file://" + dir + "\", keep: 3}\n"}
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

// authority makes a root and an issuer per region with one kind of key.
func (b *bench) authority(ctx context.Context, p *controllers.Plane, alg string) error {
	base := "/v1/tenants/default/authorities"
	if err := p.API.Do(ctx, http.MethodPost, base,
		map[string]string{"id": authorityID(alg), "algorithm": alg, "signatures": "classical"}, nil); err != nil {
		return err
	}
	for _, c := range p.Controllers {
		if err := p.API.Do(ctx, http.MethodPost, base+"/"+authorityID(alg)+"/issuers", map[string]string{"region": c.Region},
			nil); err != nil {
			return err
		}
	}
	return nil
}

func authorityID(alg string) string { return map[string]string{"P-256": "p256", "P-384": "p384"}[alg] }

// requests are made before the clock starts; a client takes them in turn.
func requests(curve elliptic.Curve) ([][]byte, error) {
	key, err := ecdsa.GenerateKey(curve, rand.Reader)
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
func issue(p *controllers.Plane, alg string, csrs [][]byte) func(context.Context, int, int) error {
	return issueBy(p, authorityID(alg), csrs)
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
