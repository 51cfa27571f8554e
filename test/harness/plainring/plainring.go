//go:build linux

// Package plainring runs a real plaintext ring with its agents and controllers, ready for a migration. The demonstration, the drills, the
// benchmark and the full tests share it.
package plainring

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/process"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
)

const cluster = "/v1/tenants/default/clusters/shop"

// Options say what to run.
type Options struct {
	// Dir takes everything. Like a hook's folder, it must be writable only by its owner. Bin holds the programs, and Cache
	// Cassandra's jars.
	Dir, Bin, Cache string
	// Release is the default one if it is zero.
	Release            ring.Release
	Nodes, Controllers int
	Passwords          bool
	// Seeds, Racks, Datacenters and TopologyFile are as in ring.Options.
	Seeds, Racks int
	Datacenters  []string
	TopologyFile bool
	// Edit changes each cassandra.yaml before the first start. It may be nil.
	Edit *strings.Replacer
	// Env gives each node a cassandra-env.sh.
	Env bool
	// JVM are further options of each Cassandra.
	JVM []string
	// Relayed puts a Relay before the internode port of the last node.
	Relayed bool
	// Local are the keys of each instance in agent.yaml. Empty means manage_yaml and the hook.
	Local string
	// Spares is the number of further addresses, for nodes that come later.
	Spares int
	// RemoteJMX opens JMX to other hosts, with a login.
	RemoteJMX bool
	// HostNames puts names in place of the addresses in cassandra.yaml. The program must call EnterOwnHosts first.
	HostNames bool
	// Equip makes it a ring that has mutual TLS already. It writes a node's stores before the first start.
	Equip func(*ring.Node)
	// Config is added to each controller.yaml.
	Config string
	// Build, if it is set, makes the programs while Cassandra starts.
	Build func(context.Context) error
	// Say prints progress.
	Say func(string)
}

// System is what runs.
type System struct {
	Options
	Plane  *controllers.Plane
	Ring   *ring.Ring
	Agents []*controllers.Agent
	Relay  *Relay
	// Unused holds the spare addresses.
	Unused []netip.Addr
	stop   []func()

	mu       sync.Mutex
	restarts []Restart
	failing  string
}

// Start starts everything, and waits until a migration or an adoption could begin. Plane.Ready waits until all controllers vote.
func Start(ctx context.Context, o Options) (*System, error) {
	s := &System{Options: o}
	if err := s.start(ctx); err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

// Join is like Start for controllers that run already. The nodes take the first addresses of hosts.
func Join(ctx context.Context, plane *controllers.Plane, hosts *process.Range, o Options) (*System, error) {
	s := &System{Options: o, Plane: plane}
	if err := s.startOn(ctx, hosts); err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

func (s *System) start(ctx context.Context) error {
	// The ring's hosts come first, then the relay's, then the controllers'.
	hosts, err := process.Claim(170, s.Nodes+1+s.Controllers+s.Spares, ring.StoragePort, ring.NativePort, 9640, 9641, 9642, 9643, 9644)
	if err != nil {
		return err
	}
	s.onClose(hosts.Release)
	for i := range s.Spares {
		s.Unused = append(s.Unused, hosts.Host(s.Nodes+s.Controllers+2+i))
	}
	return s.startOn(ctx, hosts)
}

func (s *System) startOn(ctx context.Context, hosts *process.Range) error {
	both, starting := errgroup.WithContext(ctx)
	both.Go(func() error { return s.startRing(starting, hosts) })
	both.Go(func() error { return s.startControllers(starting, hosts) })
	if err := both.Wait(); err != nil {
		return err
	}

	if err := s.createCluster(ctx); err != nil {
		return err
	}
	if err := s.startAgents(ctx); err != nil {
		return err
	}

	ready := []string{"migration", "plan"}
	if s.Equip != nil {
		ready = []string{"cluster", "adopt", "shop", "--dry-run"}
	}
	return controllers.Eventually(ctx, 2*time.Minute, func() error {
		_, err := s.CSM(ctx, ready...)
		return err
	})
}

func (s *System) onClose(stop func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stop = append(s.stop, stop)
}

// Close stops all that Start started.
func (s *System) Close() {
	for i := len(s.stop) - 1; i >= 0; i-- {
		s.stop[i]()
	}
}

func (s *System) startRing(ctx context.Context, hosts *process.Range) error {
	dist, err := cmp.Or(s.Release, ring.Release{Version: ring.Version}).Prepare(ctx, s.Cache, false, s.Say)
	if err != nil {
		return err
	}
	o := ring.Options{Dir: filepath.Join(s.Dir, "ring"), Cluster: "shop", Plaintext: s.Equip == nil, Passwords: s.Passwords,
		Datacenters: s.Datacenters, Seeds: s.Seeds, Racks: s.Racks, TopologyFile: s.TopologyFile}
	for n := range s.Nodes {
		o.Addresses = append(o.Addresses, hosts.Host(n+1))
	}
	if s.Ring, err = ring.New(dist, o); err != nil {
		return err
	}
	s.onClose(s.Ring.Kill)
	for _, n := range s.Ring.Nodes {
		n.JVM = append(n.JVM, s.JVM...)
		if s.Equip != nil {
			s.Equip(n)
		}
		if s.Env {
			err = n.WriteEnv()
		}
		if err == nil && s.Edit != nil {
			err = editFile(n.Config, s.Edit)
		}
		if err != nil {
			return err
		}
	}
	if err := s.openJMX(); err != nil {
		return err
	}
	if s.Relayed {
		if s.Relay, err = newRelay(s.Ring.Nodes[s.Nodes-1], hosts.Host(s.Nodes+1)); err != nil {
			return err
		}
		s.onClose(s.Relay.close)
		go s.Relay.openWhenListening(ctx)
	}
	if s.HostNames {
		if err := s.useHostNames(); err != nil {
			return err
		}
	}
	if err := s.Ring.Start(ctx); err != nil {
		return err
	}
	return s.Ring.WaitUp(ctx)
}

func (s *System) startControllers(ctx context.Context, hosts *process.Range) (err error) {
	if s.Plane != nil {
		return nil
	}
	if s.Build != nil {
		if err := s.Build(ctx); err != nil {
			return err
		}
	}

	o := controllers.Options{Dir: filepath.Join(s.Dir, "controllers"), Bin: s.Bin, Root: "lab",
		Extra:   fmt.Sprintf("backup: {to: %q}\n", "file://"+filepath.Join(s.Dir, "backups")) + s.Config,
		Regions: []string{"eu", "us", "ap"}[:s.Controllers], Host: func(n int) netip.Addr { return hosts.Host(s.Nodes + 1 + n) }}
	if s.Plane, err = controllers.New(o); err != nil {
		return err
	}
	s.onClose(s.Plane.Stop)

	if err := s.Plane.Found(ctx); err != nil {
		return err
	}
	return s.Plane.AdmitOthers(ctx)
}

func (s *System) createCluster(ctx context.Context) error {
	return s.Plane.API.Do(ctx, http.MethodPost, filepath.Dir(cluster), map[string]any{"id": "shop", "authority": "root", "cassandraName": "shop"}, nil)
}

func (s *System) startAgents(ctx context.Context) error {
	for _, n := range s.Ring.Nodes {
		a := controllers.NewAgent(filepath.Join(s.Dir, "agent-"+n.Name), s.Bin, n)
		a.Plain, a.Local = true, cmp.Or(s.Local, "manage_yaml: true\n    hooks: {restart: restart-cassandra, timeout: 5m}")
		if s.RemoteJMX {
			a.JMXLogin = ", user: reaper, password_file: " + s.jmxPasswordFile()
		}
		dns, ips := a.Names("shop.example")
		if s.Relay != nil && s.Relay.node == n {
			ips = append(ips, s.Relay.Address.String())
		}
		var token struct{ Token string }
		err := s.Plane.API.Do(ctx, http.MethodPost, cluster+"/joinTokens", map[string]any{"node": n.Name, "dns": dns, "ips": ips}, &token)
		if err != nil {
			return err
		}
		if err := errors.Join(a.Write(s.Plane.Fleet("shop"), "manage"), os.WriteFile(a.Token, []byte(token.Token), 0o600),
			s.serveHook(ctx, a)); err != nil {
			return err
		}
		if err := a.Start(); err != nil {
			return err
		}
		s.Agents = append(s.Agents, a)
		s.onClose(func() { a.Process.Kill() })
	}
	return nil
}

// CSM runs csm as the administrator, for the ring's cluster, and returns its standard output.
func (s *System) CSM(ctx context.Context, args ...string) (string, error) {
	c := s.Command(ctx, args...)
	var stderr bytes.Buffer
	c.Stderr = &stderr
	out, err := c.Output()
	if err != nil {
		err = fmt.Errorf("csm %s: %w: %s", strings.Join(args, " "), err, stderr.String())
	}
	return string(out), err
}

// Command returns the command that CSM would run.
func (s *System) Command(ctx context.Context, args ...string) *exec.Cmd {
	var servers []string
	for _, c := range s.Plane.Controllers {
		servers = append(servers, "https://"+c.Address(9640))
	}
	c := exec.CommandContext(ctx, filepath.Join(s.Bin, "csm"), args...)
	c.Env = []string{"CSM_CONFIG=" + filepath.Join(s.Dir, "csm.yaml"), "CSM_SERVER=" + strings.Join(servers, ","), "CSM_CLUSTER=shop",
		"CSM_CA_PIN=" + s.Plane.API.Pin, "CSM_CERT=" + s.Plane.AdminFile, "CSM_KEY=" + s.Plane.AdminFile, "NO_COLOR=1"}
	c.Dir = s.Dir
	return c
}

// Begin plans a migration with these flags, and starts it.
func (s *System) Begin(ctx context.Context, flags ...string) error {
	out, err := s.CSM(ctx, append([]string{"migration", "plan", "-o", "json"}, flags...)...)
	var plan struct{ PlanHash string }
	if err = cmp.Or(err, json.Unmarshal([]byte(out), &plan)); err != nil {
		return err
	}
	_, err = s.CSM(ctx, append([]string{"migration", "start", "--reason", "test", "--plan", plan.PlanHash}, flags...)...)
	return err
}

// Control runs a verb of csm migration.
func (s *System) Control(ctx context.Context, verb string, flags ...string) error {
	_, err := s.CSM(ctx, append([]string{"migration", verb, "--reason", "test", "--yes"}, flags...)...)
	return err
}

// Status is the part of a migration that scenarios wait for.
type Status struct {
	State, Note string
	Revision    uint64
	Passes      []struct {
		Number int
		State  string
	}
	Awaits []struct{ Code, Message string }
}

// Waiting returns the first message with a code, or "".
func (m Status) Waiting(code string) string {
	for _, w := range m.Awaits {
		if w.Code == code {
			return w.Message
		}
	}
	return ""
}

// In reports whether a pass is in a state.
func (m Status) In(pass int, state string) bool {
	for _, p := range m.Passes {
		if p.Number == pass {
			return p.State == state
		}
	}
	return false
}

// Until polls the newest migration until reached holds. It fails if the migration stops running first.
func (s *System) Until(ctx context.Context, reached func(Status) bool) (m Status, err error) {
	for {
		var page struct{ Items []Status }
		// An error may be a change of leader, so only the context ends the wait.
		if err = s.Plane.API.Do(ctx, http.MethodGet, cluster+"/migrations", nil, &page); err == nil && len(page.Items) > 0 {
			m = slices.MaxFunc(page.Items, func(a, b Status) int { return cmp.Compare(a.Revision, b.Revision) })
			if reached(m) {
				return m, nil
			}
			if m.State != "running" {
				return m, fmt.Errorf("the migration is %s: %s", m.State, m.Note)
			}
		}
		select {
		case <-ctx.Done():
			return m, fmt.Errorf("%w; the migration waits for %v", errors.Join(ctx.Err(), err), m.Awaits)
		case <-time.After(500 * time.Millisecond):
		}
	}
}

// State returns a condition for Until.
func State(state string) func(Status) bool { return func(m Status) bool { return m.State == state } }
