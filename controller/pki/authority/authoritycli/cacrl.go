package authoritycli

import (
	"encoding/json"
	"encoding/pem"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func caCRL(a *cli.App) *cobra.Command {
	var asPEM, deltas, build bool
	c := &cobra.Command{Use: "crl CA[/ISSUER]", Short: "Show, download or rebuild revocation lists", Args: cobra.ExactArgs(1),
		ValidArgsFunction: a.CompleteWith(a.AuthorityNames),
		Long: "Lists the revocation lists of an issuer, or of a CA with all its issuers, as the controller that answers publishes them.\n" +
			"--pem prints the complete lists for programs that read them from a file, like nginx (ssl_crl), HAProxy (crl-file) and OpenSSL.\n" +
			"Controllers build lists by themselves after each revocation. --build is for a controller whose clock or key store was repaired.",
		Example: "  csm ca crl main\n  csm ca crl main --pem > crl.pem\n  csm ca crl main/eu-west-1 --build"}
	f := c.Flags()
	f.BoolVar(&asPEM, "pem", false, "print the complete lists as PEM")
	f.BoolVar(&deltas, "delta", false, "like --pem, with the delta lists")
	f.BoolVar(&build, "build", false, "rebuild the lists on the controller that answers")
	return a.Run(c, func(s *cli.Session, args []string) error {
		issuers, err := listing(s, args[0])
		if err != nil {
			return err
		}
		var all []api.CRL
		raws := []any{}
		for _, name := range issuers {
			lists, items, err := crlsOf(s, name, build, asPEM && !deltas)
			if err != nil {
				return err
			}
			all, raws = append(all, lists...), append(raws, items...)
		}
		if asPEM || deltas {
			return printPEM(s, all, deltas)
		}
		t := &term.Table{Columns: []term.Column{{Name: "LIST"}, {Name: "KIND"}, {Name: "ENTRIES", Right: true}, {Name: "ISSUED"},
			{Name: "EXPIRES"}, {Name: "NUMBER"},
			{Name: "BASE", Wide: true}, {Name: "BYTES", Wide: true, Right: true}, {Name: "URLS", Wide: true}}}
		for _, l := range all {
			issuer, id, _ := strings.Cut(l.Name, "/crls/")
			t.Add(cli.Short(resource.Parent(issuer))+"/"+resource.Last(issuer)+"/"+id, l.Kind, fmt.Sprint(l.Entries),
				s.Ago(l.ThisUpdate), s.Ago(l.NextUpdate), l.Number,
				l.BaseNumber, fmt.Sprint(l.Size), strings.Join(l.URLs, " "))
		}
		return s.Print(term.View{Object: map[string]any{"items": raws}, Items: raws, Table: t})
	})
}

// listing are the issuers that an argument names: one, or all of a CA.
func listing(s *cli.Session, arg string) (names []string, err error) {
	name := s.AuthorityName(arg)
	if strings.HasPrefix(name, "system/") {
		return nil, fault.New(fault.Invalid, "system-lists",
			"the system CA has no lists to manage: controllers look up revoked identities in their state").Do("name a CA of `csm ca list`")
	}
	one := ""
	if ca, issuer, ok := strings.Cut(arg, "/"); ok && !strings.HasPrefix(arg, "tenants/") {
		name, one = s.AuthorityName(ca), issuer
	} else if issuer := resource.Segment(name, "issuers"); issuer != "" {
		name, one = resource.Parent(name), issuer
	}
	if one != "" {
		return []string{resource.Issuer(name, one)}, nil
	}
	v, _, err := cli.Get(s, op.GetAuthority(name))
	for _, i := range v.Issuers {
		names = append(names, i.Name)
	}
	return names, err
}

func crlsOf(s *cli.Session, issuer string, build, completeOnly bool) (lists []api.CRL, raws []any, err error) {
	send, r := cli.Get[api.CRLs], op.ListCRLs(issuer, op.ListCRLsQuery{CompleteOnly: completeOnly})
	if build {
		send, r = cli.Send, op.BuildCRLs(issuer)
	}
	all, raw, err := send(s, r)
	if err != nil {
		return nil, nil, err
	}
	var verbatim op.Page[json.RawMessage]
	err = cli.Decode(raw, &verbatim)
	for _, item := range verbatim.Items {
		raws = append(raws, item)
	}
	return all.Items, raws, err
}

func printPEM(s *cli.Session, lists []api.CRL, deltas bool) error {
	if !deltas {
		lists = slices.DeleteFunc(lists, func(l api.CRL) bool { return l.Kind == "delta" })
	}
	var text strings.Builder
	for _, l := range lists {
		der, _, err := cli.Get(s, op.DownloadCRL(l.Name))
		if err != nil {
			return err
		}
		if err := pem.Encode(&text, &pem.Block{Type: "X509 CRL", Bytes: der}); err != nil {
			return err
		}
	}
	return s.Print(term.View{Object: map[string]string{"pem": text.String()}, Text: text.String()})
}
