package validation

import "fmt"

// explain examines a few invalid paths to find the one with the fewest failures.
func (s *search) explain() {
	before := *s.meter
	s.tolerant = true
	s.meter.limit.Paths = min(before.limit.Paths, before.spent.Paths+20)
	s.meter.limit.Steps = min(before.limit.Steps, before.spent.Steps+20_000)
	s.meter.limit.Signatures = min(before.limit.Signatures, before.spent.Signatures+100)
	s.measure()
	s.extend([]*Certificate{s.target})
	s.tolerant = false
	s.meter.limit, s.meter.over = before.limit, before.over
}

// keep remembers the most informative path. It prefers one that ends at an anchor, then valid signatures, then few
// failures.
func (s *search) keep(a *attempt) {
	if s.best == nil || a.distrust() < s.best.distrust() {
		s.best = a
	}
}

func (a *attempt) distrust() int {
	n := a.failures
	if !a.finished {
		n += 1000
	}
	for _, c := range a.checks {
		if c.Name == "signature" && c.Outcome == Failed {
			n += 10
		}
	}
	return n
}

// unfinished is a path that ends without an anchor.
func (s *search) unfinished(path []*Certificate) *attempt {
	a := &attempt{path: path}
	last := len(path) - 1
	for i := last; i >= 0; i-- {
		if i < last {
			s.checkSignature(&a.report, path[i], i, path[i+1], path[i+1].key)
		}
		s.checkOwn(&a.report, path[i], i, false)
	}
	c, section := path[last], "RFC 5280, 6.1 (b)"
	switch {
	case len(s.anchors.all) == 0:
		a.fail(last, "issuer", section, "there is no trust anchor", "name the root certificates that you trust")
	case c.selfIssued() && s.signature(c, c.key) == nil:
		a.fail(last, "issuer", section, fmt.Sprintf("%s is self-signed, and is not a trust anchor", c),
			"add it to the trust anchors if you trust it")
	case len(s.cas.named(c.Issuer)) > 0:
		a.fail(last, "issuer", section, fmt.Sprintf("no path was found from %s to a trust anchor", c),
			"leave out certificates that do not belong to the chain")
	default:
		a.fail(last, "issuer", section,
			fmt.Sprintf("the issuer of %s is missing: %s is neither a trust anchor nor among the certificates", c, c.Issuer),
			"add the certificate of this CA")
	}
	return a
}
