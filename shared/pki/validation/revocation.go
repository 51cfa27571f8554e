package validation

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// status is the revocation status of one certificate, from CRLs and OCSP answers.
type status struct {
	known   bool
	revoked *entry
	source  string
	section string
	// notes say why a CRL or an answer could not be used.
	notes []string
}

// checkRevocation checks the revocation status of each certificate of an otherwise valid path.
func (s *search) checkRevocation(a *attempt) {
	const name = "revocation"
	mode := s.query.Revocation
	if mode == "" || mode == NoRevocation || a.failures > 0 {
		a.add(Skipped, 0, name, "RFC 5280, 6.1.3 (a)(3)", "revocation was not checked", "")
		return
	}
	for i := len(a.path) - 2; i >= 0; i-- {
		c, st := a.path[i], s.status(a.path, i)
		switch {
		case st.revoked != nil:
			a.fail(i, name, st.section, fmt.Sprintf("%s is %s, says %s", c, st.revoked, st.source), "replace it with a new certificate")
		case st.known:
			a.pass(i, name, st.section, "not revoked, says "+st.source)
		case mode == RevocationOfAll || mode == RevocationOfTarget && i == 0:
			a.fail(i, name, "RFC 5280, 6.3.3", fmt.Sprintf("it is not known whether %s is revoked: %s", c, st.reason()),
				fmt.Sprintf("add a current revocation list of %s, or an OCSP response about this certificate", c.Issuer))
		default:
			a.add(Skipped, i, name, "RFC 5280, 6.3.3", fmt.Sprintf("it is not known whether %s is revoked", c), "")
		}
	}
}

func (st status) reason() string {
	if len(st.notes) == 0 {
		return "no list and no answer is about it"
	}
	return strings.Join(slices.Compact(st.notes), "; ")
}

func (s *search) status(path []*Certificate, i int) status {
	st := s.answered(path, i)
	if st.revoked != nil || len(s.query.CRLs) == 0 {
		return st
	}
	listed := s.listed(path, i)
	if listed.revoked != nil || !st.known {
		listed.notes = append(st.notes, listed.notes...)
		return listed
	}
	return st
}

// opinion is what one list says of a certificate.
type opinion struct {
	entry  *entry // nil: not revoked
	covers reasons
	source string
	at     time.Time
	// signer and scope identify the CRL. A newer CRL with the same values replaces it.
	signer string
	scope  string
}

// listed applies RFC 5280, 6.3.3 to the given CRLs. It does not stop at the first CRL that covers all reasons: a CRL
// signed with a stolen key must not hide the one that reports the theft.
func (s *search) listed(path []*Certificate, i int) status {
	c := path[i]
	st := status{section: "RFC 5280, 6.3.3"}
	// The CA's own CRLs count too, as if from a distribution point with the CA's name.
	points := append(slices.Clone(c.points),
		distributionPoint{names: []generalName{{kind: directoryName, dir: c.Issuer}}, reasons: allReasons})
	var said []opinion
	for _, p := range points {
		for _, l := range s.query.CRLs {
			if l.delta {
				continue
			}
			if why := l.outOfScope(c, p); why != "" {
				if why != otherIssuer {
					st.notes = append(st.notes, fmt.Sprintf("the list of %s %s", l.Issuer, why))
				}
				continue
			}
			o, err := s.look(l, path, i)
			if err != nil {
				st.notes = append(st.notes, fmt.Sprintf("the list of %s cannot be used: %v", l.Issuer, err))
				continue
			}
			o.covers &= p.reasons
			said = o.join(said)
		}
	}
	var covered reasons
	for _, o := range said {
		st.source = o.source
		if o.entry != nil {
			st.revoked = o.entry
			return st
		}
		covered |= o.covers
	}
	st.known = covered == allReasons
	if !st.known && covered != 0 {
		st.notes = append(st.notes, "the lists cover only some reasons for revocation")
	}
	return st
}

// join adds an opinion to others, unless a newer list of the same signer and scope is among them.
func (o opinion) join(said []opinion) []opinion {
	for i, other := range said {
		if other.signer == o.signer && other.scope == o.scope {
			switch {
			case o.at.After(other.at):
				said[i] = o
			case o.at.Equal(other.at): // the same list, at another distribution point
				said[i].covers |= o.covers
			}
			return said
		}
	}
	return append(said, o)
}

const otherIssuer = "is of another CA"

// outOfScope returns why a CRL does not cover a certificate at a distribution point, or "" (RFC 5280, 6.3.3 (b)).
func (l *CRL) outOfScope(c *Certificate, p distributionPoint) string {
	if p.issuers != nil {
		if !shareName(p.issuers, []generalName{{kind: directoryName, dir: l.Issuer}}) || l.point == nil || !l.point.others {
			return otherIssuer
		}
	} else if !l.Issuer.equal(c.Issuer) {
		return otherIssuer
	}
	if l.point == nil {
		return ""
	}
	names := p.names
	if names == nil {
		names = p.issuers
	}
	switch {
	case l.point.names != nil && !shareName(l.point.names, names):
		return fmt.Sprintf("is for the distribution point %s", l.point.names[0])
	case l.point.users && isCA(c):
		return "is not about CAs"
	case l.point.cas && !isCA(c):
		return "is about CAs alone"
	case l.point.attributes:
		return "is about attribute certificates alone"
	}
	return ""
}
