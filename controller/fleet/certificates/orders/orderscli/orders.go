package orderscli

import (
	"cmp"
	"crypto/x509"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/shell"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// leavesPerRequest keeps a request within the controller's limits.
const leavesPerRequest = 20

// Orders is `csm ca orders`.
func Orders(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "orders CA", Short: "List what nodes have ordered from your own CA, or write the open requests",
		Args: cobra.ExactArgs(1), ValidArgsFunction: a.CompleteWith(a.AuthorityNames),
		Example: "  csm ca orders corp\n  csm ca orders corp --out-dir requests\n  csm ca orders corp --retry"}
	dir := c.Flags().String("out-dir", "", "write each unanswered request to this folder, as CLUSTER_NODE.csr")
	retry := c.Flags().Bool("retry", false, "send the stopped orders, and the revocations that failed, again")

	return a.Run(c, func(s *cli.Session, args []string) error {
		name := s.AuthorityName(args[0])
		if *retry {
			if _, _, err := cli.Send(s, op.RetryOrders(name)); err != nil {
				return err
			}
		}

		signer, _, err := cli.Get(s, op.GetSigner(name))
		if err != nil {
			return err
		}
		all, _, raw, err := cli.List(s, op.ListOrders(name), 0)
		if err != nil {
			return err
		}

		view := ordersView(s, signer, all)
		if view.Object = raw; *dir != "" && !s.DryRun {
			written, err := writeRequests(*dir, args[0], all)
			if err != nil {
				return err
			}
			view.Note += "\n" + written
		}
		return s.Print(view)
	})
}

func ordersView(s *cli.Session, signer api.Signer, all []api.SignerOrder) term.View {
	slices.SortStableFunc(all, func(a, b api.SignerOrder) int {
		return cmp.Or(cmp.Compare(a.Node, b.Node), a.CreateTime.Compare(b.CreateTime))
	})

	t := &term.Table{Columns: []term.Column{{Name: "NODE"}, {Name: "STATE", Style: cli.StateStyle}, {Name: "ORDERED"}, {Name: "NEXT ORDER"},
		{Name: "NODE EXPIRES"}, {Name: "NAMES"}, {Name: "ORDER", Wide: true}}}
	notes := []string{"signer: " + describeSigner(signer)}
	for _, o := range all {
		t.Add(resource.Short(o.Node), o.State, s.Ago(o.CreateTime), s.Ago(o.NextOrderDue), s.Ago(o.NodeExpires), cli.NamesCell(o.Names),
			resource.Last(o.Name))
		if o.Problem != "" {
			notes = append(notes, strings.TrimSuffix(fmt.Sprintf("%s: %s\n  %s", resource.Short(o.Node), o.Problem, o.Remedy), "\n  "))
		}
	}
	return term.View{Table: t, Note: strings.Join(notes, "\n")}
}

// describeSigner returns the signer with the flags that a change must repeat.
func describeSigner(s api.Signer) string {
	words := []string{s.Signer}
	if s.AllowWeak {
		words = append(words, "--allow-weak")
	}
	if s.DNSOnly {
		words = append(words, "--dns-only")
	}
	if s.KeyAlgorithm != string(algorithm.Default) {
		words = append(words, "--algorithm", s.KeyAlgorithm)
	}
	if s.Subject != "" {
		words = append(words, "--subject", s.Subject)
	}
	for _, name := range s.AllowNames {
		words = append(words, "--allow-name", name)
	}
	return shell.Join(words...)
}

func writeRequests(dir, ca string, all []api.SignerOrder) (note string, _ error) {
	all = slices.DeleteFunc(slices.Clone(all), func(o api.SignerOrder) bool { return o.CSR == "" })
	if len(all) == 0 {
		return "no request waits to be signed, so nothing was written", nil
	}

	err := os.MkdirAll(dir, 0o755)
	for _, o := range all {
		file := filepath.Base(resource.Segment(o.Node, "clusters") + "_" + resource.Last(o.Node) + ".csr")
		err = cmp.Or(err, os.WriteFile(filepath.Join(dir, file), []byte(o.CSR), 0o644))
	}
	if err != nil {
		return "", fault.Wrap(err, fault.Invalid, "unwritable", "failed to write the requests to %s", dir).Do("name a folder that you can write to")
	}
	return fmt.Sprintf("requests written to %s: %d. Have them signed for servers, with their names, then run `csm ca answer %s FOLDER`",
		dir, len(all), ca), nil
}

// Answer is `csm ca answer`.
func Answer(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "answer CA FILE...", Short: "Return the certificates that your own CA has signed for nodes", Args: cobra.MinimumNArgs(2),
		Long: "Give files, folders or zips in any order: PEM, DER or PKCS#7, with or without the chain. CSM finds each order by its key, and checks\n" +
			"names, usages, dates and the pinned root. A renewed intermediate replaces the one that nodes serve.",
		Example: "  csm ca answer corp signed/\n  csm ca answer corp n1.cer n2.p7b issuing-ca.pem --dry-run"}

	return a.Run(c, func(s *cli.Session, args []string) error {
		certs, err := readAnswers(s.In, args[1:], func(why string) { s.Say("skipped %s", why) })
		if err != nil {
			return err
		}

		var all api.OrderReceipts
		for _, batch := range batches(certs) {
			body := api.AnswerOrdersRequest{Certificates: string(certificate.EncodePEM(batch...))}
			v, _, err := cli.Send(s, op.AnswerOrders(s.AuthorityName(args[0]), body))
			if err != nil {
				return err
			}
			all.Receipts = append(all.Receipts, v.Receipts...)
		}
		return printReceipts(s, all)
	})
}

// batches splits the leaves, and gives each part all CAs.
func batches(certs []*x509.Certificate) (out [][]*x509.Certificate) {
	leaves := slices.DeleteFunc(slices.Clone(certs), func(c *x509.Certificate) bool { return c.IsCA })
	cas := slices.DeleteFunc(slices.Clone(certs), func(c *x509.Certificate) bool { return !c.IsCA })
	if len(leaves) == 0 {
		return [][]*x509.Certificate{cas}
	}

	for part := range slices.Chunk(leaves, leavesPerRequest) {
		out = append(out, slices.Concat(part, cas))
	}
	return out
}

func printReceipts(s *cli.Session, all api.OrderReceipts) error {
	text, refused := "", 0
	for _, r := range all.Receipts {
		who := cmp.Or(resource.Short(r.Node), r.Subject)
		if len(r.Problems) > 0 {
			text += problemLines(who+": refused: ", r.Problems)
			refused++
		} else {
			text += fmt.Sprintf("%s: accepted, expires %s\n", who, s.Ago(r.NotAfter))
		}
	}
	if err := s.Print(term.View{Object: all, Text: text}); err != nil || refused == 0 {
		return err
	}

	code := fault.Partial
	if refused == len(all.Receipts) {
		code = fault.Refused
	}
	return fault.New(code, "answer-refused", "%d of %d certificates were refused", refused, len(all.Receipts)).
		Do("correct what is listed for each, and run this command again")
}
