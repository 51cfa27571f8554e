//go:build linux && components

package hosts_test

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/hosts"
	"github.com/cassandra-security-manager/csm/test/harness/plainring"
	"github.com/cassandra-security-manager/csm/test/harness/programs"
)

// A story is a cluster with its controller and its application.
type story struct {
	*plainring.System
	t       *testing.T
	ctx     context.Context
	cluster *hosts.Cluster
	want    expected

	pages <-chan plainring.Page
	load  *plainring.Load
	// consistency is ONE unless the ring has three replicas, so that one node of two may be down.
	consistency gocql.Consistency
	// tls, admin and passwords are what a client needs at this point of the story.
	tls       *tls.Config
	admin     string
	passwords map[string]string
	// isSecured is true between the securing and the way back.
	isSecured bool
	// hasOutgrown is true once a third node has joined two that were secured with logins. Those two read roles from one replica.
	hasOutgrown bool
	// shipped has the configuration of each host before its agent joined.
	shipped map[*hosts.Host]map[string]file
}

func start(t *testing.T, kind hosts.Kind, want expected) *story {
	ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
	t.Cleanup(cancel)

	began := time.Now()
	o := plainring.Options{Dir: keptAfterFailure(t)}
	o.Say = func(text string) { t.Logf("%4.0f s %s", time.Since(began).Seconds(), text) }

	s := &story{System: &plainring.System{Options: o}, t: t, ctx: ctx, want: want, consistency: gocql.One,
		shipped: map[*hosts.Host]map[string]file{}}
	t.Cleanup(s.Close)
	s.must(hosts.WithDownloads(func() error {
		s.Bin = programs.Dir(t)
		return nil
	}))
	s.cluster = hosts.Start(t, kind, s.Dir, "../../../build/cassandra")

	var err error
	s.Plane, err = controllers.Start(ctx, controllers.Options{Dir: filepath.Join(s.Dir, "controllers"), Bin: s.Bin, Root: "lab",
		Regions: []string{"eu"}, Host: func(int) netip.Addr { return kind.Outside() }})
	if s.Plane != nil {
		t.Cleanup(s.Plane.Stop)
	}
	s.must(err)
	return s
}

// keptAfterFailure returns a temporary folder that stays if the test fails, because it has the logs of all hosts.
func keptAfterFailure(t *testing.T) string {
	dir, err := os.MkdirTemp("", "csm-hosts-")
	if err != nil {
		t.Fatalf("create a folder: %v", err)
	}

	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("the logs are in %s", dir)
		} else if err := os.RemoveAll(dir); err != nil {
			t.Errorf("remove the folder: %v", err)
		}
	})
	return dir
}

func (s *story) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// eventually is for what agents report within some minutes. It asks seldom, because the hosts share a small machine.
func (s *story) eventually(try func() error) error {
	return controllers.Eventually(s.ctx, 3*time.Minute, func() error {
		err := try()
		if err != nil {
			time.Sleep(3 * time.Second)
		}
		return err
	})
}

// run runs a command of csm that must succeed, and logs its output.
func (s *story) run(command string) string {
	s.t.Helper()
	out, err := s.CSM(s.ctx, strings.Fields(command)...)
	s.Say("$ csm " + command + "\n" + out)
	s.must(err)
	return out
}

// read decodes the answer of a command. The exit code does not count, because many commands tell of findings by it.
func (s *story) read(command string, answer any) error {
	out, failure := s.CSM(s.ctx, strings.Fields(command+" -o json")...)
	if err := json.Unmarshal([]byte(out), answer); err != nil {
		return fmt.Errorf("read the answer of csm %s: %w (%w)", command, err, failure)
	}
	return nil
}

var planHash = regexp.MustCompile(`--plan (\w+)`)

// planOf waits until a command has a plan, and returns the hash that it prints.
func (s *story) planOf(command string) (hash string) {
	s.t.Helper()
	s.must(s.eventually(func() error {
		out, err := s.Command(s.ctx, strings.Fields(command)...).CombinedOutput()
		found := planHash.FindSubmatch(out)
		if err != nil || found == nil {
			return errors.Join(err, fmt.Errorf("csm %s: got %.3000s, want a plan", command, out))
		}

		hash = string(found[1])
		return nil
	}))
	return hash
}

// as returns the settings of a client that logs in with a role, if the cluster asks for a login.
func (s *story) as(role string) *gocql.ClusterConfig {
	c := plainring.NewDriver(s.tls, s.cluster.Hosts[0].CQL())
	for _, h := range s.cluster.Hosts[1:] {
		c.Hosts = append(c.Hosts, h.CQL())
	}

	c.Port = s.cluster.Ports.CQL
	if password := s.passwords[role]; password != "" {
		c.Authenticator = gocql.PasswordAuthenticator{Username: role, Password: password}
	}
	c.Consistency = s.consistency
	c.PageSize = 50 // the limit of the guardrail
	return c
}

// at limits a client to one host.
func at(h *hosts.Host, c *gocql.ClusterConfig) *gocql.ClusterConfig {
	c.Hosts, c.HostFilter = []string{h.CQL()}, gocql.WhiteListHostFilter(h.ClientAddress().String())
	return c
}
