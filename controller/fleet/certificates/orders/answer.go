package orders

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/jonboulle/clockwork"
	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/signer"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// maxText limits a stored problem or remedy, in bytes.
const maxText = 2000

// Service sends orders to signers, and checks and records their answers.
type Service struct {
	Store       *state.Store
	Log         state.Log
	Authorities *authority.Authorities
	Signers     signer.Signers
	Clock       clockwork.Clock
	// CheckRules returns the refusal of a template or policy for a node's names.
	CheckRules func(ctx context.Context, node string) error

	// pinning keeps two answers from storing the same new intermediate at once.
	pinning sync.Mutex
	turns   turns
}

// Propose proposes a command about a resource of a tenant.
func (s *Service) Propose(ctx context.Context, name, actor, reason string, c proto.Message) error {
	_, err := s.Log.Propose(ctx, state.Proposal{Command: c, Actor: actor, Tenant: resource.Segment(name, "tenants"), Reason: reason})
	return err
}

// Settings reads the settings of an authority's signer.
func (s *Service) Settings(ctx context.Context, name string) (Settings, error) {
	return state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) (Settings, error) { return ReadSettings(ctx, q, name) })
}

// activeCA returns an authority whose root is neither retired, revoked nor expired.
func (s *Service) activeCA(ctx context.Context, name string) (*authority.Authority, error) {
	ca, err := s.Authorities.Get(ctx, name)
	if err != nil {
		return nil, err
	}

	if root := ca.ActiveRoot(); root == nil || root.Certificate.NotAfter.Before(s.Clock.Now()) {
		return nil, fault.New(fault.Refused, "issuer-not-active", "the root of %s is not active", resource.Last(ca.Name)).
			Do("pin another root with `csm ca set-signer NEW --root FILE --signer SIGNER`, and move the clusters to it")
	}
	return ca, nil
}

// terms returns what the answers of an authority must meet. The caller sets the request.
func (s *Service) terms(ctx context.Context, settings Settings) (t signer.Terms, _ error) {
	ca, err := s.activeCA(ctx, settings.Authority)
	if err != nil {
		return t, err
	}

	t = signer.Terms{Root: ca.ActiveRoot().Certificate, AllowWeak: settings.AllowWeak, AddedNames: settings.AddedNames, Now: s.Clock.Now()}
	for _, i := range ca.Issuers {
		if i.Kind == authority.Intermediate && i.State == authority.Active {
			t.Known = append(t.Known, i.Certificate)
		}
	}
	return t, nil
}

func (s *Service) termsOf(ctx context.Context, settings Settings, o Order) (signer.Terms, error) {
	t, err := s.terms(ctx, settings)
	if err == nil {
		t.CSR, err = certificate.ParseRequest(o.CSR)
	}
	return t, err
}

// Receipt says what became of one certificate that a person returned.
type Receipt struct {
	// Node is empty if no order is for the certificate's key.
	Node string
	Leaf *x509.Certificate
	// End is that of the whole chain if the certificate is accepted, and else the leaf's.
	End time.Time
	// Problems is empty if the certificate is accepted, or was before.
	Problems []signer.Problem
}

// Receive matches certificates with an authority's orders by their keys, and records each as the order's answer. certs holds
// leaves and CAs in any order. A renewed intermediate also answers for each installed certificate below it.
func (s *Service) Receive(ctx context.Context, name string, certs []*x509.Certificate, actor string) (out []Receipt, _ error) {
	settings, err := s.Settings(ctx, name)
	if err != nil {
		return nil, err
	}
	all, err := state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) ([]Order, error) {
		return selectOrders(ctx, q, `o.authority = ?`, name)
	})
	if err != nil {
		return nil, err
	}

	orderOf := func(c *x509.Certificate) int {
		key := sha256.Sum256(c.RawSubjectPublicKeyInfo)
		return slices.IndexFunc(all, func(o Order) bool { return string(o.Key) == string(key[:]) })
	}
	isCA := func(c *x509.Certificate) bool { return (c.IsCA || certificate.SelfSigned(c)) && orderOf(c) < 0 }
	cas := slices.DeleteFunc(slices.Clone(certs), func(c *x509.Certificate) bool { return !isCA(c) })
	renewed, err := leavesRenewedBy(cas, all)
	if err != nil {
		return nil, err
	}

	certs = slices.Concat(certs, renewed)
	for k, leaf := range certs {
		if isCA(leaf) || slices.ContainsFunc(certs[:k], leaf.Equal) {
			continue
		}

		r := Receipt{Leaf: leaf, End: leaf.NotAfter, Problems: []signer.Problem{{Message: "no order is for the key of this certificate",
			Remedy: "have the CA sign a request of `csm ca orders " + resource.Last(name) + "`"}}}
		if i := orderOf(leaf); i >= 0 {
			v, err := s.receive(ctx, settings, all[i], append([]*x509.Certificate{leaf}, cas...), actor)
			if err != nil {
				return nil, err
			}
			if r.Node, r.Problems = all[i].Node, v.Problems; len(v.Problems) == 0 {
				r.End = v.End()
			}
		}
		out = append(out, r)
	}
	return out, nil
}

// receive is record for an answer that may be days old, so that its node may have lost the right to it.
func (s *Service) receive(ctx context.Context, settings Settings, o Order, certs []*x509.Certificate, actor string) (signer.Verdict, error) {
	if o.State.IsUnanswered() {
		if why, err := s.withdrawIfVoid(ctx, o, actor); err != nil || why != "" {
			return refuseLate("withdrawn: " + why), err
		}
	}
	return s.record(ctx, settings, o.Name, certs, actor)
}

func refuseLate(state string) signer.Verdict {
	return signer.Verdict{Problems: []signer.Problem{{Message: "the order is already " + state, Remedy: "revoke this certificate at the CA"}}}
}

// record checks the answer to an order, and completes or stops the order.
func (s *Service) record(ctx context.Context, settings Settings, name string, certs []*x509.Certificate,
	actor string) (signer.Verdict, error) {
	o, err := state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) (Order, error) { return readOrder(ctx, q, name) })
	if err != nil {
		return signer.Verdict{}, err
	}
	if !o.State.IsUnanswered() {
		if slices.ContainsFunc(certs, func(c *x509.Certificate) bool { sum := sha256.Sum256(c.Raw); return string(sum[:]) == string(o.Leaf) }) {
			return s.renewChain(ctx, settings, o, certs, actor)
		}
		return refuseLate(string(o.State)), nil
	}

	t, err := s.termsOf(ctx, settings, o)
	if err != nil {
		return signer.Verdict{}, err
	}

	v := signer.Check(certs, t)
	if len(v.Problems) == 0 {
		err := s.complete(ctx, settings, o, v, actor)
		if f := fault.From(err); f == nil || !slices.Contains([]fault.Code{fault.Refused, fault.Conflict, fault.Invalid}, f.Code) {
			return v, ignoreTried(err)
		}
		v.Problems = []signer.Problem{{Message: fault.From(err).Message, Remedy: "have the request signed again, by a CA that is active in CSM"}}
	}

	stop := &clusterv1.AdvanceSignerOrder{Name: o.Name, Revision: o.Revision, State: string(Stopped)}
	stop.Problem, stop.Remedy = joinProblems(v.Problems)
	if v.Leaf == nil && len(certs) > 0 {
		v.Leaf = certs[0]
	}
	if v.Leaf != nil {
		d := certificate.Describe(v.Leaf)
		stop.Refused = clip.Ellipsis(fmt.Sprintf("SHA-256 %s, serial %.80s of %s", d.SHA256, d.Serial, d.Issuer), 1000)
	}
	return v, ignoreTried(s.Propose(ctx, o.Name, actor, "", stop))
}

func ignoreTried(err error) error {
	if errors.Is(err, state.ErrTried) {
		return nil
	}
	return err
}

func joinProblems(all []signer.Problem) (problem, remedy string) {
	var messages, remedies []string
	for _, p := range all {
		messages, remedies = append(messages, p.Message), append(remedies, p.Remedy)
	}
	return clip.Ellipsis(strings.Join(messages, "; "), maxText), clip.Ellipsis(strings.Join(remedies, "; "), maxText)
}

func (s *Service) pin(ctx context.Context, o Order, v signer.Verdict, actor string) (string, error) {
	s.pinning.Lock()
	defer s.pinning.Unlock()

	return s.Authorities.Pin(ctx, o.Authority, v.Path[1:], actor)
}

func (s *Service) complete(ctx context.Context, settings Settings, o Order, v signer.Verdict, actor string) error {
	issuer, err := s.pin(ctx, o, v, actor)
	if err != nil {
		return err
	}

	leaf, issuerSum := v.Leaf, certificate.Fingerprint(v.Path[1].Raw)
	draw := float64(binary.BigEndian.Uint32(o.Key)) / math.MaxUint32
	r := &clusterv1.RecordCertificate{Scope: o.Node, Tenant: resource.Segment(o.Node, "tenants"), Node: o.Node, Store: o.Store,
		Template: "node", Der: leaf.Raw, Serial: leaf.SerialNumber.Bytes(), Subject: clip.Ellipsis(leaf.Subject.String(), 1000),
		Issuer: issuer, IssuerSha256: issuerSum[:], KeySha256: o.Key, Algorithm: algorithm.Name(leaf.PublicKey),
		NotBeforeMs: leaf.NotBefore.UnixMilli(), NotAfterMs: leaf.NotAfter.UnixMilli(),
		RenewAtMs: signer.OrderAt(settings.Signer, s.Clock.Now(), v.End(), draw).UnixMilli()}
	if len(r.Serial) == 0 {
		r.Serial = []byte{0}
	}

	names := certificate.OfCertificate(leaf) // the CA may have added some
	for _, dns := range names.DNS {
		r.Names = append(r.Names, &clusterv1.CertificateName{Kind: "dns", Value: dns})
	}
	for _, ip := range names.IPStrings() {
		r.Names = append(r.Names, &clusterv1.CertificateName{Kind: "ip", Value: ip})
	}
	for _, uri := range names.URIs {
		r.Names = append(r.Names, &clusterv1.CertificateName{Kind: "uri", Value: uri})
	}

	return s.Propose(ctx, o.Name, actor, "", &clusterv1.CompleteSignerOrder{Name: o.Name, Certificate: r,
		Chain: string(certificate.EncodePEM(v.Served()...)), Weak: clip.Ellipsis(v.Weak, 1000)})
}
