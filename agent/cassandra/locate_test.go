//go:build unix

package cassandra_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestLocateFindsTheCassandraThatIsMeant(t *testing.T) {
	// A process is its working directory and its arguments; @ stands for the test's folder.
	tarball := []string{"@/tarball", "-cp", "bin/../conf:lib/a.jar"}
	debian := []string{"", "-cp", "@/etc:/usr/share/cassandra/a.jar"}
	for name, c := range map[string]struct {
		processes  [][]string
		named, dir string
		env        map[string]string
		noUsual    bool
		want       string // file, or reason of the error
		pid        int
	}{
		"a tarball that runs":           {processes: [][]string{tarball}, want: "tarball/conf/cassandra.yaml", pid: 100},
		"a package of another user":     {processes: [][]string{debian}, want: "etc/cassandra.yaml", pid: 100},
		"a file named by a property":    {processes: [][]string{{"/", "-Dcassandra.config=file://@/b.yaml"}}, want: "b.yaml", pid: 100},
		"a stopped package":             {want: "etc/cassandra.yaml"},
		"a stopped tarball":             {dir: "tarball", want: "tarball/conf/cassandra.yaml"},
		"CASSANDRA_HOME":                {env: map[string]string{"CASSANDRA_HOME": "tarball"}, want: "tarball/conf/cassandra.yaml"},
		"two that run":                  {processes: [][]string{tarball, debian}, want: "several-cassandras"},
		"two, in the folder of one":     {processes: [][]string{tarball, debian}, dir: "etc", want: "etc/cassandra.yaml", pid: 101},
		"one runs, in another's folder": {processes: [][]string{debian}, dir: "tarball", want: "several-cassandras"},
		"a named folder": {processes: [][]string{tarball, debian}, named: "tarball",
			want: "tarball/conf/cassandra.yaml", pid: 100},
		"a mistyped name":  {processes: [][]string{tarball}, named: "tarbal", want: "no-cassandra-yaml"},
		"none":             {noUsual: true, want: "no-cassandra-yaml"},
		"one out of sight": {processes: [][]string{{"", "-cp", "bin/../conf"}}, noUsual: true, want: "no-cassandra-yaml"},
	} {
		t.Run(name, func(t *testing.T) {
			top := t.TempDir()
			write := func(name, text string) {
				path := filepath.Join(top, name)
				if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(path, []byte(strings.ReplaceAll(text, "@", top)), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			for _, file := range []string{"tarball/conf/cassandra.yaml", "etc/cassandra.yaml", "b.yaml"} {
				write(file, "cluster_name: x\n")
			}
			for i, p := range c.processes {
				dir := fmt.Sprintf("proc/%d/", 100+i)
				write(dir+"cmdline", "java\x00"+strings.Join(p[1:], "\x00")+"\x00org.apache.cassandra.service.CassandraDaemon\x00")
				write(dir+"status", "Name:\tjava\nUid:\t0\t999\t999\t999\n")
				if p[0] == "" {
					continue
				}
				if err := os.Symlink(strings.ReplaceAll(p[0], "@", top), filepath.Join(top, dir, "cwd")); err != nil {
					t.Fatal(err)
				}
			}
			s := cassandra.Search{Named: c.named, Dir: filepath.Join(top, c.dir), Proc: filepath.Join(top, "proc"),
				Env: func(name string) string { return c.env[name] }}
			if !c.noUsual {
				s.Folders = []string{filepath.Join(top, "missing"), filepath.Join(top, "etc")}
			}
			got, err := s.Locate()
			switch {
			case err != nil && !fault.HasReason(err, c.want):
				t.Errorf("got %v, want %s", err, c.want)
			case err == nil && (got.Config != filepath.Join(top, c.want) || got.PID != c.pid || c.pid != 0 && got.UID != 999):
				t.Errorf("got %+v, want %s of process %d", got, c.want, c.pid)
			}
		})
	}
}
