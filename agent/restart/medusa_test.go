//go:build unix

package restart_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestTheHelperEditsMedusasFileOnlyWithConsent(t *testing.T) {
	const original = "[cassandra]\nuse_sudo = False\n"
	n := newNode(t, head, "")
	site := n.Site
	site.Medusa, site.StoreFolder = filepath.Join(t.TempDir(), "medusa.ini"), "/tls"
	n.must(os.WriteFile(site.Medusa, []byte(original), 0o600))
	n.must(os.Chmod(site.Medusa, 0o640))

	request := func(line string) map[string]any {
		return map[string]any{"do": "medusa", "instance": site.Config, "medusa": map[string]bool{line: true}}
	}
	read := func(path string) string {
		data, err := os.ReadFile(path)
		n.must(err)
		return string(data)
	}

	site.ManageYAML = false
	expectReason(t, "without consent", n.ask(site, nil, request("tls")), "helper-refused")

	site.ManageYAML = true
	n.must(n.ask(site, nil, request("jmx")))
	n.must(n.ask(site, nil, request("tls")))
	if got := read(site.Medusa); !strings.Contains(got, "certfile = /tls/medusa/current/ca.crt\n") {
		t.Errorf("got %q, want the agent's certfile in it", got)
	}
	if got := read(site.Medusa + ".before-csm"); got != original {
		t.Errorf("the copy: got %q, want %q", got, original)
	}

	info, err := os.Stat(site.Medusa)
	n.must(err)
	if got := info.Mode().Perm(); got != 0o640 {
		t.Errorf("the mode: got %o, want 640", got)
	}
}
