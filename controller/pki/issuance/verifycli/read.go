package verifycli

import (
	"bytes"
	"encoding/pem"
	"io"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
	"github.com/cassandra-security-manager/csm/shared/pki/validation"
)

// source reads the files of a command.
type source struct {
	in           io.Reader
	passwordFile string
	// say tells of certificates that were left out.
	say func(format string, args ...any)
}

// use of the certificates of a file.
type use int

const (
	target use = iota
	anchors
	others
)

// fill reads the certificates, lists and answers that a query is about.
func (s *source) fill(q *validation.Query, file string, o order) error {
	own, err := s.certificates(file, target)
	if err != nil {
		return err
	}
	q.Target, q.Chain = lowest(own)
	for _, f := range o.trust {
		cs, err := s.certificates(f, anchors)
		if err != nil {
			return err
		}
		q.Anchors = append(q.Anchors, cs...)
	}
	for _, f := range o.chain {
		cs, err := s.certificates(f, others)
		if err != nil {
			return err
		}
		q.Chain = append(q.Chain, cs...)
	}
	for _, f := range o.crl {
		err := s.each(f, validation.MaxCRL, "X509 CRL", func(der []byte) error {
			l, err := validation.ParseCRL(der)
			q.CRLs = append(q.CRLs, l)
			return err
		})
		if err != nil {
			return err
		}
	}
	for _, f := range o.ocsp {
		err := s.each(f, validation.MaxOCSP, "OCSP RESPONSE", func(der []byte) error {
			a, err := validation.ParseOCSP(der)
			q.Answers = append(q.Answers, a)
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// lowest is the certificate that issued none of the others: the first one of them when a file holds several.
func lowest(cs []*validation.Certificate) (*validation.Certificate, []*validation.Certificate) {
	at := 0
	for i := len(cs) - 1; i >= 0; i-- {
		issued := false
		for j, c := range cs {
			issued = issued || i != j && cs[i].Issued(c)
		}
		if !issued {
			at = i
		}
	}
	return cs[at], append(cs[:at:at], cs[at+1:]...)
}

// certificates reads a file of certificates or a keystore. As trust anchors a keystore gives what a JVM trusts in it.
// One bad certificate among many is no reason to use none of them, except where the target is.
func (s *source) certificates(file string, wanted use) ([]*validation.Certificate, error) {
	data, err := cli.ReadFile(s.in, file, certificate.MaxPiecesFile)
	if err != nil {
		return nil, err
	}
	var ders [][]byte
	if f := keystore.Sniff(data); f == keystore.JKS || f == keystore.PKCS12 {
		ders, err = s.store(f, data, wanted == anchors)
	} else {
		ders, err = unwrap(data)
	}
	if err != nil {
		return nil, in(file, err)
	}
	var out []*validation.Certificate
	var unread error
	for _, der := range ders {
		if c, err := validation.Parse(der); err == nil {
			out = append(out, c)
		} else if unread == nil {
			unread = in(file, err)
		}
	}
	if unread != nil && (wanted == target || len(out) == 0) {
		return nil, unread
	}
	if unread != nil {
		s.say("%d of %d certificates are left out: %s", len(ders)-len(out), len(ders), fault.From(unread).Message)
	}
	return out, nil
}

// unwrap finds the certificates in PEM, DER, PKCS#7 or base64 of them. In a binary file nothing says what a value is.
func unwrap(data []byte) (out [][]byte, err error) {
	pieces, err := certificate.Pieces(data)
	for _, p := range pieces {
		if p.Type == "" || strings.HasSuffix(p.Type, "CERTIFICATE") {
			out = append(out, p.Bytes)
		}
	}
	if err == nil && len(out) == 0 {
		return nil, fault.New(fault.Invalid, "no-certificate", "the file holds no certificate").
			Do("`csm certificate inspect FILE` says what it holds")
	}
	return out, err
}

func (s *source) store(f keystore.Format, data []byte, trusted bool) (out [][]byte, err error) {
	password, err := cli.ReadPassword(s.in, s.passwordFile)
	if err != nil {
		return nil, err
	}
	defer clear(password)

	if trusted {
		anchors, err := keystore.DecodeTrustStore(f, data, password)
		out = certificate.Raw(anchors)
		if err != nil {
			return nil, err
		}
	} else {
		entries, err := keystore.Entries(data, password)
		if err != nil {
			return nil, err
		}
		for _, e := range entries {
			out = append(out, certificate.Raw(e.Chain)...)
		}
	}
	if len(out) == 0 {
		return nil, fault.New(fault.Invalid, "no-certificate", "no certificate can be seen in the keystore").
			Do("give its password with --password-file")
	}
	return out, nil
}

// each calls f with the one DER value of a file, or with each PEM block of a kind. Lists may be longer than what certificate.Pieces takes.
func (s *source) each(file string, most int, kind string, f func(der []byte) error) error {
	data, err := cli.ReadFile(s.in, file, 2*int64(most)) // PEM is a third longer
	if err != nil {
		return err
	}
	if bytes.HasPrefix(data, []byte{0x30}) {
		return in(file, f(data))
	}
	found := false
	for {
		var b *pem.Block
		if b, data = pem.Decode(data); b == nil {
			break
		}
		if b.Type != kind {
			continue
		}
		found = true
		if err := f(b.Bytes); err != nil {
			return in(file, err)
		}
	}
	if !found {
		return in(file, fault.New(fault.Invalid, "unknown-format", "there is no %s", kind).Do("write it in DER, or in PEM as %q", kind))
	}
	return nil
}

// in names the file of a fault.
func in(file string, err error) error {
	if err == nil {
		return nil
	}
	f := *fault.From(err)
	f.Message = file + ": " + f.Message
	return &f
}
