//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/appring"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
)

// bundles measures how long an open session can still read after `csm bundle revoke` has started.
func (b *bench) bundles(ctx context.Context) error {
	rounds := 10
	if b.short {
		rounds = 2
	}
	dist, err := ring.Prepare(ctx, filepath.Join("build", "cassandra", ring.Version), true, func(string) {})
	if err != nil {
		return err
	}
	s, err := appring.New(ctx, dist, b.work, b.bin, true)
	defer s.Stop()
	if err == nil {
		err = prepareBundles(ctx, s)
	}
	took := make([]float64, rounds)
	for i := 0; i < rounds && err == nil; i++ {
		took[i], err = revokeOpenSession(ctx, s)
	}
	if err != nil {
		return fmt.Errorf("%w\n%s", err, s.Logs())
	}
	slices.Sort(took)
	worst := took[rounds-1]
	b.add(figure{Name: "revoked bundle's open session is refused after", Value: worst, Unit: "s", Goal: "< 5", Holds: yes(worst < 5),
		Load: fmt.Sprintf("slowest of %d (median %.1f s); one node with default caches, 50 reads a second through the gateway", rounds, took[rounds/2])})
	return nil
}

func prepareBundles(ctx context.Context, s *appring.System) error {
	if _, err := s.CSM(ctx, "gateway", "create", "main", "-c", "prod", "--host", "localhost", "--metadata-port", strconv.Itoa(s.MetadataPort),
		"--cql-port", strconv.Itoa(s.CQLPort)); err != nil {
		return err
	}
	if err := s.Start(ctx); err != nil {
		return err
	}
	setup, err := s.CSM(ctx, "db", "connect", "-c", "prod")
	if err != nil {
		return err
	}
	_, err = s.CSM(ctx, "app", "create", "orders")
	return errors.Join(err, s.AsSuperuser(ctx, setup+`CREATE ROLE orders
		GRANT SELECT ON KEYSPACE shop TO orders
		GRANT AUTHORIZE ON ROLE orders TO csm`))
}

// revokeOpenSession returns the seconds until the first refusal.
func revokeOpenSession(ctx context.Context, s *appring.System) (float64, error) {
	if _, err := s.CSM(ctx, "bundle", "create", "orders", "-c", "prod", "--out", "orders.zip", "--replace"); err != nil {
		return 0, err
	}
	session, err := s.Connect(ctx, "orders.zip")
	if err == nil {
		err = session.Read(ctx)
	}
	if err != nil {
		return 0, err
	}
	began := time.Now()
	if _, err := s.CSM(ctx, "bundle", "revoke", "orders-prod", "--yes"); err != nil {
		return 0, err
	}
	refused, err := session.AwaitRefusal(ctx)
	return refused.Sub(began).Seconds(), err
}
