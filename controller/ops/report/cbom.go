package report

import (
	"context"
	"io"

	"github.com/cassandra-security-manager/csm/controller/inventory"
	"github.com/cassandra-security-manager/csm/controller/ops/report/content"
	"github.com/cassandra-security-manager/csm/controller/ops/report/export"
)

// writeCBOM lists all ports. With a filter, it lists those of the addresses and nodes that have a matching certificate.
func writeCBOM(ctx context.Context, r content.Reader, o ReportOptions, w io.Writer) error {
	matching := map[string]bool{}
	return export.WriteCBOM(w, r.Tenant, r.Now, func(visit func(content.Certificate) error) error {
		return r.EachCertificate(ctx, o.Filter, func(c content.Certificate) error {
			for _, u := range c.Uses {
				if u.Source == inventory.Network {
					matching[u.Location] = true
				} else if u.HasKey {
					matching[u.Resource] = true
				}
			}
			return visit(c)
		})
	}, func(visit func(inventory.Port) error) error {
		return inventory.EachPort(ctx, r.Store, r.Tenant, func(p inventory.Port) error {
			if o.Filter != "" && !matching[p.Address] && !matching[p.Resource] {
				return nil
			}
			return visit(p)
		})
	})
}
