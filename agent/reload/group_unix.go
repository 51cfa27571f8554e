//go:build unix

package reload

import (
	"os/exec"
	"syscall"
)

// ownGroup runs the command in its own process group, so that a timeout also kills the JVM that nodetool's script
// starts. Where the system supports it, the command dies when the helper is killed. systemd then ends its children with
// the unit's control group.
func ownGroup(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	dieWithUs(cmd.SysProcAttr)
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
}
