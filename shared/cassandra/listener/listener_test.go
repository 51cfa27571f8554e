package listener_test

import (
	"crypto/tls"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/cassandra-security-manager/csm/shared/cassandra/cql/cqltest"
	"github.com/cassandra-security-manager/csm/shared/cassandra/listener"
)

func targetAt(address string) listener.Target {
	a := netip.MustParseAddrPort(address)
	return listener.Target{Host: a.Addr().String(), Port: a.Port(), Timeout: 5 * time.Second}
}

func expect(t *testing.T, target listener.Target, service listener.Service, access listener.Access) {
	t.Helper()
	if got := listener.Try(t.Context(), target); got.Service != service || got.Access != access {
		t.Errorf("got %+v, want the service %q and the access %q", got, service, access)
	}
}

// pages holds bodies by the start of their path. The body "401" asks for a login.
type pages map[string]string

func (p pages) start(t *testing.T, config *tls.Config) listener.Target {
	s := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet {
			t.Errorf("got the method %s, want only GET", r.Method)
		}

		for prefix, body := range p {
			if !strings.HasPrefix(r.URL.Path, prefix) {
				continue
			}
			if body == "401" {
				w.WriteHeader(http.StatusUnauthorized)
			}
			_, _ = io.WriteString(w, body)
			return
		}
		http.NotFound(w, r)
	}))

	s.Config.ErrorLog = log.New(io.Discard, "", 0)
	if s.TLS = config; config != nil {
		s.StartTLS()
	} else {
		s.Start()
	}
	t.Cleanup(s.Close)
	return targetAt(s.Listener.Addr().String())
}

func TestWebServersAreRecognisedByTheirAnswers(t *testing.T) {
	const obeys, denies = `{"request": {}, "status": 200}`, `{"error_type": "java.lang.SecurityException", "status": 403}`
	const healthy = `{"status":"OK"}`
	management := pages{"/api/v0/probes/liveness": "OK", "/api/v0/metadata/versions/release": "4.1.10"}

	for name, c := range map[string]struct {
		pages   pages
		tls     *tls.Config
		path    string
		service listener.Service
		access  listener.Access
	}{
		"Jolokia":                 {pages{"/jolokia/": obeys}, nil, "", listener.Jolokia, listener.Open},
		"Jolokia over TLS":        {pages{"/jolokia/": obeys}, &tls.Config{}, "", listener.Jolokia, listener.Open},
		"Jolokia on another path": {pages{"/j/": obeys}, nil, "/j/", listener.Jolokia, listener.Open},
		"Jolokia with a login":    {pages{"/jolokia/": "401"}, nil, "", listener.Jolokia, listener.Guarded},
		"Jolokia with a policy":   {pages{"/jolokia/version": obeys, "/jolokia/exec": denies}, nil, "", listener.Jolokia, listener.Unknown},
		"metrics on any path":     {pages{"/": "# HELP up\n"}, nil, "", listener.Metrics, listener.ReadOnly},
		"metrics":                 {pages{"/metrics": "# TYPE up gauge\n"}, nil, "", listener.Metrics, listener.ReadOnly},
		"Sidecar":                 {pages{"/api/v1/__health": healthy, "/api/v1/cassandra": "[]"}, nil, "", listener.Sidecar, listener.Open},
		"Sidecar with a login":    {pages{"/api/v1/__health": healthy, "/api/v1/cassandra": "401"}, nil, "", listener.Sidecar, listener.Guarded},
		"the management API":      {management, nil, "", listener.ManagementAPI, listener.Open},
		"a client certificate":    {management, &tls.Config{ClientAuth: tls.RequireAnyClientCert}, "", "", listener.Guarded},
		"a page for every path":   {pages{"/": "<html>"}, nil, "", "", listener.Unknown},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			target := c.pages.start(t, c.tls)
			target.JolokiaPath = c.path
			expect(t, target, c.service, c.access)
		})
	}
}

func TestTheChainOfATLSPortIsPassedOn(t *testing.T) {
	for _, clientAuth := range []tls.ClientAuthType{tls.NoClientCert, tls.RequireAnyClientCert} {
		var got atomic.Int64
		target := pages{}.start(t, &tls.Config{ClientAuth: clientAuth})
		target.OnChain = func(chain [][]byte) { got.Store(int64(len(chain))) }

		listener.Try(t.Context(), target)
		if got.Load() != 1 {
			t.Errorf("%s: got %d certificates, want 1", clientAuth, got.Load())
		}
	}
}

func TestASecondCQLPortIsTriedWithoutALogin(t *testing.T) {
	for authenticator, want := range map[string]listener.Access{"": listener.Open, "PasswordAuthenticator": listener.Guarded} {
		server := &cqltest.Server{Authenticator: authenticator}
		server.Start(t)

		target := targetAt(server.Address())
		target.Expected = listener.CQL
		expect(t, target, listener.CQL, want)
		if got := server.Asked(); len(got) > 0 {
			t.Errorf("got the statements %q, want none", got)
		}
	}
}

func TestTheLegacyInternodePortNeedsACertificate(t *testing.T) {
	for clientAuth, want := range map[tls.ClientAuthType]listener.Access{tls.NoClientCert: listener.Open, tls.RequireAnyClientCert: listener.Guarded} {
		target := pages{}.start(t, &tls.Config{ClientAuth: clientAuth})
		target.Expected = listener.Internode
		expect(t, target, listener.Internode, want)
	}
}

func TestSilenceIsNoRefusalAndADeclaredDebuggerIsLeftAlone(t *testing.T) {
	l, err := net.ListenTCP("tcp", net.TCPAddrFromAddrPort(netip.MustParseAddrPort("127.0.0.1:0")))
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()

	target := targetAt(l.Addr().String())
	target.Expected = listener.Debugger
	expect(t, target, listener.Debugger, listener.Open)
	if err := l.SetDeadline(time.Now().Add(50 * time.Millisecond)); err != nil {
		t.Fatal(err)
	}
	if conn, err := l.Accept(); err == nil {
		t.Errorf("got a connection from %s, want none", conn.RemoteAddr())
	}

	target.Expected, target.Timeout = "", 100*time.Millisecond
	expect(t, target, "", listener.Unknown)
}

func TestAnExporterThatAnOptionNamesMayBeSlow(t *testing.T) {
	slow := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }))
	defer slow.Close()

	target := targetAt(slow.Listener.Addr().String())
	target.Expected, target.Timeout = listener.Metrics, 500*time.Millisecond
	expect(t, target, listener.Metrics, listener.ReadOnly)

	target = pages{"/": "401"}.start(t, nil)
	target.Expected = listener.Metrics
	expect(t, target, listener.Metrics, listener.Guarded)
}

func TestAnotherGRPCServerIsNotMedusa(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := grpc.NewServer()
	defer server.Stop()
	go func() { _ = server.Serve(l) }() // it ends with the test

	target := targetAt(l.Addr().String())
	target.Expected = listener.Medusa
	expect(t, target, "", listener.Unknown)
}

func TestOptionsShowWhichPortTheyOpen(t *testing.T) {
	const jolokia, jdwp = "-javaagent:/lib/jolokia-jvm.jar", "-agentlib:jdwp=transport=dt_socket,server=y,address="
	const exporter, instaclustr = "-javaagent:/opt/jmx_prometheus_javaagent-1.0.1.jar=", "-javaagent:/opt/cassandra-exporter-agent.jar"
	for option, want := range map[string]listener.Option{
		exporter + "7070:/etc/a.yaml":                      {Service: listener.Metrics, Port: 7070},
		exporter + "10.0.0.1:7070:a.yaml":                  {Service: listener.Metrics, Port: 7070},
		exporter + "[fd00::1:2]:7070:a.yaml":               {Service: listener.Metrics, Port: 7070},
		exporter + "/etc/a.yaml":                           {Service: listener.Metrics},
		instaclustr:                                        {Service: listener.Metrics, Port: 9500},
		instaclustr + "=--listen=:9103,--no-global-labels": {Service: listener.Metrics, Port: 9103},
		jolokia:                                 {Service: listener.Jolokia, Port: 8778},
		jolokia + "=host=*,port=1":              {Service: listener.Jolokia, Port: 1, IsOpen: true},
		jolokia + "=host=0.0.0.0,port=$PORT":    {Service: listener.Jolokia, IsOpen: true},
		jolokia + "=host=0.0.0.0,user=a":        {Service: listener.Jolokia, Port: 8778},
		jolokia + "=host=[::1],agentContext=/j": {Service: listener.Jolokia, Port: 8778, Path: "/j"},
		jdwp + "*:5005":                         {Service: listener.Debugger, Port: 5005, IsOpen: true},
		jdwp + "1414":                           {Service: listener.Debugger, Port: 1414},
	} {
		if got, opens := listener.ParseOption(option); got != want || !opens {
			t.Errorf("%s: got %+v and %t, want %+v and true", option, got, opens, want)
		}
	}

	for _, option := range []string{"-javaagent:/lib/jamm.jar", "-javaagent:/prometheus/jamm.jar=1:a", "-agentlib:jdwp=server=n,address=host:5005"} {
		if got, opens := listener.ParseOption(option); opens {
			t.Errorf("%s: got %+v, want no port", option, got)
		}
	}
}
