package ledger

import (
	"context"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// CARevocations is signalled when the certificate of any CA is revoked.
const CARevocations = "system/caRevocations"

// CARevoked is recorded beside the event of the revocation.
var CARevoked = events.Type{Name: "issuer.revoke", Severity: events.High, Security: true, Doc: "The certificate of a CA was revoked."}

// CATemplates are the templates that the certificates of CAs are recorded with.
var CATemplates = []string{"root", "issuer"}

func (r revocable) announceCA(a *state.Apply, name string, why Reason) {
	if !slices.Contains(CATemplates, r.template) {
		return
	}
	a.Touch(state.Signalled, CARevocations) // a signal is not replicated, so it needs no schema number
	a.RecordAlso(CARevoked.On(name).With("why", why.String()))
}

// IsCA reports whether the named certificate is that of a CA. It fails for a certificate that the state does not hold.
func IsCA(ctx context.Context, q state.Querier, name string) (bool, error) {
	sum, err := fingerprint(name)
	if err != nil {
		return false, err
	}
	var template string
	found, err := state.Found(q.QueryRowContext(ctx, `SELECT template FROM certificates WHERE sha256 = ? AND +tenant = ?`,
		sum, resource.Segment(name, "tenants")).Scan(&template))
	if err == nil && !found {
		err = notFound(name)
	}
	return slices.Contains(CATemplates, template), err
}
