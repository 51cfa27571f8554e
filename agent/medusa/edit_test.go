//go:build unix

package medusa_test

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/pem"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/medusa"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

var all = medusa.Lines{TLS: true, Login: true, JMX: true}

func edit(t *testing.T, text string, want medusa.Lines) string {
	t.Helper()
	edited, err := medusa.Edit(text, want, stores)
	must(t, err)
	return edited
}

func TestAnEditCanBeChangedAndUndone(t *testing.T) {
	for name, original := range map[string]string{
		"plain":           "[cassandra]\nuse_sudo = False\n\n[storage]\ncertfile = /s3.crt\n",
		"own logins":      "[cassandra]\r\nNodetool_Username: me\r\nnodetool_password = a\r\ncql_k8s_secrets_path = /mine",
		"continued value": "[cassandra]\nnodetool_username =\n    me\nuse_sudo = False\n",
		"indented":        "[cassandra]\n  ; comment\n  use_sudo = False\n  [storage]\n",
		"empty value":     "[cassandra]\ncertfile =\n",
	} {
		text := original
		for _, want := range []medusa.Lines{{TLS: true}, all, all, {TLS: true, Login: true}, {JMX: true}, {}} {
			text = edit(t, text, want)
			if got := read(t, text).Lines; got != want {
				t.Errorf("%s: got %+v in %q, want %+v", name, got, text, want)
			}
		}

		if text != original {
			t.Errorf("%s: got %q, want the original %q", name, text, original)
		}
	}
}

func TestAFileWithoutTheSectionGetsIt(t *testing.T) {
	if got := read(t, edit(t, "[storage]\nbucket_name = b", all)).Lines; got != all {
		t.Errorf("got %+v, want %+v", got, all)
	}
}

func TestTheSettingsOfOthersAreLeftAlone(t *testing.T) {
	ofAnother, err := medusa.Edit("[cassandra]\n", all, "/other")
	must(t, err)
	ours := edit(t, "[cassandra]\n", all)

	for name, text := range map[string]string{
		"a bundle or own TLS": "[cassandra]\ncertfile = /b/ca.crt\n",
		"a later bundle":      strings.Replace(ours, "\n", "\ncertfile = /b/ca.crt\n", 1),
		"another agent's":     ofAnother,
		"a lost comment":      ours[:strings.LastIndex(ours, ";")] + "[storage]\n",
	} {
		if got, err := medusa.Edit(text, all, stores); err == nil {
			t.Errorf("%s: got %q, want a refusal", name, got)
		}
		if read(t, text).Obstacle == "" {
			t.Errorf("%s: got no obstacle, want one", name)
		}
	}
}

func TestTheLinesFollowCassandra(t *testing.T) {
	var plain, optional, required, jmx nodeconfig.Settings
	optional.Client.Optional, required.Client.Enabled = true, true
	jmx.Client.Enabled, jmx.JVM.JMXLogin = true, true
	files, own := medusa.Lines{TLS: true, Login: true}, medusa.Config{HasOwnLogin: true, HasOwnJMXLogin: true}
	replaced := medusa.Config{HasOwnLogin: true, Lines: files}

	for name, c := range map[string]struct {
		view medusa.View
		want medusa.Lines
	}{
		"before the first restart":        {medusa.View{Running: plain, Next: optional}, medusa.Lines{}},
		"after it":                        {medusa.View{Running: optional, Next: optional}, files},
		"before JMX gets a login":         {medusa.View{Running: optional, Next: jmx}, all},
		"before TLS is turned off":        {medusa.View{Running: optional, Next: plain}, medusa.Lines{}},
		"cassandra.yaml was overwritten":  {medusa.View{Running: jmx, Next: plain}, all},
		"own logins that nothing checks":  {medusa.View{Config: own, Running: optional, Next: optional}, files},
		"own logins that work":            {medusa.View{Config: own, Running: required, Next: jmx, AsksForPassword: true}, medusa.Lines{TLS: true}},
		"JMX refuses its own login":       {medusa.View{Config: own, Running: jmx, Next: jmx, AsksForPassword: true}, medusa.Lines{TLS: true, JMX: true}},
		"a replaced login stays replaced": {medusa.View{Config: replaced, Running: required, Next: required, AsksForPassword: true}, files},
	} {
		if got := c.view.Lines(true); got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
		if got := c.view.Lines(false); got.TLS || got.Login {
			t.Errorf("%s, without files: got %+v, want no line that names them", name, got)
		}
	}
}

func TestTheFolderHoldsOnePrivateVersion(t *testing.T) {
	folder := medusa.FolderIn(t.TempDir())
	for range 2 {
		public, key, err := ed25519.GenerateKey(rand.Reader)
		must(t, err)
		der, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{}, &x509.Certificate{}, public, key)
		must(t, err)
		encoded, err := certificate.EncodeKeyPEM(key)
		must(t, err)

		must(t, folder.Install(medusa.Files{Chain: pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), Key: encoded}))
		if got, want := folder.Held(), sha256.Sum256(der); !slices.Equal(got, want[:]) {
			t.Errorf("the held certificate: got %x, want %x", got, want)
		}
	}

	if keys, _ := filepath.Glob(filepath.Join(string(folder), "v-*", "key")); len(keys) != 1 {
		t.Errorf("got the keys %q, want one", keys)
	}
	info, err := os.Stat(string(folder))
	must(t, err)
	if got := info.Mode().Perm(); got != 0o700 {
		t.Errorf("the folder's mode: got %o, want 700", got)
	}

	must(t, os.WriteFile(filepath.Join(string(folder), "current", "ca.crt"), []byte("damaged"), 0o600))
	if got := folder.Held(); got != nil {
		t.Errorf("with a damaged file: got %x, want nil", got)
	}
}
