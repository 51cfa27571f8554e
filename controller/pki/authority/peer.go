package authority

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"regexp"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/peerca"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Peer is the kind of a CA that signs only for the internode ports of one cluster. It is self-signed, so it works under a
// company's root too. Its Parent is the root that it stands for: it is trusted, withdrawn and revoked with that root.
const Peer Kind = "peer"

// IsAnchor reports whether chains end at this issuer.
func (i *Issuer) IsAnchor() bool { return i.Kind == Root || i.Kind == Peer }

// AnchorOf returns the root or peer CA at which an issuer's chain ends. It returns nil for a nil issuer.
func (a *Authority) AnchorOf(i *Issuer) *Issuer {
	for n := 0; i != nil && !i.IsAnchor() && n < certificate.MaxChain; n++ {
		i = a.findIssuer(i.Parent)
	}
	return i
}

// PeersOf returns the peer CAs that have stood for a root in a cluster, the oldest first, and the name for the next one. Some may
// belong to deleted clusters of the same name. root and cluster are full names.
func PeersOf(issuers []Issuer, root, cluster string) (all []Issuer, next string) {
	for {
		next = peerName(root, cluster, len(all))
		i := slices.IndexFunc(issuers, func(i Issuer) bool { return i.Name == next })
		if i < 0 {
			return all, next
		}
		all = append(all, issuers[i])
	}
}

// SigningPeer returns the one of PeersOf that signs for stores, or nil.
func SigningPeer(all []Issuer) *Issuer {
	for i := range slices.Backward(all) {
		if !all[i].Standby {
			return &all[i]
		}
	}
	return nil
}

func peerName(root, cluster string, generation int) string {
	id := root + " " + cluster
	if generation > 0 {
		id += fmt.Sprint(" ", generation)
	}

	sum := sha256.Sum256([]byte(id))
	return resource.Issuer(resource.Parent(root), fmt.Sprintf("peers-%.32s-%x", resource.Last(cluster), sum[:10]))
}

// PeerOf returns the peer CA that signs for a cluster in place of a root, or nil.
func (s *Authorities) PeerOf(ctx context.Context, root, cluster string) (*Issuer, error) {
	a, err := s.getCached(ctx, resource.Parent(root))
	if err != nil {
		return nil, err
	}

	all, _ := PeersOf(a.Issuers, root, cluster)
	return SigningPeer(all), nil
}

var peerID = regexp.MustCompile(`^peers-.+-[0-9a-f]{20}$`)

// IsPeerName reports whether an issuer has the name of a peer CA.
func IsPeerName(issuer string) bool { return peerID.MatchString(resource.Last(issuer)) }

// CreatePeer creates a peer CA under a name from PeersOf. It has the root's lifetime, kinds of keys and key protection.
func (s *Authorities) CreatePeer(ctx context.Context, name, rootName, cluster, region string) error {
	return s.createPeer(ctx, name, rootName, cluster, region, false)
}

// CreateStandbyPeer is like CreatePeer, but the CA signs for no store until a rotation calls SetStandby.
func (s *Authorities) CreateStandbyPeer(ctx context.Context, name, rootName, cluster, region string) error {
	return s.createPeer(ctx, name, rootName, cluster, region, true)
}

func (s *Authorities) createPeer(ctx context.Context, name, rootName, cluster, region string, standby bool) error {
	root, err := s.Issuer(ctx, rootName)
	if err != nil {
		return err
	}
	a, err := s.Get(ctx, root.Authority)
	if err != nil {
		return err
	}

	key := keySpec{name, childAlgorithm(a.Algorithm), a.KeyProtection, region, systemActor}
	rec, public, err := s.generateKey(ctx, key)
	if err != nil {
		return fmt.Errorf("generate the key of %s: %w", key.issuer, err)
	}

	subject := pkix.Name{CommonName: fmt.Sprintf("%.58s nodes", resource.Last(cluster)), OrganizationalUnit: []string{peerca.Unit},
		Organization: []string{a.Tenant}, SerialNumber: certificate.Hex(certificate.Fingerprint(root.Certificate.Raw))}
	if standby { // it shares truststores with its predecessor, whose name may be unknown
		subject.CommonName = fmt.Sprintf("%.49s nodes %.8s", resource.Last(cluster), rec.PublicId)
	}
	tmpl, err := s.caTemplate(subject, public, 0)
	if err != nil {
		return err
	}
	tmpl.NotAfter, tmpl.MaxPathLenZero = root.Certificate.NotAfter, true
	if root.Signatures() == HybridSignatures {
		named, err := s.newSecondKey(ctx, rec.Key, key, defaultSecondKey)
		if err != nil {
			return err
		}
		tmpl.ExtraExtensions = append(tmpl.ExtraExtensions, named)
	}

	signing, err := s.signingKeys(ctx, &Issuer{Key: rec.Key, Certificate: &x509.Certificate{Extensions: tmpl.ExtraExtensions}}, tmpl, systemActor)
	if err != nil {
		return err
	}
	if err := s.signCA(rec, tmpl, tmpl, signing, public); err != nil {
		return err
	}

	rec.Kind, rec.Zone, rec.Parent = string(Peer), a.Zone, root.Name
	err = s.propose(ctx, state.Proposal{Actor: systemActor, Tenant: a.Tenant, Reason: "peer CA of " + resource.Last(cluster),
		Command: &clusterv1.CreateIssuer{Authority: a.Name, Issuer: rec, Standby: standby}})
	if fault.HasReason(err, "issuer-exists") { // another controller was faster
		return nil
	}
	return err
}
