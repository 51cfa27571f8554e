package authority

import (
	"cmp"
	"context"
	"encoding/hex"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/ledger/lookup"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// The state Revoked is derived from the ledger and never stored.

// stoppingCertificates joins each issuer i with the CA certificates c of its key whose revocation can stop it.
//
// Tenants share the ledger's row of an external CA. Another tenant's revocation therefore counts only if that tenant
// holds the key that signed i.
const stoppingCertificates = ` FROM issuers i CROSS JOIN authorities a ON a.name = i.authority
	CROSS JOIN certificates own ON own.sha256 = i.sha256
	CROSS JOIN certificates c ON c.key_sha256 = own.key_sha256
	WHERE a.tenant <> '' AND +c.template IN ('root', 'issuer') AND (+c.tenant = a.tenant OR +c.tenant = own.tenant AND
		EXISTS (SELECT 1 FROM issuers signer WHERE signer.name = own.issuer AND signer.key NOT LIKE '` + externalKey + `%'))`

// revokedIssuer is an issuer whose own certificate is revoked, or whose key was revoked as compromised.
type revokedIssuer struct {
	name     string
	revision uint64
}

func readRevoked(ctx context.Context, q state.Querier, authority string) ([]revokedIssuer, error) {
	// Before the ledger has its index of keys, the term with 'active' selects the index of revoked certificates.
	return state.Collect(ctx, q, func(row state.Scanner) (r revokedIssuer, err error) { return r, row.Scan(&r.name, &r.revision) },
		`SELECT i.name, c.revision`+stoppingCertificates+` AND i.authority = ? AND c.state <> 'active' AND +c.state = 'revoked'
		AND (+c.seq = own.seq OR c.reason IN (?, ?)) ORDER BY i.name, c.revision`,
		authority, uint32(ledger.KeyCompromise), uint32(ledger.CACompromise))
}

// markRevoked gives the state Revoked to these issuers and to all below them.
func (a *Authority) markRevoked(revoked []revokedIssuer) {
	for k := range a.Issuers {
		i := &a.Issuers[k]
		for at, n := i, 0; at != nil && n < certificate.MaxChain; at, n = a.findIssuer(at.Parent), n+1 {
			for _, r := range revoked {
				if r.name == at.Name {
					i.RevokedCA, i.Revision = r.name, max(i.Revision, r.revision)
				}
			}
		}
		if i.RevokedCA == "" {
			continue
		}
		i.retired, i.State = i.State == Retired, Revoked
		if i.Kind == Root {
			a.State = Revoked
		}
	}
}

// signsInState is the check of Apply that an issuer is not revoked. It parses certificates only after a revocation.
func signsInState(a *state.Apply, issuer string) (bool, error) {
	revoked, err := readRevoked(a.Context(), a.Querier(), resource.Parent(issuer))
	if err != nil || len(revoked) == 0 {
		return true, err
	}
	ca, err := InState(a.Context(), a.Querier(), resource.Parent(issuer))
	return err == nil && ca.findIssuer(issuer).State != Revoked, err
}

// StoppedBy returns the issuers, in any tenant, that revoking the named CA certificate would stop. It leaves out those
// below them. Roots come first.
func StoppedBy(ctx context.Context, q state.Querier, name string, why ledger.Reason) ([]Issuer, error) {
	sum, err := hex.DecodeString(resource.Last(name))
	if err != nil {
		return nil, err
	}
	return ReadIssuers(ctx, q, `name IN (SELECT i.name`+stoppingCertificates+` AND c.sha256 = ? AND (+c.seq = own.seq OR ?))`,
		sum, why.Compromises("issuer"))
}

// RevokedCA is a revoked CA that still needs an operator.
type RevokedCA struct {
	Issuer *Issuer
	Remedy string
	Action health.Action
	// InUse names an issuer at or below it that has valid certificates. It is set once the CA is retired.
	InUse string
}

// RevokedCAs returns the highest revoked CA of each chain, until it is retired and no valid certificate depends on it.
func (s *Authorities) RevokedCAs(ctx context.Context) ([]RevokedCA, error) {
	all, err := s.withRevokedCA(ctx)
	if err != nil || len(all) == 0 {
		return nil, err
	}

	now := s.clock.Now()
	return state.Read(ctx, s.store, func(ctx context.Context, q state.Querier) (out []RevokedCA, _ error) {
		for _, a := range all {
			if slices.ContainsFunc(a.Issuers, func(i Issuer) bool { return i.Shredded() }) {
				continue
			}
			for _, i := range a.Issuers {
				if i.RevokedCA != i.Name || i.Certificate.NotAfter.Before(now) {
					continue
				}
				if !i.retired {
					line, action := a.replacement(&i)
					out = append(out, RevokedCA{Issuer: &i, Remedy: line, Action: action})
				} else if used, err := a.inUseBelow(ctx, q, i.Name, now); err != nil {
					return nil, err
				} else if used != "" {
					out = append(out, RevokedCA{&i, fmt.Sprintf("csm certificate revoke --issuer %s -T %s --why superseded --dry-run"+
						"   # first renew the nodes and applications that use them", ShortName(used), a.Tenant), health.OpenCertificates, used})
				}
			}
		}
		return out, nil
	})
}

// withRevokedCA returns the authorities that have a revoked CA. Each status asks, so the cache rules out the others.
func (s *Authorities) withRevokedCA(ctx context.Context) ([]Authority, error) {
	names, err := s.Names(ctx)
	if err != nil {
		return nil, fmt.Errorf("list the authorities: %w", err)
	}

	var found []string
	for _, name := range names {
		a, err := s.getCached(ctx, name)
		if fault.Is(err, fault.NotFound) { // deleted since it was listed
			continue
		} else if err != nil {
			return nil, fmt.Errorf("read %s: %w", name, err)
		}
		if slices.ContainsFunc(a.Issuers, func(i Issuer) bool { return i.RevokedCA != "" }) {
			found = append(found, name)
		}
	}

	if len(found) == 0 {
		return nil, nil
	}
	return s.Named(ctx, found)
}

func (a *Authority) inUseBelow(ctx context.Context, q state.Querier, revoked string, now time.Time) (string, error) {
	for _, i := range a.Issuers {
		if i.RevokedCA == revoked && i.Kind == Issuing {
			if used, err := lookup.HasLiving(ctx, q, i.Name, now); err != nil || used {
				return i.Name, err
			}
		}
	}
	return "", nil
}

// ShortName returns an issuer's name as commands take it: CA/ISSUER.
func ShortName(issuer string) string {
	return resource.Last(resource.Parent(issuer)) + "/" + resource.Last(issuer)
}

// replacement returns the commands that replace a revoked CA.
func (a *Authority) replacement(i *Issuer) (line string, _ health.Action) {
	target := fmt.Sprintf("%s -T %s", ShortName(i.Name), a.Tenant)
	switch {
	case a.HasNoKey() && i.Kind == Root:
		return fmt.Sprintf("csm ca set-signer NEW -T %s --root FILE --signer SIGNER   # then for each cluster: "+
				"csm cluster set-cql-ca CLUSTER --ca NEW --reason WHY; last: csm ca retire %s --reason revoked --dry-run", a.Tenant, target),
			health.Action{}
	case a.HasNoKey():
		return fmt.Sprintf("csm ca orders %s -T %s   # have another intermediate sign the new orders; "+
			"last: csm ca retire %s --reason revoked --dry-run", resource.Last(a.Name), a.Tenant, target), health.OpenOrders
	case i.Kind == Root:
		return fmt.Sprintf("csm ca create NEW -T %s --region REGION   # then for each cluster: csm rotation plan --to NEW; "+
			"last: csm ca retire %s --reason revoked --dry-run", a.Tenant, target), health.CreateAuthority
	case i.Kind == Peer:
		return fmt.Sprintf("csm rotation plan --internode --emergency -c CLUSTER -T %s   # `csm ca get %s` names the cluster",
			a.Tenant, resource.Last(a.Name)), health.Action{}
	case a.UnderOwnRoot(i) && !i.retired:
		return "csm ca rekey " + target + " --reason revoked --dry-run" +
			"   # if its key was stolen, follow docs/runbooks/ca-compromised.md", health.Action{}
	}
	return fmt.Sprintf("csm ca create-issuer %s -T %s --region %s   # below another CA, with --parent or by csm ca csr; "+
			"then: csm ca retire %s --reason revoked --dry-run", resource.Last(a.Name), a.Tenant, cmp.Or(i.Region, "REGION"), target),
		health.CreateIssuer
}

// errRevoked explains why an issuer in the state Revoked does not sign.
func (a *Authority) errRevoked(i *Issuer) error {
	line, _ := a.replacement(a.findIssuer(i.RevokedCA))
	return fault.New(fault.Refused, "revoked-ca", "the CA %s is revoked, so it and the CAs below it sign no certificates",
		ShortName(i.RevokedCA)).Do("%s", line)
}

// explainNoSigner returns errRevoked if a revocation has stopped an issuer of this kind, and otherwise the fallback.
func (a *Authority) explainNoSigner(kind Kind, fallback error) error {
	for _, i := range a.Issuers {
		if i.Kind == kind && i.State == Revoked && (!i.retired || a.State == Revoked) {
			return a.errRevoked(&i)
		}
	}
	return fallback
}
