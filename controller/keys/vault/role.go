package vault

import (
	"context"
	"crypto/x509"
	"encoding/json"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// Role is a role of a PKI engine, which signs the certificates of servers.
type Role struct{ Mount, Name string }

// ParseRole reads "MOUNT/sign/ROLE". A mount may contain slashes.
func ParseRole(s string) (Role, error) {
	i := strings.LastIndex(s, "/sign/")
	if i <= 0 || isAmbiguousPath(s) || strings.Contains(s[i+len("/sign/"):], "/") {
		return Role{}, fault.New(fault.Invalid, "bad-signer", "%.80q is not the path at which a role signs", s).
			Do("write vault:MOUNT/sign/ROLE, for example vault:pki/sign/cassandra")
	}
	return Role{Mount: s[:i], Name: s[i+len("/sign/"):]}, nil
}

// Path returns where Vault keeps the role's settings.
func (r Role) Path() string { return r.Mount + "/roles/" + r.Name }

// RoleSettings holds the settings that decide whether a role can sign for a node.
type RoleSettings struct {
	KeyType          string   `json:"key_type"`
	KeyBits          int      `json:"key_bits"`
	SignatureBits    int      `json:"signature_bits"`
	AllowAnyName     bool     `json:"allow_any_name"`
	AllowedDomains   []string `json:"allowed_domains"`
	AllowBareDomains bool     `json:"allow_bare_domains"`
	AllowSubdomains  bool     `json:"allow_subdomains"`
	AllowGlobDomains bool     `json:"allow_glob_domains"`
	AllowLocalhost   bool     `json:"allow_localhost"`
	AllowIPSANs      bool     `json:"allow_ip_sans"`
	UseCSRSANs       bool     `json:"use_csr_sans"`
	ServerFlag       bool     `json:"server_flag"`
	ExtKeyUsage      []string `json:"ext_key_usage"`
	KeyUsage         []string `json:"key_usage"`
	// TTL and MaxTTL are in seconds. Zero means that of the engine.
	TTL    int64 `json:"ttl"`
	MaxTTL int64 `json:"max_ttl"`
}

// ReadRole returns a role's settings.
func (c *Client) ReadRole(ctx context.Context, r Role) (out RoleSettings, _ error) {
	s, err := c.run(ctx, readCall(r.Path()))
	if err != nil {
		return out, err
	}
	if s == nil {
		return out, fault.New(fault.NotFound, NotFound, "Vault has no role at %s", r.Path()).Do("create it, or correct the signer")
	}

	data, err := json.Marshal(s.Data)
	if err == nil {
		err = json.Unmarshal(data, &out)
	}
	if err != nil {
		return out, errUnusableResponse(r.Path(), err.Error())
	}
	return out, nil
}

// ReachEngine returns an error unless Vault answers and the controller is logged in. The path needs no permission.
func (c *Client) ReachEngine(ctx context.Context, r Role) error {
	_, err := c.run(ctx, readCall(r.Mount+"/cert/ca"))
	if f := fault.From(err); f != nil && (f.Reason == Denied || f.Reason == NotFound || f.Reason == Rejected) {
		return nil
	}
	return err
}

// SignLeaf has a role sign a request, and returns the new certificate followed by the engine's chain. Vault signs again for a
// repeated request, so SignLeaf sends it once, and returns an Unknown fault if the answer is lost.
func (c *Client) SignLeaf(ctx context.Context, r Role, csr *x509.CertificateRequest) ([]*x509.Certificate, error) {
	path, names := r.Mount+"/sign/"+r.Name, certificate.OfRequest(csr)
	w := writeCall(path, map[string]any{"csr": string(certificate.EncodeRequest(csr.Raw)), "format": "pem",
		// A role without use_csr_common_name or use_csr_sans takes the names from here.
		"common_name": csr.Subject.CommonName, "alt_names": strings.Join(names.DNS, ","), "ip_sans": strings.Join(names.IPStrings(), ","),
		"exclude_cn_from_sans": true})
	w.once = true

	s, err := c.run(ctx, w)
	if err != nil {
		return nil, err
	}

	all := append([]string{stringField(s, "certificate"), stringField(s, "issuing_ca")}, stringsField(s, "ca_chain")...)
	certs, err := certificate.ReadCertificates([]byte(strings.Join(all, "\n")))
	if err != nil {
		return nil, fault.Wrap(err, fault.Unknown, Failing, "Vault's answer at %s holds no certificate", path).
			Do("check that the path is that of a PKI engine")
	}
	return certs, nil
}

// RevokeLeaf revokes a certificate of the role's engine. It sends the whole certificate, so it also works with no_store.
func (c *Client) RevokeLeaf(ctx context.Context, r Role, leaf *x509.Certificate) error {
	_, err := c.run(ctx, writeCall(r.Mount+"/revoke", map[string]any{"certificate": string(certificate.EncodePEM(leaf))}))
	return err
}
