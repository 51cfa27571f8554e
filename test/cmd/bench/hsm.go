//go:build linux

package main

import (
	"context"
	"crypto"
	"crypto/sha512"
	"crypto/x509"
	"encoding/hex"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/rudehsm"
)

const (
	// hsmTurns are many and short: a machine is not equally quiet in each.
	hsmTurns = 12
	hsmLabel = "ca"
	hsmPIN   = "123456"
)

var (
	hsmKey    = []byte("key of the bench")
	hsmDigest = sha512.Sum384([]byte("bench"))
)

// hsm measures signatures by keys in SoftHSM: beside the bare PKCS#11 calls, in certificates, and while tokens fail.
func (b *bench) hsm(ctx context.Context) error {
	for _, part := range []func(context.Context) error{b.hsmSigning, b.hsmFaults, b.hsmIssuing} {
		if err := part(ctx); err != nil {
			return err
		}
	}
	return nil
}

// softToken creates a SoftHSM token and says how csm-controller would use it.
func (b *bench) softToken(name string) (*rudehsm.Token, hsm.TokenConfig, error) {
	dir := filepath.Join(b.work, name)
	if err := os.Mkdir(dir, 0o700); err != nil {
		return nil, hsm.TokenConfig{}, err
	}
	token, err := rudehsm.Create(dir, hsmLabel, hsmPIN)
	if err != nil {
		return nil, hsm.TokenConfig{}, err
	}
	pin := filepath.Join(dir, "pin")
	return token, hsm.TokenConfig{Name: name, Module: rudehsm.SoftHSM, Label: hsmLabel, PIN: config.Reference("file:" + pin),
		Environment: token.Env}, os.WriteFile(pin, []byte(hsmPIN), 0o600)
}

// openTokens runs package hsm as a controller does, until close is called, and waits until each token is ready.
func openTokens(ctx context.Context, tokens ...hsm.TokenConfig) (s *hsm.Tokens, close func(), err error) {
	if s, err = hsm.New(hsm.Config{Tokens: tokens}, slog.New(slog.DiscardHandler)); err != nil {
		return nil, nil, err
	}
	running, cancel := context.WithCancel(ctx)
	var run sync.WaitGroup
	run.Go(func() { _ = s.Run(running) }) // it ends with its context, without an error
	close = func() { cancel(); run.Wait() }
	if err = controllers.Eventually(ctx, 20*time.Second, func() error { return allReady(s) }); err != nil {
		close()
		return nil, nil, err
	}
	return s, close, nil
}

func allReady(s *hsm.Tokens) error {
	for _, t := range s.Status() {
		if t.State != hsm.Ready {
			return fmt.Errorf("token %s is %s: %s", t.Name, t.State, t.Problem)
		}
	}
	return nil
}

// hsmSigning compares signatures of package hsm, its helper process and its verification included, with the bare PKCS#11 calls.
func (b *bench) hsmSigning(ctx context.Context) error {
	raw, err := buildRaw(ctx)
	if err != nil {
		return err
	}
	token, cfg, err := b.softToken("alone")
	if err != nil {
		return err
	}
	s, close, err := openTokens(ctx, cfg)
	if err != nil {
		return err
	}
	defer close()
	public, _, err := s.Generate(ctx, "", algorithm.P384, hsmKey, "bench")
	if err != nil {
		return err
	}
	spki, err := x509.MarshalPKIXPublicKey(public)
	if err != nil {
		return err
	}
	for _, workers := range []int{1, 8, 32} {
		var ours, bare, verified result
		for range hsmTurns {
			for _, t := range []struct {
				sum *result
				run func() (result, error)
			}{
				{&bare, func() (result, error) { return b.raw(ctx, raw, token, workers) }},
				{&ours, func() (result, error) {
					return drive(ctx, workers, b.phase()/6, func(ctx context.Context, _, _ int) error {
						_, err := s.SignNow(ctx, public, hsmKey, hsmDigest[:], crypto.SHA384)
						return err
					})
				}},
				{&verified, func() (result, error) { return b.raw(ctx, raw, token, workers, "-verify", hex.EncodeToString(spki)) }},
			} {
				r, err := t.run()
				if err != nil {
					return err
				}
				t.sum.add(r)
			}
		}
		b.besideRaw(workers, ours, bare, verified)
	}
	return nil
}

// buildRaw builds rawsign, which needs cgo and so a C compiler.
func buildRaw(ctx context.Context) (string, error) {
	path, err := filepath.Abs("build/tools/rawsign")
	if err != nil {
		return "", err
	}
	c := exec.CommandContext(ctx, "go", "build", "-o", path, "./test/cmd/bench/rawsign")
	c.Env = append(os.Environ(), "CGO_ENABLED=1")
	if out, err := c.CombinedOutput(); err != nil {
		return "", fmt.Errorf("building rawsign (it needs gcc): %w: %s", err, out)
	}
	return path, nil
}

// raw has rawsign sign for a phase.
func (b *bench) raw(ctx context.Context, program string, token *rudehsm.Token, workers int, more ...string) (result, error) {
	c := exec.CommandContext(ctx, program,
		append([]string{"-module", rudehsm.SoftHSM, "-label", token.Label, "-id", hex.EncodeToString(hsmKey),
			"-workers", strconv.Itoa(workers), "-for", (b.phase() / 6).String()}, more...)...)
	c.Env = append(append(os.Environ(), token.Env...), "PIN="+token.PIN)
	c.Stderr = os.Stderr
	out, err := c.Output()
	if err != nil {
		return result{}, fmt.Errorf("rawsign: %w", err)
	}
	var all []time.Duration
	for line := range strings.Lines(string(out)) {
		n, err := strconv.ParseInt(strings.TrimSpace(line), 10, 64)
		if err != nil {
			return result{}, fmt.Errorf("rawsign: %w", err)
		}
		all = append(all, time.Duration(n))
	}
	return summary(all, b.phase()/6)
}

// besideRaw shows signatures beside two limits: the bare calls, and the same with the verification that package hsm adds.
func (b *bench) besideRaw(workers int, ours, bare, verified result) {
	const spare = 150 * time.Microsecond
	for _, peer := range []struct {
		name string
		result
	}{{"raw PKCS#11 calls", bare}, {"raw calls and verification", verified}} {
		add := func(what, unit string, value, other float64, goal string, holds bool) {
			f := figure{Name: fmt.Sprintf("HSM signature, %d workers, %s", workers, what), Value: value, Unit: unit,
				Peer: peer.name, PeerValue: num(other),
				Load: fmt.Sprintf("%d workers, SoftHSM, P-384 over SHA-384; the helper process and one verification included", workers)}
			if goal != "" {
				f.Goal, f.Holds = goal, yes(holds)
			}
			b.add(f)
		}
		add("p50", "ms", ms(ours.p50), ms(peer.p50), "<= peer + 0.15 ms", ours.p50 <= peer.p50+spare)
		if workers > 1 {
			add("p99", "ms", ms(ours.p99), ms(peer.p99), "<= peer", ours.p99 <= peer.p99)
		} else {
			add("p99", "ms", ms(ours.p99), ms(peer.p99), "", false)
		}
		add("signatures/s", "1/s", ours.rate, peer.rate, "", false)
	}
}
