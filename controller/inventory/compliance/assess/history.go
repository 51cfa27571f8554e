package assess

import (
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/catalog"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// history matches the subjects of an assessment with the stored findings of one rule, by resource and by place.
type history struct {
	byName, byResource map[string]*trace
	byPlace            map[string][]*trace
	// failures are the failing subjects that may continue a stored finding: at most two for each.
	failures []*failure
}

// trace is a stored finding, and what this assessment has seen of its subject.
type trace struct {
	*compliance.RiskFinding
	// own is its subject if that still fails. successor is a failing subject that is new in one of its places.
	own, successor *failure
	// doubt says why the result of its subject, or of one in its place, is unknown.
	doubt string
	// passed is the result of its subject if that is met or not applicable.
	passed compliance.Result
	// observed holds its places that have a current observation.
	observed map[string]bool
}

type failure struct {
	compliance.Violation
	// taken says that a stored finding continues with this subject.
	taken bool
}

func newHistory() history {
	return history{byName: map[string]*trace{}, byResource: map[string]*trace{}, byPlace: map[string][]*trace{}}
}

func (h *history) add(f *compliance.RiskFinding) {
	t := &trace{RiskFinding: f, observed: map[string]bool{}}
	h.byName[f.Name] = t
	if other := h.byResource[f.Resource]; other == nil || !other.Pinned() {
		h.byResource[f.Resource] = t
	}
	for _, place := range f.Places {
		h.byPlace[place] = append(h.byPlace[place], t)
	}
}

func (h *history) eachInPlace(s *Subject, visit func(t *trace, place string)) {
	for _, place := range s.Places {
		place = clip.Runes(place, maxPlace)
		for _, t := range h.byPlace[place] {
			t.observed[place] = t.observed[place] || s.Unknown == ""
			visit(t, place)
		}
	}
}

// noteFailure reports whether the subject may continue a stored finding. That is decided once all subjects are known.
func (h *history) noteFailure(s *Subject, violation func() compliance.Violation) bool {
	var f *failure
	keep := func() *failure {
		if f == nil {
			f = &failure{Violation: violation()}
			h.failures = append(h.failures, f)
		}
		return f
	}
	own := h.byResource[s.Resource]
	if own != nil && own.own == nil {
		own.own = keep()
	}
	h.eachInPlace(s, func(t *trace, place string) {
		// A subject that was there before is a neighbour, such as the second certificate of a port.
		if t.successor == nil && (own == nil || !own.Pinned() && !slices.Contains(own.Places, place)) {
			t.successor = keep()
		}
	})
	return f != nil || own != nil
}

func (h *history) noteDoubt(s *Subject, reason func() string) {
	if t := h.byResource[s.Resource]; t != nil {
		t.doubt = reason()
	}
	h.eachInPlace(s, func(t *trace, _ string) { t.doubt = reason() })
}

func (h *history) notePass(s *Subject, result compliance.Result) {
	if t := h.byResource[s.Resource]; t != nil {
		t.passed = result
	}
	h.eachInPlace(s, func(*trace, string) {})
}

// next returns the failure with which the finding continues, or nil. It follows the place if its subject has left that.
func (t *trace) next() *failure {
	candidates := []*failure{t.own, t.successor}
	if t.own != nil && t.successor != nil {
		stays := slices.ContainsFunc(t.own.Places, func(place string) bool { return slices.Contains(t.Places, place) })
		// A file listing may show the previous certificate for a while after the renewal of its store.
		renewed := t.Remedy != nil && t.successor.Remedy != nil && *t.Remedy == *t.successor.Remedy
		if !stays || renewed {
			slices.Reverse(candidates)
		}
	}
	for _, f := range candidates {
		if f != nil && !f.taken {
			return f
		}
	}
	return nil
}

// recordedKinds are the kinds of subjects of which CSM keeps a complete list.
var recordedKinds = []string{catalog.Certificate, catalog.Key, catalog.Authority, catalog.Ring}

// repaired reports whether an observation shows that the failure has ended. Absence from CSM's records or from a listing of
// files is such an observation. The absence of a node or a port is not.
func (t *trace) repaired(kind string) bool {
	if t.passed == compliance.Met {
		return true
	}
	ports := slices.DeleteFunc(slices.Clone(t.Places), func(place string) bool { return !strings.HasPrefix(place, portPrefix) })
	if len(ports) > 0 {
		return !slices.ContainsFunc(ports, func(port string) bool { return !t.observed[port] })
	}
	return t.passed != "" || slices.Contains(recordedKinds, kind) && !slices.Contains(t.Reasons, onNetwork)
}
