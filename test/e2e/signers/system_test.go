//go:build linux && components

// Package signers_test lets real CAs sign for the CQL ports of a real ring.
package signers_test

import (
	"context"
	"crypto"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/cassandra-security-manager/csm/agent/probe"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/plainring"
	"github.com/cassandra-security-manager/csm/test/harness/programs"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
	"github.com/cassandra-security-manager/csm/test/harness/thirdparty"
)

const (
	patience      = 5 * time.Minute
	secureCommand = "cluster secure shop --yes --quiet-period 0s --skip replication,superuser,logins,audit"
)

type system struct {
	*plainring.System
	t   *testing.T
	ctx context.Context
	// client is an application's certificate from CSM, and trusts the root of every CA that the test has announced.
	client *tls.Config
}

func startWith(t *testing.T, o plainring.Options) *system {
	if o.Bin == "" {
		o.Bin = programs.Dir(t)
	}
	began := time.Now()
	o.Dir, o.Cache, o.Controllers, o.Env = t.TempDir(), "../../../build/cassandra", max(o.Controllers, 1), true
	o.Say = func(text string) { t.Logf("%4.0f s %s", time.Since(began).Seconds(), text) }

	started, err := plainring.Start(t.Context(), o)
	must(t, err)
	t.Cleanup(func() {
		started.Close()
		for _, a := range started.Agents {
			if t.Failed() {
				t.Logf("agent of %s:\n%s", a.Node.Name, a.Process.Tail(20))
			}
		}
	})

	return &system{System: started, t: t, ctx: t.Context()}
}

func (s *system) restartController() {
	s.Plane.Controllers[0].Kill()
	must(s.t, s.Plane.Controllers[0].Start())
	must(s.t, s.Plane.Ready(s.ctx))
}

// prints runs csm, and requires an exit code and some texts in its output.
func (s *system) prints(code int, command string, want ...string) string {
	s.t.Helper()
	c := s.Command(s.ctx, strings.Fields(command)...)
	out, _ := c.CombinedOutput()
	s.t.Logf("$ csm %s\n%s", command, out)

	if got := c.ProcessState.ExitCode(); got != code {
		s.t.Fatalf("got the exit code %d, want %d", got, code)
	}
	for _, text := range want {
		if !strings.Contains(string(out), text) {
			s.t.Fatalf("got no %q in the output", text)
		}
	}
	return string(out)
}

// await repeats a command until its output has a text count times.
func (s *system) await(command, text string, count int) {
	s.t.Helper()
	must(s.t, controllers.Eventually(s.ctx, patience, func() error {
		out, _ := s.Command(s.ctx, strings.Fields(command)...).CombinedOutput()
		if got := strings.Count(string(out), text); got < count {
			time.Sleep(time.Second)
			return fmt.Errorf("csm %s: got %q %d times, want %d:\n%s", command, text, got, count, out)
		}
		return nil
	}))
}

// hashOf returns the hash of the plan that a command prints.
func (s *system) hashOf(command string) string {
	s.t.Helper()
	out, err := s.CSM(s.ctx, append(strings.Fields(command), "-o", "json")...)
	must(s.t, err)

	var plan struct{ Hash string }
	must(s.t, json.Unmarshal([]byte(out), &plan))
	return plan.Hash
}

func (s *system) driver() *gocql.ClusterConfig {
	c := s.Driver(s.client)
	c.SslOpts.EnableHostVerification = !s.client.InsecureSkipVerify
	return c
}

func (s *system) trust(file string) {
	pem, err := os.ReadFile(file)
	must(s.t, err)
	s.client.RootCAs.AppendCertsFromPEM(pem)
}

func (s *system) probeCQL(node int, with *tls.Certificate) probe.Result {
	return probe.Probe(s.ctx, probe.Request{Kind: agentv1.PortKind_PORT_KIND_CQL, Address: s.Ring.Hosts()[node], Port: ring.NativePort,
		Certificate: with, Timeout: time.Minute})
}

func (s *system) served(node int) probe.Result {
	s.t.Helper()
	r := s.probeCQL(node, &s.client.Certificates[0])
	if len(r.Chain) == 0 {
		s.t.Fatalf("node %d serves nothing: %s", node+1, r.Detail)
	}
	return r
}

func (s *system) wantIssuer(node int, want string) {
	s.t.Helper()
	if got := s.served(node).Chain[0].Issuer.String(); !strings.Contains(got, want) {
		s.t.Fatalf("node %d: got the issuer %s, want %s", node+1, got, want)
	}
}

// awaitServing waits until a neighbour has proved that each node serves a certificate of the chosen CA.
func (s *system) awaitServing(issuer string) {
	s.t.Helper()
	must(s.t, controllers.Eventually(s.ctx, patience, func() error {
		var x struct{ Serving int }
		if err := s.Plane.API.Do(s.ctx, http.MethodGet, "/v1/tenants/default/clusters/shop/cqlAuthority", nil, &x); err != nil || x.Serving < s.Nodes {
			return errors.Join(err, fmt.Errorf("got %d serving nodes, want %d", x.Serving, s.Nodes))
		}
		return nil
	}))
	for node := range s.Nodes {
		s.wantIssuer(node, issuer)
	}
}

func (s *system) pythonQueries(root string) {
	s.t.Helper()
	own := s.client.Certificates[0]
	key, err := certificate.EncodeKeyPEM(own.PrivateKey.(crypto.Signer))
	must(s.t, err)
	client := write(s.t, s.Dir, "client.pem", string(key)+string(certificate.EncodeDER(own.Certificate...)))

	python := filepath.Join(thirdparty.Python(s.t, "cqlsh==6.2.2", "cassandra-driver==3.30.1"), "bin", "python")
	if out := thirdparty.Run(s.t, "testdata", python, append([]string{"query.py", root, client}, s.Ring.Hosts()...)...); !strings.Contains(out, "queried 3") {
		s.t.Fatalf("the Python driver: got %s, want three nodes", out)
	}
}
