//go:build linux && components

// Package sessions tests logins with csm against three real controllers.
package sessions

import (
	"bufio"
	"bytes"
	"encoding/json"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/pquerna/otp/totp"

	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/process"
	"github.com/cassandra-security-manager/csm/test/harness/programs"
)

const password = "tulip gravel moon tax"

// shell runs csm with a home folder of its own.
type shell struct {
	t     *testing.T
	plane *controllers.Plane
	env   []string
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newShell(t *testing.T, p *controllers.Plane, flags ...string) shell {
	s := shell{t, p, []string{"HOME=" + t.TempDir()}}
	for _, c := range p.Controllers {
		flags = append(flags, "--server", c.Address(9640))
	}
	s.run(0, "", append([]string{"context", "set", "test", "--ca-pin", p.API.Pin}, flags...)...)
	return s
}

// at returns the shell with only controller n, from 0.
func (s shell) at(n int) shell {
	s.env = append([]string{"CSM_SERVER=" + s.plane.Controllers[n%3].Address(9640)}, s.env...)
	return s
}

func (s shell) command(args ...string) *exec.Cmd {
	c := exec.CommandContext(s.t.Context(), filepath.Join(s.plane.Bin, "csm"), append(args, "--timeout", "2m")...)
	c.Env = s.env
	return c
}

// run wants an exit code, and returns stdout.
func (s shell) run(want int, stdin string, args ...string) string {
	s.t.Helper()
	var errs bytes.Buffer
	c := s.command(args...)
	c.Stdin, c.Stderr = strings.NewReader(stdin), &errs
	out, _ := c.Output()
	if got := c.ProcessState.ExitCode(); got != want {
		s.t.Fatalf("csm %s: exit code %d, want %d\n%s%s", strings.Join(args, " "), got, want, out, &errs)
	}
	return string(out)
}

// addApp answers `csm account mfa add` as an authenticator app would.
func (s shell) addApp() (key string, recovery []string) {
	s.t.Helper()
	var out bytes.Buffer
	c := s.command("account", "mfa", "add")
	c.Stdout = &out
	keyboard, err := c.StdinPipe()
	must(s.t, err)
	screen, err := c.StderrPipe()
	must(s.t, err)
	must(s.t, c.Start())
	for lines := bufio.NewScanner(screen); lines.Scan(); {
		if shown, ok := strings.CutPrefix(lines.Text(), "Key for your authenticator app: "); ok {
			key = shown
			_, err = keyboard.Write([]byte(s.code(key, 0) + "\n"))
			must(s.t, err)
		}
	}
	must(s.t, c.Wait())
	return key, strings.Fields(out.String())
}

func (s shell) code(key string, ahead time.Duration) string {
	code, err := totp.GenerateCode(key, time.Now().Add(ahead))
	must(s.t, err)
	return code
}

func TestLoginsHoldAcrossControllers(t *testing.T) {
	hosts, err := process.Claim(140, 3, 9640, 9641, 9642, 9643, 9644)
	must(t, err)
	t.Cleanup(hosts.Release)
	dir, err := os.MkdirTemp("", "sessions") // t.TempDir is too long for the controllers' sockets
	must(t, err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	p, err := controllers.Start(t.Context(), controllers.Options{Dir: dir, Bin: programs.Dir(t), Host: hosts.Host,
		Regions: []string{"eu", "us", "ap"}, Root: "none", Extra: "login: {max_failures: 3}\n"})
	if p != nil {
		t.Cleanup(p.Stop)
	}
	must(t, err)
	admin, ada := newShell(t, p, "--cert", p.AdminFile, "--key", p.AdminFile), newShell(t, p)
	admin.run(0, password, "user", "create", "ada", "--password-stdin")
	admin.run(0, "", "access", "grant", "viewer", "ada", "--system")
	login := []string{"login", "ada", "--password-stdin"}

	t.Log("a session works at once on every controller, and ends at once on every controller")
	for n := range 3 {
		ada.at(n).run(0, password, login...)
		ada.at(n+1).run(0, "", "cluster", "list")
		ada.at(n+2).run(0, "", "cluster", "list")
		admin.at(n).run(0, "", "user", "logout", "ada")
		ada.at(n+1).run(7, "", "cluster", "list")
		ada.at(n+2).run(7, "", "cluster", "list")
	}
	var keys struct{ Items []struct{ Bits int } }
	must(t, json.Unmarshal([]byte(admin.run(0, "", "user", "session", "keys", "-o", "json")), &keys))
	if len(keys.Items) != 1 || keys.Items[0].Bits != 4096 {
		t.Errorf("signing keys: %+v", keys)
	}

	t.Log("one failure on each controller locks the user")
	for n := range 3 {
		ada.at(n).run(7, "wrong", login...)
	}
	ada.run(3, password, login...)
	admin.run(0, "", "user", "unlock", "ada")
	ada.run(0, password, login...)

	t.Log("a code works on one controller only")
	key, recovery := ada.addApp()
	code := ada.code(key, 30*time.Second)
	ada.at(1).run(0, password+"\n"+code, login...)
	ada.at(2).run(7, password+"\n"+code, login...)
	apiKey := strings.TrimSpace(ada.run(0, "", "user", "apikey", "create", "monitoring"))

	for _, c := range p.Controllers {
		if log, _ := os.ReadFile(c.Log); bytes.Contains(log, []byte("did not confirm a revocation")) {
			t.Errorf("%s did not reach all controllers with a revocation", c.Name)
		}
	}

	t.Log("sessions and keys outlive a controller")
	p.Controllers[1].Kill()
	must(t, controllers.Eventually(t.Context(), time.Minute,
		func() error { return ada.command("whoami", "--consistent").Run() }))
	robot := newShell(t, p)
	robot.env = append(robot.env, "CSM_API_KEY="+apiKey)
	robot.run(0, "", "cluster", "list")
	ada.run(0, password+"\n"+recovery[0], login...)
	ada.run(0, "", "logout", "--everywhere")

	p.Stop()
	must(t, filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		content, err := os.ReadFile(path)
		for _, secret := range []string{password, key, apiKey, recovery[1], "csmr_"} {
			if bytes.Contains(content, []byte(secret)) {
				t.Errorf("%s holds the secret %q", path, secret)
			}
		}
		return err
	}))
}
