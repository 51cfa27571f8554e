package ports

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/jonboulle/clockwork"
)

func TestTheDrainIsAsLongAsABalancerNeeds(t *testing.T) {
	for name, c := range map[string]struct {
		pauses []time.Duration // between probes, the last one until the stop
		want   time.Duration
	}{
		"no requests":           {nil, 0},
		"a person looked":       {[]time.Duration{time.Second}, 0},
		"a person looked twice": {[]time.Duration{time.Second, time.Second}, 0},
		"each second":           {[]time.Duration{time.Second, time.Second, time.Second}, 4 * time.Second},
		"two ports each second": {[]time.Duration{50 * time.Millisecond, 950 * time.Millisecond, 50 * time.Millisecond,
			900 * time.Millisecond}, 3800 * time.Millisecond},
		"Kubernetes":              {[]time.Duration{10 * time.Second, 10 * time.Second, time.Second}, drainMost},
		"each minute":             {[]time.Duration{time.Minute, time.Minute, time.Second}, 0},
		"a balancer that is gone": {[]time.Duration{time.Second, time.Second, time.Second, time.Minute}, 0},
	} {
		clock := clockwork.NewFakeClock()
		d := NewDrain(clock)
		h := d.Serve(http.NotFoundHandler())
		for _, pause := range c.pauses {
			h.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "/readyz", nil))
			clock.Advance(pause)
		}
		if got := d.length(); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

func TestClientsMoveOnWhileAControllerStops(t *testing.T) {
	d := NewDrain(clockwork.NewFakeClock())
	h := d.Serve(http.NotFoundHandler())
	for _, want := range []string{"", "close"} {
		w := httptest.NewRecorder()
		h.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/v1/system", nil))
		if got := w.Header().Get("Connection"); got != want {
			t.Errorf("Connection: %q, want %q", got, want)
		}
		d.begun.Store(true)
	}
}

func TestAContainersHealthCheckCausesNoDrain(t *testing.T) {
	clock := clockwork.NewFakeClock()
	d := NewDrain(clock)
	check := httptest.NewRequest(http.MethodGet, "/readyz", nil)
	check.Header.Set("User-Agent", HealthCheckAgent)
	for range 3 {
		d.Serve(http.NotFoundHandler()).ServeHTTP(httptest.NewRecorder(), check)
		clock.Advance(10 * time.Second)
	}
	if got := d.length(); got != 0 {
		t.Errorf("the drain lasts %s", got)
	}
}
