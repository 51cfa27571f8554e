package proxies

import (
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

func TestOnlyATrustedProxyNamesTheClient(t *testing.T) {
	const trusted, other, proxyLine = "127.0.0.0/24", "10.0.0.1", "PROXY TCP4 192.0.2.7 192.0.2.1 5000 9640\r\n"
	for _, x := range []struct{ name, proxy, mechanism, before, header, want string }{
		{"header", trusted, forwardedFor, "", "192.0.2.7", "192.0.2.7"},
		{"the client wrote the first", trusted, forwardedFor, "", "192.0.2.66, 192.0.2.7:443, 127.0.0.9", "192.0.2.7"},
		{"two lines", trusted, forwardedFor, "", "192.0.2.66\r\nX-Forwarded-For: [2001:db8::1]", "2001:db8::1"},
		{"no address", trusted, forwardedFor, "", "192.0.2.66, unknown", "127.0.0.1"},
		{"header of another sender", other, forwardedFor, "", "192.0.2.66", "127.0.0.1"},
		{"port without a mechanism", trusted, "", "", "192.0.2.66", "127.0.0.1"},
		{"PROXY, and the client's own header", trusted, proxyProtocol, proxyLine, "192.0.2.66", "192.0.2.7"},
		{"health check", trusted, proxyProtocol, "PROXY UNKNOWN\r\n", "", "127.0.0.1"},
		{"PROXY is missing", trusted, proxyProtocol, "", "", ""},
		{"direct client", other, proxyProtocol, "", "", "127.0.0.1"},
		{"PROXY of another sender", other, proxyProtocol, proxyLine, "", ""},
	} {
		t.Run(x.name, func(t *testing.T) {
			port := Config{Addresses: []string{x.proxy}, API: x.mechanism}.Port("listen.api")
			s := httptest.NewUnstartedServer(port.Handler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				_, _ = io.WriteString(w, "client="+parseAddress(r.RemoteAddr).String())
			})))
			s.Listener = port.Listener(s.Listener)
			s.Start()
			defer s.Close()
			conn, err := net.Dial("tcp", s.Listener.Addr().String())
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			_ = conn.SetDeadline(time.Now().Add(time.Minute))
			if _, err := io.WriteString(conn, x.before+"GET / HTTP/1.0\r\nX-Forwarded-For: "+x.header+"\r\n\r\n"); err != nil {
				t.Fatal(err)
			}
			answer, _ := io.ReadAll(conn) // a refused connection may be reset
			if _, got, _ := strings.Cut(string(answer), "client="); got != x.want {
				t.Errorf("got %q, want the client %q", answer, x.want)
			}
		})
	}
}
