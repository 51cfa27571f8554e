//go:build linux

// Package browser runs the Node scripts in test/e2e/web, which drive Chromium against real controllers.
package browser

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"

	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/process"
)

// Script is one run of Node.
type Script struct {
	// Dir is test/e2e/web. Args are the arguments of node.
	Dir  string
	Args []string
	// Env is added to the environment.
	Env []string
	// Plane is the system under test. The browser uses its first controller. If it is nil, Env must have CSM_ADDRESS.
	Plane *controllers.Plane
}

// Run installs the script's packages if needed, runs it, and returns what it printed.
//
// The script finds the controller in CSM_ADDRESS. At CSM_HARNESS it finds a loopback server that forwards /v1/ as an
// administrator, and that stops and starts the controller at /stop and /start. Between the two, /restore?from=FILE replaces
// the controller's data by a backup.
func (s Script) Run(ctx context.Context) ([]byte, error) {
	if err := s.install(ctx); err != nil {
		return nil, err
	}
	node := exec.CommandContext(ctx, "node", s.Args...)
	node.Dir = s.Dir
	node.Env = os.Environ()
	if s.Plane != nil {
		harness := httptest.NewServer(s.harness())
		defer harness.Close()
		node.Env = append(node.Env, "CSM_ADDRESS="+s.Plane.Controllers[0].Address(9640), "CSM_HARNESS="+harness.URL)
	}
	node.Env = append(node.Env, s.Env...)
	// On SIGTERM Playwright closes its browser, which SIGKILL would leave behind.
	node.Cancel = func() error { return node.Process.Signal(syscall.SIGTERM) }
	return node.CombinedOutput()
}

func (s Script) install(ctx context.Context) error {
	unlock, err := process.Lock(filepath.Join(os.TempDir(), "csm-test-browser.lock"))
	if err != nil {
		return err
	}
	defer unlock()

	wanted, err := os.Stat(filepath.Join(s.Dir, "package-lock.json"))
	if err != nil {
		return err
	}
	installed, err := os.Stat(filepath.Join(s.Dir, "node_modules", ".package-lock.json"))
	if err == nil && !installed.ModTime().Before(wanted.ModTime()) {
		return nil
	}
	npm := exec.CommandContext(ctx, "npm", "ci")
	npm.Dir = s.Dir
	if out, err := npm.CombinedOutput(); err != nil {
		return fmt.Errorf("npm ci in %s: %w\n%s", s.Dir, err, out)
	}
	return nil
}

func (s Script) harness() http.Handler {
	mux := http.NewServeMux()
	handle := func(pattern string, do func(*http.Request) (json.RawMessage, error)) {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			out, err := do(r)
			if err != nil {
				http.Error(w, err.Error(), http.StatusBadGateway)
				return
			}
			_, _ = w.Write(out)
		})
	}
	handle("/v1/", func(r *http.Request) (out json.RawMessage, err error) {
		var in any
		if body, _ := io.ReadAll(r.Body); len(body) > 0 {
			in = body
		}
		err = s.Plane.API.Do(r.Context(), r.Method, r.URL.RequestURI(), in, &out)
		return out, err
	})
	handle("POST /stop", func(r *http.Request) (json.RawMessage, error) {
		return nil, s.Plane.Controllers[0].Stop(r.Context())
	})
	handle("POST /restore", func(r *http.Request) (json.RawMessage, error) {
		c := s.Plane.Controllers[0]
		if err := os.RemoveAll(c.Data()); err != nil {
			return nil, err
		}
		_, err := c.Command(r.Context(), "backup", "restore", r.FormValue("from"), "--recovery-share", s.Plane.Recovery())
		return nil, err
	})
	handle("POST /start", func(r *http.Request) (json.RawMessage, error) {
		if err := s.Plane.Controllers[0].Start(); err != nil {
			return nil, err
		}
		return nil, s.Plane.Ready(r.Context())
	})
	return mux
}
