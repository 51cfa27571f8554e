//go:build linux

// Command securedrill is `make drill-secure`: a real ring of three without TLS or logins is secured under a QUORUM load.
// Its nodes have host names. A middlebox makes links fall back to plaintext, one client stays in plaintext, one has no password, and the leader is killed.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/plainring"
)

func main() {
	bin := flag.String("bin", "build/bin", "folder of csm, csm-controller and csm-agent")
	cache := flag.String("cache", "build/cassandra", "folder where Cassandra's jars are kept")
	flag.Parse()
	d := &drill{began: time.Now()}
	switch err := d.start(*bin, *cache); {
	case err != nil:
		fmt.Fprintln(os.Stderr, "the drill ended early:", err)
	case d.broken > 0:
		fmt.Printf("%d OF %d CHECKS FAILED\n", d.broken, d.checks)
	default:
		fmt.Printf("ALL %d CHECKS HELD\n", d.checks)
		os.RemoveAll(d.Dir)
		return
	}
	os.Exit(1)
}

func (d *drill) start(bin, cache string) error {
	if err := plainring.EnterOwnHosts(); err != nil {
		return fmt.Errorf("get a hosts file of its own: %w", err)
	}

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	ctx, cancel := context.WithTimeout(ctx, 30*time.Minute)
	defer cancel()
	bin, err := filepath.Abs(bin)
	if err != nil {
		return err
	}
	// Not in the checkout: the agent refuses a hook in a folder that a group may write.
	dir, err := os.MkdirTemp("", "csm-drill-secure-")
	if err != nil {
		return err
	}
	d.say("starting three plaintext nodes with host names, their agents and three controllers; logs stay in " + dir + " if a check fails")
	d.System, err = plainring.Start(ctx, plainring.Options{Dir: dir, Bin: bin, Cache: cache, Nodes: 3, Controllers: 3, Relayed: true,
		Env: true, HostNames: true, Say: d.say})
	if err != nil {
		return err
	}
	defer d.Close()
	return d.run(ctx)
}
