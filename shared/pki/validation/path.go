package validation

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
)

// validate applies RFC 5280, 6.1 to a path that ends at an anchor. It checks from the anchor down to the target, then
// the query's requirements for the target, and last revocation, which costs most.
func (s *search) validate(path []*Certificate) *attempt {
	a := &attempt{path: path, finished: true}
	last := len(path) - 1
	anchor := path[last]
	a.pass(last, "anchor", "RFC 5280, 6.1.1 (d)", fmt.Sprintf("%s is a trust anchor", anchor))
	s.checkOwn(&a.report, anchor, last, true)
	switch {
	case last > 0:
		s.checkAnchorCA(&a.report, anchor, path)
	case anchor.selfIssued() && (anchor.issuerKeyID == nil || bytes.Equal(anchor.issuerKeyID, anchor.keyID)):
		s.checkSignature(&a.report, anchor, 0, anchor, anchor.key) // not needed for trust, but detects a damaged file
	}
	key, policies := anchor.key, newPolicies(s, last)
	for i := last - 1; i >= 0; i-- {
		c := path[i]
		s.checkSignature(&a.report, c, i, path[i+1], key)
		s.checkOwn(&a.report, c, i, false)
		s.checkNames(&a.report, c, i, path[i+1:])
		policies.add(&a.report, c, i)
		if i > 0 {
			s.checkCA(&a.report, c, i)
			s.checkDepth(&a.report, c, path[:i])
			policies.prepare(&a.report, c, i)
		}
		key = c.key.from(key)
	}
	if last > 0 {
		a.policies = policies.finish(&a.report, path[0])
	}
	s.checkHost(&a.report, path[0])
	for i, c := range path {
		s.checkProfile(&a.report, c, i, path)
	}
	s.checkRevocation(a)
	return a
}

// checkAnchorCA enforces the constraints in an anchor's certificate, as Go and OpenSSL do (RFC 5937). A version 1
// certificate has none.
func (s *search) checkAnchorCA(r *report, anchor *Certificate, path []*Certificate) {
	if anchor.version == 3 {
		s.checkCA(r, anchor, len(path)-1)
	}
	s.checkDepth(r, anchor, path[:len(path)-1])
}

func (s *search) checkHost(r *report, c *Certificate) {
	const name, section = "host", "RFC 9525, 6"
	switch {
	case s.query.Host == "":
	case c.matchesHost(s.query.Host):
		r.pass(0, name, section, "is for "+s.query.Host)
	default:
		remedy := "issue it with this name, or connect to one of its names"
		if strings.Contains(strings.ToLower(c.Subject.String()), "cn="+strings.ToLower(s.query.Host)) {
			remedy = "issue it with this name in subjectAltName: Java still takes the common name, others do not"
		}
		r.fail(0, name, section, fmt.Sprintf("%s is not for %s: it is for %s", c, s.query.Host, c.hostNames()), remedy)
	}
}

// policies are the state variables of RFC 5280, 6.1.2 (a), (d) to (f).
type policies struct {
	graph                         *policyGraph
	explicit, mapping, inhibitAny int
	search                        *search
	failed                        bool
}

func newPolicies(s *search, length int) *policies {
	counter := func(initial bool) int {
		if initial {
			return 0
		}
		return length + 1
	}
	return &policies{newPolicyGraph(), counter(s.query.ExplicitPolicy), counter(s.query.InhibitMapping),
		counter(s.query.InhibitAny), s, false}
}

// add processes the policies of a certificate: 6.1.3 (d) to (f).
func (p *policies) add(r *report, c *Certificate, at int) {
	p.graph.add(c, p.inhibitAny > 0 || at > 0 && c.selfIssued())
	p.demand(r, c, at, "RFC 5280, 6.1.3 (f)", p.graph.null())
}

func (p *policies) demand(r *report, c *Certificate, at int, section string, none bool) {
	if none && p.explicit == 0 && !p.failed {
		p.failed = true // the certificates below cannot change it
		r.fail(at, "policies", section, fmt.Sprintf("a certificate policy is required, and none is valid from the anchor down to %s", c),
			"use a certificate that was issued under an accepted policy")
	}
}

// prepare is 6.1.4 (a), (b) and (h) to (j).
func (p *policies) prepare(r *report, c *Certificate, at int) {
	if slices.ContainsFunc(c.mappings, func(m mapping) bool { return m.issuer == anyPolicy || m.subject == anyPolicy }) {
		r.fail(at, "policies", "RFC 5280, 6.1.4 (a)", fmt.Sprintf("%s maps anyPolicy", c),
			"ask its CA for a certificate without this mapping")
	}
	p.graph.mapPolicies(c.mappings, p.mapping > 0)
	if !c.selfIssued() {
		for _, n := range []*int{&p.explicit, &p.mapping, &p.inhibitAny} {
			*n = max(*n-1, 0)
		}
	}
	for _, limit := range []struct {
		now    *int
		toward int
	}{{&p.explicit, c.explicitPolicy}, {&p.mapping, c.inhibitMapping}, {&p.inhibitAny, c.inhibitAny}} {
		if limit.toward >= 0 {
			*limit.now = min(*limit.now, limit.toward)
		}
	}
}

// finish is 6.1.5 (a), (b) and (g).
func (p *policies) finish(r *report, target *Certificate) []oid {
	p.explicit = max(p.explicit-1, 0)
	if target.explicitPolicy == 0 {
		p.explicit = 0
	}
	valid := p.graph.valid(p.search.accepted)
	p.demand(r, target, 0, "RFC 5280, 6.1.5 (g)", len(valid) == 0)
	if !p.failed && len(valid) > 0 {
		var names []string
		for _, o := range valid {
			names = append(names, o.String())
		}
		r.pass(0, "policies", "RFC 5280, 6.1.5 (g)", "valid under "+strings.Join(names, ", "))
	}
	return valid
}
