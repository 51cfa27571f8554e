package restart_test

import (
	"os"
	"strings"
	"testing"
)

func TestAHookThatWouldEndTheContainerStopsThePlan(t *testing.T) {
	n := newNode(t, head, "")
	n.process.PID = 1
	n.look()
	if got := n.runner.Facts().Problem; got != "" {
		t.Errorf("with the operator's own hook: got %q, want no problem", got)
	}

	n.must(os.WriteFile(n.Hook, []byte("#!/bin/sh\nexec '/usr/bin/csm-agent' helper relaunch 'cassandra' 'launch.json'\n"), 0o700))
	n.look()
	if got, want := n.runner.Facts().Problem, "the container would end"; !strings.Contains(got, want) {
		t.Errorf("with the hook of the join: got %q, want %q in it", got, want)
	}
}
