package signer

import (
	"bytes"
	"crypto/x509"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/servedchain"
	"github.com/cassandra-security-manager/csm/shared/pki/validation"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// maxCauses bounds the failed checks that a refusal names.
const maxCauses = 3

// findPath picks the path to the pinned root that lasts longest.
func (v *Verdict) findPath(pool []*x509.Certificate, t Terms) {
	purpose, at := validation.Server, t.Now
	if len(v.Problems) > 0 { // a wrong usage of the leaf is reported already
		purpose = validation.AnyPurpose
	}
	if v.Leaf.NotBefore.After(at) {
		at = v.Leaf.NotBefore
	}
	validate := func(pool []*x509.Certificate) ([]*x509.Certificate, []validation.Check) {
		return servedchain.Validate(append([]*x509.Certificate{v.Leaf}, pool...), []*x509.Certificate{t.Root}, at, purpose)
	}

	path, failed := validate(pool)
	if len(failed) > 0 {
		v.explain(path, failed, pool)
		return
	}

	// Each round leaves out the CAs that end no later than the best path so far.
	for {
		v.Path = path
		end := v.End()
		pool = slices.DeleteFunc(slices.Clone(pool), func(c *x509.Certificate) bool { return !c.NotAfter.After(end) })
		if path, failed = validate(pool); len(failed) > 0 || !(Verdict{Path: path}).End().After(end) {
			break
		}
	}
	v.checkVerifiable(at)
}

// explain reports why a path is not valid.
func (v *Verdict) explain(path []*x509.Certificate, failed []validation.Check, pool []*x509.Certificate) {
	if other := otherRoot(path, failed, pool); other != nil {
		v.refuse("have the CA sign under the pinned root. To move to the other root, see docs/guides/signers.md#change-the-root",
			"the chain leads to the root %.200s (SHA-256 %.16s), which is not the pinned one", certificate.Subject(other),
			certificate.Hex(certificate.Fingerprint(other.Raw)))
		return
	}

	for _, c := range failed[:min(len(failed), maxCauses)] {
		if c.Name == "issuer" {
			v.refuse("return the node's certificate together with that one. If it is under a new root, see docs/guides/signers.md#change-the-root",
				"the chain does not reach the pinned root: the certificate of %.200s is missing", path[c.Certificate].Issuer)
		} else {
			v.refuse(clip.Ellipsis(c.Remedy, 300), "the chain does not verify: %.500s", c.Message)
		}
	}
}

// otherRoot returns the root of the answer that has signed where the path breaks, or nil. It may have the pinned root's name.
func otherRoot(path []*x509.Certificate, failed []validation.Check, pool []*x509.Certificate) *x509.Certificate {
	for _, c := range failed {
		if c.Name != "issuer" && c.Name != "signature" {
			continue
		}
		for _, root := range pool {
			if certificate.SelfIssued(root) && certificate.SignedBy(path[c.Certificate], root) {
				return root
			}
		}
	}
	return nil
}

// checkVerifiable refuses a valid path that crypto/x509 cannot follow. The agent could not prove it, and gocql would refuse it.
func (v *Verdict) checkVerifiable(at time.Time) {
	last := len(v.Path) - 1
	chain, roots := servedchain.ApplyConstraints(v.Path[:last], v.Path[last:], at)
	if len(chain) == 0 {
		return
	}
	err := certificate.VerifyChain(chain[0], chain[1:], roots, at)
	if err == nil {
		return
	}

	for i, c := range chain {
		switch {
		case c.SignatureAlgorithm == x509.UnknownSignatureAlgorithm:
			v.refuse("sign with ECDSA or PKCS#1 v1.5, or with RSA-PSS whose salt is as long as its hash (openssl: -sigopt rsa_pss_saltlen:digest)",
				"Go programs, such as CSM's agent, cannot verify the signature on %.200s: its algorithm or its salt is unusual", certificate.Subject(c))
		case !bytes.Equal(c.RawIssuer, v.Path[i+1].RawSubject):
			v.refuse("have the CA copy its own name byte by byte", "%.200s spells its issuer differently from that CA's certificate, "+
				"so Go programs, such as CSM's agent, find no chain", certificate.Subject(c))
		default:
			continue
		}
		return
	}
	v.refuse("correct the CA's certificates", "Go programs, such as CSM's agent, cannot verify the chain: %.500v", err)
}

// crossCertificates returns the certificates that lead from the pinned root's key to another root, without that root.
func crossCertificates(certs []*x509.Certificate, t Terms) (out []*x509.Certificate) {
	isNext := func(c *x509.Certificate) bool {
		if len(out) > 0 {
			return certificate.SignedBy(out[len(out)-1], c)
		}
		return bytes.Equal(c.RawSubject, t.Root.RawSubject) && bytes.Equal(c.RawSubjectPublicKeyInfo, t.Root.RawSubjectPublicKeyInfo)
	}
	usable := slices.DeleteFunc(slices.Clone(certs), func(c *x509.Certificate) bool {
		isCurrent := !c.NotBefore.After(t.Now) && c.NotAfter.Sub(t.Now) >= MinLifetime
		return !c.IsCA || !isCurrent || certificate.SelfIssued(c)
	})
	slices.SortStableFunc(usable, func(a, b *x509.Certificate) int { return b.NotAfter.Compare(a.NotAfter) })

	for i := slices.IndexFunc(usable, isNext); i >= 0; i = slices.IndexFunc(usable, isNext) {
		out = append(out, usable[i])
		key := usable[i].RawSubjectPublicKeyInfo // two roots may certify each other
		usable = slices.DeleteFunc(usable, func(c *x509.Certificate) bool { return bytes.Equal(c.RawSubjectPublicKeyInfo, key) })
	}
	return out
}
