package approvalcli

import (
	"encoding/json"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func fetch(a *cli.App) *cobra.Command {
	var file cli.StoreFile
	c := &cobra.Command{Use: "fetch APPROVAL",
		Short: "Run your approved request, and get its certificate or result",
		Long: "The command sends the approved request again. With --wait it first waits for the decision. Repeating the original\n" +
			"command does the same, and is the way to take a private key. Exit code 9 means that the request is still pending.",
		Example: "  csm approval fetch k3m7q2xw4d --out app.pem\n  csm approval fetch k3m7q2xw4d --wait"}
	file.Flags(c, keystore.FilePEM, keystore.FileDER, keystore.FilePKCS7)
	return run(a, c, func(s *cli.Session, name string) error {
		v, _, err := cli.Get(s, op.GetApproval(name))
		if err != nil {
			return err
		}
		if err := checkOutput(s, v, &file); err != nil {
			return err
		}
		raw, err := s.SendApproved(v)
		if fault.HasReason(err, "approval-used") && givesCertificate(v) {
			return fault.From(err).Do("get the certificate with `csm certificate export %s`", cli.Finger(resource.Last(v.Result)))
		}
		if err != nil || s.DryRun {
			return err
		}
		if !givesCertificate(v) {
			var result any = raw
			if len(raw) == 0 {
				result = map[string]string{"name": name, "state": "used"}
			}
			return s.Print(term.View{Object: result, Text: "done: " + v.Plan.Verb + " " + v.Plan.Name + "\n" + downloadHint(v, raw)})
		}
		return writeCertificate(s, raw, &file)
	})
}

// downloadHint names the command that saves the bundle which a request has made, or returns "".
func downloadHint(v api.Approval, response json.RawMessage) string {
	var made struct{ Name, Bundle string }
	_ = json.Unmarshal(response, &made) // any other response names no bundle
	name := cli.Pick(made.Bundle, made.Name)
	if !strings.Contains(name, "/bundles/") || strings.HasSuffix(v.Request.Path, ":revoke") {
		return ""
	}
	return "save the bundle with: csm bundle download " + resource.Last(name) + " -T " + resource.Segment(name, "tenants") + "\n"
}

func givesCertificate(v api.Approval) bool {
	return strings.HasSuffix(v.Request.Path, "/certificates:issue") || v.Action == plan.SignCA
}

// checkOutput finds mistakes in the flags before the approval is used.
func checkOutput(s *cli.Session, v api.Approval, file *cli.StoreFile) error {
	switch {
	case v.Action == plan.ExportKey:
		return fault.New(fault.Invalid, "usage", "this request takes a private key, which needs the flags of its own command").
			Do("repeat `csm certificate take-key %s` with the same --recipient, if any", cli.Finger(resource.Last(v.Plan.Name)))
	case v.Plan.Secret:
		return fault.New(fault.Invalid, "usage", "this request sends or returns a secret, which an approval does not store").
			Do("repeat the command that asked for the approval")
	case givesCertificate(v):
		return file.Prepare(s, false)
	case file.Out != "" || file.Format != "":
		return fault.New(fault.Invalid, "usage", "this request gives no certificate").Do("leave out --out and --format")
	}
	return nil
}

func writeCertificate(s *cli.Session, raw json.RawMessage, file *cli.StoreFile) error {
	var issued api.IssuedCertificate // a CertifiedCA has the same name, chain and warnings
	if err := cli.Decode(raw, &issued); err != nil {
		return err
	}
	finger := cli.Finger(resource.Last(issued.Name))
	s.Warn(issued.Warnings)
	if issued.Problem != "" {
		s.Say("warning: not stored in Vault: %s", issued.Problem)
	}
	if issued.Key != nil {
		s.Say("the private key waits: csm certificate take-key %s --out FILE", finger)
	}
	if file.Out == "" && file.Format == "" {
		return s.Print(term.View{Object: raw, Text: issued.Chain})
	}
	certs, err := certificate.DecodePEM([]byte(issued.Chain))
	if err == nil {
		err = file.Write(s, nil, certs)
	}
	if err != nil {
		return fault.Wrap(err, fault.Partial, "not-written", "the certificate %s was issued, but not written", finger).
			Do("get it with `csm certificate export %s`", finger)
	}
	if file.Out == "" {
		return nil
	}
	return s.Print(term.View{Object: raw, Text: "issued " + finger + "\n"})
}
