package drillapi

import (
	"context"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
)

// conditions reports drills that are running, failed, became slower or are overdue.
func (d Deps) conditions(ctx context.Context) (out []health.Condition, err error) {
	found, err := d.Drills.Findings(ctx)
	for _, f := range found {
		out = append(out, health.Condition{
			Type: f.Type, Severity: f.Severity, Resource: "system", Message: f.Message, Remedy: f.Remedy, Since: f.Since,
		})
	}
	return out, err
}
