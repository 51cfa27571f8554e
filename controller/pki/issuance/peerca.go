package issuance

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// TemplateLoader is the template of the certificate with which sstableloader streams to a cluster. It needs Request.PeersOf.
const TemplateLoader = "sstableloader"

var loaderTemplate = Template{Name: TemplateLoader, Version: 1, Usages: clientOnly, Validity: 4 * time.Hour, Max: day, Min: 5 * time.Minute,
	NeedsHost: true}

// issuerOf chooses the signer. A peer CA signs in place of the issuing CAs under its root.
func (s *Issuance) issuerOf(ctx context.Context, o order) (*authority.Issuer, error) {
	if o.peerCA != "" && o.template.Name == probeTemplate.Name { // Apply checks that the task names it
		return s.authorities.Issuer(ctx, o.peerCA)
	}

	i, err := s.authorities.IssuerFor(ctx, o.authority, o.region)
	if err == nil {
		err = o.checkRegion(i)
	}
	if err != nil || o.peersOf == "" {
		return i, err
	}

	for n := 0; !i.IsAnchor() && n < certificate.MaxChain; n++ {
		if i, err = s.authorities.Issuer(ctx, i.Parent); err != nil {
			return nil, err
		}
	}

	peer, err := s.authorities.PeerOf(ctx, i.Name, o.peersOf)
	switch id := resource.Last(o.peersOf); {
	case err != nil:
		return nil, err
	case peer == nil:
		return nil, fault.New(fault.Refused, "no-peer-ca", "%s has no peer CA, so its internode port takes ordinary certificates", id).
			Do("`csm cluster secure %s` gives it one", id)
	case peer.State != authority.Active:
		return nil, fault.New(fault.Refused, "no-peer-ca", "the peer CA of %s is %s", id, peer.State).
			Do("replace it: `csm rotation plan --internode -c %s`", id)
	}
	return peer, nil
}
