package authoritycli

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// installCross keeps a cross-certificate that another CA signed for one of ours.
func installCross(s *cli.Session, authority string, body api.AddCrossCertificateRequest) error {
	r := op.AddCrossCertificate(authority, body)
	return cli.PrintSend(s, r, func(s *cli.Session, v api.CrossCertificate) term.View {
		t := &term.Table{Columns: []term.Column{{Name: "CA"}, {Name: "SIGNED BY"}, {Name: "EXPIRES", Style: cli.Expiry}, {Name: "SHA256"}}}
		t.Add(v.Subject, v.Issuer, s.Ago(v.NotAfter), cli.Finger(v.SHA256))
		if body.Serve {
			return term.View{Table: t, Note: "each node sends it from its next renewal on; to renew now, see `csm rollout plan -c CLUSTER`"}
		}

		return term.View{Table: t, Note: "`csm ca chain " + cli.Short(authority) + " --cross` prints what servers send"}
	})
}

// crossChains are the cross-certificates of an authority as servers send them: PEM.
func crossChains(s *cli.Session, authority string) (pem []byte, err error) {
	items, _, _, err := cli.List(s, op.ListCrossCertificates(authority), 0)
	for _, v := range items {
		pem = append(pem, v.Chain...)
	}
	return pem, err
}

func caCrossRemove(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "cross-remove CA SHA256", Short: "Remove a cross-certificate that an external CA signed",
		Args: cobra.ExactArgs(2), ValidArgsFunction: a.CompleteWith(a.AuthorityNames),
		Long:    "SHA256 is the fingerprint of the cross-certificate or its beginning. Servers that send it already go on; nodes until they renew.",
		Example: "  csm ca cross-remove corp 9f2c1a --reason 'partnership ended'"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		if err := s.NeedReason(); err != nil {
			return err
		}
		items, _, _, err := cli.List(s, op.ListCrossCertificates(s.AuthorityName(args[0])), 0)
		if err != nil {
			return err
		}
		var found []api.CrossCertificate
		var all []string
		for _, v := range items {
			all = append(all, cli.Finger(v.SHA256)+" signed by "+v.Issuer)
			if strings.HasPrefix(v.SHA256, strings.ToLower(args[1])) {
				found = append(found, v)
			}
		}
		if len(found) != 1 {
			return fault.New(fault.NotFound, "no-cross-certificate", "%d cross-certificates of %s begin with %.64q",
				len(found), args[0], args[1]).Do("choose one of: %s", strings.Join(all, "; "))
		}
		if _, _, err := cli.Send(s, op.RemoveCrossCertificate(found[0].Name, api.Why{Reason: s.Reason})); err != nil || s.DryRun {
			return err
		}
		return s.Print(term.View{Object: map[string]string{"name": found[0].Name, "state": "deleted"},
			Text: "removed " + cli.Finger(found[0].SHA256) + "\n"})
	})
}
