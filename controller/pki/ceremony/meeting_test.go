package ceremony

import (
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// day0 is the time of the ceremony in these tests.
var day0 = time.Date(2026, 3, 14, 9, 0, 0, 0, time.UTC)

// meeting is a folder with media of three custodians and a witness, for one plan.
type meeting struct {
	t       *testing.T
	dir     string
	plan    string
	witness string
	pin     string
	now     time.Time
	wrote   func(string)
}

// planText has %WITNESS% for the line of the witness, and %KEEP% for where the keys are.
const planText = `root:
  common_name: Example Root 2026
  organization: Example
  not_before: 2026-03-01
  not_after: 2046-03-01
keep: %KEEP%
witnesses:
  keys:
    %WITNESS%
signs:
  crl_url: http://pki.example/root.crl
  cas:
    - {common_name: "root *", days: 1095}
    - {common_name: "old *", days: 1095, signatures: classical}
`

const keepFile = "{file: {need: 2, custodians: [alice, bob, carol]}}"

func newMeeting(t *testing.T, keep string) *meeting {
	t.Helper()
	file, line, err := NewWitness("dora")
	must(t, err)
	m := &meeting{t: t, dir: t.TempDir(), witness: string(file), pin: "1234", now: day0, wrote: func(string) {}}
	m.plan = strings.NewReplacer("%WITNESS%", line, "%KEEP%", keep).Replace(planText)
	return m
}

func (m *meeting) path(name string) string { return filepath.Join(m.dir, name) }

func (m *meeting) read(rehearsal bool) *Plan {
	m.t.Helper()
	p, err := ReadPlan("root.yaml", []byte(m.plan), rehearsal)
	must(m.t, err)
	return p
}

// session is one command of a new process.
func (m *meeting) session(rehearsal bool) *Session {
	m.t.Helper()
	p := m.read(rehearsal)
	w, err := p.ReadWitness([]byte(m.witness))
	must(m.t, err)
	s := &Session{Folder: m.path("root"), Plan: p, Operator: "eve", Witnesses: []Witness{w}, Log: io.Discard,
		Program: "test", wrote: m.wrote, PIN: []byte(m.pin),
		Now: func() time.Time { return m.now }}
	if p.Keep.File != nil {
		s.Shares = map[string]string{"alice": m.path("alice"), "bob": m.path("bob"), "carol": m.path("carol")}
	}
	return s
}

// made is a meeting after its root was made.
func made(t *testing.T) *meeting {
	t.Helper()
	m := newMeeting(t, keepFile)
	_, err := m.session(false).Run(t.Context())
	must(t, err)
	return m
}

// signing returns a session with the given custodians present.
func (m *meeting) signing(shares ...string) *Session {
	s := m.session(false)
	s.Shares = nil
	for _, name := range shares {
		s.SharePaths = append(s.SharePaths, m.path(name))
	}
	return s
}

// sign signs one order and gives the path of the result.
func (m *meeting) sign(o Order) (string, error) {
	done, err := m.signing("alice", "carol").Sign(m.t.Context(), []Order{o})
	if err != nil {
		return "", err
	}
	return m.path("root/" + done.Files[0]), nil
}

func (m *meeting) root() *x509.Certificate {
	m.t.Helper()
	r, err := readRecord(m.path("root"))
	must(m.t, err)
	return r.root
}

// request as `csm ca csr` makes it; second is empty for a classical one.
func request(t *testing.T, commonName string, second algorithm.Key) Order {
	t.Helper()
	key, err := algorithm.Generate(algorithm.P384, rand.Reader)
	must(t, err)
	r := &x509.CertificateRequest{Subject: pkix.Name{CommonName: commonName, Organization: []string{"Cassandra Security Manager"}}}
	if second != "" {
		k, err := algorithm.Generate(second, rand.Reader)
		must(t, err)
		e, err := certificate.AlternativeKeyExtension(k.Public())
		must(t, err)
		r.ExtraExtensions = []pkix.Extension{e}
	}
	der, err := certificate.CreateRequest(r, key)
	must(t, err)
	return Order{Kind: CASigned, Name: "issuer.csr", input: der}
}

func list(text string) Order { return Order{Kind: ListSigned, Name: "list.yaml", input: []byte(text)} }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantReason(t *testing.T, err error, reason string) {
	t.Helper()
	if !fault.HasReason(err, reason) {
		t.Errorf("got %v, want the reason %s", err, reason)
	}
}

func write(t *testing.T, path, text string) {
	t.Helper()
	must(t, os.WriteFile(path, []byte(text), 0o600))
}

// run runs a shell script with external programs.
func run(t *testing.T, dir, script string) string {
	t.Helper()
	c := exec.Command("sh", "-ec", script)
	c.Dir = dir
	out, err := c.CombinedOutput()
	if err != nil {
		t.Fatalf("%s\n%v: %s", script, err, out)
	}
	return string(out)
}
