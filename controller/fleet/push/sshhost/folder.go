package sshhost

import (
	"crypto/rand"
	"errors"
	"os"
	"path"
	"strings"
	"time"

	"github.com/pkg/sftp"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	scriptTimeout = 30 * time.Second
	uploadTimeout = 10 * time.Minute
)

// The scripts have one line each and no exclamation mark, because the login shell may be csh.
const (
	// A link or another user's folder with a matching name is left alone: any user can write to /tmp.
	makeFolder = `for d in "$1"*; do [ -h "$d" ] || { [ -d "$d" ] && [ -O "$d" ] && rm -rf -- "$d"; }; done; ` +
		`mkdir -m 755 -- "$2" && (umask 077; : > "$2/x") && chmod 700 "$2/x" || exit; ` +
		`if [ -x "$2/x" ]; then x=exec; else x=noexec; fi; rm -f -- "$2/x"; echo; echo $x $(uname -sm)`
	// The trap keeps the shell alive to remove the folder, also after the connection is cut.
	runAndRemove = `d=$1; shift; trap : HUP PIPE TERM; "$@"; s=$?; rm -rf -- "$d"; exit $s`
)

// Folder is a temporary folder on a host. Every user can read it, so it must hold no secret.
type Folder struct {
	Path string
	// Platform is the host's GOOS and GOARCH, such as linux-amd64.
	Platform string
	// NoExec is set if programs in the folder cannot run.
	NoExec bool

	client *Client
}

var goArch = strings.NewReplacer("x86_64", "amd64", "aarch64", "arm64")

// MakeFolder creates a folder whose path begins with prefix. It removes such folders that interrupted uploads left.
func (c *Client) MakeFolder(prefix string) (*Folder, error) {
	f := &Folder{Path: prefix + strings.ToLower(rand.Text()[:12]), client: c}
	out, err := c.Run(scriptTimeout, "", Script(makeFolder, prefix, f.Path)...)
	if err != nil {
		return nil, err
	}
	words := strings.Fields(strings.ToLower(out))
	if len(words) != 3 || words[0] != "exec" && words[0] != "noexec" {
		return nil, fault.New(fault.Refused, "no-shell", "%s did not run a shell command, and printed %.100q", c.host.Address, out).
			Do("give the user %s a login shell and no forced command", c.host.User)
	}
	f.NoExec, f.Platform = words[0] == "noexec", words[1]+"-"+goArch.Replace(words[2])
	return f, nil
}

// Remove deletes the folder. If that fails, the next MakeFolder does it.
func (f *Folder) Remove() { _, _ = f.client.Run(scriptTimeout, "", "rm", "-rf", "--", f.Path) }

// RemoveAfter returns the command that runs words and then deletes the folder.
func (f *Folder) RemoveAfter(words ...string) []string {
	return Script(runAndRemove, append([]string{f.Path}, words...)...)
}

// Upload copies a local file into the folder over SFTP, and returns its path there.
func (f *Folder) Upload(local, name string, mode os.FileMode) (string, error) {
	source, err := os.Open(local)
	if err != nil {
		return "", err
	}
	defer source.Close()
	defer time.AfterFunc(uploadTimeout, f.client.Close).Stop()
	remote := path.Join(f.Path, name)
	failed := func(err error) error {
		if errors.Is(err, sftp.ErrSSHFxConnectionLost) {
			return f.client.Lost(err)
		}
		return fault.Wrap(err, fault.Unavailable, "upload-failed", "cannot copy %s to %s", remote, f.client.host.Address).
			Do("check the free space there, and that sshd_config has the sftp subsystem")
	}
	files, err := sftp.NewClient(f.client.ssh, sftp.UseConcurrentWrites(true))
	if err != nil {
		return "", failed(err)
	}
	defer files.Close()
	file, err := files.OpenFile(remote, os.O_WRONLY|os.O_CREATE|os.O_EXCL)
	if err != nil {
		return "", failed(err)
	}
	if err = file.Chmod(mode); err == nil {
		_, err = file.ReadFrom(source)
	}
	if err := errors.Join(err, file.Close()); err != nil {
		return "", failed(err)
	}
	return remote, nil
}
