package validation

import (
	"fmt"
	"slices"
)

// answered looks for a valid OCSP answer about a certificate.
func (s *search) answered(path []*Certificate, i int) status {
	c, issuer := path[i], path[i+1]
	st := status{section: "RFC 6960, 3.2"}
	for _, o := range s.query.Answers {
		for _, a := range o.answers {
			if !a.about(c, issuer) {
				continue
			}
			if err := s.reliable(o, a, path, i); err != nil {
				st.notes = append(st.notes, fmt.Sprintf("the OCSP answer cannot be used: %v", err))
				continue
			}
			st.source = "the OCSP answer of " + stamp(a.from)
			switch a.status {
			case 0:
				st.known = true
			case 1:
				st.revoked = &a.revoked
				return st
			default:
				st.notes = append(st.notes, "the OCSP responder does not know it")
			}
		}
	}
	return st
}

// reliable applies RFC 6960, 3.2: the signer is the CA or its delegated responder, and the answer is current.
func (s *search) reliable(o *OCSP, a answer, path []*Certificate, i int) error {
	issuer := path[i+1]
	switch now := s.query.At; {
	case len(o.problems) > 0:
		return fmt.Errorf("%s", o.problems[0].text)
	case a.critical != "":
		return fmt.Errorf("it has the critical extension %s, which is not known", a.critical)
	case now.Before(a.from):
		return fmt.Errorf("it is of %s, which is later than the time of the check", stamp(a.from))
	case !a.until.IsZero() && now.After(a.until):
		return fmt.Errorf("it is stale: it was good until %s", stamp(a.until))
	case !s.meter.signature(len(o.signed)):
		return fmt.Errorf("too many %s", s.meter.over)
	}
	if o.by(issuer) && verify(issuer.key, o.signed, o.algorithm, o.signature) == nil {
		return nil
	}
	err := fmt.Errorf("neither the CA nor a responder of its own signed it")
	for _, c := range o.certs {
		if !o.by(c) || !c.Issuer.equal(issuer.Subject) || s.signature(c, issuer.key) != nil ||
			verify(c.key, o.signed, o.algorithm, o.signature) != nil {
			continue
		}
		if err = s.appointed(c, path, i); err == nil {
			return nil
		}
	}
	return err
}

// appointed checks the certificate of a delegated responder (RFC 6960, 4.2.2.2). Its revocation status is looked up in
// the CRLs, unless it has the ocsp-nocheck extension.
func (s *search) appointed(c *Certificate, path []*Certificate, i int) error {
	var r report
	s.checkValidity(&r, c, 0)
	s.checkExtensions(&r, c, 0)
	if r.failures > 0 {
		return fmt.Errorf("%s", r.firstFailure())
	}
	if !slices.Contains(c.extUsages, usageOCSP) {
		return fmt.Errorf("%s may not sign OCSP answers: its extKeyUsage has no OCSPSigning", c)
	}
	if _, unchecked := c.find(oidOCSPNoCheck); unchecked {
		return nil
	}
	if st := s.listed(append([]*Certificate{c}, path[i+1:]...), 0); st.revoked != nil {
		return fmt.Errorf("the certificate of its signer is %s", st.revoked)
	}
	return nil
}
