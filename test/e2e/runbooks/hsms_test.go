//go:build linux && components

package runbooks

import (
	"crypto/rand"
	"encoding/pem"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/programs"
	"github.com/cassandra-security-manager/csm/test/harness/rudehsm"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// hsms are three controllers. csm1 and csm2 have an HSM each, with the same keys; csm3 has none.
type hsms struct {
	operator
	pin  string
	a, b *rudehsm.Token
}

// ofHSMs are the runbooks of HSMs, one story.
var ofHSMs = []struct {
	name     string
	rehearse func(hsms)
}{
	{"hsm-token-lost", hsms.tokenLost},
	{"revocation-late", hsms.revocationLate},
	{"hsm-replaced", hsms.replaced},
}

func TestTheRunbooksOfHSMs(t *testing.T) {
	tier.Full(t)
	rudehsm.UseHelper(t)
	bin, dir := programs.Dir(t), t.TempDir()
	o := operator{t, found(t, controllers.Options{Dir: dir, Bin: bin, Extra: backupFolder(t)}), bin, nil, t}
	o.context()
	o.expect("csm backup create --wait", 0, "ready")
	h := hsms{operator: o, pin: filepath.Join(dir, "token.pin"), a: rudehsm.NewToken(t, "prod", "1234"),
		b: rudehsm.NewToken(t, "prod", "1234")}
	h.enter("1234")
	h.equip(0, "rack-a", h.a)
	h.expect("csm ca create prod --region eu-west --key-protection hsm", 0, "eu-west-1")
	h.copy(h.a, h.b)
	h.equip(1, "rack-b", h.b)
	h.request()
	for _, book := range ofHSMs {
		t.Run(book.name, func(t *testing.T) {
			h := h
			h.t = t
			book.rehearse(h)
		})
	}
}

func (h hsms) must(err error) {
	h.t.Helper()
	if err != nil {
		h.t.Fatal(err)
	}
}

// enter writes the file that holds the PIN.
func (h hsms) enter(pin string) {
	h.t.Helper()
	h.must(os.WriteFile(h.pin, []byte(pin+"\n"), 0o600))
}

// equip names a token in controller.yaml and restarts the controller.
func (h hsms) equip(n int, name string, token *rudehsm.Token) {
	h.t.Helper()
	c := h.p.Controllers[n]
	config, err := os.ReadFile(c.Config)
	h.must(err)
	config = fmt.Appendf(config, "hsm: {tokens: [{name: %s, module: %s, label: %s, pin: \"file:%s\", environment: [%s]}]}\n",
		name, rudehsm.Build(h.t), token.Label, h.pin, strings.Join(token.Env, ", "))
	h.must(os.WriteFile(c.Config, config, 0o600))
	h.restart(n)
	h.expect("csm key hsm list", 0, c.Name+"."+name+"  ready")
}

func (h hsms) restart(n int) {
	h.t.Helper()
	h.must(h.p.Controllers[n].Stop(h.t.Context()))
	h.start(n)
	h.must(h.p.Ready(h.t.Context()))
}

// objects is the folder in which a token keeps its keys.
func objects(t *rudehsm.Token) string { return filepath.Join(t.Dir, "tokens") }

// copy returns a token the keys of another one, as the tools of a vendor do.
func (h hsms) copy(from, to *rudehsm.Token) {
	h.t.Helper()
	h.must(os.RemoveAll(objects(to)))
	h.must(os.CopyFS(objects(to), os.DirFS(objects(from))))
}

// request writes the request of an application.
func (h hsms) request() {
	h.t.Helper()
	key, err := algorithm.Generate(algorithm.P384, rand.Reader)
	h.must(err)
	csr, err := certificate.NewRequest(key, certificate.Names{DNS: []string{"app.example"}})
	h.must(err)
	h.must(os.WriteFile(filepath.Join(h.p.Dir, "app.csr"), pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: csr}), 0o600))
}

// issues has each controller sign a certificate, without a second try.
func (h hsms) issues() {
	h.t.Helper()
	for _, c := range h.p.Controllers {
		if !c.Running() {
			continue
		}
		if code, out := h.csm(fmt.Sprintf("csm certificate issue --csr %s/app.csr --ca prod --server https://%s", h.p.Dir,
			c.Address(9640))); code != 0 {
			h.t.Errorf("%s signs nothing: %s", c.Name, out)
		}
	}
}

// tokenLost: the HSM of csm1 fails; then the PIN in its file is wrong; then the HSM refuses the right one.
func (h hsms) tokenLost() {
	const out = "csm1.rack-a: the HSM token is out of use"
	h.a.Rules.Set("* return DEVICE_ERROR")
	h.issues()
	h.expect("csm key hsm list", 0, "csm1.rack-a  failing", "CKR_DEVICE_ERROR", "csm2.rack-b  ready")
	h.expect("csm doctor", 10, "warning  "+out, "runbooks/hsm-token-lost.md", "next: csm key hsm list")
	h.until(h.p.Controllers[0], "csm_hsm_token_ready", is(0))
	h.issues()

	h.enter("4321")
	time.Sleep(time.Second) // a try that has read the right PIN already must have failed before the token is healthy
	h.a.Rules.Set()
	h.expect("csm key hsm list", 0, "csm1.rack-a  locked", "CKR_PIN_INCORRECT")
	h.expect("csm doctor", 10, out, "next: csm key hsm activate csm1.rack-a")
	h.issues()
	h.a.Rules.Set("C_Login return PIN_INCORRECT")
	h.enter("1234")
	h.expect("csm key hsm activate csm1.rack-a", 0)
	h.expect("csm key hsm list", 0, "csm1.rack-a  locked")
	h.a.Rules.Set()
	h.expect("csm key hsm activate csm1.rack-a", 0)
	h.expect("csm key hsm test csm1.rack-a", 0, "P-384")
	h.expect("csm doctor", 0)
}

// revocationLate: no HSM signs the list that a revocation makes necessary.
func (h hsms) revocationLate() {
	h.expect("csm ca crl prod", 0, "prod/eu-west-1/7-delta")
	for _, token := range []*rudehsm.Token{h.a, h.b} {
		token.Rules.Set("* return DEVICE_ERROR")
	}
	h.expect(fmt.Sprintf("csm certificate revoke --public-key %s/app.csr --why superseded --yes", h.p.Dir), 0)
	h.expect("csm ca crl prod", 5, "could not be signed")
	h.expect("csm doctor", 10, "no valid revocation list of tenants/default/authorities/prod/issuers/eu-west-1",
		"runbooks/revocation-late.md")
	for _, token := range []*rudehsm.Token{h.a, h.b} {
		token.Rules.Set()
	}
	h.expect("csm ca crl prod", 0, "prod/eu-west-1/7-delta")
	h.expect("csm doctor", 0)
}

// replaced: a new HSM takes the place of that of csm1. It is empty until the backup is restored.
func (h hsms) replaced() {
	backup, fresh := rudehsm.NewToken(h.t, "prod", "1234"), rudehsm.NewToken(h.t, "prod", "1234")
	h.copy(h.a, backup)
	h.a.Rules.Set("* return TOKEN_NOT_PRESENT")
	h.expect("csm key hsm list", 0, "csm1.rack-a  failing")
	h.copy(fresh, h.a)
	h.a.Rules.Set()
	h.expect("csm key hsm list -o wide", 0, "csm1.rack-a  ready")
	h.expect("csm key hsm keys csm1.rack-a", 0, "none")
	h.issues()
	h.until(h.p.Controllers[0], `csm_hsm_operations_total\{[^}]*result="missing"[^}]*\}`, func(v float64) bool { return v > 0 })

	keys := h.expect("csm key hsm keys csm2.rack-b", 0, "authorities/prod/issuers/root", "authorities/prod/issuers/eu-west-1")
	h.copy(backup, h.a)
	h.restart(0)
	h.expect("csm key hsm test csm1.rack-a", 0, "P-384")
	for _, line := range strings.Split(keys, "\n")[1:] {
		h.expect("csm key hsm keys csm1.rack-a", 0, line)
	}
	h.p.Controllers[1].Kill()
	h.issues()
	h.expect("csm ca create-issuer prod --region eu-west", 0, "eu-west-2")
	h.start(1)
	h.expect("csm doctor", 0)
}
