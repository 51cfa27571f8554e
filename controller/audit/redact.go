package audit

import (
	"context"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/shared/text/redact"
)

// WithoutSecrets redacts the events of unsuccessful requests before next stores them. An error quotes the wrong value,
// which may be a secret in the wrong field, and nothing can be removed from the log later.
func WithoutSecrets(next events.Append) events.Append {
	return func(ctx context.Context, id string, batch []events.Event) error {
		batch = slices.Clone(batch)
		for i, e := range batch {
			if e.Result != events.OK && e.Noun() == "request" {
				e.Message, e.Resource = redact.Text(e.Message), redact.Text(e.Resource)
				batch[i] = e.With("request", redact.Text(e.Details["request"])).Bounded()
			}
		}
		return next(ctx, id, batch)
	}
}
