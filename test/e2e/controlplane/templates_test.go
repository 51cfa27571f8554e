//go:build linux && components

package controlplane_test

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// example finds the files that docs/guides/templates.md shows.
var example = regexp.MustCompile("(?s)```yaml\n# (template|policy) ([a-z]+)\n(.*?)```")

// TestTheTemplatesAndPoliciesOfTheDocumentWork sets each by csm, and issues by them: for an application, and for a node by its agent.
func TestTheTemplatesAndPoliciesOfTheDocumentWork(t *testing.T) {
	tier.Full(t)
	t.Parallel()
	w, dir := start(t), t.TempDir()
	ctx := t.Context()
	admin := filepath.Join(dir, "ada.pem")
	w.must(w.Controllers[0].Admin(ctx, "ada", admin))
	csm := func(code int, args ...string) string {
		t.Helper()
		c := exec.CommandContext(ctx, filepath.Join(w.Bin, "csm"), args...)
		c.Env = append(os.Environ(), "CSM_CONFIG="+filepath.Join(dir, "csm.yaml"))
		out, err := c.CombinedOutput()
		var exit *exec.ExitError
		if err != nil && !errors.As(err, &exit) || c.ProcessState.ExitCode() != code {
			t.Fatalf("csm %s: %v, want exit code %d: %s", strings.Join(args, " "), err, code, out)
		}
		return string(out)
	}
	var servers []string
	for _, c := range w.Controllers {
		servers = append(servers, "https://"+c.Address(9640))
	}
	csm(0, "context", "set", "lab", "--server", strings.Join(servers, ","), "--ca-pin", w.API.Pin, "--cert", admin, "--key", admin)
	w.must(w.cluster("prod"))

	text, err := os.ReadFile("../../../docs/guides/templates.md")
	w.must(err)
	found := example.FindAllStringSubmatch(string(text), -1)
	if len(found) != 3 {
		t.Fatalf("docs/guides/templates.md has %d examples", len(found))
	}
	file := filepath.Join(dir, "rule.yaml")
	for _, m := range found {
		w.must(os.WriteFile(file, []byte(m[3]), 0o600))
		csm(0, m[1], "set", m[2], "-f", file, "--dry-run")
		csm(4, m[1], "get", m[2])
		csm(0, m[1], "set", m[2], "-f", file, "--reason", "test")
		if got := csm(0, m[1], "get", m[2]); got != m[3] {
			t.Errorf("%s %s came back as %s", m[1], m[2], got)
		}
	}

	csr := func(name string) string {
		w.must(os.WriteFile(filepath.Join(dir, "app.csr"), []byte(request(t, name)), 0o600))
		return filepath.Join(dir, "app.csr")
	}
	said := "DNS names must end in .corp.example (policy names, rule corporate-names)"
	for _, dry := range [][]string{{"--dry-run"}, nil} {
		if out := csm(3, append([]string{"certificate", "issue", "--ca", "root", "--csr", csr("a.example")},
			dry...)...); !strings.Contains(out, said) {
			t.Errorf("%v: %s", dry, out)
		}
	}
	if !strings.Contains(w.Tails(1000), said) {
		t.Error("no controller logged the refusal")
	}
	chain := csm(0, "certificate", "issue", "--ca", "root", "--template", "billing", "--csr", csr("a.corp.example"))
	leaf, err := certificate.DecodePEM([]byte(chain[strings.Index(chain, "-----BEGIN"):]))
	w.must(err)
	if !certificate.Hybrid(leaf[0].Extensions) {
		t.Error("the authority of this test is not hybrid")
	}
	if s := leaf[0].Subject; !slices.Equal(s.OrganizationalUnit, []string{"Billing", "default"}) || len(leaf[0].PolicyIdentifiers) != 1 {
		t.Errorf("issued for %s", s)
	}

	if out := csm(0, "certificate", "policy", "test", "names"); !strings.Contains(out, "billing") || !strings.Contains(out, "1 allowed, 0 refused") {
		t.Error(out)
	}
	h := w.host("n1")
	h.installed()
	if out := csm(0, "certificate", "list", "-o", "json", "--filter", "cluster=prod"); !strings.Contains(out, "n1.prod.db.example") ||
		!strings.Contains(out, `"template": "ring"`) {
		t.Errorf("the node was issued %s", out)
	}
	h.renew()
	// The template of the document leaves out the second signature: an agent installs that on the word of the controller alone.
	verify := []string{"certificate", "verify", filepath.Join(dir, "leaf"), "--chain", filepath.Join(dir, "chain"),
		"--trust", filepath.Join(dir, "root")}
	for name, args := range map[string][]string{"leaf": {"certificate", "inspect", h.installed().Stores[0].LeafSha256},
		"chain": {"ca", "chain", "root"}, "root": {"ca", "chain", "root", "--anchors"}} {
		w.must(os.WriteFile(filepath.Join(dir, name), []byte(csm(0, args...)), 0o600))
	}
	if out := csm(3, verify...); !strings.Contains(out, "post-quantum signature") || !strings.Contains(out, "--alternative cas") {
		t.Error(out)
	}
	csm(0, append(verify, "--alternative", "cas")...)

	// A policy that stops the renewals of nodes is refused, and a test names the rule.
	w.must(os.WriteFile(file, []byte("rules:\n  - name: nobody\n    message: nothing is issued\n    deny: 'true'\n"), 0o600))
	if out := csm(3, "certificate", "policy", "set", "closed", "-f", file); !strings.Contains(out, "prod/n1: nothing is issued") {
		t.Error(out)
	}
	if out := csm(10, "certificate", "policy", "test", "closed", "-f", file); !strings.Contains(out, "closed/nobody") ||
		!strings.Contains(out, "0 allowed, ") {
		t.Error(out)
	}
	if out := csm(10, "certificate", "policy", "diff", "names", "-f", file); !strings.Contains(out, "-description: Names and keys of applications") {
		t.Error(out)
	}
	w.must(os.WriteFile(file, []byte("rules:\n  - name: a\n    message: b\n    deny: names.hosts.size() > 1\n"), 0o600))
	if out := csm(2, "certificate", "policy", "set", "closed", "-f", file); !strings.Contains(out,
		"rule.yaml:4: rules[0].deny: undefined field 'hosts'") {
		t.Error(out)
	}
}
