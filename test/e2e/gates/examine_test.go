//go:build linux && components

package gates

import (
	"cmp"
	"context"
	"crypto"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/ops/examine"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

func (d *story) examineBefore(ctx context.Context) error {
	r, err := d.examine(ctx)
	if err != nil {
		return err
	}

	d.check(len(r.Cluster.Nodes) == 3 && hasProblem(r, "node-authentication") && hasProblem(r, "node-internode-encrypted") &&
		hasProblem(r, "node-client-encrypted"), "from one address, examine finds three nodes without logins or TLS")
	return nil
}

func (d *story) examineAfter(ctx context.Context) error {
	own := d.tls.Certificates[0]
	key, err := certificate.EncodeKeyPEM(own.PrivateKey.(crypto.Signer))
	if err != nil {
		return fmt.Errorf("encode the client's key: %w", err)
	}
	cas, err := d.CSM(ctx, "certificate", "export", certificate.Hex(certificate.Fingerprint(own.Leaf.Raw)), "--root")
	if err != nil {
		return err
	}

	for name, content := range map[string][]byte{"ca.pem": []byte(cas), "me.pem": append(certificate.EncodeDER(own.Certificate...), key...),
		"password": []byte(d.passwords["admin"])} {
		if err := os.WriteFile(filepath.Join(d.Dir, name), content, 0o600); err != nil {
			return err
		}
	}

	r, err := d.examine(ctx, "--user", "admin", "--password-file", "password", "--cert", "me.pem", "--ca-file", "ca.pem")
	if err != nil {
		return err
	}
	curable := slices.ContainsFunc(r.Problems, func(p *examine.Problem) bool { return p.Command == "csm cluster secure" })
	d.check(len(r.Cluster.Nodes) == 3 && len(r.Obstacles) == 0 && r.Cluster.Roles != nil && !curable,
		"examine finds no problem left for which it had named csm cluster secure")
	return nil
}

// examine shows the command's output, and returns the same as data.
func (d *story) examine(ctx context.Context, flags ...string) (r examine.Report, _ error) {
	args := append([]string{"examine", d.Ring.Hosts()[0]}, flags...)
	if err := d.show(ctx, args...); err != nil {
		return r, err
	}

	out, err := d.CSM(ctx, append(args, "-o", "json", "--probe-timeout", "20s")...)
	err = cmp.Or(err, json.Unmarshal([]byte(out), &r))
	return r, err
}

func hasProblem(r examine.Report, id string) bool {
	return slices.ContainsFunc(r.Problems, func(p *examine.Problem) bool { return p.ID == id })
}
