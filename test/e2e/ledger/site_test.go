//go:build linux && components

package ledger_test

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/audit"
	"github.com/cassandra-security-manager/csm/test/harness/commandcheck"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/ledgerring"
	"github.com/cassandra-security-manager/csm/test/harness/manual"
	"github.com/cassandra-security-manager/csm/test/harness/process"
	"github.com/cassandra-security-manager/csm/test/harness/programs"
)

const (
	certificatesPath = "/v1/tenants/default/certificates"
	patience         = 3 * time.Minute
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestMain(m *testing.M) { os.Exit(commandcheck.RunSuite(m, "TestTheLedgerGuide")) }

func startNode(t *testing.T) *ledgerring.Node {
	n, err := ledgerring.Start(context.Background(), t.TempDir())
	must(t, err)
	t.Cleanup(n.Stop)
	return n
}

// connectionTo returns a section of controller.yaml that connects, and leaves the migration to an administrator.
func connectionTo(n *ledgerring.Node) string {
	return strings.Replace(n.YAML("csm"), "  kind: cassandra\n", "", 1)
}

// site is the reader of the guide: an administrator of controllers that know a Cassandra node.
type site struct {
	*controllers.Plane
	manual.Shell
	t   *testing.T
	csr string

	count atomic.Int64
	mu    sync.Mutex
	// issued holds every certificate that a controller has handed out.
	issued []certificate
}

type certificate struct {
	Name, PEM, Chain, State, Issuer string
	DNS                             []string
	Withheld                        bool
}

func newSite(t *testing.T, section string, regions ...string) *site {
	return newSiteOf(t, programs.Dir(t), section, regions...)
}

// newSiteOf is like newSite, with the programs in the folder bin.
func newSiteOf(t *testing.T, bin, section string, regions ...string) *site {
	addresses, err := process.Claim(181, len(regions), 9640, 9641, 9642, 9643, 9644)
	must(t, err)
	t.Cleanup(addresses.Release)
	if !strings.Contains(section, "backup:") {
		section += fmt.Sprintf("backup: {to: \"file://%s\"}\n", t.TempDir())
	}
	p, err := controllers.Start(t.Context(), controllers.Options{Dir: t.TempDir(), Bin: bin, Host: addresses.Host, Root: "lab",
		Regions: regions, Extra: section})
	if p != nil {
		t.Cleanup(func() {
			if t.Failed() {
				t.Log(p.Tails(10))
			}
			p.Stop()
		})
	}
	must(t, err)
	s := &site{Plane: p, Shell: manual.Shell{Dir: t.TempDir(), Bin: bin}, t: t}
	s.changeKey()
	s.Shell.Env = []string{"CSM_CONFIG=" + filepath.Join(s.Shell.Dir, "csm.yaml")}
	s.Run(t, fmt.Sprintf("csm context set all --server https://%s --ca-pin %s --cert %[3]s --key %[3]s",
		p.Controllers[0].Address(9640), p.API.Pin, p.AdminFile))
	return s
}

// changeKey gives the certificates that follow another key. A revocation for keyCompromise ends all that share one.
func (s *site) changeKey() {
	key, err := ecdsa.GenerateKey(elliptic.P384(), rand.Reader)
	must(s.t, err)

	csr, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, key)
	must(s.t, err)

	s.csr = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: csr}))
}

// request asks for a certificate. The name is also the idempotency key, so a second call repeats the request.
func (s *site) request(name string) (c certificate, err error) {
	body := map[string]any{"authority": "root", "subject": name, "dns": []string{name}, "csr": s.csr}
	err = s.API.Once(s.t.Context(), s.Controllers[0].Address(9640), certificatesPath+":issue", name, body, &c)
	return c, err
}

func (s *site) issue() (c certificate, err error) {
	if c, err = s.request(fmt.Sprintf("app%d.ledger.example", s.count.Add(1))); err == nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.issued = append(s.issued, c)
	}
	return c, err
}

func (s *site) issueMany(n int) {
	s.t.Helper()
	for range n {
		_, err := s.issue()
		must(s.t, err)
	}
}

// issueBatch issues n certificates for names in a domain with one request.
func (s *site) issueBatch(n int, domain string) (issued []certificate) {
	s.t.Helper()
	var requests []map[string]any
	for range n {
		name := fmt.Sprintf("app%d.%s", s.count.Add(1), domain)
		requests = append(requests, map[string]any{"authority": "root", "subject": name, "dns": []string{name}, "csr": s.csr})
	}
	var answer struct {
		Results []struct{ Certificate certificate }
	}
	must(s.t, s.API.Do(s.t.Context(), http.MethodPost, certificatesPath+":batchIssue", map[string]any{"requests": requests}, &answer))
	for _, r := range answer.Results {
		issued = append(issued, r.Certificate)
	}
	return issued
}

// fillAuditBlock causes enough audit events for a migration to move a segment. It waits until a checkpoint covers
// them, because only such events are archived.
func (s *site) fillAuditBlock() {
	for range 3 {
		s.issueBatch(100, "filler.example")
	}
	must(s.t, controllers.Eventually(s.t.Context(), patience, func() error {
		out, _ := s.Try(s.t, "csm audit checkpoint | sed -n 2p")
		if size, _ := strconv.Atoi(strings.TrimSpace(out)); size < audit.Block {
			return fmt.Errorf("the checkpoint's size is %q", out)
		}
		return nil
	}))
}

// underLoad issues certificates and reads them back for as long as work runs. No request may fail.
func (s *site) underLoad(work func()) {
	done := make(chan struct{})
	var clients sync.WaitGroup
	defer clients.Wait()
	defer close(done)
	clients.Go(func() {
		for tick := time.Tick(50 * time.Millisecond); ; {
			c, err := s.issue()
			if err == nil {
				err = s.check(c)
			}
			if err == nil {
				err = s.check(s.issued[len(s.issued)/2])
			}
			if err != nil {
				s.t.Errorf("under load: %v", err)
				return
			}
			select {
			case <-done:
				return
			case <-tick:
			}
		}
	})
	work()
}

func (s *site) check(want certificate) error {
	var got certificate
	err := s.API.Do(s.t.Context(), http.MethodGet, "/v1/"+want.Name, nil, &got)
	if err == nil && got.PEM != want.PEM {
		err = fmt.Errorf("%s has another PEM than when it was issued", want.Name)
	}
	return err
}

// findAll requires that each controller finds every issued certificate by its name, with all its content.
func (s *site) findAll() {
	s.t.Helper()
	for _, c := range s.Controllers {
		var page struct{ Items []certificate }
		must(s.t, controllers.Eventually(s.t.Context(), patience, func() error {
			page.Items = nil
			path := certificatesPath + ":search?query=.ledger.example&pageSize=1000"
			if err := s.API.On(s.t.Context(), c.Address(9640), http.MethodGet, path, nil, &page); err != nil {
				return err
			}
			if !maps.EqualFunc(namesOf(page.Items), namesOf(s.issued), slices.Equal) {
				return fmt.Errorf("%s finds %d of %d certificates, or not their names", c.Name, len(page.Items), len(s.issued))
			}
			return nil
		}))
	}
	for _, c := range s.issued {
		err := s.check(c)
		if p, ok := errors.AsType[*controllers.Problem](err); ok && p.Status == http.StatusTooManyRequests {
			time.Sleep(p.RetryAfter)
			err = s.check(c)
		}
		must(s.t, err)
	}
}

func namesOf(certificates []certificate) map[string][]string {
	names := map[string][]string{}
	for _, c := range certificates {
		names[c.Name] = c.DNS
	}
	return names
}

func (s *site) holds(out string, words ...string) {
	s.t.Helper()
	for _, word := range words {
		if !strings.Contains(out, word) {
			s.t.Errorf("%q is not in:\n%s", word, out)
		}
	}
}

func (s *site) prints(script string, code int, words ...string) {
	s.t.Helper()
	out, got := s.Try(s.t, script)
	s.holds(out, words...)
	if got != code {
		s.t.Errorf("%s: exit code %d, want %d: %s", script, got, code, out)
	}
}

const statusCommand = "csm system ledger status"

// await repeats statusCommand until it prints all the words.
func (s *site) await(words ...string) {
	s.t.Helper()
	must(s.t, controllers.Eventually(s.t.Context(), patience, func() error {
		out, _ := s.Try(s.t, statusCommand)
		if slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(out, word) }) {
			return fmt.Errorf("the status does not have %q: %s", words, out)
		}
		return nil
	}))
}

// awaitConnected returns when every controller has reported that it reads the ledger.
func (s *site) awaitConnected() {
	s.t.Helper()
	must(s.t, controllers.Eventually(s.t.Context(), patience, func() error {
		if out, _ := s.Try(s.t, statusCommand); strings.Count(out, "connected") != len(s.Controllers) {
			return fmt.Errorf("not all controllers are connected: %s", out)
		}
		return nil
	}))
}

func (s *site) blocks(section string) []manual.Block {
	return manual.Read(s.t, "guides/sizing.md").Section(s.t, section).Blocks("sh")
}

func (s *site) follow(section string, words ...string) {
	s.t.Helper()
	var out string
	for _, b := range s.blocks(section) {
		out += s.Follow(s.t, b)
	}
	s.holds(out, words...)
}
