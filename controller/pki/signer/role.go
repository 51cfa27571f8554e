package signer

import (
	"context"
	"crypto/x509"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/vault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// Inspector is a Signer whose settings CSM can read.
type Inspector interface {
	// Inspect names each setting that keeps the CA from signing for these names and this kind of key.
	Inspect(ctx context.Context, names certificate.Names, key algorithm.Key, allowWeak bool) ([]Problem, error)
}

func (v vaultRole) Inspect(ctx context.Context, names certificate.Names, key algorithm.Key, allowWeak bool) ([]Problem, error) {
	role, err := v.client.ReadRole(ctx, v.role)
	if err != nil {
		return nil, err
	}

	problems := missingSettings(role, names, key, allowWeak)
	for i, p := range problems {
		problems[i].Remedy = fmt.Sprintf("run `vault patch %s %s`", v.role.Path(), p.Remedy)
	}
	return problems, nil
}

// missingSettings returns a problem for each setting that a role lacks, with the setting as its remedy.
func missingSettings(r vault.RoleSettings, names certificate.Names, key algorithm.Key, allowWeak bool) (out []Problem) {
	need := func(isMissing bool, setting, format string, args ...any) {
		if isMissing {
			out = append(out, Problem{fmt.Sprintf(format, args...), setting})
		}
	}

	keyType, keyBits := "ec", 384
	if key == algorithm.RSA4096 {
		keyType, keyBits = "rsa", 4096
	}
	need(r.KeyType != "any" && (r.KeyType != keyType || r.KeyBits > keyBits), fmt.Sprintf("key_type=%s key_bits=%d", keyType, keyBits),
		"the role takes no %s key", key)
	need(!allowWeak && r.SignatureBits == 256, "signature_bits=384", "the role signs with SHA-256")

	refused := slices.DeleteFunc(slices.Clone(names.DNS), func(name string) bool { return allowsName(r, name) })
	need(len(refused) > 0, domainSettings(r, refused), "the role does not allow the names %.300s", strings.Join(refused, ", "))
	need(len(names.IPs) > 0 && !r.AllowIPSANs, "allow_ip_sans=true", "the role does not allow addresses")

	serves := r.ServerFlag || containsFold(r.ExtKeyUsage, "ServerAuth") || containsFold(r.ExtKeyUsage, "Any")
	need(!serves, "server_flag=true", "the role does not sign for servers")
	need(len(r.KeyUsage) > 0 && !containsFold(r.KeyUsage, "DigitalSignature"), "key_usage=DigitalSignature",
		"the role's certificates may not sign handshakes")

	isShort := func(seconds int64) bool { return seconds > 0 && time.Duration(seconds)*time.Second < MinLifetime }
	need(isShort(r.TTL) || isShort(r.MaxTTL), "ttl=720h max_ttl=720h", "the role's certificates last less than %.0f hours", MinLifetime.Hours())
	return out
}

func containsFold(list []string, word string) bool {
	return slices.ContainsFunc(list, func(s string) bool { return strings.EqualFold(s, word) })
}

func allowsName(r vault.RoleSettings, name string) bool {
	if r.AllowAnyName || r.AllowLocalhost && name == "localhost" {
		return true
	}
	return slices.ContainsFunc(r.AllowedDomains, func(domain string) bool {
		domain = strings.ToLower(domain)
		matches, _ := path.Match(domain, name)
		return r.AllowBareDomains && name == domain || r.AllowSubdomains && strings.HasSuffix(name, "."+domain) ||
			r.AllowGlobDomains && strings.Contains(domain, "*") && matches
	})
}

// domainSettings returns the settings that allow the refused names too.
func domainSettings(r vault.RoleSettings, refused []string) string {
	domains, flags := slices.Clone(r.AllowedDomains), []string{}
	for _, name := range refused {
		domain, flag := name, "allow_bare_domains=true"
		if _, parent, _ := strings.Cut(name, "."); strings.Contains(parent, ".") {
			domain, flag = parent, "allow_subdomains=true"
		}
		domains, flags = append(domains, domain), append(flags, flag)
	}

	slices.Sort(domains)
	slices.Sort(flags)
	return "allowed_domains=" + strings.Join(slices.Compact(domains), ",") + " " + strings.Join(slices.Compact(flags), " ")
}

// CommonName returns the common name of a request: the first DNS name that fits into one, or else the first address.
// Java refuses a certificate with an empty subject unless the CA marks its names as critical, which many do not.
func CommonName(names certificate.Names) string {
	const maxCommonName = 64 // RFC 5280, appendix A.1

	all := slices.Concat(names.DNS, names.IPStrings())
	for _, prefer := range []string{".", ""} {
		if i := slices.IndexFunc(names.DNS, func(n string) bool { return len(n) <= maxCommonName && strings.Contains(n, prefer) }); i >= 0 {
			return all[i]
		}
	}
	if len(names.IPs) > 0 {
		return all[len(names.DNS)]
	}
	return ""
}

// LeafOf returns the certificate for a request's key, or nil.
func LeafOf(certs []*x509.Certificate, csr *x509.CertificateRequest) *x509.Certificate {
	for _, c := range certs {
		if certificate.SameKey(csr.PublicKey, c.PublicKey) {
			return c
		}
	}
	return nil
}
