package main

import (
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestAWriteGoesOnToTheNextControllerWithItsKey(t *testing.T) {
	for _, path := range []string{"/v1/tenants/default/clusters", "/v1/tenants/default/authorities"} {
		s := settings{APIKey: new("csmk_test"), CAFile: new(filepath.Join(t.TempDir(), "ca.pem"))}
		keys := make(chan string, 3)
		for _, status := range []int{http.StatusServiceUnavailable, http.StatusGatewayTimeout, http.StatusOK} {
			server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				keys <- r.Header.Get("Idempotency-Key")
				w.WriteHeader(status)
			}))
			defer server.Close()

			s.Servers = append(s.Servers, server.URL)
			ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}) // the same for all
			if err := os.WriteFile(*s.CAFile, ca, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		call, err := connect(s)
		if err != nil {
			t.Fatal(err)
		}

		if err := call(t.Context(), http.MethodPost, path, nil, nil); err != nil {
			t.Fatalf("POST %s: %v", path, err)
		}

		if got := slices.Compact([]string{<-keys, <-keys, <-keys}); len(got) != 1 || got[0] == "" {
			t.Errorf("idempotency keys of %s: got %q, want one", path, got)
		}
	}
}
