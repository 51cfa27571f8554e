//go:build linux

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/controllers"
)

const (
	// readGoal is the limit of each read's p95.
	readGoal = 100 * time.Millisecond
	// Each route is read timesRead times, or for readFor if it is slow.
	timesRead, readFor = 21, 5 * time.Second
)

// reads times every list and view of the OpenAPI document on the system of scale with a ring, and again with ten times its certificates.
func (b *bench) reads(ctx context.Context) error {
	csrs, err := requests()
	if err != nil {
		return err
	}
	certificates := 30_000
	if b.short {
		certificates = 3000
	}

	ring, err := b.openRing(ctx, ringShape{nodes: 9, clients: clientHosts, controllers: 1})
	defer ring.release()
	if err != nil {
		return err
	}

	s := &scaledSystem{Plane: ring.p, csrs: csrs}
	if err := s.fill(ctx, 100, certificates); err != nil {
		return err
	}
	if err := b.readAll(ctx, s, certificates); err != nil {
		return err
	}

	if err := s.addBatches(ctx, 9*certificates); err != nil {
		return err
	}
	return b.readAll(ctx, s, 10*certificates)
}

// A timedRoute is a route with the p95 of its reads.
type timedRoute struct {
	path string
	p95  time.Duration
}

func (b *bench) readAll(ctx context.Context, s *scaledSystem, certificates int) error {
	routes, err := s.readRoutes(ctx)
	if err != nil {
		return err
	}
	if err := awaitRest(ctx, s.Plane, 0.2); err != nil {
		return err
	}

	var timed []timedRoute
	var absent []string
	for _, r := range routes {
		p95, err := s.timeRoute(ctx, r)
		switch {
		case isAbsent(err):
			absent = append(absent, r.path)
		case err != nil:
			return fmt.Errorf("read %s: %w", r.path, err)
		default:
			timed = append(timed, timedRoute{r.path, p95})
		}
	}

	fmt.Fprintf(os.Stderr, "  this system has nothing to show at:\n    %s\n", strings.Join(absent, "\n    "))
	b.addReads(timed, len(routes), certificates)
	return nil
}

// addReads adds the ten slowest routes, all that miss the goal, and the list of what expires.
func (b *bench) addReads(timed []timedRoute, routes, certificates int) {
	slices.SortFunc(timed, func(a, b timedRoute) int { return cmp.Compare(b.p95, a.p95) })
	load := fmt.Sprintf("one controller; the system of scale, and a ring of 9; %d of %d routes; a new certificate before each read",
		len(timed), routes)

	missed := 0
	for i, r := range timed {
		if r.p95 >= readGoal {
			missed++
		}
		if i < max(10, missed) || r.path == "expiringItems" {
			b.add(figure{Name: fmt.Sprintf("%s, with %d certificates, p95", r.path, certificates), Value: ms(r.p95), Unit: "ms",
				Goal: "< 100 ms", Holds: yes(r.p95 < readGoal), Load: load})
		}
	}
	b.add(figure{Name: fmt.Sprintf("slow routes, with %d certificates", certificates), Value: float64(missed),
		Unit: fmt.Sprint("of ", len(timed)), Goal: "0", Holds: yes(missed == 0), Load: load})
}

// timeRoute issues a certificate before each read, so that no answer can come from a cache.
func (s *scaledSystem) timeRoute(ctx context.Context, r route) (time.Duration, error) {
	target, err := s.locate(ctx, r)
	if err != nil {
		return 0, err
	}

	var took []time.Duration
	for began := time.Now(); len(took) < timesRead && time.Since(began) < readFor; {
		if err := s.addCertificate(ctx, "default", len(took)); err != nil {
			return 0, err
		}

		asked := time.Now()
		err := s.call(ctx, http.MethodGet, target, nil, nil)
		if err != nil {
			return 0, err
		}
		took = append(took, time.Since(asked))
	}

	all, err := summary(took, time.Second)
	return all.p95, err
}

// isAbsent reports whether a route needs a resource, a setting or a kind of caller that the system lacks.
func isAbsent(err error) bool {
	problem, ok := errors.AsType[*controllers.Problem](err)
	if !ok {
		return errors.Is(err, errEmptyList)
	}

	switch problem.Status {
	case http.StatusForbidden, http.StatusNotFound:
		return true
	}
	return problem.Reason == "ledger-not-configured"
}
