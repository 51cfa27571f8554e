// Package restart takes one Cassandra through a step of a migration: edit cassandra.yaml, wait for the stores, restart, and
// wait until the node is back. README.md explains the design.
//
// It calls the hook only with the controllers' leave, and at most three times in a step: to restart, after it has undone its edit,
// and after it has put the whole previous file back. It saves each phase before the effect, so a killed agent never repeats a restart.
package restart

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// Files in the instance's state folder.
const (
	stateFile    = "restart.json"
	passwordFile = "store-password"
)

// startSlack covers the error of a process start time that is computed from the uptime.
const startSlack = 100 * time.Millisecond

// Options of a Runner.
type Options struct {
	Site Site
	// Host may be nil if the Site allows neither edits nor a hook.
	Host Host
	// Dir is the instance's state folder.
	Dir    string
	Logger *slog.Logger
	// Wake is called when a hook has ended.
	Wake func()
	// HasInstalled reports whether this agent has ever written the store of that name. If it is nil, all stores count as its own.
	HasInstalled func(store string) bool
	// Anchors returns what the cluster's truststores must hold, as DER. Now is the time for their certificates. Both may be nil.
	Anchors func() [][]byte
	Now     func() time.Time
}

// saved is the content of stateFile.
type saved struct {
	// Process is the last Cassandra that was seen, and Loaded the settings that it started with, if they are known.
	Process string               `json:"process"`
	Loaded  *nodeconfig.Settings `json:"loaded"`
	Step    step                 `json:"step"`
	// Failed is the last step if it failed, until the next one begins or the migration ends.
	Failed *step `json:"failed,omitempty"`
}

// Runner runs the steps of one Cassandra. Only the node's main loop may use it.
type Runner struct {
	Options
	saved
	written string
	// inst is nil while cassandra.yaml cannot be read. problem says why the node cannot take part.
	inst       *cassandra.Instance
	problem    string
	trial      trial
	peerTrial  peerTrial
	writeCheck writeCheck
	hookCheck  hookCheck
	keys       SecurityKeys
	// place is where cassandra.yaml was when the helper last brought its notes.
	place place
	// hook delivers the result of the running hook. It is nil while none runs.
	hook chan error
}

// Open reads what the previous run saved. Without it, the controllers' step starts again from what the node shows.
func Open(o Options) *Runner {
	if o.Anchors == nil {
		o.Anchors = func() [][]byte { return nil }
	}
	if o.Now == nil {
		o.Now = time.Now
	}

	r := &Runner{Options: o, keys: readKeys(filepath.Join(o.Dir, keysFile))}
	data, err := os.ReadFile(filepath.Join(o.Dir, stateFile))
	if err == nil {
		err = json.Unmarshal(data, &r.saved)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		o.Logger.Warn("failed to read the state of the last restart", "error", err)
		r.saved = saved{}
	}
	return r
}

func (r *Runner) save() error {
	data, err := json.Marshal(r.saved)
	if err != nil || string(data) == r.written {
		return err
	}
	if err := atomicfile.Replace(filepath.Join(r.Dir, stateFile), data, 0o600); err != nil {
		r.Logger.Error("failed to save the state of the restart", "error", err)
		return err
	}
	r.written = string(data)
	return nil
}

// Observe takes a newly read cassandra.yaml, or nil. It marks the stores that the running Cassandra does not serve yet.
func (r *Runner) Observe(inst *cassandra.Instance) {
	if r.inst = inst; inst == nil {
		r.problem = "cassandra.yaml cannot be read"
		return
	}
	if p := inst.Process; p.ID != "" && (p.ID != r.Process || r.Loaded != nil && !r.Loaded.Access.Known()) {
		if p.ID != r.Process { // otherwise the saved settings lack Access
			r.Process, r.Loaded = p.ID, nil
		}
		if info, err := os.Stat(inst.ConfigPath); err == nil && info.ModTime().Before(p.Started.Add(startSlack)) {
			if r.Loaded = inst.Settings(); r.Loaded != nil {
				r.Loaded.JVM = inst.Launch.Running
			}
		}
		_ = r.save() // logged; the next run compares the times again
	}
	if running := r.running(); running != nil {
		if file := inst.Settings(); file != nil { // the saved settings may lack options
			*running = running.WithAddedOptions(*file)
			if r.Step.ID == 0 { // only sstableloader reads this key, so an edit of it needs no restart
				running.SSLStoragePort = file.SSLStoragePort
			}
		}
		inst.MarkDormant(*running)
	}
	r.keepStartedScript()
	r.problem = r.check()
}

// running returns the settings of the running Cassandra, or nil if there is none or they are not known.
func (r *Runner) running() *nodeconfig.Settings {
	if r.inst == nil || r.inst.Process.ID != r.Process {
		return nil
	}
	return r.Loaded
}

// check tries what a migration will need, so that its plan can name a problem before anything changes.
func (r *Runner) check() string {
	settings := r.inst.Settings()
	switch {
	case r.inst.Product != "":
		return "CSM does not manage " + r.inst.Product
	case r.inst.MovedTo != "":
		return describe(r.inst.WhyMoved())
	case r.inst.Launch.NoRestart != "":
		return r.inst.Launch.NoRestart
	case r.inst.Launch.OnlyRelaunch != "" && HookProgram(r.Site.Hook) == "":
		return r.inst.Launch.OnlyRelaunch
	case settings == nil:
		return "a TLS section of cassandra.yaml is not understood; `csm-agent inspect` shows the line"
	}
	if r.Site.Hook != "" {
		if err := r.checkHook(); err != nil {
			return describe(err)
		}
	}
	if r.Step.ID != 0 { // a step reports its own failure
		r.trial = trial{}
		return ""
	}
	if r.trial = r.tryPasses(*settings); !r.Site.ManageYAML {
		return ""
	}
	return describe(r.trial.err)
}

// describe returns an error with its remedy, or "" for nil.
func describe(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}

// Facts returns the node's part of its report.
func (r *Runner) Facts() *agentv1.MigrationFacts {
	problem := r.problem
	if r.Step.ID == 0 { // a step reports its own failure
		problem = cmp.Or(problem, r.writeCheck.problem)
	}

	f := &agentv1.MigrationFacts{Running: r.running().Proto(), ManageYaml: r.Site.ManageYAML, Hook: r.Site.Hook != "",
		StoreFolder: r.Site.StoreFolder, Problem: clip.Bytes(problem, 1000), Step: r.Step.ID, Phase: r.Step.Phase,
		Detail: clip.Bytes(r.Step.Detail, 1000), AwaitsRetry: r.awaitsRetry()}
	if r.inst != nil {
		f.File, f.ClientTruststore = r.inst.Settings().Proto(), r.Site.paths(r.inst).ClientTruststore
	}
	return f
}

// Overrides returns those of cassandra.yaml as it is on disk.
func (r *Runner) Overrides() (all []*agentv1.Override) {
	if r.inst == nil {
		return nil
	}

	for _, o := range r.inst.Overrides() {
		all = append(all, &agentv1.Override{Key: o.Hidden, Change: o.Change})
	}
	return all
}

// storePassword returns the password for new stores. It is kept, because the stores outlive a restored cassandra.yaml.
func (r *Runner) storePassword() (string, error) {
	path := filepath.Join(r.Dir, passwordFile)
	if data, err := readFile(path); err == nil {
		return string(data), nil
	}

	if err := atomicfile.Create(path, []byte(rand.Text()), 0o600); err != nil && !errors.Is(err, fs.ErrExist) {
		return "", err
	}
	data, err := os.ReadFile(path)
	return string(data), err
}

// startHook runs the hook in the background, because the main loop must go on reporting.
func (r *Runner) startHook(ctx context.Context) {
	done := make(chan error, 1)
	r.hook = done
	go func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), r.Site.Timeout+helperFor)
		defer cancel()
		done <- r.Host.Restart(ctx)
		r.Wake()
	}()
}

// hookResult reports whether the hook still runs. It returns the hook's error once.
func (r *Runner) hookResult() (runs bool, err error) {
	select {
	case err = <-r.hook:
		r.hook = nil
	default:
	}
	return r.hook != nil, err
}
