package issuancecli

import (
	"bufio"
	"cmp"
	"compress/gzip"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/audit/auditfile"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// savedRevocations collects one tenant's revocations from files.
type savedRevocations struct {
	*cli.Session
	issuers issuerList
	found   []api.SerialRevocation
	skipped []string
}

func revokeFrom(s *cli.Session, paths []string) error {
	issuers, err := listIssuers(s)
	if err != nil {
		return err
	}
	saved := &savedRevocations{Session: s, issuers: issuers}
	for _, path := range paths {
		if err := saved.read(path); err != nil {
			return fault.Wrap(err, fault.Invalid, "bad-revocations", "cannot read revocations from %s; nothing was revoked", path).
				Do("name a revocation list in PEM or DER, or an unchanged file of `csm audit export`")
		}
	}
	seen := map[api.SerialRevocation]bool{} // a delta list repeats entries of its complete list
	return revokeSerials(s, slices.DeleteFunc(saved.found, func(r api.SerialRevocation) (repeated bool) {
		repeated, seen[r] = seen[r], true
		return repeated
	}), saved.skipped)
}

func (s *savedRevocations) read(path string) error {
	in := bufio.NewReader(s.In)
	if path != "-" {
		f, err := os.Open(path)
		if err != nil {
			return err
		}
		defer f.Close()
		in = bufio.NewReader(f)
	}
	if magic, _ := in.Peek(2); string(magic) == "\x1f\x8b" {
		plain, err := gzip.NewReader(in)
		if err != nil {
			return err
		}
		in = bufio.NewReader(plain)
	}
	if first, _ := in.Peek(1); string(first) == "{" {
		return s.readAuditExport(path, in)
	}
	data, err := io.ReadAll(io.LimitReader(in, certificate.MaxPiecesFile+1))
	if err != nil {
		return err
	}
	return s.readLists(path, data)
}

// The reasons of RFC 5280, 5.3.1, that are not final. Only the lists that an imported CA signed elsewhere have them.
const (
	certificateHold = 6
	removeFromCRL   = 8
)

var reasonNames = map[int]string{1: "keyCompromise", 2: "cACompromise", 3: "affiliationChanged", 4: "superseded",
	5: "cessationOfOperation", 9: "privilegeWithdrawn"}

func (s *savedRevocations) readLists(path string, data []byte) error {
	blocks, err := certificate.Pieces(data)
	blocks = slices.DeleteFunc(blocks, func(b *pem.Block) bool { return b.Type == "CERTIFICATE" })
	if err != nil || len(blocks) == 0 {
		return cmp.Or(err, errors.New("it holds no revocation list"))
	}
	for _, block := range blocks {
		list, err := x509.ParseRevocationList(block.Bytes)
		if err != nil {
			return err
		}
		issuer := s.issuers.signerOf(list.Raw, list.RawIssuer, list.SignatureAlgorithm)
		if issuer == "" {
			s.skip("%s: no CA of tenant %s signed the list of %q", path, s.Target.Tenant, list.Issuer)
			continue
		}
		for _, e := range list.RevokedCertificateEntries {
			if e.ReasonCode == certificateHold || e.SerialNumber.Sign() <= 0 {
				s.skip("%s: the serial %#x is only on hold, or is not positive", path, e.SerialNumber)
			} else if e.ReasonCode != removeFromCRL {
				s.found = append(s.found, api.SerialRevocation{Issuer: issuer, Serial: "0x" + e.SerialNumber.Text(16),
					Reason: reasonNames[e.ReasonCode], RevokeTime: e.RevocationTime})
			}
		}
	}
	return nil
}

func (s *savedRevocations) skip(format string, args ...any) {
	s.skipped = append(s.skipped, fmt.Sprintf(format, args...))
}

// readAuditExport joins each revocation with the event of its issue, which has the issuer, the serial and the key.
func (s *savedRevocations) readAuditExport(path string, in io.Reader) error {
	issued := map[string]*api.SerialRevocation{} // nil for an expired certificate
	otherTenants := map[string]bool{}
	report, err := auditfile.Read(in, auditfile.Trust{AllowWithheld: true}, func(e events.Event) {
		d := e.Details
		r := api.SerialRevocation{Issuer: d["issuer"], Serial: "0x" + d["serial"], KeySHA256: d["keySha256"], Reason: d["crlReason"]}
		revoked, bySerial := revokedBy(e), e.Type == "certificate.revoke-serial"
		switch {
		case e.Result != events.OK:
		case e.Tenant != s.Target.Tenant:
			if e.Tenant != "" && (bySerial || len(revoked) > 0) {
				otherTenants[e.Tenant] = true
			}
		case e.Type == "certificate.issue" && r.Issuer != "":
			issued[resource.Last(e.Resource)] = &r
			if end, err := time.Parse(time.RFC3339, d["notAfter"]); err == nil && end.Before(s.Now()) {
				issued[resource.Last(e.Resource)] = nil
			}
		case bySerial:
			r.RevokeTime, _ = time.Parse(time.RFC3339, d["revokeTime"]) // the zero time means now
			s.found = append(s.found, r)
		default:
			for _, sum := range revoked {
				if known, seen := issued[sum]; known != nil || !seen {
					r = *cmp.Or(known, &api.SerialRevocation{SHA256: sum})
					r.Reason, r.RevokeTime = d["crlReason"], e.Time
					s.found = append(s.found, r)
				}
			}
		}
	})
	if report.Withheld > 0 {
		s.Say("note: %d events of %s are withheld, so any revocations in them are not repeated", report.Withheld, path)
	}
	for _, tenant := range slices.Sorted(maps.Keys(otherTenants)) {
		s.Say("note: %s also has revocations of tenant %s; run the command again with -T %[2]s", path, tenant)
	}
	return err
}

// revokedBy returns the fingerprints of the certificates that an event revoked.
func revokedBy(e events.Event) (sums []string) {
	for _, line := range e.Touched {
		if _, sum, found := strings.Cut(line, "/certificates/"); found && e.Type == "certificate.revoke" {
			sums = append(sums, sum)
		}
	}
	return sums
}
