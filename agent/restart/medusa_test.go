//go:build unix

package restart_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/medusa"
	"github.com/cassandra-security-manager/csm/agent/restart"
	"github.com/cassandra-security-manager/csm/agent/yamledit"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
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

func TestMedusaFindsTheCQLPortOnceItHasTLS(t *testing.T) {
	turnOnTLS := func(n *node) error {
		return n.EditFrom(t.Context(), restart.Recall{}, n.look().Settings().After(nodeconfig.Require, false), password)
	}
	give := func(lines medusa.Lines) func(*node) error {
		return func(n *node) error { return n.EditMedusa(t.Context(), lines) }
	}

	for name, c := range map[string]struct {
		yaml      string
		hasMedusa bool
		change    func(*node) error
		want      string
	}{
		"the edit that turns on TLS": {head, true, turnOnTLS, "9042"},
		"that edit without Medusa":   {head, false, turnOnTLS, ""},
		"the operator's port":        {head + "native_transport_port: 9043\n", true, turnOnTLS, "9043"},
		"a later Medusa":             {head, true, give(medusa.Lines{TLS: true}), "9042"},
		"a Medusa without TLS":       {head, true, give(medusa.Lines{}), ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv("PATH", "")
			n := newNode(t, c.yaml, "")
			n.Medusa, n.StoreFolder = filepath.Join(n.dir, "medusa.ini"), filepath.Join(n.dir, "tls")
			n.Read.Roots = []string{n.StoreFolder}
			n.must(os.Mkdir(n.StoreFolder, 0o700))
			if c.hasMedusa {
				n.must(os.WriteFile(n.Medusa, []byte("[cassandra]\n"), 0o600))
			}

			n.must(c.change(n))

			data, err := os.ReadFile(n.Config)
			n.must(err)
			keys, err := yamledit.Entries(data, "")
			n.must(err)
			if got := keys["native_transport_port"]; got != c.want {
				t.Errorf("native_transport_port: got %q, want %q", got, c.want)
			}
		})
	}
}
