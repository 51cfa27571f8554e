package authority

import (
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// installation is the plan for installing a chain. It is complete before anything is written.
type installation struct {
	authority string
	// chain has the issuing CA first and the root last.
	chain []*x509.Certificate
	// issuer is the name for the issuing CA. present is set if its certificate is already installed.
	issuer, region string
	present        bool
	key            keyring.KeyInfo
	// renews is the existing issuer with the same key, if the certificate is a renewal.
	renews *Issuer
	// reason goes into the audit log. If it is empty, the log says that the CA was signed elsewhere.
	reason string
}

// CheckInstall is a dry run of Install.
func (s *Authorities) CheckInstall(ctx context.Context, name string, certs []*x509.Certificate) error {
	_, err := s.planInstall(ctx, name, certs)
	return err
}

// Install installs the answer to a Request: the issuing CA's certificate and its chain up to the root, in any order. It
// creates the authority if necessary. Installing the same certificates again completes an interrupted installation. A
// renewed certificate for the same key replaces and retires the previous one.
func (s *Authorities) Install(ctx context.Context, name string, certs []*x509.Certificate, actor string) (*Issuer, error) {
	p, err := s.planInstall(ctx, name, certs)
	if err != nil {
		return nil, err
	}
	return s.applyInstall(ctx, p, actor)
}

// applyInstall carries out the plan, and retires earlier issuers with the same key.
func (s *Authorities) applyInstall(ctx context.Context, p *installation, actor string) (_ *Issuer, err error) {
	var res state.Result
	if !p.present {
		if res, err = s.writeChain(ctx, p, actor); err != nil {
			return nil, err
		}
	}
	a, err := s.Get(ctx, p.authority)
	if err != nil {
		return nil, err
	}
	i, err := a.findCreated(p.issuer, p.region, res)
	if err != nil {
		return nil, err
	}
	for _, old := range a.issuersWithKey(p.chain[0]) {
		if old.Name == i.Name {
			break
		}
		if old.State == Active && i.State == Active {
			if err := s.SetState(ctx, old.Name, Retired, actor, "its certificate was renewed: "+resource.Last(i.Name)); err != nil {
				return nil, err
			}
		}
	}
	return i, nil
}

func (s *Authorities) planInstall(ctx context.Context, name string, certs []*x509.Certificate) (*installation, error) {
	if err := checkName(name); err != nil {
		return nil, err
	}
	if err := s.refusePinned(ctx, name); err != nil {
		return nil, err
	}
	chain, err := certificate.Order(certs)
	if err != nil {
		return nil, err
	}
	chain = withoutInnerRoots(chain)
	a, err := s.Get(ctx, name)
	if fault.Is(err, fault.NotFound) {
		a = &Authority{Name: name}
	} else if err != nil {
		return nil, err
	}
	if len(chain) > 1 {
		chain[len(chain)-1] = a.knownRoot(chain[len(chain)-1])
	}
	if err := CheckInstalled(chain, s.clock.Now()); err != nil {
		return nil, err
	}
	p := &installation{authority: name, chain: chain}
	if i := a.withCertificate(chain[0]); i != nil {
		p.issuer, p.present = i.Name, true
		return p, nil
	}
	if err := s.matchRequest(ctx, a, p); err != nil {
		return nil, err
	}
	if len(a.Issuers) > 0 && a.withCertificate(chain[len(chain)-1]) == nil {
		return nil, errAnotherRoot(name)
	}
	return p, nil
}

func errAnotherRoot(authority string) error {
	return fault.New(fault.Refused, "another-root", "%s is anchored in another root", authority).
		Do("install it as an authority of its own; changing a cluster's root is a rotation")
}

// matchRequest finds the request that the chain's first certificate answers, or the issuer that it renews, and completes p.
func (s *Authorities) matchRequest(ctx context.Context, a *Authority, p *installation) error {
	c := p.chain[0]
	want := ""
	if same := a.issuersWithKey(c); len(same) > 0 {
		p.renews = &same[0]
		p.issuer, p.region, want = fmt.Sprintf("%s-r%d", same[0].Name, len(same)+1), same[0].Region, same[0].Certificate.Subject.CommonName
	} else {
		key, err := s.findRequestedKey(ctx, p.authority, c)
		if err != nil {
			return err
		}
		p.key = key
		p.issuer, _, _ = strings.Cut(key.Name, "/keys/")
		var n int
		p.region, n = regionOf(p.issuer)
		want = issuingSubject(p.authority, "", p.region, n).CommonName
		if a.findIssuer(p.issuer) != nil {
			return fault.New(fault.Conflict, "issuer-exists",
				"there is an issuer %s with another key: two requests were made for it", p.issuer).
				Do("make a new request with `csm ca csr %s --region %s` and have that signed", resource.Last(p.authority), p.region)
		}
	}
	if err := s.checkSecondKey(ctx, p); err != nil {
		return err
	}
	if c.Subject.CommonName != want {
		return fault.New(fault.Invalid, "wrong-subject", "the certificate is for %q, the request was for %q", c.Subject.CommonName, want).
			Do("configure the CA to keep the common name of the request")
	}
	return nil
}

// writeChain stores the planned issuers, root first.
func (s *Authorities) writeChain(ctx context.Context, p *installation, actor string) (res state.Result, err error) {
	if p.renews != nil {
		sum := certificate.Fingerprint(p.chain[0].Raw)
		p.key.Name = p.issuer + "/keys/" + hex.EncodeToString(sum[:4])
		// The name identifies the certificate, so the key exists already after an interrupted installation.
		if _, err := s.keys.CopyKey(ctx, p.renews.Key, p.key.Name, actor); err != nil && !fault.HasReason(err, "key-exists") {
			return res, err
		}
		if (&Issuer{Certificate: p.chain[0]}).Signatures() == HybridSignatures {
			if _, err := s.keys.CopyKey(ctx, secondKeyName(p.renews.Key), secondKeyName(p.key.Name), actor); err != nil &&
				!fault.HasReason(err, "key-exists") {
				return res, err
			}
		}
	}
	parent, err := s.installAbove(ctx, p.authority, p.key, p.chain[1:], actor)
	if err != nil {
		return res, err
	}
	rec := s.newIssuerRecord(p.issuer, p.key.Name, p.chain[0], Issuing, parent)
	rec.Region, rec.BaseUrls, rec.CrlShards = p.region, s.baseURLs(ctx), uint32(s.options.CRLShards)
	if p.renews != nil { // its URLs must differ from those of the previous certificate
		id := sha256.Sum256(p.chain[0].Raw)
		rec.PublicId = hex.EncodeToString(id[:10])
	}
	return s.commit(ctx, state.Proposal{Actor: actor, Tenant: resource.Segment(p.authority, "tenants"),
		Reason:  cmp.Or(p.reason, "issuing CA of "+p.region+", signed elsewhere"),
		Command: &clusterv1.CreateIssuer{Authority: p.authority, Issuer: rec}})
}

// regionOf splits the name of an issuing CA: …/issuers/eu-west-1 is number 1 in eu-west.
func regionOf(issuer string) (region string, n int) {
	id := resource.Last(issuer)
	i := strings.LastIndexByte(id, '-')
	if i < 0 {
		return id, 0
	}
	n, _ = strconv.Atoi(id[i+1:])
	return id[:i], n
}

// withCertificate returns the issuer with exactly this certificate, or nil.
func (a *Authority) withCertificate(c *x509.Certificate) *Issuer {
	for k := range a.Issuers {
		if a.Issuers[k].Certificate.Equal(c) {
			return &a.Issuers[k]
		}
	}
	return nil
}

// issuersWithKey returns the issuing CAs that have the key of c, in order of installation: eu-west-1, eu-west-1-r2, …
func (a *Authority) issuersWithKey(c *x509.Certificate) (out []Issuer) {
	for _, i := range a.Issuers {
		if i.Kind == Issuing && certificate.SameKey(i.Certificate.PublicKey, c.PublicKey) {
			out = append(out, i)
		}
	}
	slices.SortFunc(out, func(x, y Issuer) int {
		return cmp.Or(cmp.Compare(len(x.Name), len(y.Name)), cmp.Compare(x.Name, y.Name))
	})
	return out
}

// knownRoot returns this authority's root with the same name and key as c, or else c. After an external root is
// renewed, nodes still trust the previous certificate until a rotation.
func (a *Authority) knownRoot(c *x509.Certificate) *x509.Certificate {
	for _, i := range a.Issuers {
		if i.Kind == Root && string(i.Certificate.RawSubject) == string(c.RawSubject) &&
			certificate.SameKey(i.Certificate.PublicKey, c.PublicKey) {
			return i.Certificate
		}
	}
	return c
}

// findRequestedKey returns the key that Request generated for the public key of c.
func (s *Authorities) findRequestedKey(ctx context.Context, name string, c *x509.Certificate) (keyring.KeyInfo, error) {
	var k keyring.KeyInfo
	err := s.store.View(ctx, func(ctx context.Context, q state.Querier) error {
		rows, err := q.QueryContext(ctx, `SELECT name, kind, algorithm, public FROM keys WHERE name LIKE ? ORDER BY name`,
			name+"/issuers/%")
		if err != nil {
			return err
		}
		defer rows.Close()
		for rows.Next() {
			var n, kind, alg string
			var public []byte
			if err := rows.Scan(&n, &kind, &alg, &public); err != nil {
				return err
			}
			if slices.Equal(public, c.RawSubjectPublicKeyInfo) {
				k = keyring.KeyInfo{Name: n, Kind: kind, Algorithm: algorithm.Key(alg), Public: c.PublicKey}
			}
		}
		return rows.Err()
	})
	if err == nil && k.Name == "" {
		err = fault.New(fault.Invalid, "no-request", "%s is for a key that was not requested for %s", certificate.Subject(c), name).
			Do("make a request with `csm ca csr %s --region REGION`, have that signed, and install its answer", resource.Last(name))
	}
	return k, err
}

// installAbove records the missing CAs above an issuing CA, root first. It returns the name of the lowest CA.
func (s *Authorities) installAbove(ctx context.Context, name string, key keyring.KeyInfo, above []*x509.Certificate,
	actor string) (parent string, err error) {
	tenant := resource.Segment(name, "tenants")
	a, err := s.Get(ctx, name)
	if fault.Is(err, fault.NotFound) {
		a = &Authority{}
	} else if err != nil {
		return "", err
	}
	for i := len(above) - 1; i >= 0; i-- {
		c := above[i]
		if known := a.withCertificate(c); known != nil {
			parent = known.Name
			continue
		}
		issuer := externalName(name, c)
		p := state.Proposal{Actor: actor, Tenant: tenant, Reason: "CA of another company"}
		if i == len(above)-1 {
			p.Command = &clusterv1.CreateAuthority{Name: name, Tenant: tenant, Algorithm: string(key.Algorithm),
				Root:          s.newIssuerRecord(issuer, externalKey+issuer, c, Root, issuer),
				KeyProtection: string(key.Protection())}
		} else {
			p.Command = &clusterv1.CreateIssuer{Authority: name,
				Issuer: s.newIssuerRecord(issuer, externalKey+issuer, c, Intermediate, parent)}
		}
		if err := s.propose(ctx, p); err != nil {
			return "", err
		}
		parent = issuer
	}
	return parent, nil
}

func externalName(authority string, c *x509.Certificate) string {
	sum := sha256.Sum256(c.Raw)
	return resource.Issuer(authority, "external-"+hex.EncodeToString(sum[:6]))
}

func (s *Authorities) newIssuerRecord(name, key string, c *x509.Certificate, kind Kind, parent string) *clusterv1.IssuerRecord {
	id := sha256.Sum256(append([]byte(name+"\x00"), c.RawSubjectPublicKeyInfo...))
	if kind == Issuing {
		id = sha256.Sum256(c.RawSubjectPublicKeyInfo)
	}
	return &clusterv1.IssuerRecord{Name: name, PublicId: hex.EncodeToString(id[:10]), Kind: string(kind), Key: key,
		Certificate: c.Raw, Parent: parent, CrlShards: 1,
		NotBeforeMs: c.NotBefore.UnixMilli(), NotAfterMs: c.NotAfter.UnixMilli()}
}
