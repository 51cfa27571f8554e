package issuance

import (
	"context"

	"github.com/cassandra-security-manager/csm/controller/inventory/ledger"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Know puts certificates of other CAs into the inventory, under a name, so that their end is seen coming. They take the place of what was
// there under this name; none removes it. Unlike Import it says nothing about who signed them. It returns how many were taken: what cannot be
// parsed is left out. part is nil unless the set comes in several calls.
func (s *Issuance) Know(ctx context.Context, r ledger.Reader, tenant, source string, part *ledger.Part, seen []ledger.Seen, actor string) (int, error) {
	if err := resource.CheckID("source", source); err != nil {
		return 0, err
	}
	if part != nil {
		return ledger.ReportPart(ctx, r, s.log, resource.Import(tenant, source), actor, *part, seen)
	}
	return ledger.ReportFound(ctx, r, s.log, resource.Import(tenant, source), actor, seen)
}
