//go:build linux

package main

import (
	"context"
	"crypto/tls"
	"fmt"
	"os"
	"strings"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/cassandra-security-manager/csm/test/harness/plainring"
)

type drill struct {
	*plainring.System
	began          time.Time
	checks, broken int

	load *plainring.Load
	// forgotten is the client that stays in plaintext. passwordless has only a certificate.
	forgotten, passwordless *gocql.Session
	tls                     *tls.Config
	// command is the running `csm cluster secure`, and passwords are those that it saved.
	command   *plainring.Securing
	passwords map[string]string
	// original is the first cassandra.yaml of n1, and before the first results of the CIS benchmark.
	original string
	before   []control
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
	if d.load, err = plainring.StartLoad(ctx, d.Driver(nil)); err != nil {
		return err
	}
	defer d.load.Stop()
	for _, step := range []func(context.Context) error{d.examineBefore, d.firstPass, d.secondPass, d.clearGate, d.canary, d.checkRing,
		d.examineAfter, d.compareCIS, d.checkDoors} {
		if err := step(ctx); err != nil {
			return err
		}
	}
	r := d.load.Stop()
	d.check(r.Sent > 0 && r.Failed == 0, "%d queries sent at QUORUM, %d failed %v; the driver sent %d of them to a second node",
		r.Sent, r.Failed, r.Errors, r.Retried)
	return d.checkWork(ctx)
}

func (d *drill) firstPass(ctx context.Context) error {
	yaml, err := os.ReadFile(d.Ring.Nodes[0].Config)
	if err != nil {
		return err
	}
	d.original = string(yaml)
	// The middlebox looks like address translation, so the stage endpoints needs --add.
	if err := d.show(ctx, "cluster", "secure", "shop", "--app", "shop", "--add", "endpoints", "--quiet-period", "10s", "--dry-run"); err != nil {
		return err
	}
	if d.before, err = d.assess(ctx); err != nil {
		return err
	}
	d.command = d.Secure(ctx, "--app", "shop", "--add", "endpoints", "--quiet-period", "10s")
	if _, err := d.Until(d.command.Context, func(m plainring.Status) bool { return m.In(2, "running") }); err != nil {
		return err
	}
	d.check(len(d.Restarts()) == 3, "pass 1 restarted each node once, and each completed a mutual handshake with the others")
	d.command.Interrupt()
	d.say("planted: the command is killed, and started again")
	d.command = d.Secure(ctx)
	d.passwords, err = d.SavedPasswords()
	return err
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
	if err := d.load.MoveTo(d.as("shop")); err != nil {
		return err
	}
	d.say("the application now uses its certificate and password; planted: one client stays in plaintext")
	if d.forgotten, err = d.Driver(nil).CreateSession(); err != nil {
		return err
	}
	return d.plantClient()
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
