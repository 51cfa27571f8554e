//go:build linux

// Command regiondrill is `make drill-region`: three regions 20 ms apart, a controller and simulated agents in each, and
// one real Cassandra. While clients ask for certificates, the region of the leader loses its controllers, then another
// region is cut off with all that is in it.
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

	"github.com/cassandra-security-manager/csm/test/harness/netlab"
)

func main() {
	netlab.Enter()
	bin := flag.String("bin", "build/bin", "folder of csm-controller, csm-agent and fleetsim")
	dir := flag.String("dir", "build/drill-region", "work folder; it is emptied first")
	cache := flag.String("cache", "build/cassandra", "folder where Cassandra's jars are kept")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	ctx, cancel := context.WithTimeout(ctx, 15*time.Minute)
	defer cancel()
	d := &drill{began: time.Now()}
	err := d.run(ctx, *bin, *dir, *cache)
	d.close()
	if err != nil {
		fmt.Fprintln(os.Stderr, "the drill ended early:", err)
		os.Exit(1)
	}
	if d.broken > 0 {
		fmt.Printf("%d OF %d CHECKS FAILED\n", d.broken, d.checks)
		os.Exit(1)
	}
	fmt.Printf("ALL %d CHECKS HELD\n", d.checks)
}

// prepare makes paths absolute and empties the work folder.
func prepare(paths ...*string) error {
	for _, p := range paths {
		a, err := filepath.Abs(*p)
		if err != nil {
			return err
		}
		*p = a
	}
	dir := *paths[0]
	if err := os.RemoveAll(dir); err != nil {
		return err
	}
	return os.MkdirAll(dir, 0o700)
}
