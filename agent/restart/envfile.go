package restart

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/relaunch"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
)

const jmxRecordText = "CSM keeps JMX closed on this node. It needs no line in cassandra-env.sh for that.\n"

func (s Site) envFile() string { return filepath.Join(filepath.Dir(s.Config), nodeconfig.EnvFile) }

// An envState is what CSM has put into and beside cassandra-env.sh.
type envState struct {
	lines     nodeconfig.JVM
	jmxRecord bool
}

// envFor returns the state that gives the wanted options. ownJMX is true if JMX is closed without CSM's line.
func (s Site) envFor(want nodeconfig.JVM, ownJMX bool) envState {
	e := envState{want, want.GuardJMX && ownJMX}
	if e.jmxRecord {
		e.lines.GuardJMX = nodeconfig.JVMOfScript(s.envScript()).GuardJMX // a line that works stays
	}
	return e
}

func (s Site) hasEnv(e envState) bool {
	return e.lines.IsIn(s.envScript()) && e.jmxRecord == s.hasJMXRecord()
}

func (s Site) writeEnv(e envState) error {
	if err := s.editEnv(e.lines); err != nil {
		return err
	}
	return s.setJMXRecord(e.jmxRecord)
}

// editEnv adds or removes CSM's own lines in cassandra-env.sh. They are constants and a path of agent.yaml, so a request
// cannot put a command there.
func (s Site) editEnv(want nodeconfig.JVM) error {
	if want.IsIn(s.envScript()) {
		return nil
	}

	path, err := resolve(s.envFile())
	if errors.Is(err, fs.ErrNotExist) {
		return unwritable(err, s.envFile())
	}
	if err != nil {
		return err
	}
	return update(path, func(script []byte) ([]byte, error) { return []byte(want.ScriptFor(string(script), s.StoreFolder)), nil })
}

// envScript returns the content of cassandra-env.sh, or "" if it is unreadable.
func (s Site) envScript() string {
	path, _ := filepath.EvalSymlinks(s.envFile())
	script, _ := readFile(path)
	return string(script)
}

// CheckEnv implements Host.
func (s Site) CheckEnv(context.Context) error {
	path, err := resolve(s.envFile())
	if err == nil {
		err = tryRewrite(path)
	}
	return unwritable(err, s.envFile())
}

func (s Site) hasJMXRecord() bool {
	_, err := os.Lstat(s.envFile() + cassandra.JMXRecordSuffix)
	return err == nil
}

func (s Site) setJMXRecord(want bool) error {
	if want == s.hasJMXRecord() {
		return nil
	}
	folder, err := resolve(filepath.Dir(s.Config))
	if err != nil {
		return err
	}

	path := filepath.Join(folder, nodeconfig.EnvFile+cassandra.JMXRecordSuffix)
	if !want {
		return unwritable(os.Remove(path), path)
	}
	return unwritable(atomicfile.Replace(path, []byte(jmxRecordText), 0o644), path)
}

// recordOwnJMX notes whether a running node needs the line that it has. If it does not, a package may replace the script without an alert.
func (s Site) recordOwnJMX(yaml []byte) error {
	inst, err := s.Read.Parse(s.Config, yaml)
	if err != nil || !inst.Launch.Lines.GuardJMX || inst.Process.PID == 0 {
		return err
	}
	return s.setJMXRecord(!inst.Launch.NeedsJMXLine)
}

// hasOwnJMX reports whether JMX is closed without CSM's line.
func (r *Runner) hasOwnJMX() bool {
	inst := r.inst
	if inst == nil { // a repair before a start has observed nothing
		inst, _, _ = r.Site.Read.Read(r.Site.Config)
	}
	if inst == nil || inst.Launch.NeedsJMXLine {
		return false
	}

	// Options can also come from the environment, which a stopped node does not show. So one that was protected keeps its way.
	isNew := r.keys == nil
	return inst.JMX.IsClosed() || inst.Launch.HasJMXRecord || isNew
}

// NeedsNoJMXLine reports whether cassandra-env.sh lacks CSM's line for JMX, and an edit would not add it.
func (r *Runner) NeedsNoJMXLine() bool {
	return r.inst != nil && !r.inst.Launch.Lines.GuardJMX && r.hasOwnJMX()
}

// keepStartedScript copies cassandra-env.sh while it is older than the running Cassandra. The hook compares it with the later script.
func (r *Runner) keepStartedScript() {
	info, err := os.Stat(r.Site.envFile())
	if err != nil || r.Site.Hook == "" || !info.ModTime().Before(r.inst.Process.Started.Add(startSlack)) {
		return
	}

	path, script := filepath.Join(r.Dir, relaunch.StartedEnvFile), r.Site.envScript()
	if kept, _ := readFile(path); string(kept) == script { // a missing copy is empty
		return
	}
	if err := atomicfile.Replace(path, []byte(script), 0o600); err != nil {
		r.Logger.Warn("failed to keep a copy of cassandra-env.sh", "error", err)
	}
}
