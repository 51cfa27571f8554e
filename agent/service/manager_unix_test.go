//go:build unix

package service

import (
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestStatesOfASystemdUnit(t *testing.T) {
	const listed = "csm-agent.service enabled enabled"
	for _, c := range []struct {
		active, files string
		want          State
	}{
		{"active", listed, Running},
		{"reloading", listed, Running},
		{"deactivating", listed, Stopping},
		{"failed", listed, Stopped},
		{"inactive", listed, Stopped},
		{"failed", "0 unit files listed.", NotThere},
		{"inactive", "0 unit files listed.", NotThere},
		{"", "", Undefined},
	} {
		got, err := systemdState(func(_ string, args ...string) (answer, error) {
			return answer{stdout: map[string]string{"is-active": c.active, "list-unit-files": c.files}[args[0]], exitCode: 3}, nil
		})
		if got != c.want || (err != nil) != (c.want == Undefined) {
			t.Errorf("%q, %q: got %s, %v; want %s", c.active, c.files, got, err, c.want)
		}
	}
}

func TestStatesOfAnInitScript(t *testing.T) {
	for _, c := range []struct {
		platform, script string
		want             State
	}{
		{sysV, "", NotThere},
		{sysV, "echo Running", Running},
		{sysV, "echo Stopped; exit 1", Stopped},
		{sysV, "exit 2", Undefined},
		{openRC, "", NotThere},
		{openRC, "exit 0", Running},
		{openRC, "exit 4", Stopping},
		{openRC, "exit 32", Stopped},
	} {
		path := filepath.Join(t.TempDir(), Name)
		if c.script != "" {
			if err := os.WriteFile(path, []byte("#!/bin/sh\n"+c.script+"\n"), 0o700); err != nil {
				t.Fatal(err)
			}
		}
		if got, err := scriptState(c.platform, path); got != c.want || (err != nil) != (c.want == Undefined) {
			t.Errorf("%s, %q: got %s, %v; want %s", c.platform, c.script, got, err, c.want)
		}
	}
}

func TestTheAgentSwitchesItsUserWhereTheManagerDoesNot(t *testing.T) {
	for platform, want := range map[string]bool{systemd: false, launchd: false, sysV: true, openRC: true, "freebsd": true} {
		if args := options().argumentsFor(platform); slices.Contains(args, "cassandra") != want {
			t.Errorf("%s: %v", platform, args)
		}
	}
}

// The switch cannot be undone, so it runs in a child process.
func TestBecomeUser(t *testing.T) {
	const name, child = "daemon", "CSM_TEST_BECOME_USER"
	if os.Getenv(child) != "" {
		err := BecomeUser(name)
		groups, _ := os.Getgroups()
		fmt.Printf("failed=%v uid=%d/%d gid=%d root-group=%v\n", err != nil, os.Getuid(), os.Geteuid(), os.Getegid(),
			slices.Contains(groups, 0))
		return
	}
	u, err := user.Lookup(name)
	if err != nil {
		t.Fatal(err)
	}
	want := fmt.Sprintf("failed=false uid=%s/%[1]s gid=%s root-group=false", u.Uid, u.Gid)
	if os.Geteuid() != 0 {
		want = "failed=true"
	}
	c := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestBecomeUser$")
	c.Env = append(os.Environ(), child+"=1")
	if out, _ := c.CombinedOutput(); !strings.Contains(string(out), want) {
		t.Errorf("want %q, got %s", want, out)
	}
}
