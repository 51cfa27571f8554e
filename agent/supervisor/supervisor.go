// Package supervisor recognises a Cassandra that another program has started and watches: a container's init, ccm, runit and the like.
//
// The agent must not end such a process and start it again. The container would end, or the supervisor would start a second
// Cassandra, or lose track of the new one. The package only reads. Package setup deals with the units of systemd.
package supervisor

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/agent/procfs"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// ContainerRecipe is the advice for a Cassandra in a container.
const ContainerRecipe = "add the agent to the container's image, as docs/guides/containers.md#secure-your-own-container shows"

const joinWithoutRestarts = "join with --allow edit,repair; when CSM says so, "

var (
	// inits end their container when their first child ends.
	inits = []string{"catatonit", "docker-init", "dumb-init", "podman-init", "tini", "tini-static"}
	// managers start a child again when it ends.
	managers = []string{"circusd", "runsv", "s6-supervise", "supervise", "supervise-daemon", "supervisord"}
	shells   = []string{"ash", "bash", "dash", "ksh", "sh", "zsh"}
	// launchers wait for one command, and end with it.
	launchers = []string{"runuser", "su", "sudo", "timeout"}
)

// Supervisor is what keeps the agent from restarting a Cassandra.
type Supervisor struct {
	// Why completes "cannot restart Cassandra: …". Remedy tells the operator what to do instead.
	Why, Remedy string
}

// Refusal returns the error for a hook that would restart this Cassandra. It is nil for a nil Supervisor.
func (s *Supervisor) Refusal() error {
	if s == nil {
		return nil
	}
	return fault.New(fault.Refused, "no-restart-hook", "the agent's hook cannot restart Cassandra: %s", s.Why).Do("%s", s.Remedy)
}

// Find returns the supervisor of the Cassandra with this cassandra.yaml, or nil. proc is the process table. pid is 0 if
// Cassandra does not run.
func Find(proc string, pid int, config string) *Supervisor {
	if node := ccmNode(config); node != "" {
		return &Supervisor{"ccm runs it, and would lose track of a new process",
			fmt.Sprintf(joinWithoutRestarts+"run `ccm %[1]s stop && ccm %[1]s start`", node)}
	}
	if pid == 0 {
		return nil
	}
	return readLineage(procfs.Table(proc), pid, os.Getpid()).supervisor()
}

// ccmNode returns the name of the node if the file is CLUSTER/NODE/conf/cassandra.yaml of ccm, or "".
func ccmNode(config string) string {
	node := filepath.Dir(filepath.Dir(config))
	for _, file := range []string{filepath.Join(node, "node.conf"), filepath.Join(filepath.Dir(node), "cluster.conf")} {
		if _, err := os.Stat(file); err != nil {
			return ""
		}
	}
	return filepath.Base(node)
}

func (l lineage) supervisor() *Supervisor {
	if l.endsContainer() {
		return &Supervisor{"the container would end with it", ContainerRecipe}
	}

	name := programAmong(l.owner.Args, managers)
	if name == "" || !l.isForeground {
		return nil
	}
	return &Supervisor{name + " runs it, and would start a second one",
		joinWithoutRestarts + "restart Cassandra through " + name + ". Or write a hook that does (docs/guides/migration.md)"}
}

// endsContainer reports whether process 1 waits for Cassandra. Being its child is not enough: process 1 also adopts each
// Cassandra that was started in the background.
func (l lineage) endsContainer() bool {
	switch {
	case l.isProcessOne:
		return true
	case l.owner.PID != 1 || isInteractiveShell(l.owner.Args):
		return false
	case programAmong(l.owner.Args, inits) != "":
		return l.isOldestChild
	case !l.isForeground || programAmong(l.owner.Args, managers) != "":
		return false
	}

	// A script that has started both Cassandra and the agent, as in CI, waits for neither unless it shows Cassandra's output.
	return l.sharesOutput || l.sharesSession && !l.ownsCaller
}

// programAmong returns the name of a command line's program if it is in the list, or "". It looks behind a Python interpreter.
func programAmong(args, names []string) string {
	if len(args) > 1 && strings.HasPrefix(filepath.Base(args[0]), "python") {
		args = args[1:]
	}
	if len(args) == 0 {
		return ""
	}

	name := strings.TrimPrefix(filepath.Base(args[0]), "-") // a login shell has the dash
	if !slices.Contains(names, name) {
		return ""
	}
	return name
}

func isInteractiveShell(args []string) bool {
	namesScript := func(arg string) bool { return !strings.HasPrefix(arg, "-") }
	return programAmong(args, shells) != "" && !slices.ContainsFunc(args[1:], namesScript)
}

// isWrapper reports whether a process is a script or a launcher, which usually ends when its command does.
func isWrapper(args []string) bool {
	isScript := programAmong(args, shells) != "" && !isInteractiveShell(args)
	return isScript || programAmong(args, launchers) != ""
}
