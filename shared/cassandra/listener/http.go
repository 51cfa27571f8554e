package listener

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"regexp"
	"strings"
)

// maxBody is how much of an answer is read, in bytes.
const maxBody = 16 << 10

// The paths that an attempt reads.
const (
	// jolokiaOperation is an operation of every JVM. It returns the level of a logger.
	jolokiaOperation  = "/exec/java.util.logging:type=Logging/getLoggerLevel/global"
	sidecarHealth     = "/api/v1/__health"
	sidecarRing       = "/api/v1/cassandra/ring"
	managementRelease = "/api/v0/metadata/versions/release"
	managementAlive   = "/api/v0/probes/liveness"
)

var releaseNumber = regexp.MustCompile(`^\d+\.\d+\S*\s*$`)

// An answer has the status 0 if the server gave none.
type answer struct {
	status int
	header http.Header
	body   []byte
}

func (a answer) asksForLogin() bool { return a.status == http.StatusUnauthorized }

func (a answer) isMetrics() bool {
	kind := a.header.Get("Content-Type")
	isDeclared := strings.Contains(kind, "version=0.0.4") || strings.Contains(kind, "openmetrics")
	startsLikeMetrics := bytes.HasPrefix(a.body, []byte("# HELP ")) || bytes.HasPrefix(a.body, []byte("# TYPE "))
	return a.status == http.StatusOK && (isDeclared || startsLikeMetrics)
}

// jolokiaStatus returns the status inside an answer of Jolokia, or 0 for any other answer.
func (a answer) jolokiaStatus() int {
	var reply struct {
		Status    int
		Request   json.RawMessage
		ErrorType string `json:"error_type"`
	}
	if json.Unmarshal(a.body, &reply) != nil || reply.Request == nil && reply.ErrorType == "" {
		return 0
	}
	return reply.Status
}

// A site is a port that may speak HTTP.
type site struct {
	Target
	encrypted bool
}

func (s site) get(ctx context.Context, path string) answer {
	scheme := "http://"
	if s.encrypted {
		scheme = "https://"
	}

	ctx, cancel := context.WithTimeout(ctx, s.Timeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, scheme+s.address()+path, nil)
	if err != nil {
		return answer{}
	}

	// Unlike a client, a transport follows no redirect. This one uses no proxy.
	transport := &http.Transport{TLSClientConfig: s.anyServer(), DisableKeepAlives: true, MaxResponseHeaderBytes: maxBody}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return answer{}
	}
	defer response.Body.Close()

	body, _ := io.ReadAll(io.LimitReader(response.Body, maxBody)) // a part is enough to recognise a service
	return answer{response.StatusCode, response.Header, body}
}

// tryHTTP stops at the first answer that shows the service, because an exporter may collect all metrics for any path.
func (t Target) tryHTTP(ctx context.Context, encrypted bool) (_ Result, found bool) {
	s := site{t, encrypted}
	first := s.get(ctx, strings.TrimSuffix(t.jolokiaPath(), "/")+"/version")

	switch {
	case first.status == 0:
		return Result{}, false
	case first.jolokiaStatus() != 0:
		return s.tryJolokia(ctx), true
	case first.asksForLogin() && strings.Contains(strings.ToLower(first.header.Get("WWW-Authenticate")), "jolokia"):
		return guarded(Jolokia, encrypted), true
	case first.isMetrics():
		return Result{Service: Metrics, Access: ReadOnly}, true
	}

	health := s.get(ctx, sidecarHealth)
	if health.status == http.StatusOK && bytes.Contains(health.body, []byte(`"status"`)) {
		return s.trySidecar(ctx), true
	}
	if s.isManagementAPI(ctx) { // its only login is a client certificate
		return Result{Service: ManagementAPI, Access: Open}, true
	}

	switch metrics := s.get(ctx, "/metrics"); {
	case metrics.isMetrics():
		return Result{Service: Metrics, Access: ReadOnly}, true
	case first.asksForLogin() && health.asksForLogin() && metrics.asksForLogin():
		return guarded(t.Expected, encrypted), true
	case first.asksForLogin() && health.status == http.StatusNotFound: // Jolokia with a realm of its own
		return guarded(cmp.Or(t.Expected, Jolokia), encrypted), true
	}
	return unknown("it is a web server that CSM does not know"), true
}

func (s site) tryJolokia(ctx context.Context) Result {
	if s.get(ctx, strings.TrimSuffix(s.jolokiaPath(), "/")+jolokiaOperation).jolokiaStatus() == http.StatusOK {
		return Result{Service: Jolokia, Access: Open}
	}
	return Result{Jolokia, Unknown, "it asks for no login, and CSM cannot tell what its policy allows"}
}

func (s site) trySidecar(ctx context.Context) Result {
	switch s.get(ctx, sidecarRing).status {
	case http.StatusOK:
		return Result{Service: Sidecar, Access: Open}
	case http.StatusUnauthorized, http.StatusForbidden:
		return guarded(Sidecar, s.encrypted)
	}
	return Result{Sidecar, Unknown, "it neither showed nor refused the ring"}
}

func (s site) isManagementAPI(ctx context.Context) bool {
	if s.get(ctx, managementAlive).status != http.StatusOK {
		return false
	}
	release := s.get(ctx, managementRelease)
	return release.status == http.StatusOK && releaseNumber.Match(release.body)
}
