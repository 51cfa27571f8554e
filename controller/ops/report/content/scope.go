package content

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/inventory"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/assess"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/catalog"
	"github.com/cassandra-security-manager/csm/controller/ops/report/sections"
	"github.com/cassandra-security-manager/csm/controller/platform/document"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// scope holds what a report looked at.
type scope map[group]*coverage

// group is a kind of thing, such as "Ports", in one place, such as "scan dmz".
type group struct{ what, where string }

// coverage counts the things of a group, and spans the times of their observation.
type coverage struct {
	count, undated int
	oldest, newest time.Time
	// unknown counts those without a current observation, and reason is that of the first.
	unknown int
	reason  string
}

func (s scope) add(what, where string, observed time.Time) {
	c := s[group{what, where}]
	if c == nil {
		c = &coverage{}
		s[group{what, where}] = c
	}
	if c.count++; observed.IsZero() {
		c.undated++
		return
	}
	if c.oldest.IsZero() || observed.Before(c.oldest) {
		c.oldest = observed
	}
	if observed.After(c.newest) {
		c.newest = observed
	}
}

var kindTitles = map[string]string{catalog.Certificate: "Certificates", catalog.Endpoint: "Ports", catalog.Key: "Keys",
	catalog.Authority: "CAs", catalog.Node: "Nodes"}

func (s scope) addSubject(subject *assess.Subject, now time.Time) {
	what, listed := kindTitles[subject.Kind]
	if !listed {
		return
	}
	where, observed := subject.Source, subject.Observed
	if where == compliance.FromRecords {
		observed = now
	}
	if ring := resource.Segment(subject.Resource, "clusters"); ring != "" {
		where = "ring " + ring
	}
	if subject.Gap {
		what, where = "Gaps", where+": "+subject.Unknown
		delete(s, group{what, where}) // each kind of subject reports the same gap
	}
	s.add(what, where, observed)
	if c := s[group{what, where}]; subject.Unknown != "" && !subject.Gap {
		c.unknown, c.reason = c.unknown+1, cmp.Or(c.reason, subject.Label+": "+subject.Unknown)
	}
}

func (s scope) addPort(p inventory.Port) {
	where := "scan " + resource.Last(p.Resource)
	if ring := resource.Segment(p.Resource, "clusters"); ring != "" {
		where = "ring " + ring
	}
	s.add("Ports", where, p.SeenTime)
}

// addCertificate counts a certificate once for each scan that saw it. One that no scan saw is known from CSM's records.
func (s scope) addCertificate(c Certificate, now time.Time) {
	seen := map[string]time.Time{}
	for _, u := range c.Uses {
		if u.Source == inventory.Network && u.SeenTime.After(seen[u.Resource]) {
			seen[u.Resource] = u.SeenTime
		}
	}
	for scan, at := range seen {
		s.add("Certificates", "scan "+resource.Last(scan), at)
	}
	if len(seen) == 0 {
		s.add("Certificates", compliance.FromRecords, now)
	}
}

func (s scope) total(what string) (n int) {
	for g, c := range s {
		if g.what == what {
			n += c.count
		}
	}
	return n
}

func (s scope) section() document.ReportSection {
	t := &document.ReportTable{Empty: "CSM knows of nothing in this tenant.", Columns: []document.ReportColumn{
		column("kind", "What", document.Text), column("source", "From", document.Text), column("count", "Count", document.Number),
		column("observed", "Observed (UTC)", document.Text)}}
	for _, g := range slices.SortedFunc(maps.Keys(s), func(a, b group) int {
		return cmp.Or(strings.Compare(a.where, b.where), strings.Compare(a.what, b.what))
	}) {
		c, observed := s[g], s[g].period()
		if c.unknown > 0 {
			observed += fmt.Sprintf("\n%d unknown now, such as %s", c.unknown, c.reason)
		}
		t.Add(g.what, g.where, c.count, observed)
	}
	return document.ReportSection{Title: "Scope", Table: t,
		Text: []string{"A host that has no agent and is in no scan is not covered."}}
}

func (c coverage) period() string {
	if c.undated == c.count {
		return "never"
	}
	period := strings.Join(slices.Compact([]string{c.oldest.UTC().Format(sections.MinuteLayout), c.newest.UTC().Format(sections.MinuteLayout)}), " to ")
	if c.undated > 0 {
		period += fmt.Sprintf("; %d never", c.undated)
	}
	return period
}
