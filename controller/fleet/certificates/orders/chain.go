package orders

import (
	"bytes"
	"context"
	"crypto/x509"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/signer"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/servedchain"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

func (o Order) certificates() ([]*x509.Certificate, error) {
	chain, err := certificate.DecodePEM([]byte(o.Chain))
	if err != nil {
		return nil, fmt.Errorf("read the certificate of %s: %w", o.Name, err)
	}
	return chain, nil
}

// pinnedRoot returns the root in any state.
func pinnedRoot(ca *authority.Authority) *authority.Issuer { return &ca.Issuers[0] } // roots sort first

// revokedIn returns a revoked CA of an order's chain, the root if that is revoked, or nil.
func revokedIn(ca *authority.Authority, chain string) *authority.Issuer {
	for k, i := range ca.Issuers {
		if i.State != authority.Revoked {
			continue
		}
		if i.Kind == authority.Root || strings.Contains(chain, string(certificate.EncodePEM(i.Certificate))) {
			return &ca.Issuers[k]
		}
	}
	return nil
}

// crossEnd returns when the part of a chain expires that leads from the pinned root to another root, or the zero time if it has none.
func crossEnd(chain []*x509.Certificate, root *x509.Certificate) time.Time {
	first := slices.IndexFunc(chain, func(c *x509.Certificate) bool {
		return bytes.Equal(c.RawSubject, root.RawSubject) && bytes.Equal(c.RawSubjectPublicKeyInfo, root.RawSubjectPublicKeyInfo)
	})
	if first < 0 {
		return time.Time{}
	}
	return slices.MinFunc(chain[first:], func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) }).NotAfter
}

// judgeChains lets the CAs of a store's installed and newest certificates count in NotAfter and IsRevoked.
func judgeChains(ctx context.Context, q state.Querier, all []Order) error {
	for k := range all {
		o := &all[k]
		isInUse := o.Installed || k == len(all)-1
		if o.State != Issued || !isInUse {
			continue
		}

		ca, err := authority.InState(ctx, q, o.Authority)
		if err != nil {
			return err
		}
		chain, err := o.certificates()
		if err != nil {
			return err
		}
		o.NotAfter = servedchain.End(chain, []*x509.Certificate{pinnedRoot(ca).Certificate})
		o.isUnderRevokedCA = revokedIn(ca, o.Chain) != nil
	}
	return nil
}

// leavesRenewedBy returns the installed leaves whose chain has an intermediate that one of cas renews.
func leavesRenewedBy(cas []*x509.Certificate, all []Order) (leaves []*x509.Certificate, _ error) {
	isRenewed := func(old *x509.Certificate) bool {
		return slices.ContainsFunc(cas, func(c *x509.Certificate) bool {
			isSameCA := bytes.Equal(c.RawSubject, old.RawSubject) && bytes.Equal(c.RawSubjectPublicKeyInfo, old.RawSubjectPublicKeyInfo)
			return isSameCA && c.NotAfter.After(old.NotAfter) && !certificate.SelfIssued(c)
		})
	}

	for _, o := range all {
		if !o.Installed || o.IsRevoked() {
			continue
		}
		chain, err := o.certificates()
		if err != nil {
			return nil, err
		}
		if slices.ContainsFunc(chain[1:], isRenewed) {
			leaves = append(leaves, chain[0])
		}
	}
	return leaves, nil
}

// renewChain gives an issued order a chain that lasts longer, if certs make one. It returns the chain that the order then has.
func (s *Service) renewChain(ctx context.Context, settings Settings, o Order, certs []*x509.Certificate, actor string) (signer.Verdict, error) {
	t, err := s.termsOf(ctx, settings, o)
	if err != nil {
		return signer.Verdict{}, err
	}
	chain, err := o.certificates()
	if err != nil {
		return signer.Verdict{}, err
	}
	ca, err := s.Authorities.Get(ctx, o.Authority)
	if err != nil {
		return signer.Verdict{}, err
	}

	// Under a revoked CA the node has ordered again, and the alert must last until it has installed that answer.
	o.isUnderRevokedCA = revokedIn(ca, o.Chain) != nil
	held := signer.Verdict{Leaf: chain[0], Path: append(slices.Clone(chain), t.Root)}
	next := signer.Check(slices.Concat(chain, certs), t)
	isLonger := len(next.Problems) == 0 && next.End().After(held.End())
	if !isLonger || o.IsRevoked() {
		return held, nil
	}

	return next, ignoreTried(s.complete(ctx, settings, o, next, actor))
}

// applyRenewedChain makes the renewal of the store due. That move installs the target's chain, although its leaf is the same.
func applyRenewedChain(a *state.Apply, o Order, c *clusterv1.CompleteSignerOrder) error {
	if err := (authority.Issuers{}).CheckIssuer(a, c.Certificate); err != nil {
		return err
	}

	if _, err := a.Exec(`UPDATE signer_orders SET chain = ?, weak = ?, next_order_ms = ?, revision = ? WHERE name = ?`,
		c.Chain, c.Weak, c.Certificate.RenewAtMs, a.Index, o.Name); err != nil {
		return err
	}
	if _, err := a.Exec(`UPDATE stores SET renew_at_ms = min(renew_at_ms, ?) WHERE node = ? AND store = ? AND wanted_sha256 = ?`,
		a.Now.UnixMilli(), o.Node, o.Store, o.Leaf); err != nil {
		return err
	}

	a.Record(chainRenewed.On(o.Node).With("order", resource.Last(o.Name)).With("issuer", c.Certificate.Issuer).With("weak", c.Weak))
	announce(a, o)
	return nil
}
