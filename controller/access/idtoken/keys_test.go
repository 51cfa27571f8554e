package idtoken

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestAnIssuerThatRequiresALoginGetsItsOwnRemedy(t *testing.T) {
	issuer := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) }))
	defer issuer.Close()
	d := &discovery{issuer: issuer.URL, client: issuer.Client(), clock: clockwork.NewFakeClock()}
	if _, err := d.find(t.Context(), ""); err == nil || !strings.Contains(fault.From(err).Remedy, "--jwks") {
		t.Error(err)
	}
}
