package guard

import (
	"context"
	"errors"
	"os"
	"time"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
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
	errNotAllowed = errors.New("agent.yaml does not let the agent edit cassandra.yaml; run `csm-agent join --start --allow edit,repair` on the node")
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
	// WrongPassword is true if a password in the file does not open its store. Such a file must not replace the saved keys.
	WrongPassword bool
}

// Advance answers a request, or repairs the file if it may. If it returns true, the caller must read the file again.
func (g *Guard) Advance(ctx context.Context, v View) (reread bool) {
	defer g.save()
	g.takeNotice()

	weaker := len(g.Lacking()) > 0
	if !weaker && g.settings() != nil {
		g.problem, g.retryAt = "", time.Time{}
		if v.Now.Sub(g.Contested) > contestWindow {
			g.Contested = time.Time{}
		}
	}
	g.keepKeys(ctx, v)

	if g.isBeingWritten() {
		g.firstWriteDue = weaker && g.isNew(v)
		return false
	}
	g.firstWriteDue = false

	switch {
	case g.isUnanswered(v.Request):
		g.Answered, g.AnsweredUntil = v.Request.Repair, v.Request.RepairUntil.AsTime()
		g.note(g.answer(ctx, v))
		return true
	case !weaker:
		return false
	case g.automatic, g.isNew(v):
		return g.repairUnasked(ctx, v)
	}
	return false
}

func (g *Guard) isUnanswered(request *agentv1.ProtectionTarget) bool {
	if request.GetRepair() == 0 {
		return false
	}
	return request.Repair != g.Answered || !request.RepairUntil.AsTime().Equal(g.AnsweredUntil)
}

func (g *Guard) isBeingWritten() bool {
	info, err := os.Stat(g.runner.Site.Config)
	return err == nil && time.Since(info.ModTime()).Abs() < settleFor
}

// isNew reports whether the node is stopped and has never had the required protections.
func (g *Guard) isNew(v View) bool {
	switch {
	case g.runner.Keys() != nil: // only a file with all protections is saved
		return false
	case v.Listens:
		return false
	case g.file.Process.ID != "": // Cassandra is starting
		return false
	}

	loaded := g.runner.Loaded
	return loaded == nil || len(loaded.Protections()) == 0
}

func (g *Guard) answer(ctx context.Context, v View) error {
	switch {
	case len(g.Required) == 0:
		return nil
	case g.settings() != nil && len(g.Lacking()) == 0:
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
	if g.isContested(v.Now) {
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
		g.recordRepair(v.Now, g.weakerKeys())
	}
	return err == nil
}

func (g *Guard) isContested(now time.Time) bool {
	switch {
	case !g.Contested.IsZero(): // only a whole window with a good file ends that
		return true
	case len(g.Repairs) < maxRepairs:
		return false
	}
	return now.Sub(g.Repairs[0]) < contestWindow
}

// BeforeStart repairs a weaker file if agent.yaml allows that, even a contested one. It runs outside the agent.
func (g *Guard) BeforeStart(ctx context.Context, now time.Time, held error) (repaired bool) {
	if !g.automatic || len(g.Lacking()) == 0 {
		return false
	}

	err := g.whyPaused(held)
	if err == nil {
		err = g.runner.Repair(ctx, g.Required, g.Model)
	}
	if g.note(err); err == nil {
		g.note(g.leaveNotice(now))
	}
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
	if g.Migrating && g.isWeaker(g.runner.Loaded) {
		return errMigrating
	}
	return g.whyForbidden(held)
}

// isWeaker reports whether settings are known, and lack a required protection.
func (g *Guard) isWeaker(s *nodeconfig.Settings) bool {
	return s != nil && len(s.Lacks(g.Required)) > 0
}

func (g *Guard) repair(ctx context.Context, v View) error {
	if err := g.runner.Repair(ctx, g.Required, g.Model); err != nil {
		return err
	}
	g.runner.Logger.Info("wrote the required protections into cassandra.yaml", "keys", g.weakerKeys())

	switch {
	case v.Listens: // Cassandra has read its file
	case g.file == nil:
	case g.isWeaker(g.file.Loaded):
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
	switch {
	case g.settings() == nil: // its passwords were not checked
		return
	case v.WrongPassword:
		return
	case !g.informed && len(g.Required) == 0: // the list may only be lost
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
	switch {
	case digest == g.shared:
		return
	case len(g.Lacking()) > 0: // the helper takes the keys from the file
		return
	case g.whyForbidden(v.Held) != nil: // the helper writes beside cassandra.yaml
		return
	case v.Now.Before(g.shareAt):
		return
	}

	if err := r.ShareKeys(ctx); err != nil {
		r.Logger.Warn("the helper failed to save the security options; will retry", "error", err)
		g.shareAt = v.Now.Add(time.Minute)
		return
	}
	g.shared = digest
}
