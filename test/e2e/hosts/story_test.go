//go:build linux && components

package hosts_test

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ops/examine"
	"github.com/cassandra-security-manager/csm/test/harness/hosts"
	"github.com/cassandra-security-manager/csm/test/harness/plainring"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

func tell(t *testing.T, kind hosts.Kind, want expected) {
	tier.Full(t)
	s := start(t, kind, want)

	s.createSchema()
	s.examine()
	for _, h := range s.cluster.Hosts {
		s.join(h, "--mode manage --allow edit,restart")
	}
	s.check("the join")

	s.secure()
	s.check("the securing")

	s.addNode()
	s.check("the new node")

	s.renew()
	s.check("the renewal")

	s.replaceRoot()
	s.check("the rotation")

	s.goBack()
	s.check("the way back")
	s.checkFilesAreAsShipped()
	s.checkLimits()

	tally := s.load.Stop()
	s.Say(fmt.Sprintf("%d queries, of which the driver retried %d", tally.Sent, tally.Retried))
	if tally.Failed > 0 {
		t.Errorf("failed queries: got %d of %d, want none: %q", tally.Failed, tally.Sent, tally.Errors)
	}
}

// createSchema makes what the cluster had before CSM, and starts the application where it can live through a restart.
func (s *story) createSchema() {
	const keyspace = `CREATE KEYSPACE IF NOT EXISTS shop WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': 2}`
	s.must(s.eventually(func() error { return plainring.Exec(s.as(s.admin), keyspace) }))

	if len(s.cluster.Hosts) > 1 {
		s.deploy()
	}

	s.run("cluster create shop --ca root")
	var err error
	s.pages, err = s.ConnectPager(s.ctx)
	s.must(err)
}

// deploy starts the application, or gives it today's settings.
func (s *story) deploy() {
	s.t.Helper()
	if s.load != nil {
		s.must(s.load.MoveTo(s.as("shop")))
		return
	}

	var err error
	s.load, err = plainring.StartLoad(s.ctx, s.as("shop"))
	s.must(err)
	s.load.IsLight.Store(true)
}

func (s *story) examine() {
	command := "examine " + s.cluster.Hosts[0].CQL() + " --probe-timeout 20s"
	s.run(command)

	var report examine.Report
	s.must(s.read(command, &report))
	if got, want := len(report.Cluster.Nodes), len(s.cluster.Hosts); got != want {
		s.t.Errorf("nodes that examine finds: got %d, want %d", got, want)
	}

	for _, id := range []string{"node-authentication", "node-internode-encrypted", "node-client-encrypted"} {
		if !slices.ContainsFunc(report.Problems, func(p *examine.Problem) bool { return p.ID == id }) {
			s.t.Errorf("the problem %s: got none, want examine to find it", id)
		}
	}
}

// join installs the agent, and runs the line that CSM prints as root. It returns what the line has printed so far.
func (s *story) join(h *hosts.Host, flags string) (output func() string) {
	for _, address := range h.Addresses() {
		flags += " --ip " + address.String()
	}
	line, err := s.CSM(s.ctx, strings.Fields("cluster join-command shop/"+h.Name()+" --script=false "+flags)...)
	s.must(err)
	return s.runJoin(h, line)
}

func (s *story) runJoin(h *hosts.Host, line string) (output func() string) {
	s.shipped[h] = s.readConfiguration(h)
	s.must(h.Copy(filepath.Join(s.Bin, "csm-agent"), "/usr/bin/csm-agent"))

	if h.RemoteJMX {
		login := fmt.Sprintf("cassandra:\n  - config: %s/cassandra.yaml\n    jmx: {user: %s, password_file: %s}\n", h.Conf, hosts.JMXUser, h.JMXPasswordFile())
		line = "(umask 022; mkdir /etc/csm; echo '" + login + "' >/etc/csm/agent.yaml)\n" + line
	}

	agent, err := h.Spawn("agent", line)
	s.must(err)
	output = func() string { return agent.Tail(1000) }

	s.awaitText(output, "the agent runs")
	s.Say(h.Name() + " has joined\n" + output())
	return output
}

func (s *story) awaitText(output func() string, text string) {
	s.t.Helper()
	s.must(s.eventually(func() error {
		if got := output(); !strings.Contains(got, text) {
			return fmt.Errorf("got %s, want %q", got, text)
		}
		return nil
	}))
}

// trust lets the application's present settings accept the nodes' certificates from a further CA.
func (s *story) trust(ca string) {
	s.tls = s.tls.Clone()
	s.tls.RootCAs = s.tls.RootCAs.Clone()

	anchors, err := s.CSM(s.ctx, "ca", "chain", ca, "--anchors")
	s.must(err)
	s.tls.RootCAs.AppendCertsFromPEM([]byte(anchors))
	s.deploy()
}

// useOnly gives the application a certificate of one CA, and lets it trust no other.
func (s *story) useOnly(ca string) {
	s.run(fmt.Sprintf("certificate issue --ca %[1]s --server-key P-384 --subject shop --out %[1]s.pem --key-out %[1]s.key", ca))
	own, err := tls.LoadX509KeyPair(filepath.Join(s.Dir, ca+".pem"), filepath.Join(s.Dir, ca+".key"))
	s.must(err)

	s.tls = &tls.Config{Certificates: []tls.Certificate{own}, RootCAs: x509.NewCertPool()}
	s.trust(ca)
}

func (s *story) retire() {
	s.run("rotation retire --reason test --wait --timeout 10m --plan " + s.planOf("rotation retire --dry-run --wait"))
}

func (s *story) secure() {
	flags := "--quiet-period 0s"
	if s.want.skip == "" {
		flags += " --app shop"
	}
	flags += s.readPlan(flags)

	command := s.Secure(s.ctx, strings.Fields(flags)...)
	if s.load != nil {
		s.moveApplication(command)
	}
	out, err := command.Wait()
	s.Say(out)
	s.must(err)

	s.isSecured = true
	s.readPasswords()
	if s.want.skip == "" {
		s.admin = "admin"
	}
	if s.load == nil {
		s.useOnly("root")
	}
	if s.cluster.Jolokia {
		s.acceptJolokia(out)
	}
}

// acceptJolokia expects the securing to name the open port, and a page. It then follows the page's remedy.
func (s *story) acceptJolokia(securing string) {
	if !strings.Contains(securing, "port 8778 (Jolokia) gives control") {
		s.t.Error("the securing: got no word of Jolokia's port, want it named")
	}

	var page plainring.Page
	for limit := time.After(5 * time.Minute); page.Details.AlertType != "port-opened"; {
		select {
		case page = <-s.pages:
			s.expectPortPage(page)
		case <-limit:
			s.t.Fatal("got no page, want port-opened")
		}
	}

	s.must(s.checkVerdict("critical"))
	s.run(strings.NewReplacer("csm ", "", "...", "firewall").Replace(page.Command()) + " --yes")
	for len(s.pages) > 0 {
		s.expectPortPage(<-s.pages)
	}

	// The time until the acceptance leaves a notice.
	s.awaitText(func() string {
		out, _ := s.CSM(s.ctx, "protection", "dismiss", "shop", "--reason", "firewall") // it fails until the reopening has ended
		return out
	}, "Dismissed")
}

func (s *story) expectPortPage(page plainring.Page) {
	if !strings.HasPrefix(page.Details.AlertType, "port-open") {
		s.t.Errorf("got the page %q, want only those about Jolokia's port", page.Summary)
	}
}

// readPlan checks that the plan gives its reasons before anything changes, and returns the flags that it asks for.
func (s *story) readPlan(flags string) (further string) {
	dryRun := "cluster secure shop --dry-run " + flags
	if s.want.skip != "" {
		s.awaitText(func() string {
			out, err := s.CSM(s.ctx, strings.Fields(dryRun)...)
			if err == nil {
				return "a plan"
			}
			return out + err.Error()
		}, s.want.refusal)
		further = " --skip " + s.want.skip
	}

	s.must(s.eventually(func() error {
		_, err := s.CSM(s.ctx, strings.Fields(dryRun+further)...)
		return err
	}))
	plan := s.run(dryRun + further)
	for stage, reason := range s.want.leftOut {
		if !strings.Contains(plan, reason) {
			s.t.Errorf("the reason for leaving out %s: got none, want one with %q", stage, reason)
		}
	}

	for _, found := range skippedStage.FindAllStringSubmatch(plan, -1) {
		stage := found[1]
		isRefused := slices.Contains(strings.Split(s.want.skip, ","), stage)
		if s.want.leftOut[stage] == "" && !isRefused {
			s.t.Errorf("the stage %s: got it left out, want it planned", stage)
		}
	}
	return further
}

var skippedStage = regexp.MustCompile(`(?m)^ +(\S+) +skipped `)

// moveApplication gives the application its certificate and password when the securing waits for that.
func (s *story) moveApplication(command *plainring.Securing) {
	m, err := s.Until(command.Context, func(m plainring.Status) bool {
		return m.In(3, "gated") && m.Waiting("plaintext-client")+m.Waiting("tls-client") != ""
	})
	if err != nil {
		out, failure := command.Wait()
		s.must(fmt.Errorf("%w: %w: %s", err, failure, out))
	}

	s.readPasswords()
	s.useOnly("root")
	if m.Waiting("tls-client") != "" {
		s.run("migration resume --reason moved --yes --allow-client " + s.cluster.Outside().String())
	}
}

func (s *story) readPasswords() {
	if s.want.skip != "" {
		return
	}

	saved, err := s.SavedPasswords()
	s.must(err)
	if s.cluster.Logins {
		saved["shop"] = s.passwords["shop"]
	}
	s.passwords = saved
}

func (s *story) addNode() {
	h := s.cluster.Add("dc1")
	flags := map[hosts.Addressing]string{hosts.Named: "--dns " + h.FullName(), hosts.DualStack: "--dns " + h.FullName(),
		hosts.Blank: "--dns " + h.Name()}[h.Addressing]

	s.awaitText(s.join(h, flags), "next: start Cassandra")
	s.must(h.Start(s.ctx))
	s.run("node get shop/" + h.Name() + " --wait-ready")
	s.hasOutgrown = len(s.cluster.Hosts) == 3 && !slices.Contains(s.want.off, "logins")
}

func (s *story) renew() {
	h := s.cluster.Hosts[0]
	before, err := s.served(h)
	s.must(err)

	s.run("node renew shop/" + h.Name() + " --wait --yes")
	after, err := s.served(h)
	s.must(err)
	if after.PeerCertificates[0].Equal(before.PeerCertificates[0]) {
		s.t.Error("after the renewal: got the old certificate, want a new one")
	}
}

func (s *story) replaceRoot() {
	if s.want.skip == "" {
		s.run("bundle revoke shop-shop-app --reason unused --yes") // the application has its own certificate
	}
	s.run("ca create next --region eu")
	s.trust("next")
	s.run("rotation start --to next --bake 0s --except seen --reason test --wait --timeout 15m --plan " + s.planOf("rotation plan --to next"))

	old := s.tls.Certificates
	s.useOnly("next")
	s.run(fmt.Sprintf("certificate revoke --yes --why superseded %x", fingerprint(old[0].Leaf)))
	s.retire()

	refused := s.as("shop")
	refused.SslOpts.Config = &tls.Config{RootCAs: s.tls.RootCAs, Certificates: old}
	if plainring.Connects(refused) == nil {
		s.t.Error("a certificate of the old root: got a session, want a refusal")
	}
}

func (s *story) goBack() {
	s.run("migration rollback --reason test --yes")
	s.isSecured = false

	_, err := s.Until(s.ctx, func(m plainring.Status) bool { return m.Waiting("tls-client") != "" })
	s.must(err)
	s.tls = nil
	s.deploy()

	_, err = s.Until(s.ctx, plainring.State("rolled-back"))
	s.must(err)
	if s.want.skip == "" {
		s.run("db disconnect --plan " + s.planOf("db disconnect --dry-run"))
	}
}
