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
	"github.com/cassandra-security-manager/csm/internal/peerca"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/certificate"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Peer is the kind of a CA that signs only for the internode ports of one cluster. It is self-signed, so it works under a
// company's root too. Its Parent is the root that it stands for: it is trusted, withdrawn and revoked with that root.
const Peer Kind = "peer"

// SchemaPeers is the schema number that introduces peer CAs.
const SchemaPeers = 9930

// IsAnchor reports whether chains end at this issuer.
func (i *Issuer) IsAnchor() bool { return i.Kind == Root || i.Kind == Peer }

// NewestPeer returns the peer CA that stands for a root in a cluster, or nil, and the name that its successor would have. The
// others belong to deleted clusters of the same name. root and cluster are full names.
func NewestPeer(issuers []Issuer, root, cluster string) (newest *Issuer, next string) {
	for generation := 0; ; generation++ {
		next = peerName(root, cluster, generation)
		i := slices.IndexFunc(issuers, func(i Issuer) bool { return i.Name == next })
		if i < 0 {
			return newest, next
		}
		newest = &issuers[i]
	}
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

	peer, _ := NewestPeer(a.Issuers, root, cluster)
	return peer, nil
}

var peerID = regexp.MustCompile(`^peers-.+-[0-9a-f]{20}$`)

// IsPeerName reports whether an issuer has the name of a peer CA.
func IsPeerName(issuer string) bool { return peerID.MatchString(resource.Last(issuer)) }

// CreatePeer creates a peer CA under a name from NewestPeer. It has the root's lifetime, kinds of keys and key protection.
func (s *Authorities) CreatePeer(ctx context.Context, name, rootName, cluster, region string) error {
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
		Command: &clusterv1.CreateIssuer{Authority: a.Name, Issuer: rec}})
	if fault.HasReason(err, "issuer-exists") { // another controller was faster
		return nil
	}
	return err
}
