package logincli_test

import (
	"encoding/json"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/controller/access/login/loginapi"
	"github.com/cassandra-security-manager/csm/controller/access/login/logintest"
)

// browser keeps cookies, and sends the headers that the web interface's own pages cause.
type browser struct {
	shell
	client *http.Client
}

const origin = "https://localhost:9640"

func newBrowser(t *testing.T) browser {
	b := browser{shell: newAdmin(t, false)}
	b.client = b.w.Client(nil)
	b.client.Jar, _ = cookiejar.New(nil)
	return b
}

// send wants the reason of a problem, or success if reason is empty. headers holds names and values in turn.
func (b browser) send(reason, method, path string, body any,
	headers ...string) (answer map[string]any, response *http.Response) {
	b.t.Helper()
	payload := ""
	if body != nil {
		encoded, err := json.Marshal(body)
		b.must(err)
		payload = string(encoded)
	}
	r, err := http.NewRequestWithContext(b.t.Context(), method, b.w.Server.URL+path, strings.NewReader(payload))
	b.must(err)
	r.Host = strings.TrimPrefix(origin, "https://")
	headers = append([]string{"Content-Type", "application/json", "Origin", origin, loginapi.HeaderCSRF, "1"}, headers...)
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	response, err = b.client.Do(r)
	b.must(err)
	defer response.Body.Close()
	_ = json.NewDecoder(response.Body).Decode(&answer)
	if got, _ := answer["reason"].(string); got != reason {
		b.t.Fatalf("%s %s: got %v, want the reason %q", method, path, answer, reason)
	}
	return answer, response
}

var credentials = map[string]any{"username": "bob", "password": secret, "cookie": true}

func TestABrowserSessionLivesInCookiesThatOtherPagesCannotUse(t *testing.T) {
	b := newBrowser(t)
	b.send("cross-origin", "POST", "/v1/auth:login", credentials, "Origin", "https://evil.example")
	b.send("bad-request", "POST", "/v1/auth:login?validateOnly=true", credentials)
	answer, response := b.send("", "POST", "/v1/auth:login", credentials)
	if answer["accessToken"] != nil || answer["refreshToken"] != nil || len(response.Cookies()) != 2 {
		t.Errorf("answer %v, cookies %v", answer, response.Cookies())
	}
	for _, c := range response.Cookies() {
		if !c.HttpOnly || !c.Secure || c.SameSite != http.SameSiteStrictMode || !strings.HasPrefix(c.Name, "__Host-") {
			t.Errorf("cookie %s", c)
		}
	}
	b.send("", "GET", "/v1/whoami", nil, "Origin", "", loginapi.HeaderCSRF, "")
	for _, path := range []string{"/v1/account:beginTotp", "/v1/auth:refresh", "/v1/auth:logout"} {
		b.send("no-csrf-header", "POST", path, struct{}{}, loginapi.HeaderCSRF, "")
		b.send("cross-origin", "POST", path, struct{}{}, "Origin", "https://localhost:8443", "Sec-Fetch-Site", "same-site")
	}
	b.w.Log.Clock.Advance(5 * time.Minute)
	b.send("token-expired", "GET", "/v1/whoami", nil)
	b.send("", "POST", "/v1/auth:refresh", struct{}{})
	b.send("", "GET", "/v1/whoami", nil)
	b.send("", "POST", "/v1/auth:logout", struct{}{})
	b.send("no-certificate", "GET", "/v1/whoami", nil)
}

func TestAWebSocketNeedsTheOwnOrigin(t *testing.T) {
	b := newBrowser(t)
	_, response := b.send("", "POST", "/v1/auth:login", credentials)
	for from, want := range map[string]int{origin: http.StatusOK, "https://localhost:8443": http.StatusForbidden,
		"": http.StatusForbidden} {
		r, w := httptest.NewRequest("GET", origin+"/v1/whoami", nil), httptest.NewRecorder()
		r.AddCookie(response.Cookies()[0])
		r.Header.Set("Upgrade", "websocket")
		r.Header.Set("Origin", from)
		if b.w.Handler.ServeHTTP(w, r); w.Code != want {
			t.Errorf("origin %q: status %d, want %d", from, w.Code, want)
		}
	}
}

func TestABrowserEnrolsAndUsesASecurityKey(t *testing.T) {
	b, key := newBrowser(t), &logintest.Authenticator{Origin: origin}
	b.send("", "POST", "/v1/auth:login", credentials)
	begun, _ := b.send("", "POST", "/v1/account:beginWebauthn", struct{}{})
	b.send("", "POST", "/v1/account:confirmWebauthn",
		map[string]any{"token": begun["token"], "credential": key.Create(t, begun["options"])})
	b.send("", "POST", "/v1/auth:logout", struct{}{})

	pending, _ := b.send("", "POST", "/v1/auth:login", credentials)
	b.send("no-certificate", "GET", "/v1/whoami", nil)
	begun, _ = b.send("", "POST", "/v1/auth:beginWebauthn", map[string]any{"mfaToken": pending["mfaToken"]})
	b.send("", "POST", "/v1/auth:verify", map[string]any{"mfaToken": begun["token"],
		"credential": key.Get(t, begun["options"])})
	if me, _ := b.send("", "GET", "/v1/whoami", nil); me["mfa"] != true {
		t.Errorf("whoami: %v", me)
	}
}

func TestARetriedCreationSucceedsOnlyWithTheSamePassword(t *testing.T) {
	b := newBrowser(t)
	b.client = b.w.Client(&b.w.Ada)
	for _, try := range [][2]string{{secret, ""}, {secret, ""}, {"another long phrase", "user-exists"}} {
		b.send(try[1], "POST", "/v1/system/users", map[string]string{"username": "eve", "password": try[0]}, "Idempotency-Key",
			"k")
	}
}

func TestARedirectStaysOnThisHost(t *testing.T) {
	for next, want := range map[string]string{"/rings?x=1": "/rings?x=1", "": "/", "//evil.example": "/",
		`/\evil.example`:       "/",
		"https://evil.example": "/", "/\t/evil.example": "/", "///evil.example": "/"} {
		w := httptest.NewRecorder()
		loginapi.Redirect(w, httptest.NewRequest("GET", "/v1/auth/oidc/corp:callback", nil), login.Result{AccessToken: "a"}, next)
		if got := w.Header().Get("Location"); got != want {
			t.Errorf("%q leads to %q", next, got)
		}
	}
}
