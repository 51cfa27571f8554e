package ceremony

import (
	"context"
	"crypto/rand"
	"crypto/x509"
	"path/filepath"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// Order is one item to sign, read from a file.
type Order struct {
	Kind Kind
	// Name of the file.
	Name string
	// input is the request in DER, a certificate in DER, or the text of a list request.
	input []byte
}

// ReadOrder reads the file of an order, in any form that openssl, Java or csm write.
func ReadOrder(k Kind, path string) (Order, error) {
	o := Order{Kind: k, Name: filepath.Base(path)}
	text, err := readSmall(path)
	if err != nil {
		return o, err
	}
	switch k {
	case CASigned:
		o.input, err = certificate.FindRequest(text)
	case CrossSigned:
		var all []*x509.Certificate
		if all, err = certificate.ReadCertificates(text); err == nil && len(all) != 1 {
			err = fault.New(fault.Invalid, "several-certificates", "%s holds %d certificates", path, len(all)).
				Do("give the certificate of the other root alone")
		}
		if err == nil {
			o.input = all[0].Raw
		}
	default:
		o.input = text
	}
	return o, err
}

// Trial is the result of signing an order with throw-away keys.
type Trial struct {
	Order
	Certificate *x509.Certificate
	List        *x509.RevocationList
}

// Try checks orders against the plan and signs them with throw-away keys. It changes nothing.
func (s *Session) Try(orders []Order) ([]Trial, error) {
	if err := s.enter(); err != nil {
		return nil, err
	}
	defer s.leave()
	return s.try(orders)
}

func (s *Session) try(orders []Order) (out []Trial, err error) {
	if s.f.root == nil {
		return nil, fault.New(fault.NotFound, "no-root", "the folder %s has no root yet", s.Folder).Do("finish `csm ca ceremony run` first")
	}
	x, err := s.Plan.throwAway(s.f.root.NotBefore.Add(backdate))
	if err != nil {
		return nil, err
	}
	list := s.f.list
	for _, o := range orders {
		t := Trial{Order: o}
		switch {
		case s.f.signedBefore(o.Kind, o.input) != nil: // signed by an interrupted session
		case o.Kind == ListSigned:
			template, err := s.orderedList(o, list)
			if err != nil {
				return nil, err
			}
			der, err := certificate.CreateList(template, x.root, x.Signing)
			if err != nil {
				return nil, err
			}
			if t.List, err = checkList(der, template, x.root); err != nil {
				return nil, err
			}
			list = t.List
		default:
			j, _, err := s.job(o)
			if err != nil {
				return nil, err
			}
			if t.Certificate, err = s.Plan.try(x, j); err != nil {
				return nil, err
			}
		}
		out = append(out, t)
	}
	return out, nil
}

// job returns the certificate to sign for an order, under the plan of this session.
func (s *Session) job(o Order) (job, stamp, error) {
	serial, err := certificate.Serial(rand.Reader)
	if err != nil {
		return job{}, stamp{}, err
	}
	at := stamp{serial, s.now()}
	own := *s.f.record
	own.plan = s.Plan
	j, err := own.job(o.Kind, o.input, at)
	return j, at, err
}

// Sign signs orders with the root. Either all of them are permitted, or none is signed.
func (s *Session) Sign(ctx context.Context, orders []Order) (*Done, error) {
	if err := s.people(); err != nil {
		return nil, err
	}
	if err := s.enter(); err != nil {
		return nil, err
	}
	defer s.leave()
	if _, err := s.try(orders); err != nil {
		return nil, err
	}
	if err := s.begin(); err != nil {
		return nil, err
	}
	waiting := false
	for _, o := range orders {
		waiting = waiting || s.f.signedBefore(o.Kind, o.input) == nil
	}
	if waiting || !s.f.signedByRoot {
		if err := s.open(ctx); err != nil {
			return nil, err
		}
	}
	done := &Done{}
	for _, o := range orders {
		l := s.f.signedBefore(o.Kind, o.input)
		if l == nil {
			if err := s.sign(o); err != nil {
				return nil, err
			}
			l = &s.f.lines[len(s.f.lines)-1]
		}
		done.Files = append(done.Files, l.file(s.Plan.rehearsal))
	}
	return done, s.finish()
}

func (s *Session) sign(o Order) error {
	if o.Kind == ListSigned {
		template, err := s.orderedList(o, s.f.list)
		if err != nil {
			return err
		}
		der, err := certificate.CreateList(template, s.f.root, s.keys.Signing)
		if err != nil {
			return err
		}
		return s.resultAt(template.ThisUpdate, o, der)
	}
	j, at, err := s.job(o)
	if err != nil {
		return err
	}
	c, err := signed(j, s.f.root, s.keys.Signing)
	if err != nil {
		return err
	}
	return s.resultAt(at.at, o, c.Raw)
}
