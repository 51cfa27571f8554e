//go:build linux

// Package sshd runs OpenSSH's sshd, with real sudo, in a host of a netlab. It needs root.
//
// Each server has a mount namespace with its own users, sudoers and /run, so it changes no file of the machine.
package sshd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/netlab"
	"github.com/cassandra-security-manager/csm/test/harness/process"
)

// The users of a server. User logs in, and has no password. The user cassandra cannot log in.
const (
	User                  = "deploy"
	userUID, CassandraUID = 61001, 61002
)

const program = "/usr/sbin/sshd"

// Server is one sshd on port 22 of all addresses of a host.
type Server struct {
	Host *netlab.Host
	// Dir holds its files. NoExec is an empty folder in it that is mounted noexec.
	Dir, NoExec string

	process *process.Process
	mounts  string
}

// Start creates dir, whose parents every user must be able to enter, and starts a server that accepts no key yet.
func Start(ctx context.Context, host *netlab.Host, dir string) (*Server, error) {
	for _, needed := range []string{program, "sudo", "ssh-keygen"} {
		if _, err := exec.LookPath(needed); err != nil || os.Geteuid() != 0 {
			return nil, errors.New("run as root, after: apt-get install --no-install-recommends openssh-server sudo")
		}
	}
	s := &Server{Host: host, Dir: dir, NoExec: filepath.Join(dir, "noexec")}
	if err := errors.Join(os.MkdirAll(s.NoExec, 0o755), os.Mkdir(s.Home(), 0o700), os.Chown(s.Home(), CassandraUID, CassandraUID),
		s.writeFiles(), s.NewHostKey()); err != nil {
		return nil, err
	}
	const script = `for f in passwd group sudoers; do mount --bind "$1/$f" /etc/$f; done
mount -t tmpfs -o mode=755 none /run; mkdir /run/sshd
mount -t tmpfs -o noexec,mode=1777 none "$1/noexec"
exec ` + program + ` -D -e -f "$1/sshd_config"`
	var err error
	s.process, err = process.Start(process.Spec{Name: "sshd", Path: "unshare", Args: []string{"--mount", "sh", "-euc", script, "sh", dir},
		Log: s.path("sshd.log"), Network: host.Namespace})
	if err != nil {
		return nil, err
	}
	if err := s.process.Settle(ctx, 20*time.Millisecond, func() bool { return strings.Contains(s.Log(), "Server listening") }); err != nil {
		s.process.Kill()
		return nil, err
	}
	s.mounts, err = os.Readlink(fmt.Sprintf("/proc/%d/ns/mnt", s.process.Pid()))
	return s, err
}

func (s *Server) path(name string) string { return filepath.Join(s.Dir, name) }

// Home is the home of the user cassandra.
func (s *Server) Home() string { return s.path("home") }

func (s *Server) writeFiles() error {
	passwd := fmt.Sprintf("root:*:0:0::/root:/bin/sh\nsshd:*:61000:61000::/run/sshd:/usr/sbin/nologin\n"+
		"%s:*:%d:%[2]d::/:/bin/sh\ncassandra:*:%d:%[3]d::%s:/usr/sbin/nologin\n", User, userUID, CassandraUID, s.Home())
	config := fmt.Sprintf(`HostKey %[1]s/host_key
HostCertificate %[1]s/host_key-cert.pub
AuthorizedKeysFile %[1]s/authorized_keys
TrustedUserCAKeys %[1]s/user_ca
PidFile none
StrictModes no
UsePAM no
PasswordAuthentication no
MaxStartups 200
MaxSessions 1
`, s.Dir)
	return errors.Join(s.write("passwd", passwd), s.write("group", "root:x:0:\n"), s.write("sshd_config", config),
		s.Authorize(""), s.TrustUserCA(""), s.Sudoers(""))
}

// write keeps the file's inode, so that a bind mount shows the change.
func (s *Server) write(name, text string) error {
	return os.WriteFile(s.path(name), []byte(text), 0o644)
}

// Authorize replaces the authorized_keys of all users.
func (s *Server) Authorize(publicKey string) error { return s.write("authorized_keys", publicKey+"\n") }

// TrustUserCA replaces the CA whose user certificates are accepted.
func (s *Server) TrustUserCA(publicKey string) error { return s.write("user_ca", publicKey+"\n") }

// Sudoers replaces the rules of sudo.
func (s *Server) Sudoers(rules string) error {
	return s.write("sudoers", "Defaults !fqdn, !syslog, use_pty\n"+rules+"\n")
}

// HostKeyFile is the public host key. sshd reads a certificate from beside it, under the name that ssh-keygen gives it.
func (s *Server) HostKeyFile() string { return s.path("host_key.pub") }

// NewHostKey replaces the host key for new connections.
func (s *Server) NewHostKey() error {
	for _, old := range []string{"host_key", "host_key-cert.pub"} {
		if err := os.RemoveAll(s.path(old)); err != nil {
			return err
		}
	}
	if out, err := exec.Command("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", s.path("host_key")).CombinedOutput(); err != nil {
		return fmt.Errorf("ssh-keygen: %w: %s", err, out)
	}
	return nil
}

// Log is the end of the server's log.
func (s *Server) Log() string { return process.Tail(s.path("sshd.log"), 30) }

// Processes returns the names, by id, of the processes that the server has started and that still run.
func (s *Server) Processes() map[int]string {
	out := map[int]string{}
	links, _ := filepath.Glob("/proc/[0-9]*/ns/mnt")
	for _, link := range links {
		pid, _ := strconv.Atoi(strings.Split(link, "/")[2])
		if mounts, _ := os.Readlink(link); mounts == s.mounts && pid != s.process.Pid() {
			name, _ := os.ReadFile(fmt.Sprintf("/proc/%d/comm", pid))
			out[pid] = strings.TrimSpace(string(name))
		}
	}
	return out
}

// HideOtherUsers lets each user of the server see only its own processes.
func (s *Server) HideOtherUsers(ctx context.Context) error {
	mount := exec.CommandContext(ctx, "nsenter", "--mount", "--target", strconv.Itoa(s.process.Pid()),
		"mount", "-t", "proc", "-o", "hidepid=invisible", "proc", "/proc")
	if out, err := mount.CombinedOutput(); err != nil {
		return fmt.Errorf("mount /proc for sshd: %w: %s", err, out)
	}
	return nil
}

// Cut kills the server's side of all connections, and leaves their commands running.
func (s *Server) Cut() { s.kill("sshd") }

// Stop ends the server and all that it started.
func (s *Server) Stop() {
	// The namespace exists until the listener ends, so no other one can have its number meanwhile.
	s.kill("")
	s.process.Kill()
}

func (s *Server) kill(namePrefix string) {
	for pid, name := range s.Processes() {
		if strings.HasPrefix(name, namePrefix) {
			_ = syscall.Kill(pid, syscall.SIGKILL) // it may have ended by itself
		}
	}
}
