package install

import (
	"crypto/x509"
	"encoding/hex"
	"slices"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/probe"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

// withdrawn reports whether the plan takes an anchor, by its id, out of the truststore.
func (t *transaction) withdrawn(id string) bool {
	return t.plan.Shrink && slices.ContainsFunc(t.plan.Withdraw, func(w [32]byte) bool { return hex.EncodeToString(w[:]) == id })
}

// goes reports whether this move removes an anchor: the plan must name it, and CSM must have added it.
func (t *transaction) goes(c *x509.Certificate) bool {
	id := anchorID(c)
	return t.withdrawn(id) && t.rec != nil && slices.Contains(t.rec.Ours, id)
}

// shrinkFits refuses a shrink that also makes other changes, or that removes an anchor that is wanted or needed.
func (t *transaction) shrinkFits(grows int, anchors []*x509.Certificate) error {
	p := t.plan
	if !p.Shrink {
		return nil
	}
	switch {
	case p.Key != nil || p.givesBack() || grows > 0:
		return fault.New(fault.Refused, "mixed-move", "trust would shrink while it grows or the leaf changes").
			Do("first install, then retire the old CA in a separate step")
	case slices.ContainsFunc(p.Anchors, func(c *x509.Certificate) bool { return t.withdrawn(anchorID(c)) }):
		return fault.New(fault.Refused, "bad-plan", "an anchor is both wanted and withdrawn").Do("ask for the current target")
	}
	return t.stillNeeded(anchors)
}

// stillNeeded fails if the leaf in the store would no longer chain to an anchor.
func (t *transaction) stillNeeded(anchors []*x509.Certificate) error {
	if t.old.key == nil || t.site.Store.ExternalCA.Signed(t.old.key.Chain) {
		return nil
	}
	l := t.old.key.Leaf()
	if err := certificate.VerifyChain(l, t.old.key.Chain[1:], anchors, l.NotBefore.Add(l.NotAfter.Sub(l.NotBefore)/2)); err != nil {
		return needed("the certificate in store " + t.site.Store.Name)
	}
	return nil
}

// servedNeeds fails if the leaf that a port serves would no longer chain to an anchor. It may be older than the file.
func (t *transaction) servedNeeds(port cassandra.Port, r probe.Result) error {
	if !t.plan.Shrink || len(r.Chain) == 0 || t.site.Store.ExternalCA.Signed(r.Chain) {
		return nil
	}
	l := r.Chain[0]
	if err := certificate.VerifyChain(l, r.Chain[1:], t.new.anchors, l.NotBefore.Add(l.NotAfter.Sub(l.NotBefore)/2)); err != nil {
		return needed("the certificate served on " + port.Address.String())
	}
	return nil
}

func needed(what string) error {
	return fault.New(fault.Refused, "anchor-needed", "%s chains to an anchor that is to go", what).
		Do("bring this node a certificate of the new CA first: `csm node renew`")
}

// distributed refuses a leaf whose CA is not yet in the truststore on disk. If this node lacks the CA, other nodes may
// lack it too. A first install and a take-over are exempt, because they bring leaf and CA together.
func (t *transaction) distributed() error {
	if t.plan.Key == nil && !t.plan.givesBack() || t.old.key == nil || t.rec == nil || t.rec.Theirs ||
		len(t.rec.History) == 0 || t.oldBroken() != nil {
		return nil
	}
	problems := t.site.Store.Check(t.new.key, t.old.anchors, keystore.Expect{Now: t.i.o.Clock.Now(), EKUs: []x509.ExtKeyUsage{}})
	for _, p := range problems {
		if p.Code == "untrusted" {
			return fault.New(fault.Refused, "trust-not-distributed",
				"the current truststore does not contain the CA of the new certificate: %s", p.Message).
				Do("distribute the new CA to truststores first; a rotation does this before it issues certificates")
		}
	}
	return nil
}
