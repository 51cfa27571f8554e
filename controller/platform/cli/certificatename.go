package cli

import (
	"slices"
	"strconv"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// CertificateName finds a certificate by its name, its fingerprint or the beginning of it, or its whole serial.
func (s *Session) CertificateName(arg string) (string, error) {
	if strings.Contains(arg, "/") {
		return arg, nil
	}
	digits := strings.ToLower(arg[strings.LastIndexAny(arg, "=")+1:]) // openssl prints "sha256 Fingerprint=AB:CD…"
	digits = strings.NewReplacer(":", "", "-", "", " ", "").Replace(strings.TrimPrefix(digits, "sha256:"))
	if len(digits) == 64 {
		return resource.Certificate(s.Target.Tenant, digits), nil
	}
	names, err := s.matchCertificates(op.SearchCertificates(s.TenantName(), op.SearchCertificatesQuery{Query: digits}), "", digits, arg)
	if ArchiveUnavailable(err) {
		// Active certificates are found without the archive.
		const active = "state=active AND "
		byPrefix := op.ListCertificates(s.TenantName()).With(op.Filter(active + "sha256=" + strconv.Quote(digits)))
		if names, _ = s.matchCertificates(byPrefix, active, digits, arg); len(names) > 0 {
			err = nil
		}
	}
	if err != nil {
		return "", err
	}
	switch len(names) {
	case 1:
		return names[0], nil
	case 0:
		return "", fault.New(fault.NotFound, "no-certificate",
			"no certificate has the serial %.64q, or a fingerprint that begins with it", arg).
			Do("`csm certificate search` looks for names and serials")
	}
	return "", fault.New(fault.Invalid, "ambiguous", "%d certificates are meant by %.64q", len(names), arg).
		Do("write the whole fingerprint")
}

// archiveFailures are the reasons for which a read of archived certificates fails.
var archiveFailures = []string{"segment-unreadable", "ledger-not-configured", "ledger-unreachable", "ledger-login-refused",
	"ledger-schema-missing", "ledger-schema-differs", "ledger-foreign", "ledger-incomplete", "ledger-revocation-missing"}

// ArchiveUnavailable reports whether a search failed because the ledger's ring or an archive segment is out of reach.
func ArchiveUnavailable(err error) bool {
	return err != nil && slices.Contains(archiveFailures, fault.From(err).Reason)
}

// matchCertificates returns the results of search whose fingerprints begin with digits, or else those with the serial.
func (s *Session) matchCertificates(search op.Request[op.Page[api.Certificate]], filter, digits, serial string) ([]string, error) {
	var names []string
	if digits != "" {
		items, _, _, err := List(s, search, 50)
		for _, c := range items {
			if strings.HasPrefix(resource.Last(c.Name), digits) {
				names = append(names, c.Name)
			}
		}
		if err != nil || len(names) > 0 {
			return names, err
		}
	}
	items, _, _, err := List(s, op.ListCertificates(s.TenantName()).With(op.Filter(filter+"serial="+strconv.Quote(serial))), 50)
	if fault.HasReason(err, "bad-serial") {
		return nil, nil
	}
	for _, c := range items {
		names = append(names, c.Name)
	}
	return names, err
}
