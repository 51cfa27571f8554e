package ports

import (
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jonboulle/clockwork"
)

// Drain gives load balancers time to notice that this controller is stopping: /readyz answers 503 while all other
// requests are still served. If no balancer probes the controller, it stops without waiting.
type Drain struct {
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

// NewDrain returns a drain that has not begun.
func NewDrain(clock clockwork.Clock) *Drain {
	return &Drain{clock: clock, probes: map[string]probes{}}
}

// Stopping says whether the drain has begun.
func (d *Drain) Stopping() bool { return d.begun.Load() }

// Serve records requests for /readyz. During a drain it closes each connection after the response, so that clients move
// to another controller.
func (d *Drain) Serve(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/readyz" && r.UserAgent() != HealthCheckAgent {
			host, _, _ := net.SplitHostPort(r.RemoteAddr)
			d.probed(host)
		}
		if d.Stopping() {
			w.Header().Set("Connection", "close") // sent as GOAWAY in HTTP/2
		}
		next.ServeHTTP(w, r)
	})
}

func (d *Drain) probed(host string) {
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
func (d *Drain) length() (most time.Duration) {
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

// Begin starts the drain, and returns a channel that receives when it is over.
func (d *Drain) Begin() <-chan time.Time {
	d.begun.Store(true)
	return d.clock.After(d.length())
}
