package cli

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// addServer adds a server that answers with refusal, or with success if that is nil. It sends each Idempotency-Key to keys.
func addServer(t *testing.T, c *client, refusal *fault.Error, keys chan<- string) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		keys <- r.Header.Get("Idempotency-Key")
		if refusal == nil {
			return
		}

		w.WriteHeader(http.StatusGatewayTimeout)
		problem := map[string]string{"code": refusal.Code.String(), "reason": refusal.Reason, "detail": refusal.Message}
		if err := json.NewEncoder(w).Encode(problem); err != nil {
			t.Error(err)
		}
	}))
	t.Cleanup(server.Close)

	c.Servers = append(c.Servers, &url.URL{Scheme: "http", Host: server.Listener.Addr().String()})
}

func TestTheNextControllerShowsAChangeThatTheFirstCannot(t *testing.T) {
	behind := fault.New(fault.Unknown, "behind", "the change was made")

	for _, tc := range []struct {
		name, method string
		second       *fault.Error
		wantReason   string
		wantRequests int
	}{
		{"the next one has the result", http.MethodPost, nil, "", 2},
		{"the next one has no quorum", http.MethodPost, fault.New(fault.Unavailable, "no-quorum", "none"), "behind", 2},
		{"the next one is behind too", http.MethodPost, behind, "behind", 2},
		{"the next one refuses", http.MethodPost, fault.New(fault.Conflict, "exists", "it exists"), "behind", 2},
		{"its token is lost", http.MethodPost, fault.New(fault.Conflict, "token-shown", "shown once"), "token-shown", 2},
		{"a request without a key is not repeated", http.MethodPut, nil, "behind", 1},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c, keys := &client{g: &term.Global{}, http: &http.Client{}}, make(chan string, 2)
			addServer(t, c, behind, keys)
			addServer(t, c, tc.second, keys)

			var reason string
			if _, err := c.send(t.Context(), call{Method: tc.method, Path: "/v1/system/users"}); err != nil {
				reason = fault.From(err).Reason
				if got, want := fault.From(err).Remedy, "repeat the command"; !strings.Contains(got, want) {
					t.Errorf("remedy: got %q, want it to say when to %s", got, want)
				}
			}

			if reason != tc.wantReason {
				t.Errorf("reason: got %q, want %q", reason, tc.wantReason)
			}
			if got := len(keys); got != tc.wantRequests {
				t.Fatalf("requests: got %d, want %d", got, tc.wantRequests)
			}
			if tc.wantRequests == 2 {
				if want, got := <-keys, <-keys; got != want {
					t.Errorf("key of the second request: got %q, want %q", got, want)
				}
			}
		})
	}
}
