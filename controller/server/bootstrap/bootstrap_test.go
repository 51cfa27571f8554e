package bootstrap

import (
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/server/settings"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// apiServer stores objects by path, and fails the first write of each. test/interop/kubernetes uses the real one.
type apiServer map[string]string

func (s apiServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	object, seen := s[r.URL.Path]
	switch {
	case r.Method == http.MethodPatch && !seen:
		s[r.URL.Path] = ""
		w.WriteHeader(http.StatusServiceUnavailable)
	case r.Method == http.MethodPatch:
		body, _ := io.ReadAll(r.Body)
		s[r.URL.Path] = string(body)
		_, _ = w.Write(body)
	case object == "":
		w.WriteHeader(http.StatusNotFound)
	default:
		_, _ = io.WriteString(w, object)
	}
}

func newFirst(t *testing.T, objects apiServer) *bootstrap {
	kube := httptest.NewServer(objects)
	t.Cleanup(kube.Close)
	cfg, err := config.Load(settings.DefaultConfig(), config.Options{
		Environ: []string{"CSM_NAME=csm-0", "CSM_REGION=eu", "CSM_ADVERTISE=localhost", "CSM_DATA_DIR=" + t.TempDir()}})
	if err != nil {
		t.Fatal(err)
	}
	return &bootstrap{first: "csm-0", configMap: "system", secret: "admin", root: "none", cfg: cfg, log: slog.New(slog.DiscardHandler),
		kube: &kubernetes{namespaceURL: kube.URL, tokenFile: os.DevNull, client: kube.Client()}}
}

func TestAnInterruptedFirstStartEndsWithOnePublishedSystem(t *testing.T) {
	objects := apiServer{}
	b := newFirst(t, objects)
	for _, dir := range []string{unpublishedDir, "raft", "identity"} {
		if err := os.MkdirAll(b.path(dir), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	for range 2 {
		if err := b.attempt(t.Context()); !fault.HasReason(err, "kubernetes-refused") || !b.has(filepath.Join(unpublishedDir, recoveryKey)) {
			t.Fatalf("the recovery share must stay until the system is published: %v", err)
		}
	}
	if err := b.attempt(t.Context()); err != nil || b.has(unpublishedDir) {
		t.Fatalf("the third attempt must publish and remove the secrets: %v", err)
	}
	if !strings.Contains(objects["/secrets/admin"], recoveryKey) || !strings.Contains(objects["/configmaps/system"], "sha256:") {
		t.Error("the Secret or the ConfigMap is incomplete")
	}

	delete(objects, "/configmaps/system")
	if err := newFirst(t, objects).attempt(t.Context()); !fault.HasReason(err, "system-exists") {
		t.Errorf("an empty volume must not replace the Secret of a system: %v", err)
	}
}
