package alert

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// The types of expiry alerts. Each groups the certificates of one cluster, application, scan or tenant.
const (
	NodeExpiry   = "node-certificate-expires"
	IssuedExpiry = "certificate-expires"
	FoundExpiry  = "found-certificate-expires"
	ServedExpiry = "served-certificate-expires"
)

var (
	nodeExpiry = health.Define(health.Kind{Type: NodeExpiry, Scope: health.Node, Severity: health.Info,
		Worst: health.Error, Check: health.CheckExpiry, Alerting: health.ByThreshold,
		Doc: "Certificates of nodes have passed a threshold of expiry."})
	_ = health.Define(health.Kind{Type: IssuedExpiry, Scope: health.Anywhere, Severity: health.Warning,
		Worst: health.Error, Check: health.CheckExpiry, Alerting: health.ByThreshold,
		Doc: "Certificates of applications have passed a threshold of expiry."})
	_ = health.Define(health.Kind{Type: FoundExpiry, Scope: health.Tenant, Severity: health.Warning,
		Worst: health.Error, Check: health.CheckExpiry, Alerting: health.ByThreshold,
		Doc: "Certificates that were found in files have passed a threshold of expiry."})
	_ = health.Define(health.Kind{Type: ServedExpiry, Scope: health.Tenant, Severity: health.Warning,
		Worst: health.Error, Check: health.CheckExpiry, Alerting: health.ByThreshold,
		Doc: "Certificates that a scan saw on ports have passed a threshold of expiry."})
)

func isExpiry(kind string) bool {
	return health.KindOf(kind).Alerting == health.ByThreshold
}

const (
	day = 24 * time.Hour
	// expiredFor is how long an expired certificate counts if CSM does not see it in use. An abandoned one must not do so for ever.
	expiredFor = 7 * day
	// batchFor is the shortest time between two warnings about one group, unless its severity rises.
	batchFor = time.Hour
)

// Certificate is a certificate that is in use and has no successor.
type Certificate struct {
	// Type and Group are the type and the resource of its alert.
	Type, Group string
	// Label tells a person which certificate it is, and where.
	Label               string
	SHA256              [32]byte
	NotBefore, NotAfter time.Time
	// Store and RenewAt are set for a node's certificate. Its NotAfter is zero while the agent cannot read the store.
	Store   string
	RenewAt time.Time
	// Holder is the full name of the holder that uses an application's certificate, if there is one.
	Holder string
	// unread is set if the agent reports no expiry, even if the ledger supplies NotAfter.
	unread bool
}

// key identifies a certificate by its store or holder, because hosts may share a certificate.
func (c Certificate) key() uint64 {
	if place := cmp.Or(c.Store, c.Holder); place != "" {
		return keyOf(sha256.Sum256([]byte(place)))
	}
	return keyOf(c.SHA256)
}

// lastQuarter reports whether three quarters of a lifetime have passed. CSM renews at 60 to 70 %, and other tools at two
// thirds or earlier, so a short-lived certificate that renews normally never gets this far.
func lastQuarter(notBefore, notAfter, now time.Time) bool {
	const backdate = 10 * time.Minute // CAs date notBefore back, which matters in a lifetime of minutes
	return notAfter.Sub(now) <= max(notAfter.Sub(notBefore)-backdate, 0)/4
}

// warning is a certificate with the shortest threshold that it has passed, in hours. It is 0 once it has expired.
type warning struct {
	Certificate
	hours uint16
}

// warningOf judges a certificate. announced holds the levels of its group's open alert.
func warningOf(c Certificate, thresholds []time.Duration, announced map[uint64]uint16, now time.Time) (w warning, due bool) {
	level, known := announced[c.key()]
	left := c.NotAfter.Sub(now)
	leaf := health.Leaf{RenewAt: c.RenewAt, NotAfter: c.NotAfter}
	switch {
	case c.NotAfter.IsZero():
		return warning{c, level}, known
	case left <= 0:
		// Truststores hold roots that expired long ago. They raise no alert, but an announced file stays until it is replaced.
		return warning{c, 0}, left > -expiredFor || c.Type == NodeExpiry || c.Type == ServedExpiry || c.Holder != "" ||
			c.Type == FoundExpiry && known
	case !leaf.ExpiresWithin(left, now): // its renewal is on schedule
		return w, false
	}
	// Whatever the settings are, a node's alert is at least as serious as its condition.
	late := c.Type == NodeExpiry && left <= health.LeafWarning
	if late {
		thresholds = slices.Concat(thresholds, []time.Duration{max(slices.Max(thresholds), health.LeafWarning), health.LeafError})
	}
	for _, t := range thresholds {
		if hours := uint16(t / time.Hour); left <= t && (!due || hours < w.hours) {
			w, due = warning{c, hours}, true
		}
	}
	return w, due && (late || lastQuarter(c.NotBefore, c.NotAfter, now))
}

func (w warning) severity() events.Severity {
	switch {
	case w.hours <= 24:
		return events.Critical
	case w.hours <= 7*24:
		return events.High
	}
	return events.Medium
}

// compareExpiry compares the open expiry alerts with the certificates.
func compareExpiry(certs []Certificate, open []Alert, thresholds []time.Duration, now time.Time) (out []comparison) {
	byName, levels := map[string]Alert{}, map[string]map[uint64]uint16{}
	for _, a := range open {
		byName[a.Name], levels[a.Name] = a, a.levels()
	}
	groups, abandoned := map[string][]warning{}, map[string][]member{}
	for _, c := range certs {
		name := nameOf(c.Type, c.Group)
		if w, due := warningOf(c, thresholds, levels[name], now); due {
			groups[name] = append(groups[name], w)
		} else if _, known := levels[name][c.key()]; known && c.Type == IssuedExpiry && c.NotAfter.Before(now) {
			abandoned[name] = append(abandoned[name], member{item: c.item()})
		}
	}
	for _, a := range open {
		if isExpiry(a.Type) && groups[a.Name] == nil {
			out = append(out, endExpiry(a, abandoned[a.Name]))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(groups)) {
		if c := compareWarnings(name, groups[name], byName[name]); !c.batches(batchFor, now) {
			out = append(out, c)
		}
	}
	return out
}

// endExpiry ends an alert. If certificates were abandoned, the end names them and has a remedy, so that it does not read as a repair.
func endExpiry(a Alert, abandoned []member) comparison {
	group := DisplayName(a.Resource)
	switch {
	case a.Type != IssuedExpiry:
		return resolution(a, fmt.Sprintf("%s: each %s has been renewed or removed", group, nouns[a.Type]))
	case len(abandoned) == 0: // some may have left the alert earlier
		return resolution(a, group+": each certificate has been renewed or revoked, or its holder dismissed, except any that expired over a week ago")
	}
	c := resolution(a, group+": a certificate expired a week ago and was NOT renewed; CSM sends no more reminders")
	slices.SortFunc(abandoned, func(a, b member) int { return cmp.Compare(a.item, b.item) })
	c.change.News, c.change.Remedy = items(abandoned), "if it is still in use, issue a certificate with the same names"
	return c
}

func compareWarnings(name string, all []warning, old Alert) comparison {
	slices.SortFunc(all, func(a, b warning) int {
		return cmp.Or(cmp.Compare(a.hours, b.hours), a.NotAfter.Compare(b.NotAfter), cmp.Compare(a.Store, b.Store),
			cmp.Compare(keyOf(a.SHA256), keyOf(b.SHA256)))
	})
	var members []member
	for _, w := range all {
		members = append(members, member{key: w.key(), level: w.hours, severity: w.severity(), resource: cmp.Or(w.Store, w.Group),
			item: w.item()})
	}
	first := all[0]
	return compare(old, &clusterv1.ChangeAlert{Name: name, Type: first.Type, Resource: first.Group,
		Summary: expirySummary(first, len(all)), Remedy: expiryRemedy(first)}, members)
}

var nouns = map[string]string{NodeExpiry: "node certificate", IssuedExpiry: "certificate", FoundExpiry: "found certificate",
	ServedExpiry: "served certificate"}

func (w warning) when() string {
	switch {
	case w.hours == 0:
		return "has expired"
	case w.hours%24 == 0:
		return fmt.Sprintf("expires within %dd", w.hours/24)
	}
	return fmt.Sprintf("expires within %dh", w.hours)
}

func expirySummary(first warning, count int) string {
	when := first.when()
	if count == 1 {
		return fmt.Sprintf("%s: a %s %s", DisplayName(first.Group), nouns[first.Type], when)
	}
	return fmt.Sprintf("%s: %d %ss need renewal; the first %s", DisplayName(first.Group), count, nouns[first.Type], when)
}

func expiryRemedy(first warning) string {
	switch first.Type {
	case NodeExpiry:
		return fmt.Sprintf("`csm doctor -T %s -c %s` shows why; do NOT restart a node whose certificate has expired",
			events.TenantOf(first.Group), resource.Last(first.Group))
	case ServedExpiry:
		return "install a new certificate on each server; the next `csm inventory scan run` resolves this alert"
	case FoundExpiry:
		if resource.Segment(first.Group, "clusters") == "" {
			return "renew them, then run `csm certificate import` with the same --source, or with --remove"
		}
		return "renew the certificates, or remove files that nothing uses; the agent's next scan resolves this alert"
	}
	if first.Holder != "" {
		return fmt.Sprintf("`csm app holder list %s -T %s -o wide` shows why; repair `csm app refresh` on each host, or dismiss the holder",
			resource.Last(first.Group), events.TenantOf(first.Group))
	}
	return "issue a certificate with the same names, or revoke one that is no longer used"
}

func (c Certificate) item() string {
	if c.NotAfter.IsZero() {
		return fit(c.Label, 300) + ": unknown, because the agent reads no certificate there"
	}
	return fmt.Sprintf("%s %x %s", c.NotAfter.UTC().Format(time.RFC3339), c.SHA256[:6], fit(c.Label, 300))
}
