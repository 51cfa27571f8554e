package audit

import (
	"context"
	"regexp"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
)

// secretForms match secrets whose form gives them away, also if their end is cut off. The first group is kept.
var secretForms = []*regexp.Regexp{
	regexp.MustCompile(`(-----BEGIN [A-Z ]*PRIVATE KEY-----)[^"]+`),
	regexp.MustCompile(`\b(csm[a-z]_|whsec_|eyJ)[\w.+/=-]{16,}`), // tokens of CSM, signing secrets of webhooks, JWTs
	regexp.MustCompile(`(://)[^\s"]*@[^\s"]*`),
	regexp.MustCompile(`(?i)(https?://[^\s"/?#]+[/?#])[^\s"]+`), // the path of a chat's webhook is its credential
}

// WithoutSecrets redacts the events of unsuccessful requests before next stores them. An error quotes the wrong value,
// which may be a secret in the wrong field, and nothing can be removed from the log later.
func WithoutSecrets(next events.Append) events.Append {
	return func(ctx context.Context, id string, batch []events.Event) error {
		batch = slices.Clone(batch)
		for i, e := range batch {
			if e.Result != events.OK && e.Noun() == "request" {
				e.Message, e.Resource = redact(e.Message), redact(e.Resource)
				batch[i] = e.With("request", redact(e.Details["request"])).Bounded()
			}
		}
		return next(ctx, id, batch)
	}
}

func redact(text string) string {
	for _, form := range secretForms {
		text = form.ReplaceAllString(text, "${1}…")
	}
	return text
}
