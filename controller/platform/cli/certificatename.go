package cli

import (
	"strconv"
	"strings"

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
	var names []string
	if digits != "" {
		items, _, _, err := List(s, op.SearchCertificates(s.TenantName(), op.SearchCertificatesQuery{Query: digits}), 50)
		if err != nil {
			return "", err
		}
		for _, c := range items {
			if strings.HasPrefix(resource.Last(c.Name), digits) {
				names = append(names, c.Name)
			}
		}
	}
	if len(names) == 0 {
		items, _, _, err := List(s, op.ListCertificates(s.TenantName()).Filter("serial="+strconv.Quote(arg)), 50)
		if err != nil && !fault.HasReason(err, "bad-serial") {
			return "", err
		}
		for _, c := range items {
			names = append(names, c.Name)
		}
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
