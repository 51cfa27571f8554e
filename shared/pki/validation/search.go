package validation

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"
)

// maxPath bounds the certificates of a path. OpenSSL follows 100, Java 5.
const maxPath = 50

// search looks for a path from a target up to an anchor. It tries shorter paths first, and abandons a certificate as
// soon as no valid path can lead through it.
//
// It computes each CA's distance to an anchor from the names, and recomputes it whenever a signature check fails. A
// graph of cross-certificates that leads to no anchor is thus dropped at once, however many paths it has.
type search struct {
	query       Query
	target      *Certificate
	meter       *meter
	accepted    []oid // policies
	cas         directory
	anchors     directory
	usable      map[place]bool
	signed      map[step]error
	distance    map[*Certificate]int
	lists       map[*CRL]bool // CRLs whose signers are being validated
	signedLists map[signedList]error
	found       map[lookup]finding
	seconds     map[second]secondResult
	// length is the path length of the current round. longer records that longer paths exist.
	length int
	longer bool
	// tolerant also follows steps that cannot be valid, to explain what is wrong with them.
	tolerant bool
	best     *attempt
}

// directory finds certificates by their subject.
type directory struct {
	all    []*Certificate
	byName map[string][]*Certificate
}

// newDirectory indexes certs, leaving out duplicates and the certificates in except.
func newDirectory(certs []*Certificate, except ...*Certificate) directory {
	d, seen := directory{byName: map[string][]*Certificate{}}, map[string]bool{}
	for _, c := range except {
		seen[string(c.Raw)] = true
	}
	for _, c := range certs {
		if !seen[string(c.Raw)] {
			seen[string(c.Raw)] = true
			d.all = append(d.all, c)
			d.byName[c.Subject.form] = append(d.byName[c.Subject.form], c)
		}
	}
	return d
}

func (d directory) named(n Name) []*Certificate { return d.byName[n.form] }

// place is a certificate above the target, in the role of trust anchor or intermediate CA.
type place struct {
	of     *Certificate
	anchor bool
}

// step is a certificate and the key of a candidate issuer. Cross-certificates of one CA share its key.
type step struct {
	of  *Certificate
	key string
}

// attempt is a path that was examined.
type attempt struct {
	path []*Certificate
	// finished says that it ends with an anchor.
	finished bool
	report
	policies []oid
}

// valid needs both: a path that ends with an anchor, and no failed check.
func (a *attempt) valid() bool { return a.finished && a.failures == 0 }

func newSearch(ctx context.Context, q Query) *search {
	q.At = q.At.Truncate(time.Second) // validity counts whole seconds and includes the last one (RFC 5280, 4.1.2.5)
	s := &search{query: q, meter: newMeter(ctx, q.Limits), cas: newDirectory(q.Chain, q.Anchors...), anchors: newDirectory(q.Anchors),
		usable: map[place]bool{}, signed: map[step]error{}, lists: map[*CRL]bool{}, signedLists: map[signedList]error{},
		found: map[lookup]finding{}, seconds: map[second]secondResult{}}
	for _, p := range q.Policies {
		if id, err := parseOID(p); err == nil {
			s.accepted = append(s.accepted, id)
		} else {
			s.accepted = append(s.accepted, oid("?"+p)) // no certificate has it
		}
	}
	return s
}

// run returns the first valid path, or else the most informative invalid one.
func (s *search) run(target *Certificate) *attempt {
	s.target = target
	if s.build() {
		return s.best
	}
	if s.meter.over == "" && (s.best == nil || s.best.failures > 1) {
		s.explain()
	}
	switch {
	case s.best == nil && s.meter.over == "":
		s.best = s.unfinished([]*Certificate{target})
	case s.best == nil:
		s.best = &attempt{path: []*Certificate{target}}
	}
	if s.meter.over != "" {
		s.best.fail(0, "work", "RFC 4158",
			fmt.Sprintf("the search for a path ended after %d signatures, %d paths and %d steps: too many %s", s.meter.spent.Signatures,
				s.meter.spent.Paths, s.meter.spent.Steps, s.meter.over), "leave out certificates that do not belong to the chain")
	}
	return s.best
}

// build reports whether a valid path exists. It tries paths in order of length, because a graph has few short ones.
func (s *search) build() bool {
	path := []*Certificate{s.target}
	if slices.ContainsFunc(s.anchors.named(s.target.Subject), func(a *Certificate) bool { return bytes.Equal(a.Raw, s.target.Raw) }) {
		return s.finish(path)
	}
	s.measure()
	for s.length, s.longer = 2, true; s.longer && s.length <= maxPath && s.meter.over == ""; s.length++ {
		s.longer = false
		if s.extend(path) {
			return true
		}
	}
	return false
}

// extend says whether a valid path begins with these certificates.
func (s *search) extend(path []*Certificate) bool {
	last := path[len(path)-1]
	for _, anchor := range s.ranked(last, s.anchors.named(last.Issuer)) {
		if !s.meter.step() {
			return false
		}
		if (s.tolerant || len(path)+1 == s.length && s.isUsable(anchor, true) && s.allows(anchor, path) && s.follows(last, anchor)) &&
			s.finish(append(slices.Clone(path), anchor)) {
			return true
		}
	}
	dead := true
	for _, issuer := range s.ranked(last, s.cas.named(last.Issuer)) {
		if !s.meter.step() {
			return false
		}
		if loops(path, issuer) || !s.tolerant && !s.reaches(issuer, len(path)+1) {
			continue
		}
		if s.tolerant || s.isUsable(issuer, false) && s.allows(issuer, path) && s.follows(last, issuer) {
			dead = false
			if s.extend(append(slices.Clone(path), issuer)) {
				return true
			}
		}
	}
	if s.tolerant && dead && len(s.anchors.named(last.Issuer)) == 0 {
		s.keep(s.unfinished(path))
	}
	return false
}

// reaches reports whether a CA at this position can reach an anchor within the current path length.
func (s *search) reaches(c *Certificate, place int) bool {
	distance, leads := s.distance[c]
	if leads && place+distance > s.length {
		s.longer = true
		return false
	}
	return leads
}

// finish validates a path that has reached an anchor.
func (s *search) finish(path []*Certificate) bool {
	if !s.meter.path() {
		return false
	}
	a := s.validate(path)
	s.keep(a)
	return a.valid()
}

// loops says whether a CA with this name and key is on the path already (RFC 4158).
func loops(path []*Certificate, c *Certificate) bool {
	return slices.ContainsFunc(path, func(p *Certificate) bool { return p.key.raw == c.key.raw && p.Subject.equal(c.Subject) })
}

// ranked sorts candidate issuers: nearest to an anchor first, then by matching key ID, then latest expiry first.
func (s *search) ranked(c *Certificate, issuers []*Certificate) []*Certificate {
	if len(issuers) < 2 {
		return issuers
	}
	rank := func(i *Certificate) int {
		r := 4 * maxPath
		if d, leads := s.distance[i]; leads {
			r = 4 * d
		}
		switch {
		case c.issuerKeyID == nil || i.keyID == nil:
			r++
		case !bytes.Equal(c.issuerKeyID, i.keyID):
			r += 2
		}
		return r
	}
	out := slices.Clone(issuers)
	slices.SortStableFunc(out, func(a, b *Certificate) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), b.NotAfter.Compare(a.NotAfter))
	})
	return out
}

// isUsable says whether a certificate can be that of a CA above the target in any valid path.
func (s *search) isUsable(c *Certificate, anchor bool) bool {
	ok, known := s.usable[place{c, anchor}]
	if !known {
		var r report
		s.checkOwn(&r, c, 1, anchor)
		if !anchor || c.version == 3 {
			s.checkCA(&r, c, 1)
		}
		s.checkNames(&r, s.target, 0, []*Certificate{c})
		ok = r.failures == 0
		s.usable[place{c, anchor}] = ok
	}
	return ok
}

// allows says whether an issuer's limits on path length and names permit the certificates below it.
func (s *search) allows(issuer *Certificate, path []*Certificate) bool {
	var r report
	s.checkDepth(&r, issuer, path)
	for i, c := range path {
		if r.failures == 0 {
			s.checkNames(&r, c, i, []*Certificate{issuer})
		}
	}
	return r.failures == 0
}

// follows reports whether the issuer's key signed c. If not, it recomputes the distances to the anchors.
func (s *search) follows(c, issuer *Certificate) bool {
	if issuer.key.inherits() {
		return true // decided when the whole path is validated
	}
	_, known := s.signed[step{c, issuer.key.raw}]
	if s.signature(c, issuer.key) == nil {
		return true
	}
	if !known {
		s.measure()
	}
	return false
}

// signature verifies one step and caches the result.
func (s *search) signature(c *Certificate, key publicKey) error {
	err, known := s.signed[step{c, key.raw}]
	if known {
		return err
	}
	if !s.meter.signature(len(c.signed)) {
		return fmt.Errorf("it was not checked: too many %s", s.meter.over)
	}
	err = verify(key, c.signed, c.algorithm, c.signature)
	s.signed[step{c, key.raw}] = err
	return err
}

// measure computes each CA's distance to the nearest anchor. CAs that reach no anchor get no entry.
func (s *search) measure() {
	s.distance = map[*Certificate]int{}
	below := map[string][]*Certificate{}
	for _, c := range s.cas.all {
		below[c.Issuer.form] = append(below[c.Issuer.form], c)
	}
	var queue []*Certificate
	for _, a := range s.anchors.all {
		if s.tolerant || s.isUsable(a, true) {
			queue = append(queue, a)
		}
	}
	for i := 0; i < len(queue); i++ {
		above := queue[i]
		for _, c := range below[above.Subject.form] {
			if !s.meter.visit() {
				return
			}
			if _, known := s.distance[c]; known || !s.tolerant && (!s.isUsable(c, false) || s.signed[step{c, above.key.raw}] != nil) {
				continue
			}
			s.distance[c] = s.distance[above] + 1
			queue = append(queue, c)
		}
	}
}
