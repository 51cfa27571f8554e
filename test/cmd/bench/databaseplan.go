//go:build linux

package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/ring"
	"github.com/cassandra-security-manager/csm/test/harness/rolering"
)

// databasePlan measures `csm db plan` against a real node that has all roles of the file.
func (b *bench) databasePlan(ctx context.Context) error {
	count, runs := 1000, 9
	if b.short {
		runs = 3
	}
	dist, err := ring.Prepare(ctx, filepath.Join("build", "cassandra", ring.Version), true, func(what string) { fmt.Fprintln(os.Stderr, what) })
	if err != nil {
		return err
	}
	s, err := rolering.Start(ctx, rolering.Options{Dir: b.work, Bin: b.bin, Distribution: dist, Datacenters: []string{"dc1"}, Certificates: true})
	defer s.Stop()
	if err != nil {
		return err
	}
	if err := createRoles(ctx, s, count); err != nil {
		return err
	}
	var took []float64
	for range runs {
		began := time.Now()
		if _, err := s.CSM(ctx, "db", "plan", "-f", "roles.yaml"); err != nil { // it fails if it finds a difference
			return err
		}
		took = append(took, time.Since(began).Seconds())
	}
	slices.Sort(took)
	b.add(figure{Name: "plan over 1,000 database roles, median", Value: took[runs/2], Unit: "s", Goal: "< 2", Holds: yes(took[runs/2] < 2),
		Load: "csm db plan; each role has an identity, a membership and a grant; one Cassandra " + ring.Version})
	return nil
}

func createRoles(ctx context.Context, s *rolering.System, count int) error {
	if err := s.Connect(ctx); err != nil {
		return err
	}
	if err := s.Superuser(ctx, "CREATE KEYSPACE shop WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}",
		"GRANT AUTHORIZE, SELECT ON KEYSPACE shop TO csm"); err != nil {
		return err
	}
	var file strings.Builder
	file.WriteString("roles:\n  - name: base\n")
	for i := 1; i < count; i++ {
		fmt.Fprintf(&file, "  - {name: app%d, login: true, identities: [spiffe://example.net/app%[1]d], member_of: [base],\n"+
			"     grants: [{keyspace: shop, permissions: [SELECT]}]}\n", i)
	}
	if err := os.WriteFile(filepath.Join(s.Dir, "roles.yaml"), []byte(file.String()), 0o600); err != nil {
		return err
	}
	_, err := s.CSM(ctx, "db", "apply", "-f", "roles.yaml", "--yes", "--timeout", "15m")
	return err
}
