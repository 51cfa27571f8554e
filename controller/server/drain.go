package server

import (
	"context"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jonboulle/clockwork"
)

// drain gives load balancers time to notice that this controller is stopping: /readyz answers 503 while all other
// requests are still served. If no balancer probes the controller, it stops without waiting.
type drain struct {
	clock clockwork.Clock
	begun atomic.Bool

	mu     sync.Mutex
	probes map[string]probes // by client address
}

// probes records when an address last requested /readyz, and the last two intervals between its requests. Two are kept
// because one balancer may probe for two ports.
type probes struct {
	last   time.Time
	pauses [2]time.Duration
}

const (
	// drainPauses is the length of a drain in probe intervals. Most balancers remove a server after two or three failed
	// probes.
	drainPauses = 4
	// drainMost limits the drain, so that the whole shutdown fits within the stop timeouts of systemd and Kubernetes.
	drainMost = 12 * time.Second
	// rarest is the longest probe interval of a balancer. A slower client is assumed to be a person.
	rarest = 30 * time.Second
	// probersKept limits the number of addresses that are tracked.
	probersKept = 64
)

// HealthCheckAgent is the User-Agent of a container's health check. It is no balancer, and a drain for it would outlast
// the ten seconds that container engines wait before they kill.
const HealthCheckAgent = "csm-health-check"

func newDrain(clock clockwork.Clock) *drain {
	return &drain{clock: clock, probes: map[string]probes{}}
}

// stopping says whether the drain has begun.
func (d *drain) stopping() bool { return d.begun.Load() }

// serve records requests for /readyz. During a drain it closes each connection after the response, so that clients move
// to another controller.
func (d *drain) serve(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/readyz" && r.UserAgent() != HealthCheckAgent {
			host, _, _ := net.SplitHostPort(r.RemoteAddr)
			d.probed(host)
		}
		if d.stopping() {
			w.Header().Set("Connection", "close") // sent as GOAWAY in HTTP/2
		}
		next.ServeHTTP(w, r)
	})
}

func (d *drain) probed(host string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	now := d.clock.Now()
	p, known := d.probes[host]
	if !known && len(d.probes) >= probersKept {
		clear(d.probes)
	}
	if known {
		p.pauses = [2]time.Duration{now.Sub(p.last), p.pauses[0]}
	}
	p.last = now
	d.probes[host] = p
}

// length returns the drain time that the slowest balancer needs.
func (d *drain) length() (most time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, p := range d.probes {
		pause := max(p.pauses[0], p.pauses[1])
		if p.pauses[1] > 0 && pause <= rarest && d.clock.Since(p.last) <= 2*pause {
			most = max(most, min(drainPauses*pause, drainMost))
		}
	}
	return most
}

// drained starts the drain, hands over leadership, and waits until balancers should have stopped sending requests.
func (s *Server) drained() {
	s.drain.begun.Store(true)
	over := time.After(s.drain.length())
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
	defer cancel()
	if err := s.dom.node.HandOver(ctx); err != nil {
		s.log.Warn("failed to hand over leadership before the stop", "error", err)
	}
	<-over
}
