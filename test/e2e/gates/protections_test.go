//go:build linux && components

package gates

import (
	"cmp"
	"context"
	"crypto/tls"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/test/harness/plainring"
)

func (d *story) checkProtections(ctx context.Context) error {
	d.check(d.Answering(ctx, &d.tls.Certificates[0], agentv1.Verdict_VERDICT_REFUSED) == 3,
		"each internode port refuses the application's certificate")

	groups := d.Relay.Groups()
	d.check(len(groups) == 1 && groups[tls.X25519MLKEM768.String()] > 0, "key exchange of the links from n1 and n2 to n3, read on the wire: %v", groups)

	classical := d.tls.Clone()
	classical.CurvePreferences = []tls.CurveID{tls.CurveP384}
	d.check(plainring.Connects(d.Login(classical, "shop", d.passwords["shop"])) == nil, "a client with a classical key exchange connects")

	if err := d.show(ctx, "cluster", "loader-credential", "shop", "--ip", "127.0.0.1", "--out-dir", "loader", "--reason", "drill"); err != nil {
		return err
	}
	err := d.RunLoader(ctx, d.tls, d.passwords["admin"], "loader/sstableloader.yaml")
	d.check(err == nil, "sstableloader streams a snapshot with that credential")
	return cmp.Or(err, d.show(ctx, "protection", "list", "shop"))
}
