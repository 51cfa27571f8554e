package tenantcli

import (
	"archive/zip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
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

func export(a *cli.App) *cobra.Command {
	var out string
	c := &cobra.Command{Use: "export NAME", Short: "Write everything about a tenant, except private keys, to a ZIP file",
		Args: cobra.ExactArgs(1),
		Long: "The file holds each collection of the tenant as JSON lines, and its valid certificates as PEM. The command reads with\n" +
			"your permissions. If it cannot read a part, it writes the rest, names the part and exits with 8.",
		Example: "  csm tenant export acme\n  csm tenant export acme --out acme-2027.zip"}
	c.Flags().StringVar(&out, "out", "", "file to create (default NAME.zip)")
	return run(a, c, func(s *cli.Session, name string) error {
		manifest, raw, err := cli.Send(s, op.ExportTenant(name))
		if err != nil || s.DryRun {
			return err
		}
		e := &exporter{Session: s, tenant: name, items: map[string][]string{}, Counts: map[string]int{},
			File: cli.Pick(out, resource.Last(name)+".zip")}
		if err := e.writeFile(manifest.Parts, raw); err != nil {
			return err
		}
		if err := s.Print(term.View{Object: e, Text: fmt.Sprintf("wrote %s (CAs: %d, clusters: %d, certificates: %d)\n",
			e.File, e.Counts["authorities"], e.Counts["clusters"], e.Counts["certificates"])}); err != nil || len(e.Missing) == 0 {
			return err
		}
		remedy := "run it again as an administrator or auditor of the tenant"
		if e.withheld > 0 || e.lacksArchive {
			remedy = "correct what `csm status` says about the ledger or the archive, and export again; abandoned content cannot return"
		}
		return fault.New(fault.Partial, "export-incomplete", "the export lacks %s", strings.Join(e.Missing, "; ")).Do("%s", remedy)
	})
}

// exporter copies a tenant into a ZIP file. Its exported fields are the command's result.
type exporter struct {
	*cli.Session `json:"-"`
	File         string         `json:"file"`
	Counts       map[string]int `json:"counts"`
	Missing      []string       `json:"missing,omitempty"`

	tenant string
	zip    *zip.Writer
	// items holds the IDs in each collection that has collections below it, and the IDs of the valid certificates.
	items map[string][]string
	// withheld counts the valid certificates whose content the controller cannot supply.
	withheld     int
	lacksArchive bool
}

// writeFile removes the file again if it fails, so that an incomplete file is never mistaken for an export.
func (e *exporter) writeFile(parts []api.ExportPart, manifest []byte) error {
	f, err := os.OpenFile(e.File, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return fault.Wrap(err, fault.Invalid, "no-file", "cannot create the export").Do("name another file with --out")
	}
	e.zip = zip.NewWriter(f)
	if err = e.writeParts(parts, manifest); err == nil {
		err = errors.Join(e.zip.Close(), f.Sync())
	}
	if err = errors.Join(err, f.Close()); err != nil {
		_ = os.Remove(e.File)
	}
	return err
}

func (e *exporter) writeParts(parts []api.ExportPart, manifest []byte) error {
	if err := e.add("tenant.json", manifest); err != nil {
		return err
	}
	for _, p := range parts {
		if parent, _, nested := strings.Cut(p.Path, "/*/"); nested {
			e.items[parent] = nil
		}
	}
	for _, p := range parts {
		paths := []string{p.Path}
		if parent, child, nested := strings.Cut(p.Path, "/*/"); nested {
			paths = nil
			for _, id := range e.items[parent] {
				paths = append(paths, parent+"/"+id+"/"+child)
			}
		}
		for _, path := range paths {
			err := e.writePart(path, p.Paged)
			if fault.Is(err, fault.NotFound) { // a part that was never set up, such as a cluster's push settings
				continue
			}
			if err := e.skipUnreadable(path, err); err != nil {
				return err
			}
		}
	}
	return e.skipUnreadable("certificates.pem", e.writeCertificates())
}

// skipUnreadable notes a part that the controller refuses, or whose archive it cannot read. Any other error ends the export.
func (e *exporter) skipUnreadable(path string, err error) error {
	e.lacksArchive = e.lacksArchive || cli.ArchiveUnavailable(err)
	if fault.Is(err, fault.Refused) || fault.Is(err, fault.NotFound) || fault.Is(err, fault.Invalid) ||
		fault.HasReason(err, "not-upgraded") || cli.ArchiveUnavailable(err) {
		e.Missing = append(e.Missing, path+" ("+fault.From(err).Message+")")
		return nil
	}
	return err
}

func (e *exporter) create(name string) (io.Writer, error) {
	return e.zip.CreateHeader(&zip.FileHeader{Name: name, Method: zip.Deflate, Modified: e.Now()})
}

func (e *exporter) add(name string, content []byte) error {
	w, err := e.create(name)
	if err == nil {
		_, err = w.Write(content)
	}
	return err
}

// writePart builds its own request, because the controller's manifest names the path.
func (e *exporter) writePart(path string, paged bool) error {
	call := op.Call{Method: http.MethodGet, Path: e.tenant + "/" + path, Query: url.Values{}}
	if !paged {
		body, err := getPatiently(e.Session, op.Request[op.File]{Call: call})
		if err != nil {
			return err
		}
		return e.add(path+".json", body)
	}
	var w io.Writer
	for token := ""; ; {
		page, err := getPatiently(e.Session, op.Request[op.Page[json.RawMessage]]{Call: call}.With(op.Paged(1000, token)))
		if err == nil && w == nil {
			w, err = e.create(path + ".jsonl")
		}
		if err != nil {
			return err
		}
		for _, item := range page.Items {
			e.remember(path, item)
			if _, err := fmt.Fprintf(w, "%s\n", item); err != nil {
				return err
			}
		}
		if token = page.NextPageToken; token == "" {
			return nil
		}
	}
}

func (e *exporter) remember(path string, item json.RawMessage) {
	e.Counts[path]++
	var v struct {
		Name, State string
		Withheld    bool
	}
	_ = json.Unmarshal(item, &v) // an item without a name has nothing below it
	if path == "certificates" && v.State == "active" && v.Withheld {
		e.withheld++
		return
	}
	_, isParent := e.items[path]
	if id := resource.Last(v.Name); v.Name != "" && (path == "certificates" && v.State == "active" || path != "certificates" && isParent) {
		e.items[path] = append(e.items[path], id)
	}
}

// writeCertificates reads each valid certificate by itself, because lists do not hold the PEM.
func (e *exporter) writeCertificates() error {
	w, err := e.create("certificates.pem")
	if err != nil {
		return err
	}
	if e.withheld > 0 {
		e.Missing = append(e.Missing, fmt.Sprintf("the PEM of %d valid certificates, marked withheld in certificates.jsonl", e.withheld))
	}
	valid := e.items["certificates"]
	for i, id := range valid {
		if i%1000 == 999 {
			e.Say("%d of %d certificates", i+1, len(valid))
		}
		v, err := getPatiently(e.Session, op.GetCertificate(e.tenant+"/certificates/"+id))
		if err == nil {
			_, err = io.WriteString(w, v.PEM)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// getPatiently waits while a rate limit refuses the request.
func getPatiently[R any](s *cli.Session, r op.Request[R]) (R, error) {
	for {
		result, _, err := cli.Get(s, r)
		if !fault.HasReason(err, "rate-limit") && !fault.HasReason(err, "tenant-rate-limit") {
			return result, err
		}
		if err := cli.Pause(s.Cmd.Context(), time.Second); err != nil {
			return result, err
		}
	}
}
