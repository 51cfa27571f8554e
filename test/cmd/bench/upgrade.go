//go:build linux

package main

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"sort"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/test/e2e/released"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/process"
)

// upgrade replaces the controllers of the latest release one at a time, with a large ledger and under load. Then it
// finalizes the upgrade.
func (b *bench) upgrade(ctx context.Context) error {
	rows := 250_000
	if b.short {
		rows = 20_000
	}
	old, err := released.Latest.Programs(ctx, ".")
	if err != nil {
		return err
	}
	r, err := process.Claim(140, 3, 9640, 9641, 9642, 9643, 9644)
	if err != nil {
		return err
	}
	defer r.Release()
	p, err := controllers.Start(ctx,
		controllers.Options{Dir: b.work, Bin: old, Host: r.Host, Regions: []string{"eu-west", "us-east", "ap-south"}, Root: "none"})
	if p != nil {
		defer p.Stop()
	}
	if err != nil {
		return err
	}
	if err := b.authority(ctx, p); err != nil {
		return err
	}
	if err := plant(ctx, p, rows); err != nil {
		return err
	}
	key, err := ecdsa.GenerateKey(elliptic.P384(), rand.Reader)
	if err != nil {
		return err
	}
	l := startCalls(ctx, 4, 50*time.Millisecond, func(ctx context.Context, i int) error {
		csr, err := request(key, fmt.Sprintf("app%d.bench.example", i)) // a name of its own: the programs have an hourly limit for each
		if err != nil {
			return err
		}
		return p.API.Do(ctx, http.MethodPost, "/v1/tenants/default/certificates:issue", issueBody("P-384", csr), nil)
	})
	defer l.stop()
	load := fmt.Sprintf("%d certificates recorded, three controllers, 4 clients that wait 50 ms between certificates", rows)
	for _, c := range p.Controllers {
		if err := c.Stop(ctx); err != nil {
			return err
		}
		c.Use(b.bin)
		if err := errors.Join(c.Start(), p.Ready(ctx)); err != nil {
			return fmt.Errorf("upgrade %s: %w\n%s", c.Name, err, p.Tails(5))
		}
	}
	b.addCalls("while controllers are replaced", l, load)
	if err := finalizeUpgrade(ctx, p); err != nil {
		return fmt.Errorf("finalize the upgrade: %w\n%s", err, p.Tails(5))
	}
	select {
	case <-time.After(2 * b.phase()):
	case <-ctx.Done():
		return ctx.Err()
	}
	b.addCalls("during and after finalizing", l, load)
	var v struct{ Consistent bool }
	if err := p.API.Do(ctx, http.MethodPost, "/v1/system:verify", nil, &v); err != nil {
		return err
	}
	b.add(figure{Name: "controllers with another state after finalizing", Value: map[bool]float64{false: 1}[v.Consistent],
		Goal: "0", Holds: yes(v.Consistent), Load: load})
	return nil
}

// finalizeUpgrade returns when no change of the schema waits.
func finalizeUpgrade(ctx context.Context, p *controllers.Plane) error {
	if err := p.API.Do(ctx, http.MethodPost, "/v1/system:finalizeUpgrade", map[string]string{"reason": "benchmark"}, nil); err != nil {
		return err
	}

	return controllers.Eventually(ctx, 30*time.Minute, func() error {
		var upgrade struct{ Opens []string }
		err := p.API.Do(ctx, http.MethodGet, "/v1/system/upgrade", nil, &upgrade)
		if err == nil && len(upgrade.Opens) > 0 {
			return fmt.Errorf("not in force: %q", upgrade.Opens)
		}
		return err
	})
}

func stateFile(c *controllers.Controller) (string, error) {
	dir := filepath.Join(c.Data(), "state")
	current, err := os.ReadFile(filepath.Join(dir, "CURRENT"))
	return filepath.Join(dir, string(regexp.MustCompile(`\d+`).Find(current)), "state.db"), err
}

// plant stops the controllers, fills the ledger of the first and gives the others the same.
func plant(ctx context.Context, p *controllers.Plane, rows int) error {
	for _, c := range p.Controllers {
		if err := c.Stop(ctx); err != nil {
			return err
		}
	}
	if _, err := fill(ctx, filepath.Join(p.Controllers[0].Data(), "state"), 0, rows); err != nil {
		return err
	}
	from, err := stateFile(p.Controllers[0])
	if err != nil {
		return err
	}
	for _, c := range p.Controllers[1:] {
		if err := copyOf(ctx, c, from); err != nil {
			return err
		}
	}
	for _, c := range p.Controllers {
		if err := c.Start(); err != nil {
			return err
		}
	}
	return p.Ready(ctx)
}

// copyOf returns a stopped controller the state of another one, under its own node id.
func copyOf(ctx context.Context, c *controllers.Controller, from string) error {
	to, err := stateFile(c)
	if err != nil {
		return err
	}
	id, err := nodeID(ctx, to, "")
	if err != nil {
		return err
	}
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := os.Create(to)
	if err != nil {
		return err
	}
	if _, err := io.Copy(out, in); err != nil {
		return errors.Join(err, out.Close())
	}
	if err := out.Close(); err != nil {
		return err
	}
	_, err = nodeID(ctx, to, id)
	return err
}

// nodeID reads whose state a file is, and sets it when there is a new one.
func nodeID(ctx context.Context, path, set string) (id string, err error) {
	db, err := sql.Open("sqlite", "file:"+path)
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	if set != "" {
		if _, err := db.ExecContext(ctx, "UPDATE local_meta SET node_id = ?", set); err != nil {
			return "", err
		}
	}
	err = db.QueryRowContext(ctx, "SELECT node_id FROM local_meta").Scan(&id)
	return id, err
}

// calls is a steady load in the background.
type calls struct {
	cancel context.CancelFunc
	wg     sync.WaitGroup

	mu     sync.Mutex
	took   []time.Duration
	failed int
}

func startCalls(ctx context.Context, clients int, pause time.Duration, call func(ctx context.Context, i int) error) *calls {
	ctx, cancel := context.WithCancel(ctx)
	l := &calls{cancel: cancel}
	for c := range clients {
		l.wg.Go(func() {
			for i := c; ctx.Err() == nil; i += clients {
				began := time.Now()
				err := call(ctx, i)
				if ctx.Err() != nil {
					return
				}
				l.mu.Lock()
				if err != nil {
					l.failed++
				} else {
					l.took = append(l.took, time.Since(began))
				}
				l.mu.Unlock()
				time.Sleep(pause)
			}
		})
	}
	return l
}

func (l *calls) stop() { l.cancel(); l.wg.Wait() }

// take returns what came since it was last called.
func (l *calls) take() (took []time.Duration, failed int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	took, failed = l.took, l.failed
	l.took, l.failed = nil, 0
	return took, failed
}

// addCalls adds what came of the load since the last call.
func (b *bench) addCalls(when string, l *calls, load string) {
	took, failed := l.take()
	sort.Slice(took, func(i, j int) bool { return took[i] < took[j] })
	b.add(figure{Name: "certificates failed " + when, Value: float64(failed), Unit: fmt.Sprintf("of %d", failed+len(took)),
		Goal: "0", Holds: yes(failed == 0), Load: load})
	if n := len(took); n > 0 {
		b.add(figure{Name: "certificate, p50 " + when, Value: took[n/2].Seconds() * 1000, Unit: "ms", Load: load})
		b.add(figure{Name: "certificate, p99 " + when, Value: took[n*99/100].Seconds() * 1000, Unit: "ms", Load: load})
		b.add(figure{Name: "certificate, longest " + when, Value: took[n-1].Seconds() * 1000, Unit: "ms", Load: load})
	}
}
