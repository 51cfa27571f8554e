//go:build linux

package hosts

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/process"
)

// bootScript gives a machine its own copy of the folders that software installs into. It then stays as process 1, and collects
// the processes that lose their parent. Its arguments are the host's name, the options of /tmp, and the folder of Cassandra's releases.
const bootScript = `set -e
hostname "$1"
mount -o bind,ro "$3" /mnt
for folder in etc opt root usr var; do
  mkdir -p $folder work/$folder
  mount -t overlay -o "lowerdir=/$folder,upperdir=$PWD/$folder,workdir=$PWD/work/$folder" overlay /$folder
done
mount -t tmpfs -o mode=755 tmpfs /run
mount -t tmpfs -o "$2" tmpfs /tmp
echo booted
while :; do sleep 1000 & wait; done
`

// A machine has its own files, processes, network and name. All its processes end with it.
type machine struct {
	// Dir holds the files that the machine has written, under their paths.
	Dir   string
	umask string
	init  *process.Process
}

// boot starts a machine that has the folder downloads as /mnt.
func boot(ctx context.Context, dir, name, downloads string, hardened bool) (*machine, error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}

	m, tmp := &machine{Dir: dir, umask: "022"}, "mode=1777"
	if hardened {
		m.umask, tmp = "077", "mode=1777,noexec,nosuid"
	}

	var err error
	m.init, err = process.Start(process.Spec{Name: name, Dir: dir, Log: filepath.Join(dir, "boot.log"), Path: "unshare",
		Args: []string{"--net", "--uts", "--mount", "--pid", "--mount-proc", "--kill-child", "bash", "-c", bootScript, "init", name, tmp, downloads}})
	if err != nil {
		return nil, err
	}

	isBooted := func() bool { return strings.Contains(m.init.Tail(1), "booted") }
	if err := m.init.Settle(ctx, 20*time.Millisecond, isBooted); err != nil {
		m.init.Kill()
		return nil, err
	}
	return m, nil
}

// enter returns the words that run a command in the machine, with the environment of a login.
func (m *machine) enter() []string {
	namespaces := fmt.Sprintf("/proc/%d/ns/", m.init.Pid())
	return []string{"nsenter", "--net=" + namespaces + "net", "--uts=" + namespaces + "uts", "--mount=" + namespaces + "mnt",
		"--pid=" + namespaces + "pid_for_children", "env", "-i", "HOME=/root", "PATH=/usr/sbin:/usr/bin"}
}

func (m *machine) shell(script string) []string {
	return append(m.enter(), "sh", "-ec", "umask "+m.umask+"\n"+script)
}

// Path returns the path by which the test reaches a file of the machine.
func (m *machine) Path(path string) string { return fmt.Sprintf("/proc/%d/root%s", m.init.Pid(), path) }

// Run runs a shell script as root, and returns what it printed.
func (m *machine) Run(ctx context.Context, script string) (string, error) {
	words := m.shell(script)
	c := exec.CommandContext(ctx, words[0], words[1:]...)
	c.WaitDelay = time.Second

	out, err := c.CombinedOutput()
	if err != nil {
		return string(out), fmt.Errorf("%.200s on %s: %w: %.2000s", script, m.init.Name, err, out)
	}
	return string(out), nil
}

// Spawn is like Run for a script that keeps running. Its output goes to NAME.log in Dir.
func (m *machine) Spawn(name, script string) (*process.Process, error) {
	words := m.shell(script)
	return process.Start(process.Spec{Name: name + " on " + m.init.Name, Path: words[0], Args: words[1:], Log: filepath.Join(m.Dir, name+".log")})
}

// Copy installs a file of the test in the machine, for all users.
func (m *machine) Copy(from, to string) error {
	data, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	return m.write(to, data)
}

func (m *machine) write(path string, data []byte) error {
	if err := os.MkdirAll(m.Path(filepath.Dir(path)), 0o755); err != nil {
		return err
	}
	return os.WriteFile(m.Path(path), data, 0o755)
}
