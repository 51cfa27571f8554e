//go:build linux

package examinecli

import (
	"crypto/tls"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
)

// serveManagementAPI returns the flag that names its port. It uses plaintext if config is nil.
func serveManagementAPI(t *testing.T, release string, config *tls.Config) string {
	pages := http.NewServeMux()
	pages.HandleFunc("GET /api/v0/", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, release) })

	s := httptest.NewUnstartedServer(pages)
	s.Config.ErrorLog = log.New(io.Discard, "", 0)
	if s.TLS = config; config != nil {
		s.StartTLS()
	} else {
		s.Start()
	}
	t.Cleanup(s.Close)
	return fmt.Sprint("--management-port ", s.Listener.Addr().(*net.TCPAddr).Port)
}

func TestTheManagementAPIIsTriedOnRequest(t *testing.T) {
	const strict = login + "--fail-on high --fail-on-unknown "
	f := start(t, sound)

	f.expect(strict, 0, "!management API")
	f.expect(strict+serveManagementAPI(t, "5.0.8", nil), 10, "shop is not safe", "management API obeys anyone (all 3 nodes)", "managementApiAuth")
	f.expect(strict+serveManagementAPI(t, "5.0.8", &tls.Config{ClientAuth: tls.RequireAnyClientCert}), 0, "!management API")
	f.expect(strict+serveManagementAPI(t, "<html>", nil), 8, "does not answer like the management API")
	f.expect(strict+"--management-port $closed", 0, "management API: port $closed is closed from here")
}
