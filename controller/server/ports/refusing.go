package ports

import (
	"net/http"

	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

// Refusing answers each request with why. Only /livez succeeds, because a restart would change nothing.
func Refusing(why error) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/livez" {
			rest.WriteProblem(w, r, why)
			return
		}

		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write([]byte(`{"ok":true}` + "\n")) // fails only if the client has left
	})
}
