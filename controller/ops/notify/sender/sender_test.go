package sender

import (
	"crypto/tls"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/egress"
)

const signingSecret = "whsec_MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY=" // 0123456789abcdef, twice

var noon = time.Date(2026, 6, 1, 12, 0, 0, 123456789, time.UTC)

func message() Message {
	return Message{ID: "e1", Sequence: new(uint64(7)), Time: noon, System: "sys", Type: "cluster.create", Severity: "high",
		Summary: "created prod", Tenant: "acme", Resource: "tenants/acme/clusters/prod", Actor: "user:ada", Result: "ok"}
}

func send(t *testing.T, d Destination, secret string, o Options, messages ...Message) error {
	t.Helper()
	o.Now = func() time.Time { return noon }
	s, err := New(d, Secrets{Secret: secret}, o)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	return s.Send(t.Context(), messages)
}

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("error %v, want %q", err, text)
	}
}

type request struct {
	header http.Header
	body   []byte
}

// receiver starts an HTTP server that records its requests.
func receiver(t *testing.T, answer http.HandlerFunc) (string, chan request) {
	got := make(chan request, 10)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		got <- request{r.Header, body}
		if answer != nil {
			answer(w, r)
		}
	}))
	t.Cleanup(server.Close)
	return server.URL, got
}

func decode[T any](t *testing.T, b []byte) (v T) {
	t.Helper()
	if err := json.Unmarshal(b, &v); err != nil {
		t.Fatalf("%v: %s", err, b)
	}
	return v
}

// tlsServer serves each TLS connection with handle, and returns a syslog destination for it.
func tlsServer(t *testing.T, auth tls.ClientAuthType, handle func(net.Conn)) Destination {
	sample := httptest.NewTLSServer(nil)
	sample.Close()
	l, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{Certificates: sample.TLS.Certificates, ClientAuth: auth})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			handle(conn)
			conn.Close()
		}
	}()
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: sample.Certificate().Raw})
	return Destination{Type: Syslog, URL: "tls://" + l.Addr().String(), CACertificates: string(ca)}
}

func TestAWebhookIsSignedOverItsIDTimeAndBody(t *testing.T) {
	url, got := receiver(t, nil)
	if err := send(t, Destination{Type: Webhook, URL: url}, signingSecret, Options{},
		Message{ID: "e1", Time: noon}); err != nil {
		t.Fatal(err)
	}
	r := <-got
	// printf 'e1.1780315200.BODY' | openssl dgst -sha256 -hmac 0123456789abcdef0123456789abcdef -binary | base64
	const body = `{"id":"e1","time":"2026-06-01T12:00:00.123456789Z","system":"","type":"","severity":"","summary":""}`
	if string(r.body) != body || r.header.Get("webhook-id") != "e1" || r.header.Get("webhook-timestamp") != "1780315200" ||
		r.header.Get("webhook-signature") != "v1,K/ItVQXim5LuUE3dkBA5Bf36FsVYcmDGkroYIoIP+dQ=" {
		t.Errorf("%v %s", r.header, r.body)
	}
}

func TestARedirectIsAFailureAndIsNotFollowed(t *testing.T) {
	target, reached := receiver(t, nil)
	url, _ := receiver(t, http.RedirectHandler(target, http.StatusTemporaryRedirect).ServeHTTP)
	wantError(t, send(t, Destination{Type: Webhook, URL: url}, signingSecret, Options{}, message()),
		"redirects are not followed")
	if len(reached) > 0 {
		t.Error("the redirect was followed")
	}
}

func TestAnErrorHasTheStatusAndThePauseButNoSecret(t *testing.T) {
	url, _ := receiver(t, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Retry-After", "30")
		http.Error(w, "too fast\n"+r.URL.Path, http.StatusTooManyRequests)
	})
	err := send(t, Destination{Type: Slack}, url+"/services/T0/hidden", Options{}, message())
	wantError(t, err, "HTTP 429 too fast /[redacted]")
	if e, ok := errors.AsType[*Error](err); !ok || e.RetryAfter != 30*time.Second {
		t.Errorf("%#v", err)
	}
}

func TestPagerDutyResolvesTheIncidentThatItTriggered(t *testing.T) {
	url, got := receiver(t, nil)
	raised := message()
	raised.Alert = "a1"
	resolved := raised
	resolved.ID, resolved.Resolved = "e2", true
	for action, m := range map[string]Message{"trigger": raised, "resolve": resolved} {
		if err := send(t, Destination{Type: PagerDuty, URL: url}, "key", Options{}, m); err != nil {
			t.Fatal(err)
		}
		e := decode[object](t, (<-got).body)
		if e["event_action"] != action || e["dedup_key"] != "csm-sys-a1" || e["routing_key"] != "key" {
			t.Errorf("%v", e)
		}
		if action == "trigger" && e["payload"].(object)["severity"] != "error" {
			t.Errorf("%v", e)
		}
	}
}

func TestOCSFEventsHaveTheClassOfWhatHappened(t *testing.T) {
	url, got := receiver(t, nil)
	with := func(change func(*Message)) Message { m := message(); change(&m); return m }
	err := send(t, Destination{Type: OCSF, URL: url}, "token", Options{}, message(),
		with(func(m *Message) { m.Type, m.Result, m.Source = "login.fail", "denied", "192.0.2.7" }),
		with(func(m *Message) { m.Type, m.Result = "request.deny", "denied" }),
		with(func(m *Message) { m.Alert, m.Resolved = "a1", true }))
	if err != nil {
		t.Fatal(err)
	}
	r := <-got
	for i, want := range []float64{300401, 300201, 600399, 200403} {
		if e := decode[[]object](t, r.body)[i]; e["type_uid"] != want || e["time"] != float64(noon.UnixMilli()) {
			t.Errorf("want type %v: %v", want, e)
		}
	}
	if r.header.Get("Authorization") != "Bearer token" {
		t.Error(r.header)
	}
}

func TestSyslogIsDeliveredWhenTheServerClosesAfterReading(t *testing.T) {
	got := make(chan []byte, 1)
	d := tlsServer(t, tls.NoClientCert, func(c net.Conn) { b, _ := io.ReadAll(c); got <- b })
	if err := send(t, d, "", Options{}, message(), message()); err != nil {
		t.Fatal(err)
	}
	line := "<107>1 2026-06-01T12:00:00.123456Z sys csm - cluster.create - " + jsonText(message())
	if frames := string(<-got); frames != strings.Repeat(fmt.Sprintf("%d %s", len(line), line), 2) {
		t.Error(frames)
	}
}

func TestAServerThatAcceptsAndNeverAnswersIsAFailure(t *testing.T) {
	silent := tlsServer(t, tls.NoClientCert, func(c net.Conn) { _, _ = io.Copy(io.Discard, c); <-t.Context().Done() })
	address := strings.TrimPrefix(silent.URL, "tls://")
	// The server completes only the first handshake, so the later connections are accepted by the kernel alone.
	for _, d := range []Destination{silent, silent, {Type: OCSF, URL: "https://" + address},
		{Type: Email, URL: "smtp://" + address, From: "a@example.net", To: []string{"b@example.net"}}} {
		wantError(t, send(t, d, "", Options{Timeout: 400 * time.Millisecond}, message()), "no answer within 400ms")
	}
}

func TestARejectedSyslogClientIsAFailure(t *testing.T) {
	d := tlsServer(t, tls.RequireAnyClientCert, func(c net.Conn) { _, _ = io.Copy(io.Discard, c) })
	if err := send(t, d, "", Options{}, message()); err == nil {
		t.Error("the message counts as delivered")
	}
}

func TestTheAllowlistAppliesToTheResolvedAddress(t *testing.T) {
	url, got := receiver(t, nil)
	d := Destination{Type: Webhook, URL: strings.Replace(url, "127.0.0.1", "localhost", 1)}
	for entry, allowed := range map[string]bool{"localhost": false, "0.0.0.0/0": false, "127.0.0.0/8": true} {
		list, err := egress.ParseAllowlist([]string{entry})
		if err != nil {
			t.Fatal(err)
		}
		if err = send(t, d, signingSecret, Options{Allowed: list}, message()); !allowed {
			wantError(t, err, "has not allowed this destination")
		}
	}
	if len(got) != 1 {
		t.Errorf("%d requests arrived, want 1", len(got))
	}
}
