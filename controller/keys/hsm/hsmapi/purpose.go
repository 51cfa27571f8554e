package hsmapi

import (
	"context"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// purposeOf encodes a call's purpose for the controller that does and records the work.
func purposeOf(ctx context.Context) *clusterv1.KeyPurpose {
	p := keyring.PurposeOf(ctx)
	return &clusterv1.KeyPurpose{Actor: p.Actor, Key: p.Key, Object: string(p.Object), Serial: p.Serial}
}

// withPurpose reverses purposeOf. A call without a purpose is recorded with an unknown actor.
func withPurpose(ctx context.Context, p *clusterv1.KeyPurpose) context.Context {
	if p == nil {
		return keyring.WithPurpose(ctx, keyring.Purpose{Actor: "unknown"})
	}
	return keyring.WithPurpose(ctx, keyring.Purpose{Actor: p.Actor, Key: p.Key, Object: keyring.Object(p.Object), Serial: p.Serial})
}
