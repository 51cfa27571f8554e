//go:build linux && components

package packages_test

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/shared/cassandra/workload"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/test/harness/handmade"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// hour is the first hour of an operator: three controllers and a ring of four nodes with certificates of another CA, each host a machine of
// its own with the packages, each command as the docs print it.
type hour struct {
	t       *testing.T
	hosts   map[int]site
	members []int // nodes that CSM looks after
	ca      *handmade.CA
	load    *workload.Load
	trusted *x509.CertPool // by the applications
	pin     string
	mark    workload.Mark
	joins   int // of controllers
}

func TestAnHourUnderSystemd(t *testing.T) {
	tier.Full(t) // boots machines of its own as root
	build(t, "csm", "deb")
	debian(t)
	binds := append(cassandraBinds(t), filepath.Join(source(t), "build/packages")+":/packages")
	if !inOwnNetwork(t) {
		return
	}
	h := &hour{t: t, hosts: map[int]site{}, ca: handmade.New(t)}
	for n := 1; n <= 4; n++ {
		h.hosts[n] = site{bootOnBridge(t, n, binds...), t}
	}
	for _, step := range []struct {
		name string
		do   func(*hour)
	}{
		{"three controllers, and a ring of another CA under load", (*hour).begin},
		{"without a backup nothing is well", (*hour).backedUp},
		{"the nodes join, the last one by a late approval", (*hour).join},
		{"the ring is adopted: trust first", (*hour).adopt},
		{"its certificates are taken over, while a node loses its agent's folder and joins again", (*hour).takeOver},
		{"each fault is named by every view, and its remedy works", (*hour).breakAndMend},
		{"no query failed", (*hour).costNothing},
		{"a node leaves and is forgotten", (*hour).remove},
		{"all controllers are lost, and come back from a backup", (*hour).restore},
	} {
		if !t.Run(step.name, func(t *testing.T) { step.do(h.as(t)) }) {
			for n := range 4 {
				t.Logf("-- host %d\n%s", n+1,
					h.as(t).hosts[n+1].do("journalctl -u csm-agent -u csm-controller -o cat --no-pager | tail -12"))
			}
			return
		}
	}
}

// as is the hour for a part of the test. What parts write into it stays.
func (h *hour) as(t *testing.T) *hour {
	h.t = t
	for n, s := range h.hosts {
		h.hosts[n] = s.as(t)
	}
	return h
}

func (h *hour) must(err error) {
	h.t.Helper()
	if err != nil {
		h.t.Fatal(err)
	}
}

// csm runs a command of the operator, who works on the first host.
func (h *hour) csm(args string) string {
	h.t.Helper()
	return h.hosts[1].do("csm " + args)
}

var planLine = regexp.MustCompile(`plan ([0-9a-f]{16})`)

// planned runs a grave command as the docs tell it: first with --dry-run, then with the hash of the plan.
func (h *hour) planned(args string) {
	h.t.Helper()
	shown := h.csm(args + " --dry-run 2>&1")
	hash := planLine.FindStringSubmatch(shown)
	if hash == nil {
		h.t.Fatalf("csm %s shows no plan: %s", args, shown)
	}
	h.csm(args + " --plan " + hash[1])
}

func (h *hour) begin() {
	for n := 1; n <= 4; n++ {
		h.hosts[n].withCassandra()
		h.hosts[n].do("dpkg -i /packages/*.deb")
		h.cassandra(n)
	}
	h.controllers()
	own, roots := h.ca.Client("load")
	h.trusted = roots
	h.trusted.AddCert(h.root())
	var err error
	h.load, err = workload.Start(h.t.Context(),
		workload.Options{Hosts: []string{address(1), address(2), address(3)}, Replication: map[string]int{"datacenter1": 3},
			TLS: func() *tls.Config {
				return &tls.Config{Certificates: []tls.Certificate{own}, RootCAs: h.trusted}
			}})
	h.must(err)
	h.mark = h.load.Mark()
}

// root is the certificate that applications must trust before the ring is taken over.
func (h *hour) root() *x509.Certificate {
	h.t.Helper()
	var ca struct{ Issuers []struct{ Kind, PEM string } }
	h.must(json.Unmarshal([]byte(h.csm("ca get root -o json")), &ca))
	for _, i := range ca.Issuers {
		if i.Kind == "root" {
			c, err := certificate.DecodePEM([]byte(i.PEM))
			h.must(err)
			return c[0]
		}
	}
	h.t.Fatalf("no root: %+v", ca)
	return nil
}

// cassandra configures one node of the ring with stores of another CA, and starts it.
func (h *hour) cassandra(n int) {
	h.t.Helper()
	s, dir := h.hosts[n], h.t.TempDir()
	seed := `seeds: "` + address(1) + `"`
	yaml := strings.NewReplacer(`seeds: "127.0.0.1"`, seed, "127.0.0.1", address(n), "initial_token: 0",
		fmt.Sprintf("initial_token: %d", (n-2)*(1<<61))).Replace(cassandraYAML)
	s.write("/etc/cassandra/cassandra.yaml", yaml, 0o644)
	node := &ring.Node{Name: fmt.Sprintf("n%d", n), Format: "PKCS12", Password: "changeit-1234", Address: netip.MustParseAddr(address(n)),
		Keystore: filepath.Join(dir, "keystore.p12"), Truststore: filepath.Join(dir, "truststore.p12")}
	h.ca.Equip(node)
	for _, file := range []string{node.Keystore, node.Truststore} {
		data, err := os.ReadFile(file)
		h.must(err)
		path := "/etc/cassandra/tls/" + filepath.Base(file)
		s.write(path, string(data), 0o640)
		s.do("chown cassandra: " + path)
	}
	s.do("systemctl start cassandra")
	s.until("journalctl -u cassandra -o cat", has("Starting listening for CQL clients")) // the others find the ring by the first one
}

// controllers makes the first controller and lets two more join.
func (h *hour) controllers() {
	h.t.Helper()
	s := h.hosts[1]
	for n := 1; n <= 3; n++ {
		h.configured(n, "")
	}
	h.pin = s.do(`cd /var/lib/csm && runuser -u csm -- csm-controller init --admin alice --admin-out alice.pem --recovery-out recovery.key -o json 2>/dev/null | sed -n 's/.*"\(sha256:[0-9a-f]*\)".*/\1/p'`)
	s.do("mv /var/lib/csm/alice.pem /var/lib/csm/recovery.key /root/ && systemctl enable --now csm-controller")
	var servers []string
	for n := 1; n <= 3; n++ {
		servers = append(servers, "https://"+address(n)+":9640")
	}
	h.csm("context set prod --server " + strings.Join(servers, ",") + " --ca-pin " + h.pin +
		" --cert /root/alice.pem --key /root/alice.pem --cluster prod-eu && csm context use prod")
	s.until("csm status -o wide", has("healthy"))
	h.admit(2)
	h.admit(3)
	operator := h.hosts[1]
	operator.until("csm doctor", has("csm ca create-issuer root --region eu-west")) // the first issuer knows the first controller alone
	h.csm("ca create-issuer root --region eu-west")
	h.csm("cluster create prod-eu --ca root --cassandra-name 'Prod EU' --region eu-west")
}

func (h *hour) configured(n int, more string) {
	h.t.Helper()
	peers := ""
	if n > 1 {
		peers = "join_peers: [" + address(1) + ":9642]\n"
	}
	h.hosts[n].write("/etc/csm/controller.yaml",
		fmt.Sprintf("name: csm%d\nregion: eu-west\nadvertise: %s\ndata_dir: /var/lib/csm\n%s%s", n, address(n), peers, more), 0o644)
}

// admit lets a controller join by the lines that `csm system join-command` prints.
func (h *hour) admit(n int) {
	h.t.Helper()
	lines, _, _ := strings.Cut(h.csm(fmt.Sprintf("system join-command --controller csm%d 2>/dev/null", n)), "# then here")
	s := h.hosts[n]
	s.write("/root/join.sh", "set -eu\n"+lines, 0o700)
	h.joins++
	unit := fmt.Sprintf("join-%d", h.joins)
	s.do("systemd-run --quiet --unit " + unit + " sh /root/join.sh")
	waiting := regexp.MustCompile(`csm (system approve \S+ --fingerprint [0-9a-f]{64})`)
	said := s.until("journalctl -u "+unit+" -o cat", waiting.MatchString)
	h.csm(waiting.FindStringSubmatch(said)[1])
	s.until("systemctl is-active csm-controller", is("active"))
	s.do("systemctl enable csm-controller")
	h.hosts[1].until("csm system controllers", func(out string) bool { return strings.Count(out, " yes ") == n })
}

func (h *hour) backedUp() {
	const missing = "backup"
	operator := h.hosts[1]
	h.agree(time.Minute, "no backup", []view{
		{operator, "csm status", "0 10", []string{missing}}, {operator, "csm doctor", "10", []string{missing}},
		{operator, "csm check", "1 2", []string{missing}},
	})
	for n := 1; n <= 3; n++ {
		h.configured(n, "backup: {to: file:///var/backups/csm, every: 6h, keep: 30}\n")
		h.hosts[n].do("systemctl restart csm-controller")
		operator.until("csm system controllers", func(out string) bool { return strings.Count(out, " yes ") == 3 })
	}
	h.csm("backup create --wait --timeout 2m")
	h.well("the first backup")
}

// paste runs printed lines on a node, as root.
func (h *hour) paste(n int, printing string) {
	h.t.Helper()
	h.hosts[n].do(h.csm(printing + " 2>/dev/null"))
}

func (h *hour) join() {
	for n := 1; n <= 3; n++ {
		h.paste(n, fmt.Sprintf("cluster join-command prod-eu/n%d --ip %s --mode manage", n, address(n)))
		h.members = append(h.members, n)
	}
	h.hosts[1].write("/root/corporate-root.pem", string(certificate.EncodePEM(h.ca.Root())), 0o644)
	h.csm("cluster trust add-anchor prod-eu --file /root/corporate-root.pem --owner 'PKI team' --reason 'ring of today' --until 720h")
	h.paste(4, "cluster join-command prod-eu/n4 --method possession --mode manage")
	h.hosts[1].until("csm node list --pending", has("n4"))
	h.csm("node approve prod-eu/n4 --yes")
	h.members = append(h.members, 4)
	for _, n := range h.members {
		h.until(n, "foreign", func(s store) bool { return s.State == "foreign" })
	}
}

// until waits until the store of a node is as wanted.
func (h *hour) until(n int, what string, ok func(store) bool) {
	h.t.Helper()
	deadline := time.Now().Add(3 * time.Minute)
	for {
		var s store
		if _, err := h.hosts[1].try(fmt.Sprintf("csm node get prod-eu/n%d", n)); err == nil { // it is there once its agent has asked again
			if s = h.hosts[1].storeOf(fmt.Sprintf("prod-eu/n%d", n)); ok(s) {
				return
			}
		}
		if time.Now().After(deadline) {
			h.t.Fatalf("the store of n%d is not %s: %+v\n%s", n, what, s, h.csm(fmt.Sprintf("why prod-eu/n%d", n)))
		}
		time.Sleep(time.Second)
	}
}

func (h *hour) adopt() {
	h.planned("cluster onboard prod-eu --reason 'change 4711'")
	for _, n := range h.members {
		h.until(n, "trusting both CAs", func(s store) bool { return s.Installed > 0 && s.Proven == s.Leaf })
	}
}

func (h *hour) takeOver() {
	operator := h.hosts[1]
	var hash string
	operator.until("csm rotation plan -c prod-eu --to root 2>&1", func(out string) bool {
		found := planLine.FindStringSubmatch(out)
		if found != nil {
			hash = found[1]
		}
		return found != nil && strings.Contains(out, "takeover")
	})
	h.csm("rotation start -c prod-eu --to root --plan " + hash + " --bake 0s --reason 'change 4712'")

	defer h.restartApplications()()
	operator.patient(4*time.Minute, "csm node list -c prod-eu", has("proven"))
	h.hosts[2].do("systemctl stop csm-agent && rm -r /var/lib/csm-agent/*")
	h.paste(2, "node rejoin prod-eu/n2")
	operator.patient(8*time.Minute, "csm rotation explain -o json", phase("reissued"))
	h.planned("rotation retire -c prod-eu --except links --reason 'nothing is withdrawn'")
	for _, n := range h.members {
		h.until(n, "proven", func(s store) bool { return s.State == "proven" && s.Proven == s.Leaf })
	}
	operator.patient(4*time.Minute, "csm rotation explain -o json", phase("done"))
	h.well("the take-over")
}

// phase looks for that of a rotation.
func phase(want string) func(string) bool {
	return func(out string) bool {
		var r struct{ Phase string }
		return json.Unmarshal([]byte(out), &r) == nil && r.Phase == want
	}
}

// restartApplications lets them connect again each minute, as applications do now and then: a rotation looks whether they come back to the
// first node. The function ends it.
func (h *hour) restartApplications() func() {
	over, done := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(done)
		for {
			select {
			case <-over:
				return
			case <-time.After(time.Minute):
				if err := h.load.Reconnect(); err != nil {
					h.t.Error(err)
				}
			}
		}
	}()
	return func() { close(over); <-done }
}

func (h *hour) costNothing() {
	r := h.load.Since(h.mark)
	h.load.Stop()
	h.t.Logf("%d queries and %d new connections in %s: %d failed, p99 %s", r.Queries, r.Connections,
		r.Took.Round(time.Second), r.Failed, r.P99)
	if r.Failed > 0 || r.Wrong > 0 || r.Queries < 1000 {
		h.t.Errorf("%d queries, %d failed, %d wrong: %v", r.Queries, r.Failed, r.Wrong, r.Errors)
	}
}

func (h *hour) remove() {
	h.hosts[4].do("nodetool decommission && systemctl stop csm-agent cassandra")
	h.planned("node remove prod-eu/n4 --reason decommissioned")
	h.planned("node delete prod-eu/n4 --reason decommissioned")
	h.members = []int{1, 2, 3}
	if out := h.csm("node list -c prod-eu"); strings.Contains(out, "n4") {
		h.t.Errorf("n4 is listed still:\n%s", out)
	}
	h.well("the removal")
}

// restore follows docs/runbooks/all-controllers-lost.md.
func (h *hour) restore() {
	h.csm("backup create --wait --timeout 2m")
	s := h.hosts[1]
	s.do("cp $(ls -t /var/backups/csm/* | head -1) /root/last.backup")
	for n := 1; n <= 3; n++ {
		h.hosts[n].do("systemctl stop csm-controller && find /var/lib/csm -mindepth 1 -delete")
	}
	s.do("install -o csm -m 0600 /root/last.backup /root/recovery.key /var/lib/csm/ && cd /var/lib/csm && runuser -u csm -- csm-controller backup restore last.backup --recovery-share recovery.key && rm last.backup recovery.key && systemctl start csm-controller")
	s.until("csm status", has("csm1"))
	h.admit(2)
	h.admit(3)
	s.until(`csm backup resume --plan $(csm backup resume --dry-run 2>&1 | grep -Eo 'plan [0-9a-f]{16}' | head -1 | cut -c6-)`, has("has resumed"))
	h.well("the restore")
	h.csm("node renew prod-eu/n1 --wait --timeout 100s")
	h.well("a renewal after the restore")
}
