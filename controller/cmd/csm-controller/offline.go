package main

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance/issuancecli"
	"github.com/cassandra-security-manager/csm/controller/pki/offline/offlinecli"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	admin "github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/server/recovery"
	"github.com/cassandra-security-manager/csm/controller/server/settings"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/term"
)

var offlineRisks = []string{
	"the recovery share opens every key of the system: with it, or with this machine's memory, an attacker can sign anything",
	"no controller records this certificate: until its entry is imported it cannot be found, listed or revoked",
	"CSM checks no freeze, and no neighbour tests the node: install the certificate yourself, and check that the node serves it",
}

// backupRisk is the extra warning for signing from a backup, which may be out of date.
const backupRisk = "a backup knows nothing that came later: check first that no controller runs (csm doctor), and that the node was not removed, replaced or revoked since"

// offlineCommand does the work of `csm certificate issue-offline`.
func offlineCommand() *cobra.Command {
	var o offlinecli.Order
	var reason string
	var yes bool
	c := offlinecli.Issue(&o)
	c.Flags().StringVar(&reason, "reason", "", "reason, for the audit log")
	c.Flags().BoolVar(&yes, "yes", false, "take the risks that the command names")
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		g := term.Of(cmd)
		if reason == "" {
			return fault.NoReason()
		}
		risks := offlineRisks
		if o.Backup != "" {
			risks = append(risks[:len(risks):len(risks)], backupRisk)
		}
		for _, r := range risks {
			fmt.Fprintf(g.Err, "RISK: %s\n", r)
		}
		if !yes {
			return fault.New(fault.Refused, "not-confirmed", "nothing was signed").Do("add --yes when you take these risks")
		}
		ctx, cancel := g.Context(cmd.Context())
		defer cancel()
		var cfg settings.Config
		if cmd.Flags().Changed("config") {
			var err error
			if cfg, err = load(cmd); err != nil {
				return err
			}
		}
		order, err := o.InDefaultTenant()
		if err != nil {
			return err
		}
		return signOffline(ctx, g, order, cfg, reason)
	}
	group := &cobra.Command{Use: "offline", Short: "Work while every controller is down; `csm certificate issue-offline` starts this"}
	group.AddCommand(c)
	return group
}

func signOffline(ctx context.Context, g *term.Global, order offlinecli.Order, cfg settings.Config, reason string) error {
	o := recovery.OfflineOptions{DataDir: order.DataDir, Backup: order.Backup, Authority: order.Authority,
		Region: order.Region, Node: order.Node, Internode: order.Internode,
		Validity: time.Duration(order.Validity), Reason: reason, Config: cfg}
	request, err := admin.ReadInput(g.In, order.CSR)
	if err != nil {
		return err
	}
	if o.CSR, err = certificate.FindRequest(request); err != nil {
		return err
	}
	secret, err := admin.ReadInput(g.In, order.Share)
	if err != nil {
		return err
	}
	o.Share = keyring.NewSecret(secret)
	defer o.Share.Zero()
	for _, path := range []string{order.Out, order.Entry} {
		if _, err := os.Lstat(path); err == nil {
			return fault.New(fault.Conflict, "file-exists", "%s is there already", path).Do("name another file")
		}
	}
	res, err := recovery.OfflineIssue(ctx, o)
	if err != nil {
		return err
	}
	return writeOffline(g, res, order.Out, order.Entry)
}

// writeOffline writes the entry before the certificate, so that no certificate exists without its entry.
func writeOffline(g *term.Global, res recovery.OfflineResult, out, entry string) error {
	chain := append(certificate.EncodeDER(res.Chain...), certificate.EncodePEM(res.Roots...)...)
	for _, f := range []struct {
		path string
		body []byte
	}{{entry, res.Entry}, {out, chain}} {
		if err := os.WriteFile(f.path, f.body, 0o600); err != nil {
			return fault.Wrap(err, fault.Internal, "not-written", "%s", f.path).
				Do("choose a folder that you may write; nothing was handed out")
		}
	}
	if !res.AsOf.IsZero() {
		g.Say("signed with the state of %s", res.AsOf.UTC().Format(time.RFC3339))
	}
	for _, c := range res.Changes {
		g.Say("changed: %s", issuancecli.DescribeChange(api.Change{Field: c.Field, Asked: c.Asked, Issued: c.Issued, Reason: c.Reason}))
	}
	for _, r := range res.Revocation {
		g.Say("REVOCATION: %s", r)
	}
	g.Say("NOT RECORDED yet. As soon as a controller runs: csm certificate import %s", entry)
	sum := certificate.Fingerprint(res.Chain[0])
	v := map[string]any{"sha256": certificate.Hex(sum), "issuer": res.Issuer, "notAfter": res.NotAfter, "file": out,
		"entry": entry, "revocation": res.Revocation, "changes": res.Changes}
	if !res.AsOf.IsZero() {
		v["asOf"] = res.AsOf
	}
	return g.Print(term.View{Object: v,
		Text: fmt.Sprintf("signed by %s until %s: %s\n", admin.Short(res.Issuer), res.NotAfter.UTC().Format(time.RFC3339), out)})
}
