package install

import (
	"strings"

	"github.com/cassandra-security-manager/csm/agent/reload"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// reloadFailed is the error of a reload command that exited with a code other than 0.
func reloadFailed(out reload.Output) *fault.Error {
	var lines []string
	for line := range strings.Lines(out.Stderr + "\n" + out.Stdout) {
		// A JVM prints the options from its environment ("Picked up JAVA_TOOL_OPTIONS: ..."), and they may hold passwords.
		line = strings.TrimSpace(line)
		if line != "" && !strings.Contains(line, "Picked up ") && !strings.HasPrefix(line, "at ") {
			lines = append(lines, line)
		}
	}
	return fault.New(fault.Unavailable, "reload-failed", "the reload command failed with exit code %d: %.500s", out.ExitCode,
		strings.Join(lines, " ")).
		Do("run it on the node as the agent's user, and check `reload` and `jmx` in agent.yaml")
}

// blameReload puts the error of the last reload before a failed proof, because it is the likely cause.
func (t *transaction) blameReload(proof error) error {
	if proof == nil || t.reloadErr == nil {
		return proof
	}
	p, r := fault.From(proof), fault.From(t.reloadErr)
	return fault.New(p.Code, p.Reason, "%s; then %s", r.Message, p.Message).Do("%s", r.Remedy)
}
