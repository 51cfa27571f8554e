package reconcilers

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"
)

const (
	// certificateAnnotation names the Certificate of a CertificateRequest.
	certificateAnnotation = "cert-manager.io/certificate-name"
	// A Certificate is signed maxRepeats times within half of its lifetime, or within maxWindow if that is shorter.
	maxRepeats, maxWindow = 5, 24 * time.Hour
)

// repeats stops a Certificate whose renewBefore makes each new certificate due at once.
type repeats struct {
	mu sync.Mutex
	// recent holds, by Certificate and request, when each signature stops counting.
	recent map[string]map[string]time.Time
}

func certificateOf(r *certificateRequest) string {
	return r.Namespace + "/" + cmp.Or(r.Annotations[certificateAnnotation], string(r.UID))
}

// check returns an error while the request must wait.
func (l *repeats) check(r *certificateRequest, now time.Time) error {
	l.mu.Lock()
	defer l.mu.Unlock()

	maps.DeleteFunc(l.recent, func(_ string, signed map[string]time.Time) bool {
		maps.DeleteFunc(signed, func(_ string, end time.Time) bool { return !now.Before(end) })
		return len(signed) == 0
	})

	signed := l.recent[certificateOf(r)]
	if _, retry := signed[string(r.UID)]; retry || len(signed) < maxRepeats {
		return nil
	}
	next := slices.MinFunc(slices.Collect(maps.Values(signed)), time.Time.Compare)
	return fmt.Errorf("the Certificate %s was signed %d times in a row, and waits until %s; set its renewBefore well below its lifetime",
		certificateOf(r), len(signed), next.UTC().Format(time.RFC3339))
}

func (l *repeats) record(r *certificateRequest, now, notAfter time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if l.recent == nil {
		l.recent = map[string]map[string]time.Time{}
	}
	name := certificateOf(r)
	if l.recent[name] == nil {
		l.recent[name] = map[string]time.Time{}
	}
	l.recent[name][string(r.UID)] = now.Add(min(notAfter.Sub(now)/2, maxWindow))
}
