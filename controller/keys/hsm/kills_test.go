//go:build linux && components

package hsm_test

import (
	"bytes"
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/sha512"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/test/harness/rudehsm"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// TestKilledHelpersLoseNoSignature kills csm-pkcs11 at random moments, also while it opens its token, but always one
// token lives; now and then both are killed at once, and then nothing until one is back. Each signature that is asked
// for meanwhile is made, and is right. The tokens stand behind servers, which own their files and live on.
func TestKilledHelpersLoseNoSignature(t *testing.T) {
	kills := 30
	if tier.IsFull() {
		kills = 1000
	}
	a, b := &victim{name: "a", Network: network(t)}, &victim{name: "b", Network: network(t)}
	s := open(t, reach(t, "a", a.Network), reach(t, "b", b.Network))
	await(t, s, "a", hsm.Ready)
	pub, _, err := s.Generate(t.Context(), "", algorithm.P384, []byte("1"), "ca")
	if err != nil {
		t.Fatal(err)
	}
	restore(t, a.Network, b.Network)
	if err := s.Activate("b"); err != nil {
		t.Fatal(err)
	}

	l := load{s: s, public: pub.(*ecdsa.PublicKey)}
	l.start(t, 4)
	both := 0
	for a.killed+b.killed < kills {
		time.Sleep(rand.N(200 * time.Millisecond))
		if rand.N(2) == 0 {
			a, b = b, a
		}
		if !b.lives(s) {
			continue
		}
		a.kill(t, s)
		if rand.N(12) == 0 {
			b.kill(t, s)
			both++
		}
	}
	l.stop()
	slices.Sort(l.took)
	n := len(l.took)
	t.Logf("%d helpers killed, %d times those of both tokens; %d signatures, %d failed, %d wrong, half of them took %s, 99 %% %s, the slowest %s",
		a.killed+b.killed, both, n, l.failed, l.wrong, l.took[n/2], l.took[n*99/100], l.took[n-1])
	if l.failed > 0 || l.wrong > 0 || n < kills {
		t.Errorf("the last error: %v", l.last)
	}
}

// victim is a token whose helper is killed.
type victim struct {
	name string
	*rudehsm.Network
	killed int
	// opened is how often the token had been opened when its helper was killed last.
	opened uint64
}

func (v *victim) status(s *hsm.Tokens) hsm.Status {
	all := s.Status()
	return all[slices.IndexFunc(all, func(t hsm.Status) bool { return t.Name == v.name })]
}

// lives reports whether the token is ready since its helper was killed last.
func (v *victim) lives(s *hsm.Tokens) bool {
	now := v.status(s)
	return now.State == hsm.Ready && now.Opened > v.opened
}

// kill ends the helper, if there is one at this moment.
func (v *victim) kill(t *testing.T, s *hsm.Tokens) {
	t.Helper()
	now := v.status(s)
	for _, pid := range helpers(t, v.ClientEnv()[0]) {
		if syscall.Kill(pid, syscall.SIGKILL) == nil {
			v.killed, v.opened = v.killed+1, now.Opened
		}
	}
}

func network(t *testing.T) *rudehsm.Network {
	t.Helper()
	n, err := rudehsm.CreateNetwork(t.TempDir(), "ca", "1234")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(n.Kill)
	return n
}

// reach is the configuration of a token behind its server.
func reach(t *testing.T, name string, n *rudehsm.Network) hsm.TokenConfig {
	cfg := configOf(t, name, n.Token)
	cfg.Module, cfg.Environment = rudehsm.Client, n.ClientEnv()
	return cfg
}

// restore returns a token the keys of another one, as from its backup.
func restore(t *testing.T, from, to *rudehsm.Network) {
	t.Helper()
	to.Kill()
	objects := filepath.Join(to.Dir, "tokens")
	if err := os.RemoveAll(objects); err != nil {
		t.Fatal(err)
	}
	if err := os.CopyFS(objects, os.DirFS(filepath.Join(from.Dir, "tokens"))); err != nil {
		t.Fatal(err)
	}
	if err := to.Start(); err != nil {
		t.Fatal(err)
	}
}

// helpers are the ids of the csm-pkcs11 that this test runs with a variable in their environment.
func helpers(t *testing.T, variable string) (pids []int) {
	t.Helper()
	all, err := filepath.Glob("/proc/[0-9]*/stat")
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range all {
		stat, err := os.ReadFile(file)
		if err != nil {
			continue // it has ended
		}
		// The name in parentheses, the state, and the parent (proc(5)).
		name, rest, _ := bytes.Cut(stat, []byte(") "))
		if f := strings.Fields(string(rest)); !bytes.HasSuffix(name, []byte("(csm-pkcs11")) || len(f) < 2 ||
			f[1] != strconv.Itoa(os.Getpid()) {
			continue
		}
		env, err := os.ReadFile(filepath.Join(filepath.Dir(file), "environ"))
		if err == nil && slices.Contains(strings.Split(string(env), "\x00"), variable) {
			pid, _ := strconv.Atoi(filepath.Base(filepath.Dir(file)))
			pids = append(pids, pid)
		}
	}
	return pids
}

// load asks for signatures, each once.
type load struct {
	s      *hsm.Tokens
	public *ecdsa.PublicKey
	cancel context.CancelFunc
	done   sync.WaitGroup

	mu            sync.Mutex
	took          []time.Duration
	failed, wrong int
	last          error
}

func (l *load) start(t *testing.T, workers int) {
	ctx, cancel := context.WithCancel(t.Context())
	l.cancel = cancel
	for w := range workers {
		l.done.Go(func() {
			for i := 0; ctx.Err() == nil; i++ {
				l.sign(sha512.Sum384(fmt.Appendf(nil, "%d of worker %d", i, w)))
				time.Sleep(time.Millisecond)
			}
		})
	}
}

func (l *load) sign(digest [sha512.Size384]byte) {
	began := time.Now()
	sig, err := l.s.Sign(context.Background(), l.public, []byte("1"), digest[:], crypto.SHA384)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.took = append(l.took, time.Since(began).Round(time.Millisecond/10))
	if err != nil {
		l.failed, l.last = l.failed+1, err
	} else if !ecdsa.VerifyASN1(l.public, digest[:], sig) {
		l.wrong++
	}
}

func (l *load) stop() {
	l.cancel()
	l.done.Wait()
}
