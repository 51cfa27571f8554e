//go:build linux && components

package hosts_test

import (
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/test/harness/hosts"
	"github.com/cassandra-security-manager/csm/test/harness/plainring"
)

// check lets Cassandra do its own work, and compares what CSM says with what a client sees.
func (s *story) check(step string) {
	report := func(err error) {
		if err != nil {
			s.t.Errorf("after %s: %v", step, err)
		}
	}

	report(s.checkWork(strings.ReplaceAll(step, " ", "_")))
	for _, h := range s.cluster.Hosts {
		report(s.checkTools(h))
	}
	report(s.eventually(func() error { return errors.Join(s.checkNodes(), s.checkProtections(), s.checkFindings()) }))

	// An open cluster may page.
	for len(s.pages) > 0 {
		if page := <-s.pages; s.isSecured {
			report(fmt.Errorf("got the page %q, want none", page.Summary))
		}
	}
	s.run("cluster get shop")
	s.Say("checked " + step)
}

// checkWork creates a table, and lets each node write, read and truncate it.
func (s *story) checkWork(table string) error {
	if err := plainring.Exec(s.as(s.admin), "CREATE TABLE shop."+table+" (id int PRIMARY KEY)"); err != nil {
		return fmt.Errorf("create a table: %w", err)
	}

	for _, h := range s.cluster.Hosts {
		c := at(h, s.as(s.admin))
		c.Timeout = 2 * time.Minute
		if len(s.cluster.Hosts) > 1 {
			c.Consistency = gocql.Two
		}

		err := plainring.Exec(c, "INSERT INTO shop."+table+" (id) VALUES (1)", "SELECT * FROM shop."+table, "TRUNCATE shop."+table)
		if err != nil {
			return fmt.Errorf("write, read and truncate at %s: %w", h.Name(), err)
		}
	}
	return nil
}

func (s *story) checkTools(h *hosts.Host) error {
	out, err := h.Nodetool(s.ctx, "status")
	if err != nil {
		return err
	}
	if got, want := strings.Count(out, "\nUN "), len(s.cluster.Hosts); got != want {
		return fmt.Errorf("nodes that %s sees up: got %d, want %d: %s", h.Name(), got, want, out)
	}

	// A single node has nothing to compare.
	if len(s.cluster.Hosts) == 1 {
		return nil
	}
	if out, err = h.Nodetool(s.ctx, "repair --full shop counts"); err != nil {
		return err
	}
	if !strings.Contains(out, "Repair completed successfully") {
		return fmt.Errorf("repair on %s: got %s, want success", h.Name(), out)
	}
	return nil
}

// served makes a handshake with the CQL port, as the application.
func (s *story) served(h *hosts.Host) (tls.ConnectionState, error) {
	config := s.tls.Clone()
	config.ServerName = h.ClientAddress().String()

	connection, err := (&tls.Dialer{Config: config}).DialContext(s.ctx, "tcp", h.CQL())
	if err != nil {
		return tls.ConnectionState{}, fmt.Errorf("handshake with %s: %w", h.Name(), err)
	}
	defer connection.Close()
	return connection.(*tls.Conn).ConnectionState(), nil
}

func fingerprint(c *x509.Certificate) [sha256.Size]byte { return sha256.Sum256(c.Raw) }

// checkNodes expects each node to be running, and on a secured cluster to have proved the certificate that it serves.
func (s *story) checkNodes() error {
	for _, h := range s.cluster.Hosts {
		var node api.Node
		if err := s.read("node get shop/"+h.Name(), &node); err != nil {
			return err
		}
		if node.Liveness != "running" {
			return fmt.Errorf("%s: got %q, want running", h.Name(), node.Liveness)
		}
		if !s.isSecured {
			continue
		}

		state, err := s.served(h)
		if err != nil {
			return err
		}
		if err := state.PeerCertificates[0].VerifyHostname(h.ReverseName()); err != nil {
			return fmt.Errorf("the name that Java clients verify at %s: %w", h.Name(), err)
		}

		want := fmt.Sprintf("%x", fingerprint(state.PeerCertificates[0]))
		if !slices.ContainsFunc(node.Stores, func(store api.Store) bool { return store.ProvenSHA256 == want }) {
			return fmt.Errorf("stores of %s: got %+v, want one that has proved %s", h.Name(), node.Stores, want)
		}
	}
	return nil
}

// tryProtections returns the protections that a client can try, and whether a host has them.
func (s *story) tryProtections(h *hosts.Host) map[string]bool {
	refuses := func(change func(*gocql.ClusterConfig)) bool {
		c := at(h, s.as("shop"))
		change(c)
		return plainring.Connects(c) != nil
	}

	has := map[string]bool{
		"client-tls": refuses(func(c *gocql.ClusterConfig) { c.SslOpts = nil }),
		"logins":     refuses(func(c *gocql.ClusterConfig) { c.Authenticator = nil }),
	}
	if has["client-tls"] {
		has["client-certificates"] = refuses(func(c *gocql.ClusterConfig) { c.SslOpts.Config = &tls.Config{RootCAs: s.tls.RootCAs} })
	}
	if s.isSecured {
		state, _ := s.served(h) // checkNodes reports a failure
		has["post-quantum"] = state.CurveID == tls.X25519MLKEM768
	}
	return has
}

func (s *story) checkProtections() error {
	var listed api.ClusterProtections
	if err := s.read("protection list shop", &listed); err != nil {
		return err
	}

	isOn := map[string]bool{}
	for _, p := range listed.Protections {
		if p.Proof == "" { // no node can try it
			continue
		}

		isOn[p.Name] = p.State == "on"
		want := !slices.Contains(s.want.off, p.Name)
		if s.isSecured && isOn[p.Name] != want {
			return fmt.Errorf("protection %s: got %+v, want on: %t", p.Name, p, want)
		}
	}

	for _, h := range s.cluster.Hosts {
		for name, has := range s.tryProtections(h) {
			if isOn[name] != has {
				return fmt.Errorf("protection %s: CSM says on: %t, but a client of %s finds %t", name, isOn[name], h.Name(), has)
			}
		}
	}
	return nil
}

// checkFindings expects an open cluster to be called unsafe, and a secured one to have no warning but its verdict.
func (s *story) checkFindings() error {
	if !s.isSecured {
		return s.checkVerdict("critical")
	}

	var findings []api.DoctorFinding
	err := s.read("doctor", &findings)
	if s.hasOutgrown {
		all := len(findings)
		findings = slices.DeleteFunc(findings, func(f api.DoctorFinding) bool { return f.Type == "logins-read-one-replica" })
		if len(findings) == all {
			err = errors.Join(err, errors.New("got no finding logins-read-one-replica, want one for the first two nodes"))
		}
	}

	for _, f := range findings {
		isWarning := f.Severity != "info" && strings.Contains(f.Resource, "/clusters/shop")
		if isWarning && f.Type != unsafeCluster {
			err = errors.Join(err, fmt.Errorf("got the finding %s on %s, want none: %s; %s", f.Type, f.Subject, f.Message, f.Next))
		}
	}

	if s.want.isAtRisk {
		return errors.Join(err, s.checkVerdict("warning"))
	}

	summary, failure := s.CSM(s.ctx, "cluster", "get", "shop", "-o", "wide")
	if !strings.Contains(summary, "shop shows no serious problem in") {
		err = errors.Join(err, failure, fmt.Errorf("the summary: got %s, want a good verdict", summary))
	}
	return errors.Join(err, s.checkVerdict(""))
}

const unsafeCluster = "cluster-unsafe"

// checkVerdict compares the severity of the doctor's verdict. It is empty if the cluster is known to have no serious problem.
func (s *story) checkVerdict(want string) error {
	var findings []api.DoctorFinding
	if err := s.read("doctor", &findings); err != nil {
		return err
	}

	var got api.DoctorFinding
	for _, f := range findings {
		if f.Type == unsafeCluster || f.Type == "safety-unknown" {
			got = f
		}
	}
	if got.Severity != want {
		return fmt.Errorf("severity of the verdict: got %q (%s), want %q", got.Severity, got.Message, want)
	}
	return nil
}

// A file is one of Cassandra's configuration.
type file struct {
	// comments are its lines that hold only a comment. All lines of a script count.
	comments    []string
	mode        fs.FileMode
	user, group uint32
}

func (s *story) readConfiguration(h *hosts.Host) map[string]file {
	files := map[string]file{}
	for _, name := range []string{"cassandra.yaml", "cassandra-env.sh", "jvm-server.options"} {
		path := h.Path(h.Conf + "/" + name)
		text, err := os.ReadFile(path)
		s.must(err)
		info, err := os.Stat(path)
		s.must(err)

		lines := strings.Split(string(text), "\n")
		if name == "cassandra.yaml" {
			lines = slices.DeleteFunc(lines, func(line string) bool { return !strings.HasPrefix(strings.TrimSpace(line), "#") })
		}
		owner := info.Sys().(*syscall.Stat_t)
		files[name] = file{comments: lines, mode: info.Mode(), user: owner.Uid, group: owner.Gid}
	}
	return files
}

// checkFilesAreAsShipped expects the scripts unchanged, and the comments and owner of cassandra.yaml. That file now has passwords,
// so it may have become more private.
func (s *story) checkFilesAreAsShipped() {
	for _, h := range s.cluster.Hosts {
		for name, got := range s.readConfiguration(h) {
			want := s.shipped[h][name]
			if !slices.Equal(got.comments, want.comments) {
				s.t.Errorf("%s on %s: got %d lines, want the %d that it had", name, h.Name(), len(got.comments), len(want.comments))
			}
			if got.user != want.user || got.group != want.group {
				s.t.Errorf("owner of %s on %s: got %d:%d, want %d:%d", name, h.Name(), got.user, got.group, want.user, want.group)
			}
			if got.mode&^want.mode != 0 {
				s.t.Errorf("mode of %s on %s: got %v, want at most %v", name, h.Name(), got.mode, want.mode)
			}
		}
	}
}

// checkLimits expects that the restarts by CSM have kept what the init script gave Cassandra.
func (s *story) checkLimits() {
	for _, h := range s.cluster.Hosts {
		got, err := h.Run(s.ctx, "grep 'open files' /proc/$(cat "+h.Data+"/cassandra.pid)/limits")
		s.must(err)
		if !strings.Contains(got, " "+hosts.OpenFiles+" ") {
			s.t.Errorf("limit of %s: got %q, want %s", h.Name(), got, hosts.OpenFiles)
		}
	}
}
