//go:build unix

package signer

import (
	"os/exec"
	"syscall"
)

// killChildren makes a timeout end the whole process group, because a command is usually a script around a client.
func killChildren(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
}
