package erasure

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/diskspace"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

var unsealedHashes = health.Define(health.Kind{Type: "unsealed-hashes", Scope: health.Controller, Severity: health.Warning,
	Check: health.CheckControllers, Advice: true,
	Doc: "A controller's disk may still hold password hashes that an earlier release stored unsealed."})

// History is the raft log and the snapshots of this controller. *consensus.Node implements it.
type History interface {
	HasHistory(through uint64) (bool, error)
	DropHistory(ctx context.Context, through uint64) error
}

// Eraser erases on one controller.
type Eraser struct {
	Store   *state.Store
	DataDir string
	Logger  *slog.Logger
	// History is nil before raft runs. Erase then only rewrites the state, whatever its size.
	History History
}

// Feature returns the loop and the condition of a running controller.
func Feature(env feature.Env, history History) feature.Feature {
	e := Eraser{Store: env.Store, DataDir: env.DataDir, Logger: env.Logger, History: history}
	return feature.Feature{
		Loops: []feature.Loop{{Name: "erase unsealed password hashes", AfterRestore: feature.Local, Every: 20 * time.Second,
			Wake: []string{changed}, Run: e.Erase}},
		Conditions: func(ctx context.Context) ([]health.Condition, error) { return e.conditions(ctx, env.Controller) },
	}
}

// Erase takes the steps that are possible now.
func (e Eraser) Erase(ctx context.Context) error {
	f, err := e.observe(ctx)
	if err != nil {
		return err
	}

	if f.next() == rewriteState {
		e.Logger.Info("rewriting the state to erase unsealed password hashes", "bytes", f.size)
		if err := e.Store.Rewrite(ctx); err != nil {
			return err
		}
		e.Logger.Info("rewrote the state")

		if f, err = e.observe(ctx); err != nil {
			return err
		}
	}

	if f.next() == dropHistory {
		if err := e.History.DropHistory(ctx, f.rewritten); err != nil {
			return err
		}
		e.Logger.Info("erased unsealed password hashes from the state, the log and the snapshots", "index", f.rewritten)
	}
	return nil
}

func (e Eraser) observe(ctx context.Context) (f facts, err error) {
	var r request
	err = e.Store.View(ctx, func(ctx context.Context, q state.Querier) (err error) {
		if r, f.isNeeded, err = readRequest(ctx, q); err != nil || !f.isNeeded {
			return err
		}

		file, err := state.ReadFile(ctx, q)
		f.size, f.rewritten = file.Size, file.Rewritten
		return err
	})
	if err != nil || !f.isNeeded {
		return f, err
	}

	f.through, f.isRunning = r.through, e.History != nil
	if f.aside, err = e.asideBefore(r.time); err != nil {
		return f, fmt.Errorf("list the data folder: %w", err)
	}
	if f.free, err = diskspace.FreeBytes(e.DataDir); err != nil {
		return f, fmt.Errorf("measure the free space: %w", err)
	}
	if f.isRunning {
		f.hasHistory, err = e.History.HasHistory(f.rewritten)
	}
	return f, err
}

func (e Eraser) asideBefore(sealing time.Time) (folders []string, _ error) {
	entries, err := os.ReadDir(e.DataDir)
	for _, entry := range entries {
		if !strings.HasPrefix(entry.Name(), "aside-") {
			continue
		}
		if info, err := entry.Info(); err == nil && info.ModTime().Before(sealing) {
			folders = append(folders, entry.Name())
		}
	}
	return folders, err
}

func (e Eraser) conditions(ctx context.Context, controller string) ([]health.Condition, error) {
	f, err := e.observe(ctx)
	if err != nil || f.next() == done {
		return nil, err
	}

	remedy := `wait a minute; if it stays, look for "unsealed password hashes" in the controller's log`
	switch f.next() {
	case awaitSealing:
		remedy = "wait a minute; the leader seals them as soon as its keys are open"
	case awaitSpace:
		remedy = fmt.Sprintf("make %d MiB free on the disk of its data_dir", copiesNeeded*f.size>>20+1)
	case awaitDeletion:
		remedy = "delete " + strings.Join(f.aside, " and ") + " in its data_dir, once you no longer need that earlier installation"
	case awaitRestart:
		remedy = "restart it while the other controllers run; it rewrites its state before it votes again"
	}
	return []health.Condition{unsealedHashes.On(resource.Controller(controller),
		"the disk of %s may still hold password hashes that an earlier release stored unsealed", controller).Do(remedy)}, nil
}
