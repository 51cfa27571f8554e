package authoritycli

import (
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	ui "github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// crossCollection is where the cross-certificates of an authority are.
const crossCollection = "/crossCertificates"

type crossView struct {
	Name, Subject, Issuer, SHA256, Chain string
	NotAfter                             time.Time
}

// installCross keeps a cross-certificate that another CA signed for one of ours.
func installCross(s *cli.Session, authority, pem string) error {
	ans, err := s.Post(authority+crossCollection, map[string]any{"chain": pem})
	if err != nil || s.DryRun {
		return err
	}
	var v crossView
	if err := cli.Decode(ans.Body, &v); err != nil {
		return err
	}
	return s.Print(ui.View{Object: ans.Body, Table: crossTable(s, v),
		Note: "`csm ca chain " + cli.Short(authority) + " --cross` prints what servers send"})
}

func crossTable(s *cli.Session, all ...crossView) *ui.Table {
	t := &ui.Table{Columns: []ui.Column{{Name: "CA"}, {Name: "SIGNED BY"}, {Name: "EXPIRES", Style: cli.Expiry}, {Name: "SHA256"}}}
	for _, v := range all {
		t.Add(v.Subject, v.Issuer, s.Ago(v.NotAfter), cli.Finger(v.SHA256))
	}
	return t
}

// crossChains are the cross-certificates of an authority as servers send them: PEM.
func crossChains(s *cli.Session, authority string) (string, error) {
	items, _, _, err := cli.List[crossView](s, authority+crossCollection, nil, 0)
	var b strings.Builder
	for _, v := range items {
		b.WriteString(v.Chain)
	}
	return b.String(), err
}

func caCrossRemove(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "cross-remove CA SHA256", Short: "Remove a cross-certificate that an external CA signed",
		Args: cobra.ExactArgs(2), ValidArgsFunction: a.CompleteWith(a.AuthorityNames),
		Long:    "SHA256 is the fingerprint of the cross-certificate or its beginning. Servers that send it already go on.",
		Example: "  csm ca cross-remove corp 9f2c1a --reason 'partnership ended'"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		if err := s.NeedReason(); err != nil {
			return err
		}
		items, _, _, err := cli.List[crossView](s, s.AuthorityName(args[0])+crossCollection, nil, 0)
		if err != nil {
			return err
		}
		var found []crossView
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
		ans, err := s.Post(found[0].Name+":remove", map[string]any{"reason": s.Reason})
		if err != nil || s.DryRun {
			return err
		}
		return s.Print(ui.View{Object: ans.Body, Text: "removed " + cli.Finger(found[0].SHA256) + "\n"})
	})
}
