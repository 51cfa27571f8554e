//go:build linux

// Package mailpit runs Mailpit, a real SMTP server with an API, for tests. It installs it from conda-forge if needed.
package mailpit

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/port"
	"github.com/cassandra-security-manager/csm/test/harness/process"
	"github.com/cassandra-security-manager/csm/test/harness/thirdparty"
)

const version = "1.30.1"

// The login that the server accepts.
const (
	Username = "csm"
	Password = "mailbox-password" // Mailpit splits its file of logins at spaces
)

// Server accepts mail on a loopback port, after STARTTLS and a login. It relays nothing.
type Server struct {
	Address string

	t   testing.TB
	api string
}

func program(t testing.TB) string {
	if path, err := exec.LookPath("mailpit"); err == nil {
		return path
	}
	dir := thirdparty.Folder(t, "mailpit-"+version, func(dir string) {
		if _, err := exec.LookPath("micromamba"); err != nil {
			t.Fatal("this test needs mailpit on the PATH, or micromamba to install it")
		}
		thirdparty.Run(t, dir, "micromamba", "create", "-y", "-q", "-p", filepath.Join(dir, "env"), "-c", "conda-forge",
			"mailpit="+version)
	})
	return filepath.Join(dir, "env", "bin", "mailpit")
}

// Start starts a server until the test ends. The folder certs holds server.pem and server.key.
func Start(t testing.TB, certs string) *Server {
	t.Helper()
	dir := t.TempDir()
	address := func() string {
		number, err := port.Free()
		if err != nil {
			t.Fatal(err)
		}
		return fmt.Sprint("127.0.0.1:", number)
	}
	s, logins := &Server{Address: address(), t: t, api: address()}, filepath.Join(dir, "logins")
	if err := os.WriteFile(logins, []byte(Username+":"+Password+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	p, err := process.Start(process.Spec{Name: "mailpit", Path: program(t), Log: filepath.Join(dir, "mailpit.out"),
		Args: []string{
			"--disable-version-check", "--smtp-disable-rdns", "--enable-chaos", "--listen", s.api, "--smtp", s.Address,
			"--database", filepath.Join(dir, "mail.db"), "--smtp-auth-file", logins, "--smtp-require-starttls",
			"--smtp-tls-cert", filepath.Join(certs, "server.pem"), "--smtp-tls-key", filepath.Join(certs, "server.key")}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Kill)
	if err := p.Settle(t.Context(), 50*time.Millisecond,
		func() bool { return s.call("GET", "/readyz", "", nil) == nil }); err != nil {
		t.Fatalf("%v\n%s", err, p.Tail(10))
	}
	return s
}

func (s *Server) call(method, path, body string, answer any) error {
	req, err := http.NewRequestWithContext(s.t.Context(), method, "http://"+s.api+path, strings.NewReader(body))
	if err != nil {
		return err
	}
	resp, err := (&http.Client{Timeout: 30 * time.Second}).Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("%s %s: %s", method, path, resp.Status)
	}
	if answer == nil {
		return nil
	}
	return json.NewDecoder(resp.Body).Decode(answer)
}

// Defer makes the server answer each recipient with 451, or accept again.
func (s *Server) Defer(on bool) {
	s.t.Helper()
	body := fmt.Sprintf(`{"Recipient":{"ErrorCode":451,"Probability":%d}}`, map[bool]int{true: 100}[on])
	if err := s.call("PUT", "/api/v1/chaos", body, nil); err != nil {
		s.t.Fatal(err)
	}
}

// Mail is a mail that the server has accepted.
type Mail struct {
	ID, Subject, Text string
	To, Bcc           []struct{ Address string }
}

// Mails returns all mails, oldest first.
func (s *Server) Mails() []Mail {
	s.t.Helper()
	var list struct{ Messages []Mail }
	err := s.call("GET", "/api/v1/messages?limit=1000", "", &list)
	for i := 0; err == nil && i < len(list.Messages); i++ {
		err = s.call("GET", "/api/v1/message/"+list.Messages[i].ID, "", &list.Messages[i])
	}
	if err != nil {
		s.t.Fatal(err)
	}
	slices.Reverse(list.Messages)
	return list.Messages
}
