package rest

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/plan"
)

// Redactor is a request body that holds a secret. An approval stores what Redacted returns, and is bound only to that.
type Redactor interface{ Redacted() any }

// Approvable returns the Danger of an operation that needs no confirmation, but that a second person may have to approve.
// Its plan shows the effect and every field of the body.
func Approvable(action, verb, effect string) Danger {
	return Danger{Action: action, Verb: verb, Unconfirmed: true, Effects: []string{effect}, Describe: DescribeBody}
}

// maxShown is the longest text that DescribeBody prints. Longer ones are files, such as keys and certificates.
const maxShown = 512

// DescribeBody adds each field of the request's body to the plan.
func DescribeBody(_ context.Context, c *Call, p *plan.Plan) error {
	body, err := c.Body()
	if err != nil || body == nil {
		return err
	}
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(body, &fields); err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		var text string
		switch {
		case json.Unmarshal(fields[name], &text) != nil:
			p.Add("%s: %s", name, fields[name])
		case len(text) > maxShown || strings.HasPrefix(text, "-----BEGIN"):
			p.Add("%s: a text of %d bytes with SHA-256 %x", name, len(text), sha256.Sum256([]byte(text)))
		case text != "":
			p.Add("%s: %s", name, text)
		}
	}
	return nil
}
