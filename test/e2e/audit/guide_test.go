//go:build linux && components

package audit_test

import (
	"bytes"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/manual"
	"github.com/cassandra-security-manager/csm/test/harness/process"
	"github.com/cassandra-security-manager/csm/test/harness/programs"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// auditor is the reader of the guide: the administrator alice, on three controllers.
type auditor struct {
	*controllers.Plane
	manual.Shell
	t *testing.T
}

func newAuditor(t *testing.T) auditor {
	bin := programs.Dir(t)
	addresses, err := process.Claim(170, 3, 9640, 9641, 9642, 9643, 9644)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(addresses.Release)
	p, err := controllers.Start(t.Context(), controllers.Options{Dir: t.TempDir(), Bin: bin, Host: addresses.Host, Root: "lab",
		Regions: []string{"eu-west", "us-east", "ap-south"}, Extra: fmt.Sprintf("backup: {to: \"file://%s\"}\n", t.TempDir())})
	if p != nil {
		t.Cleanup(func() {
			if t.Failed() {
				t.Log(p.Tails(20))
			}
			p.Stop()
		})
	}
	a := auditor{p, manual.Shell{Dir: t.TempDir(), Bin: bin, Words: map[string]string{}}, t}
	a.must(err)
	a.Shell.Env = []string{"CSM_CONFIG=" + a.path("csm.yaml")}
	for name, role := range map[string]string{"alice": "admin", "tess": "none"} {
		_, err := p.Controllers[0].Command(t.Context(), "admin", "add", name, "--role", role, "--out", a.path(name+".pem"))
		a.must(err)
	}
	a.Run(t, fmt.Sprintf("csm context set all --server https://%s --ca-pin %s --cert $PWD/alice.pem --key $PWD/alice.pem",
		p.Controllers[0].Address(9640), p.API.Pin))
	return a
}

func (a auditor) path(name string) string { return filepath.Join(a.Shell.Dir, name) }

func (a auditor) must(err error) {
	a.t.Helper()
	if err != nil {
		a.t.Fatal(err)
	}
}

// prints wants a script to end with an exit code and to print some words.
func (a auditor) prints(script string, code int, words ...string) {
	a.t.Helper()
	out, got := a.Try(a.t, script)
	a.holds(out, words...)
	if got != code {
		a.t.Errorf("%s: exit code %d, want %d: %s", script, got, code, out)
	}
}

func (a auditor) holds(out string, words ...string) {
	a.t.Helper()
	for _, word := range words {
		if !strings.Contains(out, word) {
			a.t.Errorf("%q is not in:\n%s", word, out)
		}
	}
}

func (a auditor) follow(section string, words ...string) {
	a.t.Helper()
	var out string
	for _, b := range manual.Read(a.t, "guides/audit.md").Section(a.t, section).Blocks("sh") {
		out += a.Follow(a.t, b)
	}
	a.holds(out, words...)
}

// backUp returns the location of a new backup.
func (a auditor) backUp() string {
	var b struct {
		Name, Location string
		VerifyTime     time.Time
	}
	a.must(a.API.Do(a.t.Context(), http.MethodPost, "/v1/system/backups", struct{}{}, &b))
	a.must(controllers.Eventually(a.t.Context(), time.Minute, func() error {
		if err := a.API.Do(a.t.Context(), http.MethodGet, "/v1/"+b.Name, nil, &b); err != nil || !b.VerifyTime.IsZero() {
			return err
		}
		return errors.New("the backup is not yet verified")
	}))
	return b.Location
}

func TestTheAuditGuide(t *testing.T) {
	tier.Full(t)
	t.Parallel()
	a := newAuditor(t)
	backup := a.backUp()
	a.Run(t, `csm cluster create prod-eu --ca root --reason "=new ring"
		csm certificate issue --server-key P-384 --ca root --dns app.example --out app.pem`)
	a.prints("csm cluster create forbidden --ca root --cert tess.pem --key tess.pem", 3)
	a.Words["9f2c01ab"] = regexp.MustCompile(`certificates/(\w{8})`).FindStringSubmatch(a.Run(t,
		"csm audit search --action certificate.issue --limit 1"))[1]

	a.follow("What is recorded", "key.export")
	a.follow("Search", "request.deny", "tess", "cluster.authority: ", "key.export")
	a.prints("cat audit.csv", 0, "'=new ring")
	a.follow("Who sees what")
	a.follow("Chain of custody", "key.generate", "certificate.issue", "key.export")
	a.follow("Prove that the log has not changed", "begins with", "event 7:")
	a.follow("Export and verify offline", "verified", "withheld")
	a.prints("csm audit search --cert tess.pem --key tess.pem -o jsonl > seen; grep prod-eu seen; ! grep controller.approve seen", 0)
	a.prints("csm audit export | gzip | csm audit verify - --keys audit.keys", 0, "verified")
	var sums struct{ Consistent bool }
	if err := a.API.Do(t.Context(), http.MethodPost, "/v1/system:verify", struct{}{}, &sums); err != nil || !sums.Consistent {
		t.Errorf("the controllers hold different states: %v", err)
	}

	for _, c := range a.Controllers {
		c.Kill()
		a.must(os.RemoveAll(c.Data()))
	}
	export, err := os.ReadFile(a.path("audit.jsonl"))
	a.must(err)
	a.must(os.WriteFile(a.path("changed.jsonl"), bytes.Replace(export, []byte("=new ring"), []byte("=new rinf"), 1), 0o600))
	a.prints("csm audit verify audit.jsonl --keys audit.keys", 0, "verified")
	a.prints("csm audit verify changed.jsonl", 10, "it was changed")
	a.prints("sed 5d audit.jsonl | csm audit verify -", 10, "removed")

	first := a.Controllers[0]
	_, err = first.Command(t.Context(), "backup", "restore", backup, "--recovery-share", a.Recovery())
	a.must(err)
	a.must(first.Start())
	a.must(a.Wait(t.Context(), 1))
	a.prints("csm audit search --severity critical", 0, "state.restore")
	a.prints("csm audit export --out restored.jsonl; csm audit verify restored.jsonl", 0, "verified")
	a.prints("csm audit verify restored.jsonl --checkpoint january.checkpoint", 10, "the history has forked")
	a.prints("csm audit prove --checkpoint january.checkpoint", 10, "the history has forked")
}
