//go:build linux

package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"syscall"

	"github.com/cassandra-security-manager/csm/test/harness/clock"
)

// runner has systems of each size, made when seeds first need them. Several seeds may run at once, each with a system of its own.
type runner struct {
	bin, keep, work string
	// clocked makes programs with a clock that can be set, once a seed needs them, and returns their folder.
	clocked func() (string, error)
	mu      sync.Mutex
	free    map[int][]*deployment
}

func newRunner(bin, keep string) (r *runner, err error) {
	r = &runner{free: map[int][]*deployment{}}
	if r.bin, err = filepath.Abs(bin); err != nil {
		return nil, err
	}
	if r.keep, err = filepath.Abs(keep); err != nil {
		return nil, err
	}
	if r.work, err = os.MkdirTemp("", "csm-faults-"); err != nil {
		return nil, err
	}
	r.clocked = sync.OnceValues(func() (string, error) {
		dir := filepath.Join(r.work, "clocked")
		return dir, clock.Build(dir, "./controller/cmd/csm-controller", "./test/harness/fleetsim/cmd/fleetsim")
	})
	if err := syscall.Mount("tmpfs", r.work, "tmpfs", 0, "mode=700,size=60%"); err != nil {
		return nil, fmt.Errorf("disks in memory, for which root is needed: %w", err)
	}
	return r, nil
}

func (r *runner) close() {
	for _, free := range r.free {
		for _, e := range free {
			e.close()
		}
	}
	_ = syscall.Unmount(r.work, syscall.MNT_DETACH)
	_ = os.Remove(r.work)
}

// run one seed, and print what came of it.
func (r *runner) run(ctx context.Context, seed uint64) (Result, error) {
	s := Generate(seed)
	e, err := r.system(ctx, s.Controllers)
	if err != nil {
		fmt.Printf("SEED %d FAILED: making a system: %v\n", seed, err)
		return Result{}, err
	}
	res, err := r.try(ctx, e, s)
	if err == nil {
		fmt.Printf("seed %d held: %d requests, %d certificates, %d revocations, %d rotations, %d statuses, "+
			"%d ended accesses with %d accepted and %d other uses; "+
			"%d of %d requests that a healthy quorum could serve had no answer; %.0f s\n",
			seed, res.Requests, res.Certificates, res.Revocations, res.Rotations, res.Statuses,
			res.Ended, res.Accepted, res.Unaccepted, res.Missed, res.Due, res.Took.Seconds())
		r.mu.Lock()
		r.free[s.Controllers] = append(r.free[s.Controllers], e)
		r.mu.Unlock()
		return res, nil
	}
	defer e.close() // whatever state it is in, no other seed begins with it
	if ctx.Err() != nil {
		return res, ctx.Err()
	}
	report := fmt.Sprintf("SEED %d FAILED: %v\n%s%s", seed, err, s, e.restarted())
	kept := filepath.Join(r.keep, fmt.Sprintf("seed-%d", seed))
	if err := e.save(kept); err != nil {
		report += fmt.Sprintln("the logs could not be kept:", err)
	} else {
		report += fmt.Sprintln("the logs are in", kept)
	}
	fmt.Print(report)
	return res, err
}

// system takes a free one, or makes one.
func (r *runner) system(ctx context.Context, controllers int) (*deployment, error) {
	r.mu.Lock()
	free := r.free[controllers]
	if n := len(free); n > 0 {
		r.free[controllers] = free[:n-1]
		r.mu.Unlock()
		return free[n-1], nil
	}
	r.mu.Unlock()
	dir, err := os.MkdirTemp(r.work, "system-")
	if err != nil {
		return nil, err
	}
	return newEstate(ctx, dir, r.bin, controllers)
}

func (r *runner) try(ctx context.Context, e *deployment, s Schedule) (res Result, err error) {
	bin := r.bin
	if s.Clocks() {
		if bin, err = r.clocked(); err != nil {
			return res, err
		}
	}
	if res, err = e.run(ctx, s, bin); err != nil {
		return res, err
	}
	return res, e.end()
}

// save copies the logs.
func (e *deployment) save(to string) error {
	if err := os.RemoveAll(to); err != nil {
		return err
	}
	if err := os.MkdirAll(to, 0o755); err != nil {
		return err
	}
	if e.agents != nil {
		if err := run("cp", "-r", e.agentsDir(), to); err != nil {
			return err
		}
	}
	for _, k := range e.keepers {
		if err := run("cp", k.Log, filepath.Join(to, k.Name+".log")); err != nil {
			return err
		}
	}
	return nil
}
