package main

import (
	"context"
	"fmt"

	csm "github.com/cassandra-security-manager/csm/deploy/sdk/go"
	"github.com/cassandra-security-manager/csm/deploy/sdk/go/api"
)

type signer struct {
	ID         *string  `tfsdk:"id"`
	Tenant     string   `tfsdk:"tenant"`
	Name       string   `tfsdk:"name"`
	Root       *string  `tfsdk:"root_pem"`
	Signer     *string  `tfsdk:"signer"`
	Subject    *string  `tfsdk:"subject"`
	Algorithm  *string  `tfsdk:"algorithm"`
	DNSOnly    *bool    `tfsdk:"dns_only"`
	AllowWeak  *bool    `tfsdk:"allow_weak"`
	AllowNames []string `tfsdk:"allow_names"`
	Reason     *string  `tfsdk:"reason"`
	RootSHA256 *string  `tfsdk:"root_sha256"`
}

var signerKind = kind[signer]{
	name:           "signer",
	description:    "A CA outside CSM that signs for CQL ports.",
	id:             "tenants/{tenant}/authorities/{name}",
	destroyWarning: "The CA and its signer stay. It signs for a cluster until that cluster's csm_cql_ca is destroyed.",
	attributes: attributes{
		"tenant":      tenantAttribute(),
		"name":        text(required|replaces, "Name of the CA."),
		"root_pem":    text(required, "Its root, and any intermediates. The root never changes."),
		"signer":      text(required, "person, vault:MOUNT/sign/ROLE or command:NAME."),
		"subject":     text(optional, "What each request holds beside the common name, such as C=DE,O=Acme."),
		"algorithm":   textWithDefault(optional, "P-384", "Keys of the nodes: P-384 or RSA-4096."),
		"dns_only":    flag(optional, false, "Leave addresses out of the requests."),
		"allow_weak":  flag(optional, false, "Accept SHA-256, P-256, and RSA from 2048 bits in the chain. It needs a reason."),
		"allow_names": textSet(optional, "Names that the CA may add, such as www.{name}. They need a reason."),
		"reason":      text(optional, "For the audit log."),
		"root_sha256": text(stable, "Fingerprint of the root."),
	},
	referable: true,
	create: func(ctx context.Context, c api.Methods, m signer) (signer, error) {
		if s, err := c.GetSigner(ctx, m.Tenant, m.Name); err == nil {
			return m, fmt.Errorf("%s %w", s.Authority, errExists)
		} else if !csm.IsNotFound(err) {
			return m, err
		}
		return m.set(ctx, c)
	},
	read: func(ctx context.Context, c api.Methods, m signer) (signer, error) {
		return m.from(c.GetSigner(ctx, m.Tenant, m.Name))
	},
	update: func(ctx context.Context, c api.Methods, _, m signer) (signer, error) { return m.set(ctx, c) },
}

func (m signer) set(ctx context.Context, c api.Methods) (signer, error) {
	return m.from(c.SetSigner(ctx, m.Tenant, m.Name, api.SignerChange{Root: m.Root, Signer: value(m.Signer), Subject: m.Subject,
		KeyAlgorithm: m.Algorithm, DNSOnly: m.DNSOnly, AllowWeak: m.AllowWeak, AllowNames: m.AllowNames, Reason: m.Reason}))
}

func (m signer) from(s *api.Signer, err error) (signer, error) {
	if err != nil {
		return m, err
	}
	return signer{ID: &s.Authority, Tenant: m.Tenant, Name: m.Name, Root: m.Root, Signer: &s.Signer, Subject: orNull(s.Subject),
		Algorithm: &s.KeyAlgorithm, DNSOnly: &s.DNSOnly, AllowWeak: &s.AllowWeak, AllowNames: s.AllowNames, Reason: m.Reason,
		RootSHA256: &s.RootSHA256}, nil
}
