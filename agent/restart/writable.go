package restart

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Each check starts the helper, so a good result is kept longer than a bad one.
const (
	recheckWritable   = 10 * time.Minute
	recheckUnwritable = 10 * time.Second
)

// writeCheck is the helper's last answer to CheckWrite.
type writeCheck struct {
	time time.Time
	// access describes the file and its folder at that time.
	access  string
	problem string
	// envProblem is the answer to CheckEnv.
	envProblem string
}

// CheckWrite implements Host.
func (s Site) CheckWrite(context.Context) error {
	path, err := resolve(s.Config)
	if err != nil {
		return err
	}
	return unwritable(tryRewrite(path), path)
}

// CheckWrite asks the helper, when that is due, whether it could replace cassandra.yaml. It reports whether the answer has changed.
func (r *Runner) CheckWrite(ctx context.Context, now time.Time) (changed bool) {
	if !r.Site.ManageYAML || r.inst == nil || r.hook != nil { // the helper serves one request at a time
		return false
	}

	last, access, keep := r.writeCheck, describeAccess(r.Site.Config)+describeAccess(r.Site.envFile()), recheckWritable
	if last.problem != "" {
		keep = recheckUnwritable
	}
	if access == last.access && now.Sub(last.time).Abs() < keep {
		return false
	}

	ctx, cancel := context.WithTimeout(ctx, helperFor)
	defer cancel()
	r.writeCheck = writeCheck{now, access, describe(r.Host.CheckWrite(ctx)), ""}
	if err := r.Host.CheckEnv(ctx); err != nil {
		r.writeCheck.envProblem = "the agent " + fault.From(err).Message
	}
	return r.writeCheck.problem != last.problem || r.writeCheck.envProblem != last.envProblem
}

// WhyNoEnvEdit says why the helper could not replace cassandra-env.sh, or returns "".
func (r *Runner) WhyNoEnvEdit() string {
	if r.writeCheck.problem != "" { // it stops every plan, and may have the same cause
		return ""
	}
	return r.writeCheck.envProblem
}

// HookRuns reports whether the helper is busy with a restart.
func (r *Runner) HookRuns() bool { return r.hook != nil }
