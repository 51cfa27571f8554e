package issuance

import (
	"context"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// ImportFound adds certificates of other CAs to the inventory under a name, so that their expiry is watched. They replace the
// earlier set of that name, and an empty list removes it. Unlike Import, it does not verify them. It returns how many
// it could parse. part is nil unless the set comes in several calls.
func (s *Issuance) ImportFound(ctx context.Context, r ledger.Reader, tenant, source string, part *ledger.Part,
	seen []ledger.Seen, actor string) (int, error) {
	if err := resource.CheckID("source", source); err != nil {
		return 0, err
	}
	if part != nil {
		return ledger.ReportPart(ctx, r, s.log, resource.Import(tenant, source), actor, *part, seen)
	}
	return ledger.ReportFound(ctx, r, s.log, resource.Import(tenant, source), actor, seen)
}
