package sshhost

import (
	"crypto/rand"
	"fmt"
	"os"
	"path"
	"strings"
	"time"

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
	receiveFile = `umask 077; set -C; cat > "$1" && chmod "$2" "$1" && echo && echo $(wc -c < "$1")`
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

// Upload copies a local file into the folder, and returns its path there. It uses the shell, because SFTP fails if a login
// script prints anything.
func (f *Folder) Upload(local, name string, mode os.FileMode) (string, error) {
	source, err := os.Open(local)
	if err != nil {
		return "", err
	}
	defer source.Close()
	info, err := source.Stat()
	if err != nil {
		return "", err
	}
	remote := path.Join(f.Path, name)
	size, err := f.client.runWith(uploadTimeout, source, Script(receiveFile, remote, fmt.Sprintf("%o", mode.Perm())))
	switch {
	case fault.HasReason(err, commandFailed):
		return "", fault.New(fault.Unavailable, "upload-failed", "cannot write %s: %s", remote, fault.From(err).Message).
			Do("make room for %d MiB there, or choose another folder with `csm node push setup --upload-dir DIR`", info.Size()>>20+1)
	case err == nil && size != fmt.Sprint(info.Size()):
		return "", fault.New(fault.Unavailable, "upload-failed", "%s received %.20q of %d bytes", f.client.host.Address, size, info.Size()).
			Do("make sure that no login script of %s reads standard input", f.client.host.User)
	}
	return remote, err
}
