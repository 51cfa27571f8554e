package validation

import (
	"fmt"
	"slices"
	"time"
)

// look looks up a certificate in a CRL and its newest delta (RFC 5280, 6.3.3 (c) to (k)).
func (s *search) look(l *CRL, path []*Certificate, i int) (o opinion, err error) {
	if len(l.problems) > 0 {
		return o, fmt.Errorf("%s", l.problems[0].text)
	}
	if why := l.unusual(); s.query.Strict && why != "" {
		return o, fmt.Errorf("it breaks a rule for CAs: %s", why)
	}
	signer, key, err := s.signer(l, path, i)
	if err != nil {
		return o, err
	}
	c, newest := path[i], l
	var delta *entry
	for _, d := range s.query.CRLs {
		if !d.updates(newest, l) || d.fresh(s.query.At) != nil || s.signedBy(d, signer, key) != nil {
			continue
		}
		if delta, err = s.find(d, c); err != nil {
			return o, err
		}
		newest = d
	}
	if err := newest.fresh(s.query.At); err != nil {
		return o, err
	}
	if o.entry, err = s.find(l, c); err != nil {
		return o, err
	}
	if delta != nil {
		o.entry = delta
	}
	if o.entry != nil && o.entry.reason == removeFromCRL {
		o.entry = nil
	}
	o.covers, o.at, o.signer = allReasons, newest.ThisUpdate, key.raw
	if l.point != nil {
		o.covers, o.scope = l.point.reasons, l.point.raw
	}
	o.source = fmt.Sprintf("the revocation list of %s of %s", l.Issuer, stamp(newest.ThisUpdate))
	return o, nil
}

// lookup is the cache key for a certificate in a CRL. CRLs are long, and a certificate may be on many paths.
type lookup struct {
	list *CRL
	of   *Certificate
}

type finding struct {
	entry *entry
	err   error
}

func (s *search) find(l *CRL, c *Certificate) (*entry, error) {
	f, known := s.found[lookup{l, c}]
	if !known {
		f.entry, f.err = l.find(c.serial, c.Issuer)
		s.found[lookup{l, c}] = f
	}
	return f.entry, f.err
}

// updates reports whether l is a delta for complete and is newer than newest (RFC 5280, 6.3.3 (c) and 5.2.4).
func (l *CRL) updates(newest, complete *CRL) bool {
	return l.delta && len(l.problems) == 0 && l.Issuer.equal(complete.Issuer) && (l.point == nil) == (complete.point == nil) &&
		(l.point == nil || l.point.raw == complete.point.raw) && string(l.keyID) == string(complete.keyID) &&
		complete.number != "" && !complete.number.less(l.base) && newest.number.less(l.number)
}

func (l *CRL) fresh(at time.Time) error {
	switch {
	case at.Before(l.ThisUpdate):
		return fmt.Errorf("it is of %s, which is later than the time of the check", stamp(l.ThisUpdate))
	case !l.NextUpdate.IsZero() && at.After(l.NextUpdate):
		return fmt.Errorf("it is stale: the next one was due on %s", stamp(l.NextUpdate))
	}
	return nil
}

// signer finds the certificate whose key signed a list: that of the issuer itself, or one with a valid path to the same anchor.
func (s *search) signer(l *CRL, path []*Certificate, i int) (*Certificate, publicKey, error) {
	anchor := path[len(path)-1]
	key := anchor.key
	for n := len(path) - 2; n > i; n-- {
		key = path[n].key.from(key)
	}
	issuer := path[i+1]
	if issuer.Subject.equal(l.Issuer) && issuer.mayList() && s.signedBy(l, issuer, key) == nil {
		return issuer, key, nil
	}
	err := fmt.Errorf("its signature does not fit the key of its issuer")
	for _, c := range slices.Concat(path[i+1:], s.cas.named(l.Issuer), s.anchors.named(l.Issuer)) {
		if !c.Subject.equal(l.Issuer) || s.signedBy(l, c, c.key) != nil {
			continue
		}
		if !c.mayList() {
			err = fmt.Errorf("%s may not sign revocation lists: its keyUsage has no cRLSign", c)
			continue
		}
		if c == anchor || s.lists[l] { // l covers its own signer: do not recurse
			return c, c.key, nil
		}
		s.lists[l] = true
		a := s.below(anchor).run(c)
		delete(s.lists, l)
		if a.valid() {
			return c, c.key, nil
		}
		err = fmt.Errorf("its signer is not valid: %s", a.firstFailure())
	}
	return nil, publicKey{}, err
}

func (r *report) firstFailure() string {
	for _, c := range r.checks {
		if c.Outcome == Failed {
			return c.Message
		}
	}
	return ""
}

func (c *Certificate) mayList() bool { return !c.hasUsage || c.usage&crlSign != 0 }

// below returns a search from a CRL signer to one anchor. It shares the meter and the signature caches with s.
func (s *search) below(anchor *Certificate) *search {
	sub := *s
	sub.anchors, sub.cas = newDirectory([]*Certificate{anchor}), newDirectory(slices.Concat(s.query.Chain, s.query.Anchors), anchor)
	sub.query.Purpose, sub.query.Host, sub.query.Strict = AnyPurpose, "", false
	sub.query.ExplicitPolicy, sub.accepted = false, nil
	sub.usable, sub.best, sub.tolerant = map[place]bool{}, nil, false
	return &sub
}

// signedBy verifies the signatures of a list, once for each signer.
func (s *search) signedBy(l *CRL, c *Certificate, key publicKey) error {
	id := signedList{l, c, key.raw}
	err, known := s.signedLists[id]
	if known {
		return err
	}
	if !s.meter.signature(len(l.signed)) {
		return fmt.Errorf("too many %s", s.meter.over)
	}
	if l.algorithm != l.inner {
		err = fmt.Errorf("it names two signature algorithms")
	} else if err = verify(key, l.signed, l.algorithm, l.signature); err == nil {
		_, err = s.query.Alternative.check(l.signed, c)
	}
	s.signedLists[id] = err
	return err
}

type signedList struct {
	list *CRL
	by   *Certificate
	key  string
}
