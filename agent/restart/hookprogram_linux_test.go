package restart_test

import (
	"os"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/restart"
)

func TestAHookWithAnotherAgentStopsThePlan(t *testing.T) {
	n := newNode(t, head, "")
	program := n.dir + "/csm-agent"
	n.must(os.WriteFile(n.Hook, []byte("#!/bin/sh\nexec '"+program+"' helper relaunch 'cassandra' 'launch.json'\n"), 0o700))
	n.writeBeside("csm-agent", "an earlier release")

	n.look()
	for _, want := range []string{n.Hook, program, "csm-agent join"} {
		if got := n.runner.Facts().Problem; !strings.Contains(got, want) {
			t.Errorf("got the problem %q, want %q in it", got, want)
		}
	}

	own, err := os.ReadFile(restart.RunningProgram)
	n.must(err, os.WriteFile(program, own, 0o700))
	n.look()
	if got := n.runner.Facts().Problem; got != "" {
		t.Errorf("with a copy of this program: got %q, want no problem", got)
	}
}
