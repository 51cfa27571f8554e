package issuancecli

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// foreignFile is a file with certificates of other CAs.
type foreignFile struct{ source, passwordFile string }

func (f foreignFile) add(s *cli.Session, path string, data []byte) error {
	password, err := s.Password(f.passwordFile)
	if err != nil {
		return err
	}
	all, err := readForeign(data, password)
	if err != nil {
		return err
	}
	for i := range all {
		all[i].Path = path
	}
	return importForeign(s, cli.Pick(f.source, sourceOf(path)), all)
}

var unnameable = regexp.MustCompile(`[^a-z0-9._-]+`)

// sourceOf makes a name of a file's name.
func sourceOf(path string) string {
	name := unnameable.ReplaceAllString(strings.ToLower(filepath.Base(path)), "-")
	return cli.Pick(strings.Trim(name[:min(len(name), 63)], "._-"), "stdin")
}

// readForeign reads the certificates of a file in any format.
func readForeign(data, password []byte) ([]api.ImportedCertificate, error) {
	format := keystore.Sniff(data)
	if format != keystore.PKCS12 && format != keystore.JKS {
		certs, err := certificate.ReadCertificates(data)
		if format == "" {
			format = "DER"
		}
		var out []api.ImportedCertificate
		for i, c := range certs {
			out = append(out, api.ImportedCertificate{Der: c.Raw, Entry: strconv.Itoa(i), Format: string(format)})
		}
		return out, err
	}
	entries, err := keystore.Entries(data, password)
	if fault.HasReason(err, "wrong-password") {
		return nil, fault.New(fault.Invalid, "wrong-password", "the password does not open the %s store", format).
			Do("name a file that holds its password with --password-file")
	}
	if fault.HasReason(err, "keystore-too-large") {
		return nil, fault.From(err).Do("import its certificates as PEM: keytool -list -rfc -keystore FILE > all.pem")
	}
	if err != nil {
		return nil, err
	}
	var out []api.ImportedCertificate
	for _, e := range entries {
		out = append(out, entryOf(e, format)...)
	}
	if len(out) == 0 {
		return nil, fault.New(fault.Invalid, "no-certificate", "no certificate can be read from the %s store", format).
			Do("name a file that holds its password with --password-file")
	}
	return out, nil
}

func entryOf(e keystore.Entry, format keystore.Format) (out []api.ImportedCertificate) {
	for i, c := range e.Chain {
		name := e.Alias
		if e.PrivateKey {
			name = fmt.Sprintf("%s/%d", e.Alias, i)
		}
		out = append(out, api.ImportedCertificate{Der: c.Raw, Entry: name, Format: string(format),
			HasPrivateKey: e.PrivateKey && i == 0})
	}
	return out
}

const (
	// maxPartBytes keeps a request below the 256 KiB of a REST body, and so also below its 2000 items.
	maxPartBytes = 240 << 10
	// maxForeign is the largest certificate that REST takes, in bytes.
	maxForeign = 64 << 10
)

// split packs certificates into requests, each certificate once. It returns one empty part for no certificates, and how many
// are too large for any request.
func split(all []api.ImportedCertificate) (parts [][]api.ImportedCertificate, batch string, tooLarge int) {
	parts = [][]api.ImportedCertificate{nil}
	size, seen, whole := 0, map[[sha256.Size]byte]bool{}, sha256.New()
	for _, c := range all {
		encoded, _ := json.Marshal(c) // bytes, strings and a bool cannot fail
		sum := sha256.Sum256(encoded)
		if seen[sum] {
			continue
		}
		seen[sum] = true
		if len(c.Der) > maxForeign {
			tooLarge++
			continue
		}
		whole.Write(sum[:])
		if size += len(encoded) + 1; size > maxPartBytes {
			parts, size = append(parts, nil), len(encoded)
		}
		parts[len(parts)-1] = append(parts[len(parts)-1], c)
	}
	return parts, hex.EncodeToString(whole.Sum(nil)), tooLarge
}

// importForeign puts certificates into the inventory under a name; none removes what is there.
func importForeign(s *cli.Session, source string, all []api.ImportedCertificate) error {
	parts, batch, tooLarge := split(all)
	if tooLarge > 0 && len(parts[0]) == 0 {
		return fault.New(fault.Invalid, "too-large", "each certificate of the file is larger than %d KiB", maxForeign>>10)
	}
	total := api.ImportedFound{LeftOut: tooLarge}
	for i, certificates := range parts {
		body := api.ImportFoundBody{Source: source, Certificates: certificates}
		if len(parts) > 1 {
			body.Part = &api.ImportPart{Batch: batch, Before: total.Certificates, Last: i == len(parts)-1}
		}
		v, _, err := cli.Send(s, op.ImportFoundCertificates(s.TenantName(), body))
		if err != nil && i > 0 {
			return fault.Wrap(err, fault.Partial, "import-incomplete", "the import stopped after %d of %d certificates",
				total.Certificates, len(all)).Do("run the same command again")
		}
		if err != nil || s.DryRun {
			return err
		}
		total = api.ImportedFound{Name: v.Name, Certificates: total.Certificates + v.Certificates, LeftOut: total.LeftOut + v.LeftOut}
	}
	text := fmt.Sprintf("imported %s as %s\n", countCertificates(total.Certificates), source)
	if len(all) == 0 {
		text = fmt.Sprintf("removed what was imported as %s\n", source)
	}
	if err := s.Print(term.View{Object: total, Text: text}); err != nil || total.LeftOut == 0 {
		return err
	}
	return fault.New(fault.Partial, "left-out", "%d certificates are too large or unreadable, and are left out", total.LeftOut).
		Do("look at the file with `csm certificate inspect`")
}
