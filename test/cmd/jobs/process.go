//go:build linux

package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"syscall"
	"time"
)

// initScript is the first process of a job's namespaces. It waits for the network, and then reaps the job's orphans.
// 10.0.2.3 is the name server of slirp4netns. All jobs share the file that names it, so none truncates it.
const initScript = `set -e
read -r -n 1 <&3
exec 3<&-
mount -t proc proc /proc
echo nameserver 10.0.2.3 1<>/run/csm-test-resolv.conf
mount --bind /run/csm-test-resolv.conf /etc/resolv.conf
"$@"
exit`

// A child is a started job.
type child struct {
	command *exec.Cmd
	// gateway lets an isolated job download, and is nil for any other.
	gateway *exec.Cmd
}

// startProcess starts a job in a process group of its own. An isolated job also has its own network, mounts and process IDs.
func startProcess(ctx context.Context, j job, env []string, log *os.File, isolated bool) (*child, error) {
	args := j.command
	if j.isAmong(idleJobs) {
		args = append([]string{"nice", "-n", "19"}, args...)
	}
	if isolated {
		args = append([]string{"bash", "-c", initScript, "init"}, args...)
	}

	c := exec.CommandContext(ctx, args[0], args[1:]...)
	c.Dir, c.Stdout, c.Stderr = j.folder, log, log
	c.Env = append(c.Environ(), env...)
	c.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}

	// These tests spend a quarter of their time on garbage. Scenarios run real programs, which keep the default.
	if j.isInProcess() {
		c.Env = append(c.Env, "GOGC=400")
	}

	// SIGQUIT makes a Go program print its stacks.
	c.Cancel = func() error { return syscall.Kill(-c.Process.Pid, syscall.SIGQUIT) }
	c.WaitDelay = 5 * time.Second

	p := &child{command: c}
	if isolated {
		return p, p.startIsolated(ctx)
	}
	return p, c.Start()
}

func (p *child) startIsolated(ctx context.Context) error {
	waits, ready, err := os.Pipe()
	if err != nil {
		return fmt.Errorf("make a pipe: %w", err)
	}
	defer waits.Close()
	defer ready.Close()

	p.command.ExtraFiles = []*os.File{waits}
	p.command.SysProcAttr.Cloneflags = syscall.CLONE_NEWNET | syscall.CLONE_NEWPID
	p.command.SysProcAttr.Unshareflags = syscall.CLONE_NEWNS
	if err := p.command.Start(); err != nil {
		return fmt.Errorf("start in new namespaces: %w", err)
	}

	gateway := exec.CommandContext(ctx, "slirp4netns", "--configure", "--mtu=65520", "--disable-host-loopback", "--ready-fd=3",
		strconv.Itoa(p.command.Process.Pid), "tap0")
	gateway.ExtraFiles, gateway.Stderr = []*os.File{ready}, p.command.Stderr
	if err := gateway.Start(); err != nil {
		_ = p.command.Process.Kill() // it still waits for the network
		_ = p.wait()
		return fmt.Errorf("connect the job's network: %w", err)
	}

	p.gateway = gateway
	return nil
}

// wait also ends all processes that the job has left, so that none disturbs another job.
func (p *child) wait() error {
	err := p.command.Wait()
	_ = syscall.Kill(-p.command.Process.Pid, syscall.SIGKILL) // mostly none is left

	if p.gateway != nil {
		_ = p.gateway.Process.Kill() // it may have failed
		_ = p.gateway.Wait()         // it reports the kill
	}
	return err
}

// used returns the processor time of an ended process, and of those that it has waited for.
func (p *child) used() time.Duration {
	return p.command.ProcessState.UserTime() + p.command.ProcessState.SystemTime()
}
