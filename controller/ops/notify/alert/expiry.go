package alert

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// The types of expiry alerts. Each groups the certificates of one cluster, application or tenant.
const (
	NodeExpiry   = "node-certificate-expires"
	IssuedExpiry = "certificate-expires"
	FoundExpiry  = "found-certificate-expires"
	ServedExpiry = "served-certificate-expires"
)

func isExpiry(kind string) bool {
	return kind == NodeExpiry || kind == IssuedExpiry || kind == FoundExpiry || kind == ServedExpiry
}

const (
	day = 24 * time.Hour
	// expiredFor is how long an expired certificate keeps its alert open. An abandoned one must not do so for ever.
	expiredFor = 7 * day
	// batchFor is the shortest time between two warnings about one group, unless its severity rises.
	batchFor = time.Hour
	// maxItems is how many certificates a warning names, and maxWarned how many an alert remembers: the first to expire.
	maxItems, maxWarned = 20, 10_000
)

// Certificate is a certificate that is in use and has no successor.
type Certificate struct {
	// Type and Group are the type and the resource of its alert.
	Type, Group string
	// Label tells a person which certificate it is, and where.
	Label               string
	SHA256              [32]byte
	NotBefore, NotAfter time.Time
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

// key identifies the certificate in 48 bits, which leaves room for the threshold in a word.
func (w warning) key() uint64 { return binary.BigEndian.Uint64(w.SHA256[:]) >> 16 }

func warningOf(c Certificate, thresholds []time.Duration, now time.Time) (w warning, due bool) {
	left := c.NotAfter.Sub(now)
	if left <= 0 {
		return warning{c, 0}, left > -expiredFor
	}
	for _, t := range thresholds {
		if hours := uint16(t / time.Hour); left <= t && (!due || hours < w.hours) {
			w, due = warning{c, hours}, true
		}
	}
	return w, due && lastQuarter(c.NotBefore, c.NotAfter, now)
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

// compareExpiry returns the changes that would make the open expiry alerts match the certificates.
func compareExpiry(certs []Certificate, open []Alert, thresholds []time.Duration, now time.Time) (out []*clusterv1.ChangeAlert) {
	groups := map[string][]warning{}
	for _, c := range certs {
		if w, due := warningOf(c, thresholds, now); due {
			name := nameOf(c.Type, c.Group)
			groups[name] = append(groups[name], w)
		}
	}
	byName := map[string]Alert{}
	for _, a := range open {
		if byName[a.Name] = a; isExpiry(a.Type) && groups[a.Name] == nil {
			out = append(out, resolution(a, fmt.Sprintf("%s: each %s has been renewed, removed, or expired for a week",
				groupName(a.Resource), nouns[a.Type])))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(groups)) {
		if c := groupChange(name, groups[name], byName[name], now); c != nil {
			out = append(out, c)
		}
	}
	return out
}

// groupChange returns the change of one group's alert, or nil. old is the zero Alert if none is open.
func groupChange(name string, all []warning, old Alert, now time.Time) *clusterv1.ChangeAlert {
	slices.SortFunc(all, func(a,
		b warning) int {
		return cmp.Or(a.NotAfter.Compare(b.NotAfter), cmp.Compare(a.key(), b.key()))
	})
	first, warned := all[0], map[uint64]uint16{}
	for word := range slices.Chunk(old.warned, 8) {
		warned[binary.BigEndian.Uint64(word)>>16] = binary.BigEndian.Uint16(word[6:])
	}
	c := &clusterv1.ChangeAlert{Name: name, Revision: old.Revision, Type: first.Type, Resource: first.Group,
		Severity: uint32(first.severity()), Summary: expirySummary(first, len(all)), Remedy: expiryRemedy(first),
		Items: items(all)}
	var news []warning
	for _, w := range all[:min(len(all), maxWarned)] {
		if hours, known := warned[w.key()]; !known || w.hours < hours {
			news = append(news, w)
		}
		c.Announced = binary.BigEndian.AppendUint64(c.Announced, w.key()<<16|uint64(w.hours))
	}
	c.News, c.Silent = items(news), len(news) == 0
	switch {
	case c.Silent && slices.Equal(c.Announced, old.warned):
		return nil
	case !c.Silent && now.Sub(old.Announced) < batchFor && first.severity() <= old.Severity:
		return nil
	}
	return c
}

var nouns = map[string]string{NodeExpiry: "node certificate", IssuedExpiry: "certificate", FoundExpiry: "found certificate",
	ServedExpiry: "served certificate"}

// groupName turns tenants/acme/clusters/prod into "cluster acme/prod".
func groupName(group string) string {
	tenant := events.TenantOf(group)
	switch id := resource.Last(group); {
	case resource.Segment(group, "clusters") != "":
		return "cluster " + tenant + "/" + id
	case resource.Segment(group, "applications") != "":
		return "application " + tenant + "/" + id
	}
	return "tenant " + tenant
}

func expirySummary(first warning, count int) string {
	when := fmt.Sprintf("expires within %dh", first.hours)
	switch {
	case first.hours == 0:
		when = "has expired"
	case first.hours%24 == 0:
		when = fmt.Sprintf("expires within %dd", first.hours/24)
	}
	if count == 1 {
		return fmt.Sprintf("%s: a %s %s", groupName(first.Group), nouns[first.Type], when)
	}
	return fmt.Sprintf("%s: %d %ss need renewal; the first %s", groupName(first.Group), count, nouns[first.Type], when)
}

func expiryRemedy(first warning) string {
	switch first.Type {
	case NodeExpiry:
		return fmt.Sprintf("`csm doctor -T %s -c %s` shows why; do NOT restart a node whose certificate has expired",
			events.TenantOf(first.Group), resource.Last(first.Group))
	case ServedExpiry:
		return "install a new certificate on each server; the next `csm scan run` resolves this alert"
	case FoundExpiry:
		if resource.Segment(first.Group, "clusters") == "" {
			return "renew them, then run `csm certificate import` with the same --source, or with --remove"
		}
		return "replace or remove the files; the agent's next scan resolves this alert"
	}
	return "issue a certificate with the same names, or revoke one that is no longer used"
}

func items(all []warning) (out []string) {
	for _, w := range all[:min(len(all), maxItems)] {
		out = append(out, fmt.Sprintf("%s %x %s", w.NotAfter.UTC().Format(time.RFC3339), w.SHA256[:6], fit(w.Label, 300)))
	}
	if more := len(all) - len(out); more > 0 {
		out = append(out, fmt.Sprintf("and %d more", more))
	}
	return out
}
