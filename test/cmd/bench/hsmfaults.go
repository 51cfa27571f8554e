//go:build linux

package main

import (
	"context"
	"crypto"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/test/harness/rudehsm"
)

// hsmTimeout is the `timeout` of both tokens: what a hanging token costs a request, and how long it stays in the rotation.
const hsmTimeout = 500 * time.Millisecond

// hsmDeaths are ways in which a token dies, as rules of test/harness/rudehsm.
var hsmDeaths = []struct{ name, rule string }{
	{"each call fails", "* return DEVICE_REMOVED"},
	{"its library crashes", "* crash"},
	{"it hangs", "* hang"},
}

// hsmSchedule is how a token misbehaves, one entry after the other. Logins are lost rarely: SoftHSM writes its token at
// each login, and the token is lost when the process is killed meanwhile.
var hsmSchedule = [][]string{
	{"C_Sign return DEVICE_ERROR every=5"}, {"C_Sign garble every=7"}, {"C_SignInit logout every=100"},
	{"C_Sign return SESSION_HANDLE_INVALID every=3"}, {"C_SignInit return KEY_HANDLE_INVALID every=3"},
	{"C_Sign delay 50"}, {"C_Sign crash every=50"}, {"C_SignInit return USER_NOT_LOGGED_IN every=50"}, {"idle 1"},
	{"sessions 2"}, {"C_Sign hang every=100"}, {"* return GENERAL_ERROR every=20"}, {"* return TOKEN_NOT_PRESENT"},
}

// hsmFaults measures what requests notice while one of two tokens with the same key dies, and while it misbehaves.
func (b *bench) hsmFaults(ctx context.Context) error {
	rude, first, err := b.softToken("rude")
	if err != nil {
		return err
	}
	if first.Module, err = rudehsm.Module(); err != nil {
		return err
	}
	first.Timeout = hsmTimeout
	second := first
	second.Name, second.Module = "calm", rudehsm.SoftHSM
	s, stop, err := openTokens(ctx, first)
	if err != nil {
		return err
	}
	public, _, err := s.Generate(ctx, "", algorithm.P384, hsmKey, "bench")
	stop()
	if err != nil {
		return err
	}
	if second.Environment, err = copyToken(rude, filepath.Join(b.work, "calm")); err != nil {
		return err
	}
	if s, stop, err = openTokens(ctx, first, second); err != nil {
		return err
	}
	defer stop()
	load := &hsmLoad{}
	defer load.start(ctx, func() error {
		_, err := s.SignNow(ctx, public, hsmKey, hsmDigest[:], crypto.SHA384)
		return err
	})()
	for _, d := range hsmDeaths {
		if err := b.hsmDeath(ctx, s, rude, load, d.name, d.rule); err != nil {
			return fmt.Errorf("%s: %w", d.name, err)
		}
	}
	load.take()
	opened := s.Status()[0].Opened
	for _, rules := range hsmSchedule {
		if err := rude.Rules.Write(rules...); err != nil {
			return err
		}
		if err := pause(ctx, b.phase()/3); err != nil {
			return err
		}
		if err := rude.Rules.Write(); err != nil {
			return err
		}
		if _, err := untilReady(s, true); err != nil { // a token that is out of the rotation cannot misbehave
			return err
		}
	}
	n, failed, slowest := load.take()
	served := 100 * float64(n-failed) / float64(n)
	b.add(figure{Name: "HSM: signatures served while one of two tokens misbehaves", Value: served, Unit: "%",
		Goal: ">= 99.99 %", Holds: yes(served >= 99.99),
		Load: fmt.Sprintf("%d signatures by 8 workers, %d failed, the slowest took %.0f ms; %d kinds of faults, %s each, the token was opened again %d times; both have timeout %s",
			n, failed, ms(slowest), len(hsmSchedule), b.phase()/3, s.Status()[0].Opened-opened, hsmTimeout)})
	return nil
}

// untilReady waits until the first token enters or leaves the rotation, and gives the time that it took.
func untilReady(s *hsm.Tokens, ready bool) (time.Duration, error) {
	began := time.Now()
	for ; time.Since(began) < 30*time.Second; time.Sleep(time.Millisecond) {
		if (s.Status()[0].State == hsm.Ready) == ready {
			return time.Since(began), nil
		}
	}
	t := s.Status()[0]
	return 0, fmt.Errorf("token %s is still %s: %s", t.Name, t.State, t.Problem)
}

// hsmDeath has a token die under load and come back.
func (b *bench) hsmDeath(ctx context.Context, s *hsm.Tokens, token *rudehsm.Token, load *hsmLoad, name, rule string) error {
	load.take()
	if err := token.Rules.Write(rule); err != nil {
		return err
	}
	left, err := untilReady(s, false)
	if err != nil {
		return err
	}
	if err := pause(ctx, b.phase()/2); err != nil {
		return err
	}
	if err := token.Rules.Write(); err != nil {
		return err
	}
	back, err := untilReady(s, true)
	if err != nil {
		return err
	}
	n, failed, slowest := load.take()
	how := fmt.Sprintf("8 workers, two tokens with the same key, timeout %s; %d signatures, the slowest took %.0f ms",
		hsmTimeout, n, ms(slowest))
	b.add(figure{Name: "HSM dies, " + name + ": out of the rotation after", Value: left.Seconds(), Unit: "s", Goal: "< 1 s",
		Holds: yes(left < time.Second), Load: how})
	b.add(figure{Name: "HSM dies, " + name + ": failed requests", Value: float64(failed), Unit: "requests", Goal: "0",
		Holds: yes(failed == 0), Load: how})
	b.add(figure{Name: "HSM dies, " + name + ": back by itself after the fault ended", Value: back.Seconds(), Unit: "s", Load: how})
	return nil
}

// copyToken copies a token with its keys, as a restored backup of an HSM does, and gives the environment that finds the copy.
func copyToken(t *rudehsm.Token, to string) ([]string, error) {
	if err := os.CopyFS(to, os.DirFS(t.Dir)); err != nil {
		return nil, err
	}
	file := filepath.Join(to, "softhsm2.conf")
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	return []string{"SOFTHSM2_CONF=" + file}, os.WriteFile(file, []byte(strings.ReplaceAll(string(text), t.Dir, to)), 0o600)
}

// hsmLoad is what 8 workers did since the last look.
type hsmLoad struct {
	mu        sync.Mutex
	n, failed int
	slowest   time.Duration
}

// start has the workers call until stop is called.
func (l *hsmLoad) start(ctx context.Context, call func() error) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var workers sync.WaitGroup
	for range 8 {
		workers.Go(func() {
			for ctx.Err() == nil {
				began := time.Now()
				err := call()
				l.mu.Lock()
				l.n++
				l.slowest = max(l.slowest, time.Since(began))
				if err != nil {
					l.failed++
					fmt.Fprintln(os.Stderr, "  failed:", err)
				}
				l.mu.Unlock()
			}
		})
	}
	return func() { cancel(); workers.Wait() }
}

func (l *hsmLoad) take() (n, failed int, slowest time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	n, failed, slowest = l.n, l.failed, l.slowest
	l.n, l.failed, l.slowest = 0, 0, 0
	return n, failed, slowest
}
