package install

import (
	"crypto/x509"
	"slices"

	"github.com/cassandra-security-manager/csm/agent/install/storefs"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

// maxWithdrawn is how many withdrawn anchors the record keeps.
const maxWithdrawn = 100

// missing returns the certificates of a that are not in b.
func missing(a, b []*x509.Certificate) (out []*x509.Certificate) {
	for _, c := range a {
		if !slices.ContainsFunc(b, c.Equal) {
			out = append(out, c)
		}
	}
	return out
}

// encodeTrust encodes a truststore in the format of the existing file, whatever store_type says. Other programs that
// read the file may support only that format.
func (t *transaction) encodeTrust(anchors []*x509.Certificate, inPlace storefs.File) ([]byte, error) {
	s, f := t.site.Store, t.site.Store.Format
	if have := keystore.Sniff(inPlace.Data); f != keystore.PEM && (have == keystore.PKCS12 || have == keystore.JKS) {
		f = have
	}
	return keystore.EncodeTrustStore(f, anchors, s.TruststorePassword)
}

// keepsTrust refuses a new truststore that lacks a certificate that Cassandra trusts now, unless a shrink withdraws it.
// It decodes both files in the same way.
func (t *transaction) keepsTrust() error {
	s := t.site.Store
	if t.new.truststore.Sum == t.old.truststore.Sum {
		return nil
	}
	if err := t.trustKnown(); err != nil {
		return err
	}
	after, err := keystore.DecodeTrustStore(s.Format, t.new.truststore.Data, s.TruststorePassword)
	if err != nil {
		return err
	}
	for _, c := range missing(t.old.anchors, after) {
		if !t.goes(c) {
			return fault.New(fault.Refused, "trust-lost",
				"the new truststore would no longer trust %s (%.16s), which the one in place does", certificate.Subject(c), anchorID(c)).
				Do("report this; nothing was changed")
		}
	}
	return nil
}

// trustKnown refuses to replace a truststore that cannot be read, or that holds certificates that Cassandra ignores.
// NoWayBack does not override this. An operator who needs nothing in the file can move it away.
func (t *transaction) trustKnown() error {
	s, old := t.site.Store, t.old.truststore
	if len(old.Data) == 0 || s.TrustUnused {
		return nil
	}
	if _, err := keystore.DecodeTrustStore(s.Format, old.Data, s.TruststorePassword); err != nil {
		return fault.Wrap(err, fault.Refused, "trust-unknown",
			"the truststore %s cannot be read, so what it trusts would be lost", s.TruststorePath).
			Do("correct it or its password, or move it away if nothing in it is needed")
	}
	if s.Format != keystore.PEM {
		return nil
	}
	if n, why := keystore.Overlooked(old.Data); n > 0 {
		return fault.New(fault.Refused, "trust-overlooked",
			"Cassandra does not see %d of the certificates in %s, and they would be lost: %s", n, s.TruststorePath, why).
			Do("write each BEGIN and END into a line of its own, without blanks; or remove what is not to be trusted")
	}
	return nil
}

// withdrawnNow returns the anchors that CSM has removed and that stay out of the truststore after this move.
func (t *transaction) withdrawnNow() []string {
	var out []string
	if t.rec != nil {
		out = slices.Clone(t.rec.Withdrawn)
	}
	for _, c := range t.old.anchors {
		if id := anchorID(c); t.goes(c) && !slices.Contains(out, id) {
			out = append(out, id)
		}
	}
	out = slices.DeleteFunc(out, func(id string) bool {
		return slices.ContainsFunc(t.plan.Anchors, func(c *x509.Certificate) bool { return anchorID(c) == id })
	})
	return out[max(0, len(out)-maxWithdrawn):]
}

// added returns the anchors that others added to our truststore. It omits those that CSM withdrew, so that a tool that
// restores an old file does not bring back a retired CA.
func (t *transaction) added(disk, ours pair) []*x509.Certificate {
	return slices.DeleteFunc(missing(disk.anchors, ours.anchors), func(c *x509.Certificate) bool {
		return slices.Contains(t.rec.Withdrawn, anchorID(c))
	})
}

// grown reports whether the only change to our files is anchors that others added. If so, it records the files as the
// current pair, and the anchors stay.
func (t *transaction) grown(disk, ours pair) (bool, error) {
	more := t.added(disk, ours)
	if disk.keystore.Sum != ours.keystore.Sum || len(more) == 0 || len(more) != len(missing(disk.anchors, ours.anchors)) ||
		len(missing(ours.anchors, disk.anchors)) > 0 {
		return false, nil
	}
	s := disk.snapshot(t.rec.Generation)
	if err := t.f.keep(&s, disk.keystore.Data, disk.truststore.Data); err != nil {
		return false, unwritable(err, t.f.path("generations"))
	}
	r := t.recordFor(t.rec.State, t.i.o.Clock.Now())
	r.Detail, r.Restoring = t.rec.Detail, nil
	r.succeed(s, false)
	if err := t.f.saveRecord(r); err != nil {
		return false, unwritable(err, t.f.dir)
	}
	t.rec = r
	for _, c := range more {
		t.i.o.Logger.Info("another program added a trust anchor to the truststore; it stays", "store", t.site.Store.Name,
			"anchor", certificate.Subject(c), "sha256", anchorID(c))
	}
	return true, nil
}

// withAdded returns our pair plus the anchors that others added, so that a restore removes no trust.
func (t *transaction) withAdded(disk, ours pair) (pair, error) {
	more := t.added(disk, ours)
	if len(more) == 0 || !ours.truststore.Exists {
		return ours, nil
	}
	ours.anchors = slices.Concat(ours.anchors, more)
	var err error
	if ours.truststore.Data, err = t.encodeTrust(ours.anchors, ours.truststore); err != nil {
		return ours, err
	}
	ours.truststore.Sum = storefs.Hash(ours.truststore.Data)
	s := ours.snapshot(t.rec.Generation)
	if err := t.f.keep(&s, ours.keystore.Data, ours.truststore.Data); err != nil {
		return ours, unwritable(err, t.f.path("generations"))
	}
	t.rec.succeed(s, false)
	return ours, unwritableOrNil(t.f.saveRecord(t.rec), t.f.dir) // so that the files of an interrupted restore are recognised as ours
}
