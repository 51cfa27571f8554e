package assess

import (
	"cmp"
	"context"
	"maps"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/catalog"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

// The ages after which an observation no longer shows that a rule is met.
const (
	MaxAgentAge = 24 * time.Hour
	MaxScanAge  = 35 * 24 * time.Hour
)

// Subject is one thing to assess.
type Subject struct {
	// Kind is one of the kinds in package catalog. Resource identifies the subject within the tenant.
	Kind, Resource string
	// Label is its name for people, and Owner the default owner of its findings.
	Label, Owner string
	Facts        catalog.Facts
	// Hidden names the facts that rules may test but evidence must not show, because evidence replicates everywhere.
	Hidden []string
	// Exposure adds to the risk of its findings.
	Exposure []compliance.RiskReason
	// Targets holds the target of each action that is possible for the subject.
	Targets map[string]string

	// Source names the origin of the facts for people: compliance.FromRecords, "agent of prod/n1" or "scan dmz".
	Source string
	// Observed is when the source last confirmed the facts. Only compliance.FromRecords needs no time.
	Observed time.Time
	// MaxAge is how long the observation counts. Zero means MaxAgentAge.
	MaxAge time.Duration
	// Unknown says why there is no current observation. The subject then meets no rule, but its last Facts can fail one.
	Unknown string
	// Missing says why a fact is absent, by the fact's name in Facts.
	Missing map[string]string
	// Places are where the subject is installed. A subject that replaces another in a place inherits its findings.
	Places []string
	// Gone reports the observation that Resource no longer exists and that Places are empty. It resolves their findings.
	Gone bool
	// Gap marks a subject that stands for an unknown number of hosts which were not examined.
	Gap bool
}

// doubt returns why the subject's facts cannot show that a rule is met now, or "".
func (s *Subject) doubt(now time.Time) string {
	switch limit := cmp.Or(s.MaxAge, MaxAgentAge); {
	case s.Unknown != "" || s.Source == compliance.FromRecords:
		return s.Unknown
	case s.Observed.IsZero():
		return "it has not been observed"
	case now.Sub(s.Observed) > limit:
		return "the last observation is more than " + duration.Words(limit) + " old"
	}
	return ""
}

// observeTime returns the time to store. Readers date the facts from CSM's records.
func (s *Subject) observeTime() time.Time {
	if s.Source == compliance.FromRecords {
		return time.Time{}
	}
	return s.Observed.UTC().Truncate(time.Second)
}

// shownFacts returns the facts for evidence.
func (s *Subject) shownFacts() catalog.Facts {
	if len(s.Hidden) == 0 {
		return s.Facts
	}
	shown := maps.Clone(s.Facts)
	for _, name := range s.Hidden {
		shown[name] = events.SealedText
	}
	return shown
}

// Source passes each of a tenant's subjects once to take, which does not keep it.
type Source func(ctx context.Context, tenant string, now time.Time, take func(*Subject)) error

// nodeOrigin is the origin of a node's facts.
type nodeOrigin struct {
	source string
	time   time.Time
}

// dateByNode gives a certificate on a node the time of that node's observation, because CSM's records cannot show that it
// is still installed. Nodes are assessed before certificates.
func (r *run) dateByNode(s *Subject) {
	if s.Kind == catalog.Node {
		r.nodes[s.Resource] = nodeOrigin{s.Source, s.Observed}
	}
	if s.Source != compliance.FromRecords {
		return
	}
	for _, place := range s.Places {
		node, _, _ := strings.Cut(place, " ")
		if o := r.nodes[node]; o.time.After(s.Observed) {
			s.Source, s.Observed = o.source, o.time
		}
	}
}

// portPrefix marks the places that only a scan can observe.
const portPrefix = "port "

// PortPlace returns the place of a certificate that an address and port serve for a host.
func PortPlace(address, host string) string { return portPrefix + address + " " + host }
