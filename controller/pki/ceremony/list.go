package ceremony

import (
	"crypto/x509"
	"errors"
	"math/big"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// ListRequest asks for a revocation list of the root. People write it in YAML.
type ListRequest struct {
	// Number is one more than that of the list before.
	Number int64 `yaml:"number"`
	// Date on which the request was written.
	Date Date `yaml:"date"`
	Days int  `yaml:"days"`
	// Revoked are all revoked CAs, those of earlier lists too.
	Revoked []RevokedCA `yaml:"revoked"`
}

// RevokedCA is one certificate that the root signed.
type RevokedCA struct {
	Serial string `yaml:"serial"`
	Date   Date   `yaml:"date"`
	// Reason is a name of RFC 5280, 5.3.1.
	Reason string `yaml:"reason"`
}

// reasons maps the lower-case reasons for revoking a CA to their codes.
var reasons = map[string]int{
	"": 0, "unspecified": 0, "cacompromise": 2, "affiliationchanged": 3, "superseded": 4, "cessationofoperation": 5,
	"privilegewithdrawn": 9,
}

// freshList is the maximum age of a request. An older one could miss recent revocations.
const freshList = 30 * day

// orderedList parses and checks the list request of an order.
func (s *Session) orderedList(o Order, before *x509.RevocationList) (*x509.RevocationList, error) {
	r, err := config.Text[ListRequest](o.Name, o.input)
	if err != nil {
		return nil, withReason(err, "bad-crl-request")
	}
	return s.Plan.listTemplate(r, before, s.f.issued, s.now())
}

// listTemplate checks a request and returns the list to sign. before is the previous list, or nil for the first. issued
// are the certificates that the root signed.
func (p *Plan) listTemplate(r ListRequest, before *x509.RevocationList, issued []*x509.Certificate,
	at time.Time) (*x509.RevocationList, error) {
	last := big.NewInt(0)
	if before != nil {
		last = before.Number
	}
	stale := func(format string, args ...any) error {
		return fault.New(fault.Stale, "stale-crl-request", format, args...).
			Do("write the request again from the transcript: number %d, today's date, and every revoked CA",
				new(big.Int).Add(last, big.NewInt(1)))
	}
	switch age := at.Sub(r.Date.Time); {
	case r.Number != last.Int64()+1:
		return nil, stale("the request is for list %d, and the last one was %d", r.Number, last)
	case age > freshList || age < -day:
		return nil, stale("the request was written on %s, and today is %s", r.Date.Format(time.DateOnly), at.Format(time.DateOnly))
	case r.Days < 1 || r.Days > p.Signs.CRLDays:
		return nil, notAllowed("a list that is valid for %d days was asked for, the plan permits 1 to %d", r.Days, p.Signs.CRLDays)
	}
	t := &x509.RevocationList{Number: big.NewInt(r.Number), ThisUpdate: at, NextUpdate: at.Add(time.Duration(r.Days) * day)}
	for _, c := range r.Revoked {
		e, err := c.entry(issued, at)
		if err != nil {
			return nil, err
		}
		t.RevokedCertificateEntries = append(t.RevokedCertificateEntries, e)
	}
	if before != nil {
		for _, old := range before.RevokedCertificateEntries {
			if !slices.ContainsFunc(t.RevokedCertificateEntries, func(e x509.RevocationListEntry) bool {
				return e.SerialNumber.Cmp(old.SerialNumber) == 0
			}) {
				return nil, stale("the list before revokes %x, and the request does not", old.SerialNumber)
			}
		}
	}
	return t, nil
}

func (c RevokedCA) entry(issued []*x509.Certificate, at time.Time) (e x509.RevocationListEntry, err error) {
	serial, ok := new(big.Int).SetString(strings.ReplaceAll(strings.TrimPrefix(strings.ToLower(c.Serial), "0x"), ":", ""), 16)
	if !ok || !slices.ContainsFunc(issued, func(i *x509.Certificate) bool { return i.SerialNumber.Cmp(serial) == 0 }) {
		return e, fault.New(fault.Invalid, "unknown-serial", "this root signed no certificate with the serial number %.60q", c.Serial).
			Do("copy it from the output of `csm ca ceremony verify`, in quotes")
	}
	reason, ok := reasons[strings.ToLower(c.Reason)]
	if !ok || c.Date.IsZero() || c.Date.After(at) {
		return e, fault.New(fault.Invalid, "bad-crl-request",
			"the entry of %s has no date that has passed, or the unknown reason %.60q", c.Serial, c.Reason).
			Do("use cACompromise, affiliationChanged, superseded, cessationOfOperation, privilegeWithdrawn, or none")
	}
	return x509.RevocationListEntry{SerialNumber: serial, RevocationTime: c.Date.Time, ReasonCode: reason}, nil
}

// checkList verifies a list against the root and the request that it was made for.
func checkList(der []byte, want *x509.RevocationList, root *x509.Certificate) (*x509.RevocationList, error) {
	l, err := x509.ParseRevocationList(der)
	if err != nil {
		return nil, err
	}
	if err := l.CheckSignatureFrom(root); err != nil {
		return nil, err
	}
	if second, err := certificate.AlternativeKey(root); err != nil {
		return nil, err
	} else if second != nil {
		if err := certificate.CheckAlternative(l.RawTBSRevocationList, root); err != nil {
			return nil, err
		}
	}
	if l.Number.Cmp(want.Number) != 0 || !l.ThisUpdate.Equal(want.ThisUpdate) || !l.NextUpdate.Equal(want.NextUpdate) ||
		!slices.EqualFunc(l.RevokedCertificateEntries, want.RevokedCertificateEntries, func(a, b x509.RevocationListEntry) bool {
			return a.SerialNumber.Cmp(b.SerialNumber) == 0 && a.RevocationTime.Equal(b.RevocationTime) && a.ReasonCode == b.ReasonCode
		}) {
		return nil, errors.New("it is not the list that was asked for")
	}
	return l, nil
}
