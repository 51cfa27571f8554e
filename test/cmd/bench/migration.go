//go:build linux

package main

import (
	"context"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/plainring"
)

// migration measures how much longer a migration takes than its restarts. That includes the first stores, the gates between
// the passes, and the wait until the ring sees each node up.
func (b *bench) migration(ctx context.Context) error {
	nodes := 3
	if b.short {
		nodes = 1
	}
	s, err := plainring.Start(ctx, plainring.Options{Dir: b.work, Bin: b.bin, Cache: "build/cassandra", Nodes: nodes, Controllers: 1,
		Say: func(text string) { fmt.Fprintln(os.Stderr, " ", text) }})
	if err != nil {
		return err
	}
	defer s.Close()
	began := time.Now()
	if err := s.Begin(ctx, "--quiet-period", "0s"); err != nil {
		return err
	}
	if _, err := s.Until(ctx, plainring.State("done")); err != nil {
		return err
	}
	added, restarts := time.Since(began), s.Restarts()
	for _, r := range restarts {
		added -= r.Ended.Sub(r.Began)
	}
	mean := added.Seconds() / float64(len(restarts))
	load := fmt.Sprintf("%d restarts of %d real nodes, from plaintext to mutual TLS", len(restarts), nodes)
	b.add(figure{Name: "migration: added to a restart, mean", Value: mean, Unit: "s", Goal: "< 5 s", Holds: yes(mean < 5), Load: load})
	b.add(figure{Name: "migration: between two restarts, longest", Value: slices.Max(plainring.Gaps(restarts)).Seconds(), Unit: "s", Load: load})
	return nil
}
