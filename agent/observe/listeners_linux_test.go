package observe

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/procfs/procfstest"
	"github.com/cassandra-security-manager/csm/shared/cassandra/listener"
)

// A host has a written process table. Its wildcard sockets lead to servers of the test on loopback.
type host struct {
	t         *testing.T
	proc      string
	cassandra procfstest.Process
	known     Listeners
	now       time.Time
	requests  atomic.Int32
	isMute    atomic.Bool
}

func newHost(t *testing.T, options ...string) *host {
	h := &host{t: t, proc: filepath.Join(t.TempDir(), "proc"), now: time.Now(), cassandra: procfstest.Cassandra("/cassandra.yaml", options...)}
	h.cassandra.Listens = []string{"127.0.0.1:7000", "127.0.0.1:9042"}
	return h
}

// serve returns the wildcard address of a server that answers every request with one body.
func (h *host) serve(body string) string {
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		h.requests.Add(1)
		if h.isMute.Load() {
			panic(http.ErrAbortHandler)
		}
		if body == asksForLogin {
			w.WriteHeader(http.StatusUnauthorized)
		}
		_, _ = io.WriteString(w, body)
	}))
	h.t.Cleanup(s.Close)
	return fmt.Sprint("0.0.0.0:", s.Listener.Addr().(*net.TCPAddr).Port)
}

func (h *host) list(others ...procfstest.Process) (found []string) {
	procfstest.Write(h.t, h.proc, append(others, h.cassandra)...)
	inst, err := cassandra.Options{Proc: h.proc}.Parse("/cassandra.yaml", []byte("listen_address: 127.0.0.1\n"))
	if err != nil {
		h.t.Fatal(err)
	}

	listing := h.known.List(h.t.Context(), inst, h.now, false)
	for _, l := range listing.Facts(inst).Listeners {
		found = append(found, l.Service+" "+l.Access)
	}
	if listing.Unseen != "" {
		found = append(found, "unseen")
	}
	return found
}

func (h *host) expect(got []string, want ...string) {
	h.t.Helper()
	if !slices.Equal(got, want) {
		h.t.Errorf("got %q, want %q", got, want)
	}
}

const jolokiaAnswer, asksForLogin = `{"request": {}, "status": 200}`, "401"

func TestThePortsOfCassandraAndItsCompanionsAreListedAndNoOthers(t *testing.T) {
	t.Parallel()
	h := newHost(t, "-Dcassandra.jmx.local.port=7199")
	jolokia := h.serve(jolokiaAnswer)
	sidecar := h.serve(`{"status":"OK"}`)
	foreign := h.serve(jolokiaAnswer)
	h.cassandra.Listens = append(h.cassandra.Listens, "127.0.0.1:7199", jolokia)

	got := h.list(procfstest.Process{PID: 8, Args: []string{"java", "org.apache.cassandra.sidecar.CassandraSidecarDaemon"}, Listens: []string{sidecar}},
		procfstest.Process{PID: 9, UID: h.cassandra.UID, Args: []string{"kafka"}, Listens: []string{foreign}})

	slices.Sort(got)
	h.expect(got, "cql main", "internode main", "jmx local", "jolokia open", "sidecar open")
}

func TestAMainPortSaysWhetherItIsOnLoopback(t *testing.T) {
	t.Parallel()
	for address, want := range map[string]string{
		"127.0.0.1:9042": listener.OnlyLoopback,
		"[::1]:9042":     listener.OnlyLoopback,
		"0.0.0.0:9042":   "",
		"192.0.2.1:9042": "",
	} {
		if got := mainPort(listener.CQL, netip.MustParseAddrPort(address)).Detail; got != want {
			t.Errorf("%s: got %q, want %q", address, got, want)
		}
	}
}

func TestAPortIsTriedWhenItAppearsAndThenRarely(t *testing.T) {
	t.Parallel()
	h := newHost(t)
	h.expect(h.list(), "internode main", "cql main")

	jolokia := h.serve(jolokiaAnswer)
	h.cassandra.Listens = append(h.cassandra.Listens, jolokia)
	h.expect(h.list(), "jolokia open", "internode main", "cql main")

	before := h.requests.Load()
	h.now = h.now.Add(time.Hour)
	if h.list(); h.requests.Load() != before {
		t.Errorf("got %d requests, want the %d of the first attempt", h.requests.Load(), before)
	}

	h.isMute.Store(true)
	h.now = h.now.Add(rarelyEvery)
	h.expect(h.list(), "jolokia open", "internode main", "cql main") // no answer closes nothing

	h.cassandra.Listens = h.cassandra.Listens[:2]
	h.expect(h.list(), "internode main", "cql main")
}

func TestOneMissingAnswerDoesNotUndoWhatIsKnown(t *testing.T) {
	t.Parallel()
	h := newHost(t)
	h.cassandra.Listens = append(h.cassandra.Listens, h.serve("# HELP up\n"), h.serve(asksForLogin))

	for range 1 + maxMissed {
		h.expect(h.list(), "metrics read-only", " guarded", "internode main", "cql main")
		h.isMute.Store(true)
		h.now = h.now.Add(rarelyEvery)
	}
	h.expect(h.list(), " unknown", "metrics read-only", "internode main", "cql main")
}

func TestTheSocketsOfAHiddenProcessAreThoseOfItsUserUnlessThatIsRoot(t *testing.T) {
	t.Parallel()
	for uid, want := range map[int][]string{999: {"metrics read-only", "internode main", "cql main"}, 0: {"unseen"}} {
		h := newHost(t)
		exporter := h.serve("# HELP up\n")
		h.cassandra.PID, h.cassandra.UID, h.cassandra.Listens = 0, uid, append(h.cassandra.Listens, exporter)
		h.expect(h.list(), want...)
	}
}

func TestOnlyPortsWithACertificateOfTheirOwnAreReported(t *testing.T) {
	var l Listing
	now := time.Now()
	for service, end := range map[listener.Service]time.Time{listener.CQL: now, listener.Metrics: {}, listener.Sidecar: now.Add(time.Hour),
		listener.ManagementAPI: now} {
		l.Listeners = append(l.Listeners, Listener{Result: listener.Result{Service: service}, Validity: Validity{NotAfter: end}})
	}

	var services []string
	for _, c := range l.Certificates() {
		services = append(services, c.Service)
	}
	if got, want := strings.Join(services, " "), "management-api sidecar"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAFullReportSaysThatItIsIncomplete(t *testing.T) {
	var l Listing
	for port := range uint16(100) {
		l.Listeners = append(l.Listeners, Listener{Address: netip.AddrPortFrom(netip.IPv4Unspecified(), port),
			Result: listener.Result{Access: listener.Unknown, Detail: strings.Repeat("x", 60)}})
	}
	l.Listeners[99].Access = listener.Open

	f := l.Facts(&cassandra.Instance{})
	if got := proto.Size(f); got > 1200 {
		t.Errorf("got %d bytes, want at most 1200", got)
	}
	if f.Unseen == "" || f.Listeners[0].Port != 99 {
		t.Errorf("got %v, want the open port first, and a reason why others are missing", f)
	}
}
