//go:build linux

package main

import (
	"context"
	"crypto/tls"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/cassandra-security-manager/csm/test/harness/plainring"
)

type drill struct {
	*plainring.System
	began          time.Time
	checks, broken int

	load *load
	// forgotten is the client that stays in plaintext.
	forgotten *gocql.Session
	tls       *tls.Config
	original  string
}

func (d *drill) say(text string) { fmt.Printf("%4.0f s  %s\n", time.Since(d.began).Seconds(), text) }

func (d *drill) check(held bool, format string, args ...any) {
	verdict := "ok      "
	if d.checks++; !held {
		d.broken, verdict = d.broken+1, "FAILED  "
	}
	d.say(verdict + fmt.Sprintf(format, args...))
}

// show runs csm and prints what an operator would see.
func (d *drill) show(ctx context.Context, args ...string) error {
	out, err := d.CSM(ctx, args...)
	d.say("$ csm " + strings.Join(args, " "))
	for line := range strings.Lines(out) {
		fmt.Print("          ", line)
	}
	return err
}

func (d *drill) run(ctx context.Context) (err error) {
	if d.load, err = startLoad(ctx, d.Driver(nil)); err != nil {
		return err
	}
	defer d.load.stop()
	for _, step := range []func(context.Context) error{d.firstPass, d.secondPass, d.clearGate, d.lastPass} {
		if err := step(ctx); err != nil {
			return err
		}
	}
	restarts := d.Restarts()
	gaps := slices.Sorted(slices.Values(slices.Concat(plainring.Gaps(restarts[:3]), plainring.Gaps(restarts[len(restarts)-3:]))))
	d.say(fmt.Sprintf("between two restarts of the first and the last pass CSM took %.1f to %.1f s", gaps[0].Seconds(), gaps[len(gaps)-1].Seconds()))
	r := d.load.stop()
	d.check(r.sent > 0 && r.failed == 0, "%d queries sent at QUORUM, %d failed %v; the driver sent %d of them to a second node",
		r.sent, r.failed, r.errors, r.retried)
	return nil
}

func (d *drill) firstPass(ctx context.Context) error {
	yaml, err := os.ReadFile(d.Ring.Nodes[0].Config)
	if err != nil {
		return err
	}
	d.original = string(yaml)
	if err := d.show(ctx, "migration", "plan", "--quiet-period", "10s"); err != nil {
		return err
	}
	if err := d.Begin(ctx, "--quiet-period", "10s"); err != nil {
		return err
	}
	if _, err := d.Until(ctx, func(m plainring.Status) bool { return m.In(2, "running") }); err != nil {
		return err
	}
	d.check(len(d.Restarts()) == 3, "pass 1 restarted each node once, and each completed a mutual handshake with the others")
	return nil
}

func (d *drill) secondPass(ctx context.Context) (err error) {
	d.say("planted: a middlebox before n3 hangs up on TLS handshakes")
	d.Relay.CutTLS.Store(true)
	if _, err := d.Until(ctx, func(plainring.Status) bool { return len(d.Restarts()) >= 4 }); err != nil {
		return err
	}
	leader, err := d.Plane.Leader(ctx)
	if err != nil {
		return err
	}
	leader.Kill()
	d.say("planted: the leader " + leader.Name + " is killed between two restarts")
	if _, err := d.Until(ctx, func(m plainring.Status) bool { return m.In(3, "gated") }); err != nil {
		return err
	}
	d.check(len(d.Restarts()) == 6, "pass 2 restarted each node once, under a new leader")

	if d.tls, err = d.ClientTLS(ctx); err != nil {
		return err
	}
	if err := d.load.moveTo(d.Driver(d.tls)); err != nil {
		return err
	}
	d.say("the application now uses its certificate; planted: one client stays in plaintext")
	d.forgotten, err = d.Driver(nil).CreateSession()
	return err
}

func (d *drill) clearGate(ctx context.Context) error {
	// After this time, only the forgotten client is within the quiet period.
	moved := time.Now().Add(12 * time.Second)
	m, err := d.Until(ctx, func(m plainring.Status) bool {
		return m.Waiting("plaintext-link") != "" && m.Waiting("plaintext-client") != "" && time.Now().After(moved) || !m.In(3, "gated")
	})
	if err != nil {
		return err
	}
	if err := d.show(ctx, "migration", "status"); err != nil {
		return err
	}
	d.check(d.Ring.WaitUp(ctx) == nil, "nodetool status shows every node up on every node")
	d.check(len(d.Ring.Nodes[0].Lines(0, "falling back to NO_SSL")) > 0, "Cassandra on n1 fell back to plaintext")
	link, client := m.Waiting("plaintext-link"), m.Waiting("plaintext-client")
	d.check(strings.Contains(link, "from n1") && strings.Contains(link, "to n3"), "pass 3 is blocked: %s", link)
	d.check(strings.Contains(client, "127.0.0.1") && strings.Contains(client, "gocql"), "pass 3 is blocked: %s", client)

	d.forgotten.Close()
	d.Relay.CutTLS.Store(false)
	if m, err = d.Until(ctx, func(m plainring.Status) bool { return m.Waiting("plaintext-client") == "" }); err != nil {
		return err
	}
	d.check(m.In(3, "gated") && m.Waiting("plaintext-link") != "", "client and middlebox are gone; the plaintext links alone still block pass 3")
	return d.show(ctx, "migration", "resume", "--restart", "n3", "--reason", "middlebox removed", "--yes", "-o", "name")
}

func (d *drill) lastPass(ctx context.Context) error {
	if _, err := d.Until(ctx, plainring.State("done")); err != nil {
		return err
	}
	d.check(len(d.Restarts()) == 10, "n3 restarted once more, then pass 3 restarted each node once")
	d.check(d.Ring.WaitUp(ctx) == nil, "every node sees every node up")
	d.check(plainring.Connects(d.Driver(d.tls)) == nil, "a client with a certificate connects")
	d.check(plainring.Connects(d.Driver(nil)) != nil, "a plaintext client is refused")
	d.check(plainring.Connects(d.Driver(&tls.Config{RootCAs: d.tls.RootCAs})) != nil, "a TLS client without a certificate is refused")
	for _, n := range d.Ring.Nodes {
		lines := n.Lines(0, "Listening on address")
		last := lines[len(lines)-1]
		d.check(strings.Contains(last, "encryption: encrypted"), "%s listens for encrypted links only", n.Name)
	}
	yaml, err := os.ReadFile(d.Ring.Nodes[0].Config)
	comments := func(text string) int { return strings.Count(text, "#") }
	before, _, _ := strings.Cut(d.original, "server_encryption_options")
	d.check(strings.HasPrefix(string(yaml), before) && comments(string(yaml)) == comments(d.original),
		"cassandra.yaml kept its comments and everything outside the TLS sections")
	return err
}
