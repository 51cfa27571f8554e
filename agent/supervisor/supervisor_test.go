//go:build unix

package supervisor_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/supervisor"
)

const (
	foreground = "java -Dcassandra-foreground=yes org.apache.cassandra.service.CassandraDaemon"
	background = "java org.apache.cassandra.service.CassandraDaemon"
	container  = "the container would end"
	// cassandra is the PID of Cassandra, and caller stands for that of the test.
	cassandra, caller = 50, -1
)

type process struct {
	pid, parent, session int
	command, output      string
}

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// writeTable moves all PIDs but 1 above that of the test, so that none equals it. It returns the table and Cassandra's PID.
func writeTable(t *testing.T, processes []process) (dir string, pid int) {
	t.Helper()
	moved := func(pid int) int {
		switch pid {
		case caller:
			return os.Getpid()
		case 0, 1:
			return pid
		}
		return os.Getpid() + pid
	}

	dir = t.TempDir()
	for _, p := range processes {
		folder := filepath.Join(dir, fmt.Sprint(moved(p.pid)))
		write(t, folder+"/cmdline", strings.ReplaceAll(p.command, " ", "\x00"))
		write(t, folder+"/status", fmt.Sprintf("PPid:\t%d\nNSsid:\t%d\n", moved(p.parent), moved(p.session)))
		write(t, folder+"/fd/0", "")
		if strings.HasPrefix(p.command, "java") {
			pid = moved(p.pid)
		}
		if p.output == "" {
			continue
		}
		if err := os.Symlink(p.output, folder+"/fd/1"); err != nil {
			t.Fatal(err)
		}
	}
	return dir, pid
}

func TestTheAgentLeavesASupervisedCassandraAlone(t *testing.T) {
	dockerInit := process{1, 0, 1, "/sbin/docker-init -- start", ""}
	script := process{1, 0, 1, "/bin/bash /start.sh", "pipe:[1]"}
	systemd := process{1, 0, 1, "/sbin/init", "/dev/null"}
	agentOfScript := process{caller, 1, 1, "csm-agent", "pipe:[1]"}

	for name, c := range map[string]struct {
		table []process
		want  string
	}{
		"process 1":                  {[]process{{1, 0, 1, foreground, ""}}, container},
		"docker run --init":          {[]process{dockerInit, {cassandra, 1, 1, foreground, ""}}, container},
		"a script under dumb-init":   {[]process{{1, 0, 1, "dumb-init start", ""}, {7, 1, 7, "sh start", ""}, {cassandra, 7, 7, background, ""}}, container},
		"a script of another user":   {[]process{{1, 0, 1, "sh /start.sh", ""}, {7, 1, 1, "su cassandra", ""}, {cassandra, 7, 50, foreground, ""}}, container},
		"a script that has an agent": {[]process{script, agentOfScript, {cassandra, 1, 1, foreground, "pipe:[1]"}}, container},
		"a script that keeps a log":  {[]process{script, {cassandra, 1, 1, foreground, "/log"}}, container},
		"runit":                      {[]process{systemd, {7, 1, 7, "runsv db", ""}, {cassandra, 7, 7, foreground, ""}}, "runsv runs it"},
		"supervisord as process 1":   {[]process{{1, 0, 1, "/usr/bin/python3 /usr/bin/supervisord", ""}, {cassandra, 1, 1, foreground, ""}}, "supervisord runs it"},

		"a daemon on a host":           {[]process{systemd, {cassandra, 1, 9, background, "/dev/null"}}, ""},
		"restarted by CSM on a host":   {[]process{systemd, {cassandra, 1, 50, foreground, "/dev/null"}}, ""},
		"a terminal":                   {[]process{systemd, {7, 1, 7, "-bash", "/dev/pts/0"}, {cassandra, 7, 7, foreground, "/dev/pts/0"}}, ""},
		"docker run -it bash":          {[]process{{1, 0, 1, "bash -l", "/dev/pts/0"}, {cassandra, 1, 1, foreground, "/dev/pts/0"}}, ""},
		"adopted by an init":           {[]process{dockerInit, {7, 1, 1, "sleep infinity", ""}, {cassandra, 1, 1, foreground, ""}}, ""},
		"a test in a container":        {[]process{dockerInit, {7, 1, 1, "ring.test", ""}, {cassandra, 7, 1, foreground, ""}}, ""},
		"adopted by the script of CI":  {[]process{script, agentOfScript, {cassandra, 1, 1, foreground, "/log"}}, ""},
		"a daemon of a script":         {[]process{script, {cassandra, 1, 1, background, "pipe:[1]"}}, ""},
		"started by docker exec":       {[]process{script, {cassandra, 1, 9, foreground, "/log"}}, ""},
		"sessions outside a namespace": {[]process{{1, 0, 0, "sleep infinity", ""}, {cassandra, 1, 0, foreground, "/log"}}, ""},
		"a hidden parent":              {[]process{{cassandra, 1, 1, foreground, ""}}, ""},
		"stopped":                      {[]process{dockerInit}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			table, pid := writeTable(t, c.table)

			got := ""
			if found := supervisor.Find(table, pid, table+"/conf/cassandra.yaml"); found != nil {
				got = found.Why
			}
			if !strings.HasPrefix(got, c.want) || c.want == "" && got != "" {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestCCMRestartsItsOwnNodes(t *testing.T) {
	cluster := t.TempDir()
	write(t, cluster+"/cluster.conf", "")
	write(t, cluster+"/node2/node.conf", "")

	const want = "ccm node2 stop && ccm node2 start"
	got := supervisor.Find(t.TempDir(), 0, cluster+"/node2/conf/cassandra.yaml")
	if got == nil || !strings.Contains(got.Remedy, want) {
		t.Errorf("got %+v, want the remedy %q", got, want)
	}
}
