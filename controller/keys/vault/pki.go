package vault

import (
	"bytes"
	"context"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// Parent is an issuer in a PKI engine.
type Parent struct {
	Mount string
	// Issuer is the name or ID of the issuer. If it is empty, the engine's default issuer is used.
	Issuer string
}

// ParseParent reads "MOUNT" or "MOUNT/issuer/NAME". A mount may contain slashes.
func ParseParent(s string) (Parent, error) {
	s = strings.Trim(s, "/")
	p := Parent{Mount: s}
	if parts := strings.Split(s, "/"); len(parts) > 2 && parts[len(parts)-2] == "issuer" {
		p = Parent{Mount: strings.Join(parts[:len(parts)-2], "/"), Issuer: parts[len(parts)-1]}
	}
	if isAmbiguousPath(s) {
		return Parent{}, fault.New(fault.Invalid, "bad-parent", "%.80q is not the path of a PKI engine", s).
			Do("write vault:MOUNT or vault:MOUNT/issuer/NAME, for example vault:pki/issuer/root-2026")
	}
	return p, nil
}

func (p Parent) signPath() string {
	if p.Issuer == "" {
		return p.Mount + "/root/sign-intermediate"
	}
	return p.Mount + "/issuer/" + p.Issuer + "/sign-intermediate"
}

// IntermediateRequest asks for the certificate of an issuing CA that keeps its own key.
type IntermediateRequest struct {
	Parent   Parent
	CSR      *x509.CertificateRequest
	Lifetime time.Duration
	// Root is the trust anchor at which the chain must end. If it is nil, the nearest root is used.
	Root *x509.Certificate
	// KeyID is the subject key identifier that a renewed certificate must keep. If it is nil, Vault derives one.
	KeyID []byte
}

// Intermediate is the answer to an IntermediateRequest.
type Intermediate struct {
	// Signed is the new certificate. It is set even on error if Vault signed a certificate that cannot be used.
	Signed *x509.Certificate
	// Chain is one certification path: the new certificate first, the root last.
	Chain []*x509.Certificate
	// Shortened explains why the lifetime is less than was asked for. It is empty if Vault granted all of it.
	Shortened string
	// Warnings holds Vault's other warnings.
	Warnings []string
}

// SignIntermediate asks a PKI engine to sign an issuing CA, which can issue certificates but no further CAs.
func (c *Client) SignIntermediate(ctx context.Context, r IntermediateRequest) (Intermediate, error) {
	path := r.Parent.signPath()
	body := map[string]any{
		"csr":             string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: r.CSR.Raw})),
		"common_name":     r.CSR.Subject.CommonName,
		"use_csr_values":  true,
		"max_path_length": 0,
		"ttl":             int(r.Lifetime.Seconds()),
		"format":          "pem",
	}
	if r.KeyID != nil {
		body["skid"] = hex.EncodeToString(r.KeyID)
	}
	w := writeCall(path, body)
	w.once = true
	s, err := c.run(ctx, w)
	if err != nil {
		return Intermediate{}, err
	}
	all := append([]string{stringField(s, "certificate"), stringField(s, "issuing_ca")}, stringsField(s, "ca_chain")...)
	var certs []*x509.Certificate
	for _, p := range all {
		b, _ := pem.Decode([]byte(p))
		if b == nil {
			return Intermediate{}, errUnusableResponse(path, "no certificate")
		}
		made, err := x509.ParseCertificate(b.Bytes)
		if err != nil {
			return Intermediate{}, errUnusableResponse(path, err.Error())
		}
		certs = append(certs, made)
	}
	if !bytes.Equal(certs[0].RawSubjectPublicKeyInfo, r.CSR.RawSubjectPublicKeyInfo) || !certs[0].IsCA {
		return Intermediate{Signed: certs[0]}, errUnusableResponse(path, "the certificate is not for the CA that asked")
	}
	out := Intermediate{Signed: certs[0], Chain: shortestPath(certs[0], certs[1:], r.Root, c.clock.Now())}
	if out.Chain == nil {
		return out, errNoPath(r, certs[0])
	}
	out.Shortened = explainLifetime(r, out.Chain)
	for _, w := range s.Warnings {
		// Drop the warning about the path length, which was requested, and the one about the TTL if Shortened covers it.
		if !strings.Contains(w, "path length") && (out.Shortened == "" || !strings.Contains(w, "maxTTL")) {
			out.Warnings = append(out.Warnings, "Vault: "+joinMessages([]string{w}))
		}
	}
	return out, nil
}

// shortestPath finds a path from a certificate to root, or to the nearest self-signed certificate if root is nil. It returns nil
// if there is none. Vault's ca_chain is not a path: with a cross-signed root it lists the certificates of all paths.
func shortestPath(from *x509.Certificate, pool []*x509.Certificate, root *x509.Certificate, now time.Time) []*x509.Certificate {
	pool = slices.DeleteFunc(slices.Clone(pool), func(c *x509.Certificate) bool {
		return now.After(c.NotAfter) || root != nil && certificate.SelfSigned(c)
	})
	if root != nil {
		pool = slices.Insert(pool, 0, root)
	}
	for paths := [][]*x509.Certificate{{from}}; len(paths) > 0; paths = paths[1:] {
		path := paths[0]
		for i, c := range pool {
			if c == nil || !certificate.SignedBy(path[len(path)-1], c) {
				continue
			}
			longer := append(slices.Clone(path), c)
			if certificate.SelfSigned(c) {
				return longer
			}
			paths, pool[i] = append(paths, longer), nil
		}
	}
	return nil
}

func errNoPath(r IntermediateRequest, signed *x509.Certificate) error {
	if r.Root == nil {
		return fault.New(fault.Invalid, "no-root", "Vault's chain for %s does not end in a valid root", signed.Issuer).
			Do("add the missing certificates to the engine: `vault write %s/issuers/import/cert pem_bundle=@chain.pem`", r.Parent.Mount)
	}
	return fault.New(fault.Refused, "another-root", "Vault signed with %s, which has no path to %s, the root of this authority",
		signed.Issuer, r.Root.Subject).
		Do("name an issuer under that root with --parent vault:%s/issuer/NAME, or create another authority and rotate to it",
			r.Parent.Mount)
}

// explainLifetime names the cause if the new certificate is valid for less time than was asked for.
func explainLifetime(r IntermediateRequest, chain []*x509.Certificate) string {
	const day = 24 * time.Hour
	signed, signer := chain[0], chain[1]
	granted := signed.NotAfter.Sub(signed.NotBefore)
	if granted > r.Lifetime-day {
		return ""
	}
	cut := fmt.Sprintf("Vault cut the lifetime of %s from %d to %d days", signed.Subject.CommonName, r.Lifetime/day, granted/day)
	if signed.NotAfter.Equal(signer.NotAfter) {
		return fmt.Sprintf("%s, because its issuer %s expires then", cut, signer.Subject.CommonName)
	}
	return fmt.Sprintf("%s, the maximum TTL of the engine. Raise it with `vault secrets tune -max-lease-ttl=%dh %s`",
		cut, int(r.Lifetime.Hours()), r.Parent.Mount)
}

func errUnusableResponse(path, why string) error {
	return fault.New(fault.Unavailable, Failing, "Vault's answer at %s cannot be used: %s", path, why).
		Do("check the issuer of the PKI engine in Vault")
}
