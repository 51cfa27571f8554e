//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"sync"
	"syscall"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/clock"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/process"
)

// keeper starts its controller again whenever it ends by itself, as systemd does, unless a fault holds it.
type keeper struct {
	*controllers.Controller
	hand clock.Hand
	disk disk

	mu   sync.Mutex
	held bool
	// restarts are the last words of each process that ended by itself.
	restarts []string
}

// pauseOf is RestartSec of the unit.
const pauseOf = time.Second

// keep runs until ctx ends.
func (k *keeper) keep(ctx context.Context) {
	for ctx.Err() == nil {
		k.mu.Lock()
		ended := !k.held && !k.Running()
		k.mu.Unlock()
		if !ended {
			sleep(ctx, 100*time.Millisecond)
			continue
		}
		sleep(ctx, pauseOf)
		k.mu.Lock()
		if !k.held && ctx.Err() == nil {
			k.restarts = append(k.restarts, process.Tail(k.Log, 1))
			if err := k.Start(); err != nil {
				k.restarts = append(k.restarts, err.Error())
			}
		}
		k.mu.Unlock()
	}
}

// hold kills the controller, and keeps it dead.
func (k *keeper) hold() {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.held = true
	k.Kill()
}

func (k *keeper) release() error {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.held = false
	return k.Start()
}

func (k *keeper) pause(ctx context.Context, f time.Duration) error {
	for _, s := range []syscall.Signal{syscall.SIGSTOP, syscall.SIGCONT} {
		k.mu.Lock()
		err := k.Signal(s)
		k.mu.Unlock()
		if err != nil && !errors.Is(err, os.ErrProcessDone) {
			return err
		}
		if s == syscall.SIGSTOP {
			sleep(ctx, f)
		}
	}
	return nil
}

func (k *keeper) jump(ctx context.Context, by, f time.Duration) error {
	if err := k.hand.Set(by); err != nil {
		return err
	}
	sleep(ctx, f)
	return k.hand.Set(0)
}

// unfit is how a controller refuses a log that lost something.
var unfit = regexp.MustCompile(`(?m)^error: .*raft log`)

// loseTail kills the controller and takes the last records of its log. It must refuse to run with the rest, and then it is replaced as
// docs/runbooks/controller-lost.md says.
func (k *keeper) loseTail(ctx context.Context, p *controllers.Plane) error {
	k.hold()
	if err := cutLog(filepath.Join(k.Data(), "raft")); err != nil {
		return err
	}
	if err := k.Start(); err != nil {
		return err
	}
	for limit := time.Now().Add(settle); k.Running() && time.Now().Before(limit); {
		sleep(ctx, 50*time.Millisecond)
	}
	if k.Running() {
		return fmt.Errorf("%s runs although its log lost what its state had applied", k.Name)
	}
	if last := process.Tail(k.Log, 3); !unfit.MatchString(last) {
		return fmt.Errorf("%s does not say that its log lost something: %s", k.Name, last)
	}
	if err := controllers.Eventually(ctx, 30*time.Second, func() error { // it may have led
		return p.API.Do(ctx, http.MethodPost, "/v1/system/controllers/"+k.Name+":remove",
			map[string]string{"reason": "its log is cut short"}, nil)
	}); err != nil {
		return fmt.Errorf("removing %s: %w", k.Name, err)
	}
	old, err := filepath.Glob(filepath.Join(k.Data(), "*"))
	if err != nil {
		return err
	}
	for _, f := range old {
		if err := os.RemoveAll(f); err != nil {
			return err
		}
	}
	if err := p.Admit(ctx, k.Controller); err != nil {
		return fmt.Errorf("%s joins again: %w", k.Name, err)
	}
	k.mu.Lock()
	k.held = false
	k.mu.Unlock()
	return nil
}

// lostBytes hold some twenty records: more than those of the last milliseconds, which the state had not applied and does not miss.
const lostBytes = 32 << 10

// cutLog empties the end of what was written into the newest file of the log, as a disk that lied about a sync leaves it.
func cutLog(dir string) error {
	files, err := filepath.Glob(filepath.Join(dir, "*.wal"))
	if err != nil || len(files) == 0 {
		return fmt.Errorf("no log in %s: %w", dir, err)
	}
	newest := files[len(files)-1]
	b, err := os.ReadFile(newest)
	if err != nil {
		return err
	}
	end := len(b)
	for end > 0 && b[end-1] == 0 {
		end--
	}
	f, err := os.OpenFile(newest, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	lost := min(lostBytes, end/2)
	_, err = f.WriteAt(make([]byte, lost), int64(end-lost))
	return err
}
