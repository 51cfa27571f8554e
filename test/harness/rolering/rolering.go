//go:build linux

// Package rolering runs a real controller, real agents and a real ring with logins, for tests and benchmarks of database
// roles. The cluster is called prod.
//
// The CQL port also takes plaintext. The superuser cassandra logs in that way, even where TLS clients log in by certificate.
package rolering

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/process"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
)

// Patience bounds a wait that fails.
const Patience = 3 * time.Minute

const certificateLogin = `authenticator:
  class_name: org.apache.cassandra.auth.MutualTlsWithPasswordFallbackAuthenticator
  parameters:
    validator_class_name: org.apache.cassandra.auth.SpiffeCertificateValidator
`

// Options say what to run.
type Options struct {
	// Dir takes everything. Bin holds the programs.
	Dir, Bin     string
	Distribution *ring.Distribution
	// Datacenters has one entry for each node.
	Datacenters []string
	// Certificates makes TLS clients log in by certificate. It needs Cassandra 5.0.
	Certificates bool
	// Extra is added to controller.yaml.
	Extra string
	// YAML is added to each cassandra.yaml.
	YAML string
}

// System is what runs.
type System struct {
	Options
	Plane  *controllers.Plane
	Ring   *ring.Ring
	agents []*controllers.Agent
	hosts  *process.Range
}

// Start returns when the ring takes clients. Call Stop even after an error.
func Start(ctx context.Context, o Options) (s *System, err error) {
	s = &System{Options: o}
	if s.hosts, err = process.Claim(130, len(o.Datacenters), ring.StoragePort, ring.NativePort, 9640, 9641, 9642, 9643, 9644); err != nil {
		return s, err
	}
	var addresses []netip.Addr
	for i := range o.Datacenters {
		addresses = append(addresses, s.hosts.Host(i+1))
	}
	if s.Ring, err = ring.New(o.Distribution, ring.Options{Dir: filepath.Join(o.Dir, "ring"), Cluster: "roles", Addresses: addresses,
		Datacenters: o.Datacenters, Formats: []string{"PKCS12"}, Passwords: true}); err != nil {
		return s, err
	}
	if s.Plane, err = controllers.Start(ctx, controllers.Options{Dir: o.Dir, Bin: o.Bin, Host: s.hosts.Host, Regions: []string{"eu"},
		Root: "lab", Extra: o.Extra}); err != nil {
		return s, err
	}
	if _, err := s.CSM(ctx, "context", "set", "test", "--server", "https://"+s.Plane.Controllers[0].Address(9640),
		"--ca-pin", s.Plane.API.Pin, "--cert", s.Plane.AdminFile, "--key", s.Plane.AdminFile); err != nil {
		return s, err
	}
	if _, err := s.CSM(ctx, "cluster", "create", "prod", "--ca", "root", "--cassandra-name", s.Ring.Cluster); err != nil {
		return s, err
	}
	for _, n := range s.Ring.Nodes {
		if err := s.equip(ctx, n); err != nil {
			return s, err
		}
	}
	return s, s.Ring.Start(ctx)
}

// equip configures a node, and waits until its agent has written its stores.
func (s *System) equip(ctx context.Context, n *ring.Node) error {
	err := EditYAML(n, "enabled: true\n  optional: false", "enabled: true\n  optional: true")
	err = errors.Join(err, EditYAML(n, "cluster_name:", s.YAML+"cluster_name:"))
	if s.Certificates {
		err = errors.Join(err, EditYAML(n, "authenticator: PasswordAuthenticator\n", certificateLogin))
	}
	a := controllers.NewAgent(filepath.Join(s.Dir, "agents", n.Name), s.Bin, n)
	a.Plain = true
	out, joinErr := s.CSM(ctx, "cluster", "join-command", "prod/"+n.Name, "--ip", n.Address.String(), "--ip", "127.0.0.1", "-o", "json")
	var join struct{ Token string }
	if err := errors.Join(err, joinErr, json.Unmarshal([]byte(out), &join), a.Write(s.Plane.Fleet("prod"), "manage"),
		os.WriteFile(a.Token, []byte(join.Token), 0o600)); err != nil {
		return err
	}
	if err := a.Start(); err != nil {
		return err
	}
	s.agents = append(s.agents, a)
	return controllers.Eventually(ctx, Patience, func() error {
		_, keystore := os.Stat(n.Keystore)
		_, truststore := os.Stat(n.Truststore)
		return errors.Join(keystore, truststore)
	})
}

// EditYAML replaces a text that must be in a node's cassandra.yaml.
func EditYAML(n *ring.Node, old, new string) error {
	text, err := os.ReadFile(n.Config)
	if err != nil || !bytes.Contains(text, []byte(old)) {
		return errors.Join(err, fmt.Errorf("%s has no %q", n.Config, old))
	}
	return os.WriteFile(n.Config, bytes.ReplaceAll(text, []byte(old), []byte(new)), 0o640)
}

// Stop kills all processes.
func (s *System) Stop() {
	for _, a := range s.agents {
		a.Process.Kill()
	}
	if s.Ring != nil {
		s.Ring.Kill()
	}
	if s.Plane != nil {
		s.Plane.Stop()
	}
	if s.hosts != nil {
		s.hosts.Release()
	}
}

// CSM runs csm as the administrator, and returns its stdout. The error holds all output, and wraps an *exec.ExitError.
func (s *System) CSM(ctx context.Context, args ...string) (string, error) {
	c := exec.CommandContext(ctx, filepath.Join(s.Bin, "csm"), args...)
	var out, said bytes.Buffer
	c.Dir, c.Env, c.Stdout, c.Stderr = s.Dir, append(os.Environ(), "HOME="+s.Dir, "CSM_CLUSTER=prod"), &out, &said
	if err := c.Run(); err != nil {
		return out.String(), fmt.Errorf("csm %s: %w: %s%s", strings.Join(args, " "), err, &out, &said)
	}
	return out.String(), nil
}

// Client returns the settings of a plaintext client of one node, which logs in as the superuser.
func Client(n *ring.Node) *gocql.ClusterConfig {
	c := gocql.NewCluster(n.Address.String())
	c.ProtoVersion, c.Timeout, c.ConnectTimeout, c.NumConns, c.Consistency = 4, time.Minute, time.Minute, 1, gocql.One
	c.DisableInitialHostLookup, c.Metadata.CacheMode, c.Logger = true, gocql.Disabled, gocql.NewLogger(gocql.LogLevelNone)
	// The driver would rebuild its pool when another node goes down, and tests need the same session to stay open.
	c.Events.DisableNodeStatusEvents, c.Events.DisableTopologyEvents = true, true
	c.HostFilter = gocql.WhiteListHostFilter(n.Address.String())
	c.Authenticator = gocql.PasswordAuthenticator{Username: "cassandra", Password: "cassandra"}
	return c
}

// Superuser runs statements on the first node. Each may end in a semicolon.
func (s *System) Superuser(ctx context.Context, statements ...string) error {
	var session *gocql.Session
	if err := controllers.Eventually(ctx, Patience, func() (err error) { // the role appears some time after the port opens
		session, err = Client(s.Ring.Nodes[0]).CreateSession()
		return err
	}); err != nil {
		return err
	}
	defer session.Close()
	for _, statement := range statements {
		if err := session.Query(statement).ExecContext(ctx); err != nil {
			return fmt.Errorf("%s: %w", statement, err)
		}
	}
	return nil
}

// Connect does what the guide says: it runs the statements of `csm db connect`, and waits until CSM can log in.
func (s *System) Connect(ctx context.Context) error {
	if err := controllers.Eventually(ctx, Patience, func() error {
		out, err := s.CSM(ctx, "node", "list", "-o", "json")
		if err == nil && strings.Count(out, `"running": true`) < len(s.Ring.Nodes) {
			err = fmt.Errorf("not all agents report a running node: %s", out)
		}
		return err
	}); err != nil {
		return err
	}
	setup, err := s.CSM(ctx, "db", "connect")
	if err != nil {
		return err
	}
	if err := s.Superuser(ctx, strings.Split(strings.TrimSpace(setup), "\n")...); err != nil {
		return err
	}
	return controllers.Eventually(ctx, time.Minute, func() error {
		_, err := s.CSM(ctx, "db", "check")
		return err
	})
}
