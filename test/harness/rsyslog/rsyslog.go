//go:build linux

// Package rsyslog runs a real rsyslog for tests, with the configuration that docs/guides/notifications.md shows.
package rsyslog

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/manual"
	"github.com/cassandra-security-manager/csm/test/harness/port"
	"github.com/cassandra-security-manager/csm/test/harness/process"
)

// Server receives syslog over TLS on a loopback port. It requires a client certificate.
type Server struct {
	Address string

	dir     string
	process *process.Process
}

// Start starts a server until the test ends. The folder certs holds ca.pem, server.pem and server.key.
func Start(t testing.TB, certs string) *Server {
	t.Helper()
	number, err := port.Free()
	if err != nil {
		t.Fatal(err)
	}
	s := &Server{Address: fmt.Sprint("127.0.0.1:", number), dir: t.TempDir()}
	conf := strings.NewReplacer("/etc/rsyslog.d", certs, "/var/log", s.dir,
		`port="6514"`, fmt.Sprintf(`address="127.0.0.1" port="%d"`, number),
	).Replace(manual.Read(t, "guides/notifications.md").Blocks("conf")[0].Text)
	if err := os.WriteFile(filepath.Join(s.dir, "rsyslog.conf"), []byte(conf), 0o600); err != nil {
		t.Fatal(err)
	}
	s.Resume(t)
	t.Cleanup(s.Kill)
	return s
}

// Resume starts the server again after Kill.
func (s *Server) Resume(t testing.TB) {
	t.Helper()
	var err error
	s.process, err = process.Start(process.Spec{Name: "rsyslog", Path: "/usr/sbin/rsyslogd",
		Log:  filepath.Join(s.dir, "rsyslog.out"),
		Args: []string{"-n", "-iNONE", "-f", filepath.Join(s.dir, "rsyslog.conf")}})
	if err != nil {
		t.Fatalf("%v; run test/setup.sh e2e", err)
	}
	if err := s.process.Settle(t.Context(), 20*time.Millisecond, func() bool {
		conn, err := net.Dial("tcp", s.Address)
		return err == nil && conn.Close() == nil
	}); err != nil {
		t.Fatalf("%v\n%s", err, s.process.Tail(10))
	}
}

// Kill ends the server as a crash would.
func (s *Server) Kill() { s.process.Kill() }

// Messages returns the text of each complete message that the server has stored, oldest first.
func (s *Server) Messages() []string {
	stored, _ := os.ReadFile(filepath.Join(s.dir, "csm.log")) // the file appears with the first message
	lines := strings.Split(string(stored), "\n")
	return lines[:len(lines)-1]
}
