package issuance

import (
	"cmp"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// DefaultHourlyCap is how many certificates one node, identity or set of names can get in an hour.
const DefaultHourlyCap = 60

// hourlyCap returns 0 for no limit.
func (s *Issuance) hourlyCap(t Template) uint32 {
	limit := uint32(max(0, cmp.Or(s.options.HourlyCap, DefaultHourlyCap)))
	if t.Name == probeTemplate.Name { // a node probes several neighbours for each certificate of its own
		return 10 * limit
	}
	return limit
}

// holderOf tells the holders of certificates apart, for the hourly cap and for request IDs. The common name alone does
// not: it defaults to the first name, and many services list localhost.
func holderOf(commonName string, names certificate.Names) string {
	all := certificate.Hex(certificate.Fingerprint([]byte(names.String())))
	switch {
	case commonName == "":
		return all
	case names.Empty() || names.String() == "DNS:"+commonName:
		return commonName
	}
	return commonName + "+" + all[:16]
}

// addCapRetryAfter adds the retry time and the setting to a refusal by the hourly cap. Apply cannot do that: the
// outcome that it stores has no field for a duration, and must stay the same in every release.
func addCapRetryAfter(err error, now time.Time) error {
	if !fault.HasReason(err, "hourly-cap") {
		return err
	}
	return fault.From(err).After(now.Truncate(time.Hour).Add(time.Hour).Sub(now)).
		Do("find out why it asks so often, or raise limits.certificates_per_hour; the cap opens again at the next full hour")
}
