//go:build linux

package cli

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
	"github.com/cassandra-security-manager/csm/test/harness/deadhost"
)

// quickClient returns a client with short probes, and its stderr.
func quickClient(addresses ...string) (*client, *bytes.Buffer) {
	stderr := &bytes.Buffer{}
	g := &term.Global{Err: stderr, Now: time.Now, Env: func(string) string { return "" }}
	c := &client{g: g, http: &http.Client{}, login: &login{}, probeEvery: 10 * time.Millisecond, probeWithin: time.Second}
	for _, address := range addresses {
		c.Servers = append(c.Servers, &url.URL{Scheme: "http", Host: address})
	}
	return c, stderr
}

func serve(t *testing.T, h http.HandlerFunc) string {
	server := httptest.NewServer(h)
	t.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

// answering returns a controller that answers with its name, or with a refusal. It is ready if its age is "0".
func answering(name, age string, refusal *fault.Error) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("CSM-Controller", name)
		if r.URL.Path == "/readyz" {
			if age != "0" {
				w.WriteHeader(http.StatusServiceUnavailable)
			}
			return
		}

		w.Header().Set("CSM-Age", age)
		if refusal != nil {
			w.WriteHeader(refusal.Code.HTTPStatus())
			fmt.Fprintf(w, `{"code":%q,"reason":%q}`, refusal.Code, refusal.Reason)
			return
		}
		fmt.Fprint(w, name)
	}
}

func hang(_ http.ResponseWriter, r *http.Request) {
	_, _ = io.Copy(io.Discard, r.Body)
	<-r.Context().Done()
}

// outcome is the body of the answer, or the reason of the error.
func outcome(t *testing.T, c *client, method string) string {
	ctx, cancel := context.WithTimeout(t.Context(), term.DefaultTimeout)
	defer cancel()

	a, err := c.send(ctx, call{Method: method, Path: "/v1/system/users"})
	if err != nil {
		return fault.From(err).Reason
	}
	return string(a.Body)
}

func TestARequestGoesOnToTheNextController(t *testing.T) {
	for name, first := range map[string]string{
		"refuses the connection": deadhost.Refusing(t),
		"drops packets":          deadhost.Dropping(t),
		"is paused":              deadhost.Hanging(t),
		"hangs in the request":   serve(t, hang),
		"has no quorum":          serve(t, answering("csm1", "0", fault.New(fault.Unavailable, "no-quorum", ""))),
		"lost the outcome":       serve(t, answering("csm1", "0", fault.New(fault.Unknown, "outcome-unknown", ""))),
		"is a load balancer": serve(t, func(w http.ResponseWriter, _ *http.Request) {
			http.Error(w, "<html>no backend</html>", http.StatusServiceUnavailable)
		}),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c, _ := quickClient(first, serve(t, answering("csm2", "0", nil)))

			if got, want := outcome(t, c, http.MethodPost), "csm2"; got != want {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}

func TestAnUnknownOutcomeIsRepeatedOnlyIfThatIsSafeAndIsNeverHidden(t *testing.T) {
	unknown := fault.New(fault.Unknown, "outcome-unknown", "")

	for _, tc := range []struct {
		name, method  string
		first, second *fault.Error
		wantReason    string
		wantRequests  int
	}{
		{"the next one has no quorum", http.MethodPost, unknown, fault.New(fault.Unavailable, "no-quorum", ""), "outcome-unknown", 2},
		{"the next one sees its effect", http.MethodDelete, unknown, fault.New(fault.NotFound, "no-user", ""), "outcome-unknown", 2},
		{"Vault may have acted", http.MethodPost, fault.New(fault.Unknown, "vault-failing", ""), nil, "vault-failing", 1},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c, keys := &client{g: &term.Global{}, http: &http.Client{}}, make(chan string, 2)
			addServer(t, c, tc.first, keys)
			addServer(t, c, tc.second, keys)

			if got := outcome(t, c, tc.method); got != tc.wantReason {
				t.Errorf("reason: got %q, want %q", got, tc.wantReason)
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

func TestALongRequestStaysAtAControllerThatLives(t *testing.T) {
	probes := make(chan struct{})
	slow := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/livez" {
			select {
			case probes <- struct{}{}:
			case <-r.Context().Done():
			}
			return
		}

		for range 3 {
			<-probes
		}
		fmt.Fprint(w, "csm1")
	})
	c, _ := quickClient(slow, serve(t, answering("csm2", "0", nil)))

	if got, want := outcome(t, c, http.MethodPost), "csm1"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAControllerThatSeemedToHangIsAskedAgainIfNoOtherAnswers(t *testing.T) {
	hasLeft := make(chan struct{})
	first := make(chan struct{}, 1)
	first <- struct{}{}
	overloaded := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/livez" {
			hang(w, r)
			return
		}

		select {
		case <-first:
			hang(w, r)
			close(hasLeft)
		case <-hasLeft:
			fmt.Fprint(w, "csm1")
		}
	})
	c, _ := quickClient(overloaded, deadhost.Refusing(t))

	if got, want := outcome(t, c, http.MethodGet), "csm1"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAnOldAnswerIsReplacedOrSaysThatItIsOld(t *testing.T) {
	missing := fault.New(fault.NotFound, "no-user", "")

	for _, tc := range []struct {
		name, method      string
		first, second     http.HandlerFunc
		want, wantWarning string
	}{
		{"current", http.MethodGet, answering("csm1", "0.4", nil), answering("csm2", "0", nil), "csm1", ""},
		{"another is current", http.MethodGet, answering("csm1", "40", nil), answering("csm2", "0", nil), "csm2", ""},
		{"another has it", http.MethodGet, answering("csm1", "40", missing), answering("csm2", "0", nil), "csm2", ""},
		{"another has deleted it", http.MethodGet, answering("csm1", "40", nil), answering("csm2", "0", missing), "no-user", ""},
		{"all are old", http.MethodGet, answering("csm1", "40", nil), answering("csm2", "50", nil), "csm1", "csm1 is 40s old"},
		{"the other hangs", http.MethodGet, answering("csm1", "40", missing), hang, "no-user", "csm1 is 40s old"},
		{"restarted", http.MethodGet, answering("csm1", "unknown", nil), answering("csm2", "50", nil), "csm1", "unknown age"},
		{"a POST is not repeated", http.MethodPost, answering("csm1", "40", nil), answering("csm2", "0", nil), "csm1", "csm1 is 40s old"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			c, stderr := quickClient(serve(t, tc.first), serve(t, tc.second))

			for range 2 {
				if got := outcome(t, c, tc.method); got != tc.want {
					t.Errorf("answer: got %q, want %q", got, tc.want)
				}
			}

			if got := stderr.String(); tc.wantWarning == "" && got != "" {
				t.Errorf("stderr: got %q, want nothing", got)
			} else if tc.wantWarning != "" && strings.Count(got, tc.wantWarning) != 1 {
				t.Errorf("stderr: got %q, want %q once", got, tc.wantWarning)
			}
		})
	}
}

func TestAWatchGoesOnAtTheNextController(t *testing.T) {
	for name, last := range map[string]string{
		"hangs":       `{"type":"BOOKMARK","revision":7}`,
		"becomes old": `{"type":"BOOKMARK","revision":7,"age":"20.000"}`,
		"is too old":  `{"type":"ERROR","revision":7,"object":{"code":"unavailable","reason":"read-too-old"}}`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			first := serve(t, func(w http.ResponseWriter, r *http.Request) {
				switch {
				case r.URL.Query().Get("since") == "1":
					fmt.Fprintf(w, "data: {\"type\":\"BOOKMARK\",\"revision\":7}\n\ndata: %s\n\n", last)
					w.(http.Flusher).Flush()
					hang(w, r)
				case name == "hangs":
					hang(w, r)
				default:
					answering("csm1", "20", nil)(w, r)
				}
			})
			second := serve(t, func(w http.ResponseWriter, r *http.Request) {
				fmt.Fprintf(w, "data: {\"type\":\"ADDED\",\"object\":%s}\n\n", Pick(r.URL.Query().Get("since"), "0"))
			})
			c, _ := quickClient(first, second)
			ctx, cancel := context.WithTimeout(t.Context(), term.DefaultTimeout)
			defer cancel()

			var since string
			err := (&Session{Global: c.g, Client: c}).watchFrom(ctx, "events", 1, func(e event) error {
				if e.Type != "ADDED" {
					return nil
				}
				since = string(e.Object)
				return ErrDone
			})

			if err != nil {
				t.Fatal(err)
			}
			if want := "7"; since != want {
				t.Errorf("resumed after revision %s, want %s", since, want)
			}
		})
	}
}
