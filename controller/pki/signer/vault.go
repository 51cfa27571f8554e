package signer

import (
	"context"
	"crypto/x509"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/vault"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

type vaultRole struct {
	client *vault.Client
	role   vault.Role
}

func (v vaultRole) Ready(ctx context.Context) error { return v.client.ReachEngine(ctx, v.role) }

func (vaultRole) Timeout() time.Duration { return time.Minute }

func (v vaultRole) Sign(ctx context.Context, r Request) Answer {
	// A cancelled call would leave the outcome unknown, so it goes on when the controller stops leading.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), v.Timeout())
	defer cancel()

	certs, err := v.client.SignLeaf(ctx, v.role, r.CSR)
	switch {
	case err == nil:
		return Answer{Outcome: Issued, Certificates: certs}
	case fault.Is(err, fault.Unknown):
		return failure(Unknown, err)
	case fault.HasReason(err, vault.Rejected):
		return failure(Rejected, fault.From(err).Do("run `csm ca test CA -c CLUSTER`, which names the settings that the role lacks"))
	case fault.HasReason(err, vault.Denied), fault.HasReason(err, vault.NotFound):
		return failure(Rejected, err)
	}
	return failure(Unreachable, err)
}

func (v vaultRole) Revoke(ctx context.Context, leaf *x509.Certificate, _ string) error {
	return v.client.RevokeLeaf(ctx, v.role, leaf)
}
