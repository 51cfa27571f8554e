//go:build linux

package released

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/fleetsim"
	"github.com/cassandra-security-manager/csm/test/harness/process"
)

// third is the loopback range 127.0.third.0/24 of the fixture: members of a quorum know each other by address, so it is always this one.
const third = 250

// Rings of the fixture. Rotated went through a rollout and a rotation to its end, Paused stands in the middle of a rollout. Fresh is
// not in the fixture: it is for tests that need certificates of today.
var (
	Rotated = fleetsim.Ring{Cluster: "prod", First: 1, Nodes: 3, Datacenters: 1, Racks: 3}
	Paused  = fleetsim.Ring{Cluster: "stage", First: 11, Nodes: 2, Datacenters: 1, Racks: 2}
	Fresh   = fleetsim.Ring{Cluster: "fresh", First: 31, Nodes: 3, Datacenters: 1, Racks: 3}
)

// Pace of the simulated Cassandras: they cost these tests nothing.
var Pace = fleetsim.Pace{Reload: 50 * time.Millisecond, Ask: 20 * time.Millisecond, Handshake: 5 * time.Millisecond,
	Boot: 100 * time.Millisecond}

// System is the control plane of the fixture and its command line.
type System struct {
	*controllers.Plane
	// CSM is the folder of the csm program; the controllers choose their own.
	CSM string
	// Hosts are held as long as the system is used.
	Hosts *process.Range
}

// New writes the configuration of the fixture's controllers into dir. bin holds their programs. It waits until the
// fixture's addresses are free.
func New(ctx context.Context, dir, bin string, now func() time.Time) (*System, error) {
	return newSystem(ctx, controllers.Options{Dir: dir, Bin: bin, Now: now, Regions: []string{"eu-west", "us-east", "ap-south"},
		Extra: fmt.Sprintf("backup: {to: %q, keep: 3}\n", "file://"+filepath.Join(dir, "backups"))})
}

// NewSingle is like New for a fixture with one controller, whose backups an administrator sets up.
func NewSingle(ctx context.Context, dir, bin string) (*System, error) {
	return newSystem(ctx, controllers.Options{Dir: dir, Bin: bin, Regions: []string{"eu-west"},
		Extra: fmt.Sprintf("backup: {destinations: [%q]}\n", "file://"+filepath.Join(dir, "backups"))})
}

func newSystem(ctx context.Context, o controllers.Options) (*System, error) {
	if err := os.MkdirAll(filepath.Join(o.Dir, "backups"), 0o700); err != nil {
		return nil, err
	}

	hosts, err := claim(ctx)
	if err != nil {
		return nil, err
	}

	o.Host, o.Root = hosts.Host, "lab"
	p, err := controllers.New(o)
	return &System{Plane: p, CSM: o.Bin, Hosts: hosts}, err
}

func claim(ctx context.Context) (*process.Range, error) {
	for {
		r, err := process.Claim(third, 3, 9640, 9641, 9642, 9643, 9644)
		if err == nil && r.Third == third {
			return r, nil
		}
		if err == nil {
			r.Release()
		}
		select {
		case <-ctx.Done():
			return nil, fmt.Errorf("others use 127.0.%d.1: %w", third, errors.Join(err, ctx.Err()))
		case <-time.After(time.Second):
		}
	}
}

// Close kills what runs and gives the addresses back.
func (s *System) Close() {
	s.Stop()
	s.Hosts.Release()
}

// Contexts is the file of csm's contexts.
func (s *System) Contexts() string { return filepath.Join(s.Dir, "contexts.yaml") }

// Nodes is the folder of the simulated rings.
func (s *System) Nodes() string { return filepath.Join(s.Dir, "nodes") }

// Run runs csm, which asks nothing back, and gives what it printed.
func (s *System) Run(ctx context.Context, args ...string) (string, error) {
	c := exec.CommandContext(ctx, filepath.Join(s.CSM, "csm"), append(args[:len(args):len(args)], "--yes")...)
	c.Env = append(os.Environ(), "HOME="+s.Dir, "CSM_CONFIG="+s.Contexts())
	var out, said bytes.Buffer
	c.Stdout, c.Stderr = &out, &said
	if err := c.Run(); err != nil {
		return "", fmt.Errorf("csm %s: %w: %s%s", strings.Join(args, " "), err, out.String(), said.String())
	}
	return out.String(), nil
}

// Servers is what csm's --server takes.
func (s *System) Servers() string {
	var all []string
	for _, c := range s.Controllers {
		all = append(all, "https://"+c.Address(9640))
	}
	return strings.Join(all, ",")
}

// Enrol makes clusters for rings, and folders with a join token for each node.
func (s *System) Enrol(ctx context.Context, rings ...fleetsim.Ring) error {
	for _, r := range rings {
		if _, err := s.Run(ctx, "cluster", "create", r.Cluster, "--ca", "root", "--cassandra-name", r.Cluster, "--region",
			"eu-west"); err != nil {
			return err
		}
	}
	return fleetsim.Lay(ctx, fleetsim.Spec{Dir: s.Nodes(), Rings: rings}, fleetsim.TokensOf(s.Plane))
}

// Agents starts the agents of simulated rings, by the program of folder bin, over the folders that are there. Their Cassandras start after
// about boot.
func (s *System) Agents(bin string, boot time.Duration, rings ...fleetsim.Ring) (*fleetsim.Fleet, error) {
	pace := Pace
	pace.Boot = boot
	spec, err := fleetsim.Over(s.Plane, s.Nodes(), 1, pace, rings...)
	if err != nil {
		return nil, err
	}
	return fleetsim.Start(spec, bin)
}
