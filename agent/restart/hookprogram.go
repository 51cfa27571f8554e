package restart

import (
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"regexp"
	"strings"
	"sync"

	"github.com/cassandra-security-manager/csm/agent/supervisor"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/trustedfile"
)

// RunningProgram is the program of this process, whatever its path names by now.
const RunningProgram = "/proc/self/exe"

// relaunchCall matches the command that `csm-agent join` writes into a hook.
var relaunchCall = regexp.MustCompile(`(?m)^[^#\n]*?'((?:[^'\n]|'\\'')+)' helper relaunch `)

// readHook returns the start of a hook, which may be a large program, or nil.
func readHook(hook string) []byte {
	f, err := os.Open(hook)
	if err != nil {
		return nil
	}
	defer f.Close()

	script, _ := io.ReadAll(io.LimitReader(f, 64<<10)) // a hook that cannot be read does not run either
	return script
}

// CheckHookPrograms refuses a hook whose interpreter or csm-agent another user can change. They run with the hook's rights.
func CheckHookPrograms(hook string) error {
	if interpreter := trustedfile.Interpreter(hook); interpreter != "" {
		if _, err := Trusted(interpreter); err != nil {
			return err
		}
	}

	program := HookProgram(hook)
	if program == "" {
		return nil
	}
	if _, err := Trusted(program); err != nil {
		return fault.New(fault.Refused, "untrusted-file", "the restart hook %s is not safe: %s", hook, fault.From(err).Message).
			Do("run `csm-agent join --start` as the owner of the hook, which gives it a safe copy of csm-agent")
	}
	return nil
}

// HookProgram returns the csm-agent that a hook runs, or "" if it runs none.
func HookProgram(hook string) string {
	match := relaunchCall.FindSubmatch(readHook(hook))
	if match == nil {
		return ""
	}
	return strings.ReplaceAll(string(match[1]), `'\''`, "'")
}

// IsOtherAgent reports whether a program is missing, or is another build than the running one.
func IsOtherAgent(program string) bool {
	if path, err := os.Executable(); err != nil || path == program { // an upgrade replaces both
		return false
	}
	own, err := ownDigest()
	if err != nil {
		return false
	}

	theirs, err := digestOf(program)
	return os.IsNotExist(err) || err == nil && theirs != own
}

var ownDigest = sync.OnceValues(func() (string, error) { return digestOf(RunningProgram) })

func digestOf(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()

	sum := sha256.New()
	_, err = io.Copy(sum, f)
	return string(sum.Sum(nil)), err
}

// hookCheck is the last comparison of the hook's csm-agent with this one. It holds while version stays the same.
type hookCheck struct {
	version string
	isOther bool
	// files are the hook and its csm-agent.
	files []string
}

// checkHook refuses a hook that runs another build of the agent, which may start Cassandra with other options than a plan shows.
func (r *Runner) checkHook() error {
	if _, err := Trusted(r.Site.Hook); err != nil {
		return err
	}

	program := HookProgram(r.Site.Hook)
	if program == "" {
		r.hookCheck = hookCheck{}
		return CheckHookPrograms(r.Site.Hook)
	}

	// The hook may be older than the supervisor, or may have been written while Cassandra was stopped.
	if err := supervisor.Find(r.Site.Read.Proc, r.inst.Process.PID, r.Site.Config).Refusal(); err != nil {
		return err
	}

	version := program
	if info, err := os.Stat(program); err == nil {
		version = fmt.Sprint(program, info.Size(), info.ModTime())
	}
	if version != r.hookCheck.version {
		r.hookCheck = hookCheck{version, IsOtherAgent(program), []string{r.Site.Hook, program}}
	}

	if !r.hookCheck.isOther {
		return CheckHookPrograms(r.Site.Hook)
	}
	return fault.New(fault.Refused, "hook-outdated", "the restart hook %s runs %s, which is not the csm-agent that runs now", r.Site.Hook, program).
		Do("stop the agent, and run `csm-agent join --start` as the owner of the hook, with your --config if you gave one")
}
