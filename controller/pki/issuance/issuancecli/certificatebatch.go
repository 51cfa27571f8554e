package issuancecli

import (
	"cmp"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// A controller takes 100 requests and 256 KiB in one call. batchBytes leaves room for the other fields.
const batchRequests, batchBytes = 100, 192 << 10

// batchFile is a request that was read from a file, and the file that its certificate goes to.
type batchFile struct{ in, out, csr string }

// batchIssue is one run of issue-batch.
type batchIssue struct {
	*cli.Session
	authority, region, template, folder string
	validity                            cli.Span

	// results has every result. issued has the certificates that were written, and items has them as JSON.
	results []json.RawMessage
	issued  []api.Certificate
	items   []any
	// firstFailure is the error of the first request that was refused.
	firstFailure error
}

func certificateIssueBatch(a *cli.App) *cobra.Command {
	var b batchIssue
	c := &cobra.Command{Use: "issue-batch FILE...", Short: "Issue certificates for many CSRs", Args: cobra.MinimumNArgs(1),
		Long: "Each FILE holds one request (CSR). The certificate for NAME.csr is written to NAME.pem in --out-dir, with the CAs above it.\n" +
			"Each request succeeds or fails alone. A request whose output file exists is skipped, so run the command again after a failure.",
		Example: "  csm certificate issue-batch requests/*.csr --ca root --out-dir certificates\n" +
			"  csm certificate issue-batch requests/*.csr --ca root --template server --ttl 90d --out-dir certificates"}
	f := c.Flags()
	f.StringVar(&b.authority, "ca", "", "CA that signs")
	f.StringVar(&b.folder, "out-dir", "", "folder for the certificates; it is created if needed")
	f.StringVar(&b.region, "region", "", "prefer the issuing CA of this region")
	f.StringVar(&b.template, "template", "", "application, server, or a template of the tenant; default from each request")
	f.Var(&b.validity, "ttl", "lifetime, like 30d or 720h (default from the template)")
	_ = c.MarkFlagRequired("ca")
	_ = c.MarkFlagRequired("out-dir")
	return a.Run(c, func(s *cli.Session, args []string) error {
		b.Session = s
		files, err := b.read(args)
		if err == nil && !s.DryRun {
			err = checkWritable(b.folder)
		}
		if err != nil {
			return err
		}
		for rest := files; len(rest) > 0 && err == nil; {
			n := batchLength(rest)
			err, rest = b.send(rest[:n]), rest[n:]
		}
		return b.report(len(files), err)
	})
}

// read checks every file before anything is issued. It leaves out the requests that have a certificate file.
func (b *batchIssue) read(paths []string) (files []batchFile, err error) {
	sources := map[string]string{}
	for _, path := range paths {
		name := filepath.Base(path)
		out := filepath.Join(b.folder, strings.TrimSuffix(name, filepath.Ext(name))+".pem")
		if other, taken := sources[out]; taken {
			return nil, fault.New(fault.Invalid, "usage", "the certificates for %s and %s would both go to %s", other, path, out).
				Do("rename one of the files")
		}
		sources[out] = path
		der, err := RequestFile(b.Session, path)
		if err != nil {
			f := fault.From(err)
			return nil, fault.New(f.Code, f.Reason, "%s: %s", path, f.Message).Do("%s", f.Remedy)
		}
		if _, err := os.Lstat(out); err == nil {
			b.Say("skipped %s: %s exists", path, out)
			continue
		}
		files = append(files, batchFile{path, out, string(certificate.EncodeRequest(der))})
	}
	return files, nil
}

// checkWritable keeps an unwritable folder from costing a batch of certificates.
func checkWritable(folder string) error {
	err := os.MkdirAll(folder, 0o755)
	if err == nil {
		var f *os.File
		if f, err = os.CreateTemp(folder, ".csm-"); err == nil {
			f.Close()
			return os.Remove(f.Name())
		}
	}
	return fault.Wrap(err, fault.Invalid, "not-written", "the folder %s cannot be written", folder).Do("name another with --out-dir")
}

// batchLength returns how many of the files go into the next call.
func batchLength(files []batchFile) (n int) {
	for size := 0; n < min(len(files), batchRequests); n++ {
		if size += len(files[n].csr); size > batchBytes && n > 0 {
			break
		}
	}
	return n
}

// send makes one call and writes its certificates. An error ends the command.
func (b *batchIssue) send(files []batchFile) error {
	var body api.BatchIssueBody
	for _, f := range files {
		body.Requests = append(body.Requests, api.BatchIssueRequest{CSR: f.csr, Authority: b.AuthorityName(b.authority), Region: b.region,
			Template: b.template, Validity: b.validity.String()})
	}
	answer, raw, err := cli.Send(b.Session, op.BatchIssueCertificates(b.TenantName(), body))
	if err != nil {
		return err
	}
	var verbatim struct{ Results []json.RawMessage } // for -o json
	if err := cli.Decode(raw, &verbatim); err != nil {
		return err
	}
	if len(answer.Results) != len(files) {
		return fault.New(fault.Internal, "bad-answer", "the controller sent %d results for %d requests", len(answer.Results), len(files))
	}
	b.results = append(b.results, verbatim.Results...)
	for i, r := range answer.Results {
		if err := b.take(files[i], r, verbatim.Results[i]); err != nil {
			return err
		}
	}
	return nil
}

// take writes the certificate of one result, or shows its error. A file that cannot be written does not stop the others.
func (b *batchIssue) take(f batchFile, r api.BatchIssueResult, raw json.RawMessage) error {
	if p := r.Error; p != nil {
		b.fail(f, fault.New(fault.ParseCode(p.Code), p.Reason, "%s", p.Detail).Do("%s", p.Remedy))
		return nil
	}
	var verbatim struct{ Certificate json.RawMessage }
	var row api.Certificate
	if err := cmp.Or(cli.Decode(raw, &verbatim), cli.Decode(verbatim.Certificate, &row)); err != nil {
		return err
	}
	v := r.Certificate
	for _, c := range v.Changes {
		b.Say("%s: changed: %s", f.in, DescribeChange(c))
	}
	for _, w := range v.Warnings {
		b.Say("%s: warning: %s", f.in, w)
	}
	if !b.DryRun {
		if err := atomicfile.Create(f.out, []byte(v.Chain), 0o644); err != nil {
			finger := cli.Finger(resource.Last(v.Name))
			b.fail(f, fault.New(fault.Partial, "not-written", "the certificate %s was issued, but not written: %v", finger, err).
				Do("get it with `csm certificate export %s`", finger))
			return nil
		}
	}
	b.issued, b.items = append(b.issued, row), append(b.items, verbatim.Certificate)
	return nil
}

func (b *batchIssue) fail(f batchFile, why *fault.Error) {
	b.Say("%s: failed: %s", f.in, strings.TrimSuffix(why.Message+"; "+why.Remedy, "; "))
	if b.firstFailure == nil {
		b.firstFailure = why
	}
}

// report prints the results. stopped is the error that ended the calls early, if any.
func (b *batchIssue) report(requests int, stopped error) error {
	if len(b.results) > 0 || stopped == nil {
		v := term.View{Object: map[string]any{"results": append([]json.RawMessage{}, b.results...)}, Items: append([]any{}, b.items...)}
		if !b.DryRun {
			v.Table = certificateTable(b.Session, b.issued...)
		} else {
			v.Pairs.Add("would issue", "%d of %d certificates", len(b.issued), requests)
		}
		if err := b.Print(v); err != nil {
			return err
		}
	}
	failure := cmp.Or(stopped, b.firstFailure)
	if failure == nil || len(b.issued) == 0 || b.DryRun {
		return failure
	}
	if stopped != nil {
		b.Say("stopped: %v", stopped)
	}
	return fault.New(fault.Partial, "not-all-issued", "%d of %d requests have no certificate file", requests-len(b.issued), requests).
		Do("remove the causes shown above, then run the command again; it skips the requests that are done")
}
