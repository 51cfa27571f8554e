package content

import (
	"context"
	"fmt"

	"github.com/cassandra-security-manager/csm/controller/inventory/privatekeys"
	"github.com/cassandra-security-manager/csm/controller/platform/document"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// keySections says where the keys are that the tenant depends on. It is empty for a user who may not read the inventory.
func (r Reader) keySections(ctx context.Context) ([]document.ReportSection, error) {
	if r.Assessor == nil {
		return nil, nil
	}

	all, err := state.Read(ctx, r.Store, privatekeys.List)
	if err != nil {
		return nil, fmt.Errorf("list the private keys: %w", err)
	}

	table := &document.ReportTable{Columns: []document.ReportColumn{column("purpose", "Purpose", document.Text),
		column("owner", "Owner", document.Text), column("place", "Place", document.Text),
		column("reason", "Why outside an HSM or Vault", document.Text)}}
	for _, k := range privatekeys.ForTenant(all, r.Tenant) {
		owner := k.ShortOwner()
		if k.Algorithm != "" {
			owner += " (" + k.Algorithm + ")"
		}
		table.Add(string(k.Purpose), owner, string(k.Place), k.Reason)
	}

	text := "The controls judge the tenant's own keys. The system's keys are listed too, because the tenant depends on them."
	return []document.ReportSection{{Title: "Where the private keys are", Text: []string{text}, Table: table}}, nil
}
