package auditcli

import (
	"cmp"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func custodyCommand(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "custody NAME", Short: "Show the chain of custody of a key or certificate",
		Args: cobra.ExactArgs(1),
		Long: "Show everything that the audit log says about one key or certificate: request, approval, signature, install, " +
			"proof, " +
			"export and revocation.\n\nNAME is a certificate as `csm certificate get` takes it, a key as certificateKeys/SHA256, " +
			"or an issuer as AUTHORITY/ISSUER. A full name works too.",
		ValidArgsFunction: a.CompleteWith(a.CertificateNames),
		Example:           "  csm audit custody 9f2c01ab\n  csm audit custody main/root\n  csm audit custody 9f2c01ab -o json"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		name, err := custodyName(s, strings.TrimSpace(args[0]))
		if err != nil {
			return err
		}
		v, raw, err := cli.Get(s, op.GetCustody(op.GetCustodyQuery{Name: name}))
		if fault.HasReason(err, "resident-elsewhere") {
			tenant := resource.Tenant(resource.Segment(name, "tenants"))
			v, raw, err = cli.Get(s, op.GetTenantCustody(tenant, op.GetTenantCustodyQuery{Name: name}))
		}
		if err != nil {
			return err
		}
		if format := s.Format(); format != "table" && format != "wide" {
			return s.Print(term.View{Object: raw})
		}
		return printCustody(s, v)
	})
}

func custodyName(s *cli.Session, arg string) (string, error) {
	switch parts := strings.Split(arg, "/"); {
	case len(parts) == 1:
		return s.CertificateName(arg)
	case len(parts) == 2 && parts[0] != "certificates" && parts[0] != "certificateKeys":
		return s.AuthorityName(parts[0]) + "/issuers/" + parts[1], nil
	}
	name := strings.TrimPrefix(strings.TrimPrefix(strings.TrimSpace(arg), "/"), "v1/")
	if strings.HasPrefix(name, "tenants/") || strings.HasPrefix(name, "system/") {
		return name, nil
	}
	return s.TenantName() + "/" + name, nil
}

func printCustody(s *cli.Session, v api.AuditCustody) error {
	var p term.Pairs
	p.Add("custody of", "%s", v.Name)
	for _, c := range v.Certificates {
		if c.Name != v.Name {
			p.Add("certificate", "%s", c.Name)
		}
		p.Add("subject", "%s", c.Subject)
		p.Add("serial", "%s", c.Serial)
		p.Add("issuer", "%s", c.Issuer)
		p.Add("key", "sha256:%s", c.KeySHA256)
		p.Add("state", "%s", c.State)
		p.Add("valid until", "%s", s.At(c.NotAfter))
	}
	if err := s.Print(term.View{Pairs: p}); err != nil {
		return err
	}
	t := &term.Table{Columns: []term.Column{{Name: "SEQ", Right: true}, {Name: "TIME (UTC)"}, {Name: "WHO"}, {Name: "FROM"},
		{Name: "ACTION"},
		{Name: "RESULT", Style: resultStyle}, {Name: "NOTE"}, {Name: "RESOURCE", Wide: true}, {Name: "CHANGES", Wide: true}}}
	for _, e := range v.Entries {
		t.Add(seqCell(e), e.Time.UTC().Format(time.DateTime), whoCell(e), e.Source, e.Action, resultCell(e), noteCell(e),
			resourceCell(e), changesCell(e))
	}
	view := term.View{Table: t}
	if v.Truncated {
		view.Note = "There are more entries than one page holds. Use `csm audit search --resource NAME` for all."
	}
	if _, err := s.Out.Write([]byte("\n")); err != nil {
		return err
	}
	return s.Print(view)
}

// noteCell picks what matters most about a step in the life of a certificate.
func noteCell(e api.AuditEntry) string {
	var parts []string
	for _, part := range []string{e.Details["template"], e.Details["operation"], e.Details["token"], e.Details["store"],
		e.Details["outcome"], e.Details["kind"], e.Details["address"], e.After["proof.verdict"], e.After["request.state"],
		e.Details["crlReason"], e.After["issuer.state"], e.After["key.algorithm"], cmp.Or(e.Reason, okMessage(e))} {
		if part != "" {
			parts = append(parts, part)
		}
	}
	return strings.Join(parts, ", ")
}
