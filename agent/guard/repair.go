package guard

import (
	"context"
	"errors"
	"os"
	"time"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

const (
	// A file that needs more than maxRepairs within contestWindow is contested. The window covers a tool that runs hourly.
	maxRepairs    = 3
	contestWindow = 6 * time.Hour
	// retryAfter follows a failed call to the helper.
	retryAfter = 15 * time.Second
	// settleFor keeps the agent from replacing a file that another program is still writing.
	settleFor = 500 * time.Millisecond
)

var (
	errNotAllowed = errors.New("agent.yaml does not let the agent edit cassandra.yaml; run `csm-agent join --start --allow edit` on the node")
	errMigrating  = errors.New("a migration is changing this node's settings; see `csm migration status`")
	errRestarting = errors.New("the restart hook is running; try again when it has ended")
	errExpired    = errors.New("the request to repair reached the agent too late; repeat it")
)

// View is what the node shows now.
type View struct {
	Now time.Time
	// Request is nil until a controller sends one.
	Request *agentv1.ProtectionTarget
	// Held is why the agent may change nothing, or nil.
	Held error
	// Listens is true if any port of Cassandra listens.
	Listens bool
}

// Advance answers a request, or repairs the file if it may. If it returns true, the caller must read the file again.
func (g *Guard) Advance(ctx context.Context, v View) (reread bool) {
	defer g.save()

	weaker := len(g.Lacking()) > 0
	if !weaker && g.settings() != nil {
		g.problem, g.retryAt = "", time.Time{}
		if v.Now.Sub(g.Contested) > contestWindow {
			g.Contested = time.Time{}
		}
	}
	g.keepKeys(ctx, v)

	unsettled := g.isBeingWritten()
	g.firstWriteDue = unsettled && weaker && g.isNew(v)

	until := v.Request.GetRepairUntil().AsTime()
	switch index := v.Request.GetRepair(); {
	case unsettled:
		return false
	case index != 0 && (index != g.Answered || !until.Equal(g.AnsweredUntil)):
		g.Answered, g.AnsweredUntil = index, until
		g.note(g.answer(ctx, v))
		return true
	case weaker && (g.automatic || g.isNew(v)):
		return g.repairUnasked(ctx, v)
	}
	return false
}

func (g *Guard) isBeingWritten() bool {
	info, err := os.Stat(g.runner.Site.Config)
	return err == nil && time.Since(info.ModTime()).Abs() < settleFor
}

// isNew reports whether the node is stopped and has never had the required protections.
func (g *Guard) isNew(v View) bool {
	loaded := g.runner.Loaded
	return g.runner.Keys() == nil && !v.Listens && g.file.Process.ID == "" && (loaded == nil || len(loaded.Protections()) == 0)
}

func (g *Guard) answer(ctx context.Context, v View) error {
	switch {
	case len(g.Required) == 0 || g.settings() != nil && len(g.Lacking()) == 0:
		return nil
	case v.Now.After(g.AnsweredUntil):
		return errExpired
	}

	if err := g.whyForbidden(v.Held); err != nil {
		return err
	}
	return g.repair(ctx, v)
}

func (g *Guard) repairUnasked(ctx context.Context, v View) (repaired bool) {
	if err := g.whyPaused(v.Held); err != nil {
		g.note(err)
		return false
	}
	if !g.Contested.IsZero() || len(g.Repairs) >= maxRepairs && v.Now.Sub(g.Repairs[0]) < contestWindow {
		g.Contested = v.Now.Truncate(time.Minute)
		return false
	}
	if v.Now.Before(g.retryAt) {
		return false
	}

	err := g.repair(ctx, v)
	g.note(err)
	g.retryAt = v.Now.Add(retryAfter) // ends when the file is seen with its protections
	if err == nil && !g.isNew(v) {
		g.Repairs = append(g.Repairs[max(len(g.Repairs)-maxRepairs+1, 0):], v.Now)
		g.RepairedKeys = g.weakerKeys()
	}
	return err == nil
}

// BeforeStart repairs a weaker file if agent.yaml allows that, even a contested one. It saves nothing, because the agent may run.
func (g *Guard) BeforeStart(ctx context.Context, held error) (repaired bool) {
	if !g.automatic || len(g.Lacking()) == 0 {
		return false
	}

	err := g.whyPaused(held)
	if err == nil {
		err = g.runner.Repair(ctx, g.Required, g.Model)
	}
	g.note(err)
	return err == nil
}

// whyForbidden says why not even a request may change the file.
func (g *Guard) whyForbidden(held error) error {
	switch {
	case !g.runner.Site.ManageYAML:
		return errNotAllowed
	case g.runner.ChangesSettings():
		return errMigrating
	case g.runner.HookRuns():
		return errRestarting
	}
	return held
}

// whyPaused says why only a request may change the file.
func (g *Guard) whyPaused(held error) error {
	if loaded := g.runner.Loaded; g.Migrating && loaded != nil && len(loaded.Lacks(g.Required)) > 0 {
		return errMigrating
	}
	return g.whyForbidden(held)
}

func (g *Guard) repair(ctx context.Context, v View) error {
	if err := g.runner.Repair(ctx, g.Required, g.Model); err != nil {
		return err
	}
	g.runner.Logger.Info("wrote the required protections into cassandra.yaml", "keys", g.weakerKeys())

	if g.file != nil && g.file.Loaded != nil && len(g.file.Loaded.Lacks(g.Required)) > 0 && !v.Listens {
		g.runner.ForgetLoaded()
	}
	return nil
}

func (g *Guard) note(err error) {
	if err == nil {
		g.problem = ""
	} else if err.Error() != g.problem {
		g.problem = err.Error()
		g.runner.Logger.Warn("cassandra.yaml was not repaired", "error", err)
	}
}

// keepKeys saves the security options of a good file, in the state folder and with the helper.
func (g *Guard) keepKeys(ctx context.Context, v View) {
	r := g.runner
	if g.settings() == nil || !g.informed && len(g.Required) == 0 {
		return
	}

	var err error
	if len(g.Required) == 0 {
		err = r.ForgetKeys()
	} else if !g.keysSaved {
		err = r.SaveKeys(g.Required)
	}
	if g.keysSaved = err == nil; err != nil {
		r.Logger.Warn("failed to update the saved security options", "error", err)
	}

	digest := r.Keys().Digest()
	if digest == g.shared || len(g.Lacking()) > 0 || g.whyForbidden(v.Held) != nil || v.Now.Before(g.shareAt) {
		return
	}
	if err := r.ShareKeys(ctx); err != nil {
		r.Logger.Warn("the helper failed to save the security options; will retry", "error", err)
		g.shareAt = v.Now.Add(time.Minute)
		return
	}
	g.shared = digest
}
