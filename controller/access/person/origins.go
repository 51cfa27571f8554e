package person

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/login/username"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
)

// Some credentials only hand on their maker's access, so they end with that person: join tokens, login links, and the API keys
// that were made with an API key. The origins of such a credential are the accounts whose own login or key stands behind it, and
// those keys themselves.
// What a service user hands on does not end with that user's creator.

// The table has rows from state.Release13 on.
const originsTable = `
CREATE TABLE credential_origins (
	name TEXT NOT NULL,
	subject TEXT NOT NULL,
	collection TEXT NOT NULL,
	PRIMARY KEY (name, subject)
) STRICT, WITHOUT ROWID;`

var endedWithPerson = events.Type{Name: "person.end-credential", Severity: events.Medium, Security: true,
	Doc: "A join token, login link or API key ended with the person or the API key from which it came."}

// Events lists the audit events of this package.
var Events = []events.Type{endedWithPerson}

const apiKeys = "system/apiKeys/"

// SetOrigins records that the credential comes from the command's actor.
func SetOrigins(a *state.Apply, name string) error {
	if !a.InForce(state.Release13) {
		return nil
	}
	if _, err := a.Exec(`DELETE FROM credential_origins WHERE name = ?`, name); err != nil {
		return fmt.Errorf("forget the origins of %s: %w", name, err)
	}

	origins, err := originsOfActor(a, name)
	if err != nil {
		return fmt.Errorf("read the origins of %s: %w", name, err)
	}
	for _, subject := range origins {
		if _, err := a.Exec(`INSERT OR IGNORE INTO credential_origins VALUES (?,?,?)`, name, subject, collectionOf(name)); err != nil {
			return fmt.Errorf("store an origin of %s: %w", name, err)
		}
	}
	return nil
}

func originsOfActor(a *state.Apply, name string) ([]string, error) {
	actor := a.Envelope.GetActor()
	key, isKey := strings.CutPrefix(actor, "apikey:")

	switch {
	case isKey:
	case strings.HasPrefix(name, apiKeys): // a person has set up a program, which must outlast her
		return nil, nil
	default:
		return []string{SubjectOf(actor)}, nil
	}

	owner, err := ownerOfKey(a.Context(), a.Querier(), key)
	if err != nil {
		return nil, err
	}
	earlier, err := state.Collect(a.Context(), a.Querier(), state.Text,
		`SELECT subject FROM credential_origins WHERE name = ? ORDER BY subject`, apiKeys+key)
	return slices.Concat(owner, []string{actor}, earlier), err
}

// SubjectOf returns the subject of a person's actor. That of a client certificate is its SPIFFE ID.
func SubjectOf(actor string) string {
	if id, err := identity.Parse(actor); err == nil && id.Kind == identity.Admin {
		return rest.CertificateSubject(id.Path)
	}
	return actor
}

func (kinds Kinds) pruneOrigins(a *state.Apply) error {
	for _, k := range kinds {
		if k.End == nil || !a.InForce(state.Release13) {
			continue
		}

		const ended = `DELETE FROM credential_origins WHERE collection = ?2 AND name NOT IN (SELECT name FROM live)`
		if _, err := a.Exec(k.withLive()+ended, a.SteadyNow().UnixMilli(), k.Collection); err != nil {
			return fmt.Errorf("forget the origins of ended %s: %w", k.Collection, err)
		}
	}
	return nil
}

// handedOn is a working credential that ends with a person.
type handedOn struct {
	kind        Kind
	name, label string
}

// handedOnBy also counts a credential from before state.Release13, if it names the subject or one of its keys as its actor.
func (kinds Kinds) handedOnBy(ctx context.Context, q state.Querier, subject string, now time.Time) (all []handedOn, _ error) {
	const query = `SELECT DISTINCT name, label FROM live
		WHERE name IN (SELECT name FROM credential_origins WHERE subject = ?2) OR actor = ?2
		OR actor GLOB 'spiffe://*' AND 'certificate:' || substr(actor, instr(actor, '/admin/') + length('/admin/')) = ?2
		OR actor IN (SELECT 'apikey:' || id FROM login_api_keys WHERE user = ?3) ORDER BY name`

	for _, k := range kinds {
		if k.End == nil {
			continue
		}

		some, err := state.Collect(ctx, q, func(row state.Scanner) (handedOn, error) {
			c := handedOn{kind: k}
			err := row.Scan(&c.name, &c.label)
			return c, err
		}, k.withLive()+query, now.UnixMilli(), subject, username.IDOfSubject(subject))
		if err != nil {
			return nil, fmt.Errorf("list the %s of %s: %w", k.Collection, subject, err)
		}
		all = append(all, some...)
	}
	return all, nil
}

// End ends the credentials that come from a subject. Call it before the subject's own keys are deleted.
func (kinds Kinds) End(a *state.Apply, subject string) error {
	if !a.InForce(state.Release13) {
		return nil
	}

	all, err := kinds.handedOnBy(a.Context(), a.Querier(), subject, a.Now)
	if err != nil {
		return err
	}
	for _, c := range all {
		if err := c.kind.End(a, c.name); err != nil {
			return fmt.Errorf("end %s: %w", c.label, err)
		}
		a.Record(endedWithPerson.On(c.name).With("subject", subject))
	}
	return nil
}

// Ending returns the labels of the credentials that End would end.
func (kinds Kinds) Ending(ctx context.Context, q state.Querier, subject string, now time.Time) (labels []string, _ error) {
	if inForce, err := state.InForce(ctx, q, state.Release13); !inForce {
		return nil, err
	}

	all, err := kinds.handedOnBy(ctx, q, subject, now)
	for _, c := range all {
		labels = append(labels, c.label)
	}
	return labels, err
}
