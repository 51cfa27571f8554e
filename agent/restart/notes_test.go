//go:build unix

package restart_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
)

const wayBack = "cassandra.yaml.csm-way-back"

// switchRelease unpacks a folder with only cassandra.yaml, and points the link "current" at it.
func (n *node) switchRelease(name string) {
	link := filepath.Join(n.dir, "current")
	n.must(os.Mkdir(filepath.Join(n.dir, name), 0o700), os.RemoveAll(link), os.Symlink(name, link))
	n.writeBeside("current/cassandra.yaml", head)
	n.Config, n.Notes = filepath.Join(link, "cassandra.yaml"), filepath.Join(n.dir, "agent.notes")
}

func (n *node) checkWrite() {
	n.must(n.ask(n.Site, nil, map[string]any{"do": "check", "instance": n.Config}))
}

func TestNotesSurviveASwitchedLinkAndADeletedRelease(t *testing.T) {
	names := []string{wayBack, "cassandra.yaml.csm-protected", "cassandra-env.sh.csm-jmx"}
	n := newNode(t, head, "")
	n.switchRelease("4.1")
	for _, name := range names {
		n.writeBeside("current/"+name, name)
	}
	n.checkWrite()

	n.switchRelease("5.0")
	n.must(os.RemoveAll(filepath.Join(n.dir, "4.1")))
	n.checkWrite()
	for _, name := range names {
		if got, err := os.ReadFile(filepath.Join(n.dir, "5.0", name)); string(got) != name {
			t.Errorf("got %q, %v; want %q", got, err, name)
		}
	}
}

func TestADeletedWayBackStaysDeleted(t *testing.T) {
	for _, switches := range []bool{false, true} {
		n := newNode(t, head, "")
		n.switchRelease("4.1")
		n.writeBeside("current/"+wayBack, "{}")
		n.checkWrite()

		n.must(os.Remove(filepath.Join(n.dir, "current", wayBack)))
		if switches {
			n.switchRelease("5.0")
		}
		n.checkWrite()
		if _, err := os.Stat(filepath.Join(n.dir, "current", wayBack)); err == nil {
			t.Errorf("with a switch: %t: got the note back, want it deleted", switches)
		}
	}
}

func TestAPlanNamesWhatARestartWouldGetWrong(t *testing.T) {
	for want, change := range map[string]func(*cassandra.Instance){
		"--cassandra /opt/next/cassandra.yaml": func(i *cassandra.Instance) { i.MovedTo = "/opt/next/cassandra.yaml" },
		"replace_address":                      func(i *cassandra.Instance) { i.Launch.NoRestart = "replace_address" },
		"JVM_EXTRA_OPTS":                       func(i *cassandra.Instance) { i.Launch.OnlyRelaunch = "JVM_EXTRA_OPTS" },
	} {
		n := newNode(t, head, "")
		inst := n.look()
		change(inst)

		n.runner.Observe(inst)
		if got := n.runner.Facts().Problem; !strings.Contains(got, want) {
			t.Errorf("got the problem %q, want %q in it", got, want)
		}
	}
}

func TestEachRunChecksWhoCanChangeThePrograms(t *testing.T) {
	for _, script := range []string{"#!/bin/sh\nexec 'PROGRAM' helper relaunch 'cassandra' 'launch.json'\n", "#!PROGRAM\n"} {
		n := newNode(t, head, "")
		program := filepath.Join(n.dir, "program")
		n.must(os.WriteFile(program, []byte("#!/bin/sh\n"), 0o700), os.WriteFile(n.Hook, []byte(strings.Replace(script, "PROGRAM", program, 1)), 0o700))
		n.must(n.Restart(t.Context()))

		n.must(os.Chmod(program, 0o777))
		expectReason(t, script, n.Restart(t.Context()), "untrusted-file")
	}
}

func TestCSMsOwnHookMayRestartAReplacement(t *testing.T) {
	n := newNode(t, head, "'/bin/true' helper relaunch cassandra launch.json")
	inst := n.look()
	inst.Launch.OnlyRelaunch = "JVM_EXTRA_OPTS"

	n.runner.Observe(inst)
	if got := n.runner.Facts().Problem; strings.Contains(got, "JVM_EXTRA_OPTS") {
		t.Errorf("got the problem %q, want none about the option", got)
	}
}
