//go:build linux

package directory

import (
	"context"
	"crypto/sha256"
	"embed"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
	"github.com/cassandra-security-manager/csm/test/harness/port"
	"github.com/cassandra-security-manager/csm/test/harness/process"
	"github.com/cassandra-security-manager/csm/test/harness/thirdparty"
)

// ClientID is CSM's client at every provider. Its secret is ServicePassword, and so is every user's password.
const ClientID = "csm"

// Provider is a running OIDC provider.
type Provider struct {
	TLSFiles
	Issuer string
	// SecretFile holds the client's secret.
	SecretFile string
	// NeedsConsent says that a browser gets a refresh token only with prompt=consent.
	NeedsConsent bool
	// SetUser creates a user, or replaces the user's groups. DisableUser stops a user from logging in.
	SetUser     func(name string, groups ...string)
	DisableUser func(name string)

	dir     string
	port    int
	process *process.Process
}

func must(t testing.TB, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func writeJSON(t testing.TB, path string, v any) {
	t.Helper()
	data, err := json.Marshal(v)
	must(t, err, atomicfile.Replace(path, data, 0o600))
}

func newProvider(t testing.TB, issuerPath string) *Provider {
	dir := t.TempDir()
	files, err1 := NewTLSFiles(dir, "127.0.0.1")
	number, err2 := port.Free()
	p := &Provider{TLSFiles: files, Issuer: fmt.Sprintf("https://127.0.0.1:%d%s", number, issuerPath),
		SecretFile: filepath.Join(dir, "secret"), dir: dir, port: number}
	must(t, err1, err2, os.WriteFile(p.SecretFile, []byte(ServicePassword+"\n"), 0o600))
	return p
}

func (p *Provider) client() *http.Client {
	return &http.Client{Timeout: time.Minute, Transport: &http.Transport{TLSClientConfig: p.ClientConfig(),
		DisableKeepAlives: true}}
}

// run starts the provider's process, and waits for its discovery document. The process ends with the test.
func (p *Provider) run(t testing.TB, spec process.Spec) {
	t.Helper()
	var err error
	spec.Log = filepath.Join(p.dir, "provider.log")
	p.process, err = process.Start(spec)
	must(t, err)
	t.Cleanup(p.Stop)
	ctx, cancel := context.WithTimeout(t.Context(), 15*time.Minute)
	defer cancel()
	must(t, p.process.Settle(ctx, 100*time.Millisecond, func() bool {
		resp, err := p.client().Get(p.Issuer + "/.well-known/openid-configuration")
		return err == nil && resp.Body.Close() == nil && resp.StatusCode == http.StatusOK
	}))
}

// Stop kills the provider.
func (p *Provider) Stop() { p.process.Kill() }

//go:embed provider/package.json provider/package-lock.json provider/server.js
var providerFiles embed.FS

// StartProvider starts npm's oidc-provider. It requires PKCE, sends groups by userinfo, and rotates refresh tokens.
func StartProvider(t testing.TB, redirects ...string) *Provider {
	t.Helper()
	files, err := fs.Sub(providerFiles, "provider")
	lock, err1 := fs.ReadFile(files, "package-lock.json")
	script, err2 := fs.ReadFile(files, "server.js")
	must(t, err, err1, err2)
	home := thirdparty.Folder(t, fmt.Sprintf("oidc-provider-%.6x", sha256.Sum256(append(lock, script...))),
		func(dir string) {
			must(t, os.CopyFS(dir, files))
			thirdparty.Run(t, dir, "npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund")
		})
	p := newProvider(t, "")
	p.NeedsConsent = true
	settings, usersFile, users := filepath.Join(p.dir, "settings.json"), filepath.Join(p.dir, "users.json"),
		map[string][]string{}
	p.SetUser = func(name string, groups ...string) {
		users[name] = append([]string{}, groups...)
		writeJSON(t, usersFile, users)
	}
	p.DisableUser = func(name string) {
		delete(users, name)
		writeJSON(t, usersFile, users)
	}
	writeJSON(t, usersFile, users)
	writeJSON(t, settings, map[string]any{"issuer": p.Issuer, "clientID": ClientID, "clientSecret": ServicePassword,
		"redirects": redirects, "cert": p.Cert, "key": p.Key, "users": usersFile})
	p.run(t, process.Spec{Name: "oidc-provider", Path: "node", Args: []string{filepath.Join(home, "server.js"), settings}})
	return p
}
