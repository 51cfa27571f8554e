//go:build linux && components

package gates

import (
	"context"
	"crypto/tls"
	"fmt"
	"log"
	"os"
	"strings"
	"testing"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/cassandra-security-manager/csm/test/harness/plainring"
	"github.com/cassandra-security-manager/csm/test/harness/programs"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

type story struct {
	*plainring.System
	t     *testing.T
	began time.Time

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

func TestMain(m *testing.M) {
	if tier.IsFull() {
		if err := plainring.EnterOwnHosts(); err != nil {
			log.Fatalf("get a hosts file of its own: %v", err)
		}
	}
	m.Run()
}

func TestEachGateHoldsARealRingUntilItsCauseIsGone(t *testing.T) {
	tier.Full(t)
	d := &story{t: t, began: time.Now()}
	o := plainring.Options{Dir: t.TempDir(), Bin: programs.Dir(t), Cache: "../../../build/cassandra", Nodes: 3, Controllers: 3,
		Relayed: true, Env: true, HostNames: true, Say: d.say}
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Minute)
	defer cancel()

	var err error
	if d.System, err = plainring.Start(ctx, o); err != nil {
		t.Fatal(err)
	}
	defer d.Close()

	if err := d.run(ctx); err != nil {
		t.Fatal(err)
	}
}

func (d *story) say(text string) {
	fmt.Fprintf(d.t.Output(), "%4.0f s  %s\n", time.Since(d.began).Seconds(), text)
}

func (d *story) check(held bool, format string, args ...any) {
	d.t.Helper()
	if !held {
		d.t.Errorf("not so: "+format, args...)
		return
	}
	d.say("ok  " + fmt.Sprintf(format, args...))
}

// show runs csm and prints what an operator would see.
func (d *story) show(ctx context.Context, args ...string) error {
	out, err := d.CSM(ctx, args...)
	d.say("$ csm " + strings.Join(args, " "))
	for line := range strings.Lines(out) {
		fmt.Fprint(d.t.Output(), "          ", line)
	}
	return err
}

func (d *story) run(ctx context.Context) (err error) {
	if d.load, err = plainring.StartLoad(ctx, d.Driver(nil)); err != nil {
		return err
	}
	defer d.load.Stop()
	for _, step := range []func(context.Context) error{d.examineBefore, d.firstPass, d.secondPass, d.clearGate, d.canary, d.checkRing,
		d.examineAfter, d.compareCIS, d.checkProtections} {
		if err := step(ctx); err != nil {
			return err
		}
	}
	r := d.load.Stop()
	d.check(r.Sent > 0 && r.Failed == 0, "%d queries sent at QUORUM, %d failed %v; the driver sent %d of them to a second node",
		r.Sent, r.Failed, r.Errors, r.Retried)
	return d.checkWork(ctx)
}

func (d *story) firstPass(ctx context.Context) error {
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

func (d *story) secondPass(ctx context.Context) (err error) {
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

func (d *story) clearGate(ctx context.Context) error {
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
