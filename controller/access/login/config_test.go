package login_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/shared/config"
)

func TestMistakesInTheConfigurationAreNamed(t *testing.T) {
	for text, want := range map[string]string{
		"{require_mfa: true, disable_unused_after: 0s, max_api_key_lifetime: 30d}": "",
		"{urls: ['https://csm.example.org:9640'], webauthn_domain: example.org}":   "",
		"{urls: ['https://csm.example.org:9640'], webauthn_domain: ample.org}":     "not within",
		"{urls: ['https://csm.example.org/']}":                                     "not an origin",
		"{urls: [csm.example.org]}":                                                "not an origin",
		"{webauthn_domain: example.org}":                                           "no address is listed",
		"{max_failures: 0}":                                                        "login.max_failures",
		"{session_idle: 24h}":                                                      "login.session_lifetime",
	} {
		path := filepath.Join(t.TempDir(), "login.yaml")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		_, err := config.Load(login.DefaultConfig(), config.Options{Path: path, Environ: []string{}})
		if want == "" && err != nil || want != "" && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}
