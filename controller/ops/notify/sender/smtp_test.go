package sender

import (
	"crypto/tls"
	"encoding/base64"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/textproto"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/egress"
)

// exchange accepts only a qualified EHLO name, and only a login with OAuth.
func exchange(conn net.Conn) {
	login := "AUTH XOAUTH2 " + base64.StdEncoding.EncodeToString([]byte("user=csm@example.net\x01auth=Bearer t0ken\x01\x01"))
	c, loggedIn := textproto.NewConn(conn), false
	for reply := "220 ready"; c.PrintfLine("%s", reply) == nil; {
		line, err := c.ReadLine()
		switch verb, argument, _ := strings.Cut(line, " "); {
		case err != nil:
			return
		case (verb == "EHLO" || verb == "HELO") && !strings.Contains(argument, "."):
			reply = "504 5.5.2 need fully-qualified hostname"
		case verb == "EHLO":
			reply = "250-hello\r\n250 AUTH LOGIN XOAUTH2"
		case line == login:
			reply, loggedIn = "235 2.7.0 Authentication successful", true
		case line == "AUTH LOGIN":
			reply = "535 5.7.139 Authentication unsuccessful, basic authentication is disabled"
		case !loggedIn:
			reply = "535 5.7.3 Authentication unsuccessful"
		case verb == "DATA":
			_ = c.PrintfLine("354 continue")
			_, _ = c.ReadDotBytes()
			fallthrough
		default:
			reply = "250 ok"
		}
	}
}

func microsoft365(t *testing.T) (Destination, *atomic.Int32) {
	var requests atomic.Int32
	tokens := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		w.Header().Set("Content-Type", "application/json")
		switch _ = r.ParseForm(); {
		case r.URL.Path == "/moved":
			http.Redirect(w, r, "/", http.StatusTemporaryRedirect)
		case r.PostForm.Encode() == "client_id=app&client_secret=s3cret&grant_type=client_credentials&"+
			"scope=https%3A%2F%2Foutlook.office365.com%2F.default":
			fmt.Fprint(w, `{"token_type":"Bearer","expires_in":3599,"access_token":"t0ken"}`)
		default:
			w.WriteHeader(http.StatusUnauthorized)
			fmt.Fprintf(w, `{"error":"invalid_client","error_description":"not %s"}`, r.PostForm.Get("client_secret"))
		}
	}))
	t.Cleanup(tokens.Close)
	d := tlsServer(t, tls.NoClientCert, exchange)
	return Destination{Type: Email, URL: strings.Replace(d.URL, "tls", "smtps", 1), CACertificates: d.CACertificates,
		From: "csm@example.net", To: []string{"ops@example.net"}, Username: "csm@example.net",
		OAuth: OAuth{URL: tokens.URL, ClientID: "app"}}, &requests
}

func TestMailLogsInWithOAuthAndKeepsItsToken(t *testing.T) {
	d, requests := microsoft365(t)
	s, err := New(d, Secrets{Secret: "s3cret"}, Options{})
	for i := 0; i < 2 && err == nil; i++ {
		err = s.Send(t.Context(), []Message{message()})
	}
	if err != nil || requests.Load() != 1 {
		t.Errorf("%d tokens, %v", requests.Load(), err)
	}
	wantError(t, send(t, d, "expired", Options{}, message()), "not [redacted]")
	for want, change := range map[string]func(*Destination){
		"may send as other": func(d *Destination) { d.Username = "other" },
		"needs --oauth-url": func(d *Destination) { d.OAuth = OAuth{} },
		"504":               func(d *Destination) { d.Helo = "short" },
	} {
		changed := d
		change(&changed)
		wantError(t, send(t, changed, "s3cret", Options{}, message()), want)
	}
}

func TestATokenURLMustBeAllowedAndMayNotRedirect(t *testing.T) {
	d, requests := microsoft365(t)
	onlyMail, err := egress.ParseAllowlist([]string{strings.TrimPrefix(d.URL, "smtps://")})
	if err != nil {
		t.Fatal(err)
	}
	wantError(t, send(t, d, "s3cret", Options{Allowed: onlyMail}, message()), "has not allowed this destination")
	d.OAuth.URL += "/moved"
	if wantError(t, send(t, d, "s3cret", Options{}, message()), "307"); requests.Load() != 1 {
		t.Errorf("%d requests, want only the one that was redirected", requests.Load())
	}
}
