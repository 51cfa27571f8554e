package csm

import (
	"crypto/x509"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"
)

// pausable accepts connections that stop sending once it is paused, as those of a stopped process do.
type pausable struct {
	net.Listener
	isPaused atomic.Bool
}

func (l *pausable) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	return pausableConn{conn, &l.isPaused}, err
}

type pausableConn struct {
	net.Conn
	isPaused *atomic.Bool
}

func (c pausableConn) Write(b []byte) (int, error) {
	if c.isPaused.Load() {
		return len(b), nil
	}
	return c.Conn.Write(b)
}

func TestAPausedControllerDoesNotUseUpALongTimeout(t *testing.T) {
	config := Config{RootCAs: x509.NewCertPool(), Timeout: time.Hour}
	for _, name := range []string{"csm1", "csm2"} {
		listener := &pausable{}
		server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			listener.isPaused.Store(name == "csm1")
			fmt.Fprint(w, name)
		}))
		listener.Listener, server.Listener, server.EnableHTTP2 = server.Listener, listener, true
		server.StartTLS()
		defer server.Close()

		config.Servers = append(config.Servers, server.URL)
		config.RootCAs.AddCert(server.Certificate())
	}
	client, err := New(config)
	if err != nil {
		t.Fatal(err)
	}

	var got []byte
	if err := client.Call(t.Context(), http.MethodPost, "/v1/tenants/default/authorities", nil, &got); err != nil {
		t.Fatal(err)
	}
	if want := "csm2"; string(got) != want {
		t.Errorf("got the answer of %s, want %s", got, want)
	}
}
