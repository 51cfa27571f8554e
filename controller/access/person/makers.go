package person

import (
	"context"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Kind is a kind of resource that has a credential of its own, and so works without the user who made it.
type Kind struct {
	// Collection is the last but one segment of the resources' names.
	Collection string
	// Live selects the resources that work at the time ?1, in the columns name, label and actor. The actor stands in for
	// the maker of a resource that an earlier release created, and may be empty. Apply runs the query too, so a change of
	// the names that it selects needs a schema number.
	Live string
}

// Kinds lists each collection once.
type Kinds []Kind

// pruneEvery spreads the cost of dropping the makers of ended resources over this many creations.
const pruneEvery = 64

func collectionOf(name string) string { return path.Base(path.Dir(name)) }

func (kinds Kinds) recordCreation(a *state.Apply, name string) error {
	collection := collectionOf(name)
	i := slices.IndexFunc(kinds, func(k Kind) bool { return k.Collection == collection })
	if i < 0 || !a.InForce(Schema) {
		return nil
	}
	var count int
	if err := a.QueryRow(`SELECT count(*) FROM credential_makers WHERE collection = ?`, collection).Scan(&count); err != nil {
		return err
	}
	if count%pruneEvery == pruneEvery-1 {
		if _, err := a.Exec(`DELETE FROM credential_makers WHERE collection = ?2 AND name NOT IN (SELECT name FROM (`+
			kinds[i].Live+`))`, a.Now.UnixMilli(), collection); err != nil {
			return err
		}
	}
	return SetMaker(a, name)
}

// SetMaker records the user behind the command as the only maker of a credential.
func SetMaker(a *state.Apply, name string) error {
	if _, err := a.Exec(`DELETE FROM credential_makers WHERE name = ?`, name); err != nil {
		return err
	}
	return AddMaker(a, name)
}

// AddMaker is like SetMaker for a change after which earlier makers may still be able to use the credential.
func AddMaker(a *state.Apply, name string) error {
	if !a.InForce(Schema) {
		return nil
	}
	makers, err := usersBehind(a.Context(), a.Querier(), a.Envelope.GetActor())
	for _, maker := range makers {
		if _, err := a.Exec(`INSERT OR IGNORE INTO credential_makers VALUES (?,?,?)`, name, maker, collectionOf(name)); err != nil {
			return err
		}
	}
	return err
}

// usersBehind returns the subject of a user, the user and the makers of an API key, or the makers of a trust rule.
func usersBehind(ctx context.Context, q state.Querier, actor string) ([]string, error) {
	switch kind, id, _ := strings.Cut(actor, ":"); kind {
	case "user":
		return []string{actor}, nil
	case "apikey":
		owner, err := state.Collect(ctx, q, scanSubject,
			`SELECT source, username FROM login_users WHERE id = (SELECT user FROM login_api_keys WHERE id = ?)`, id)
		if err != nil {
			return nil, err
		}
		makers, err := makersOf(ctx, q, "system/apiKeys/"+id)
		return append(owner, makers...), err
	case "trustrule":
		id, _, _ = strings.Cut(id, "#")
		tenant, rule, _ := strings.Cut(id, "/")
		return makersOf(ctx, q, resource.Tenant(tenant)+"/trustRules/"+rule)
	}
	return nil, nil
}

func makersOf(ctx context.Context, q state.Querier, name string) ([]string, error) {
	return state.Collect(ctx, q, state.Text, `SELECT maker FROM credential_makers WHERE name = ? ORDER BY maker`, name)
}

// Credential is a working resource of a Kind.
type Credential struct{ Name, Label string }

// ByMaker returns the credentials that work now, by the subjects of their makers.
func (kinds Kinds) ByMaker(ctx context.Context, q state.Querier, now time.Time) (map[string][]Credential, error) {
	type made struct {
		Credential
		actor string
	}
	byMaker := map[string][]Credential{}
	for _, k := range kinds {
		all, err := state.Collect(ctx, q, func(row state.Scanner) (m made, err error) {
			err = row.Scan(&m.Name, &m.Label, &m.actor)
			return m, err
		}, `SELECT DISTINCT l.name, label, coalesce(maker, actor, '') FROM (`+k.Live+`) l
			LEFT JOIN credential_makers m ON m.name = l.name AND collection = ?2 ORDER BY 1, 2, 3`, now.UnixMilli(), k.Collection)
		if err != nil {
			return nil, err
		}
		for _, m := range all {
			makers, err := usersBehind(ctx, q, m.actor)
			if err != nil {
				return nil, err
			}
			for _, maker := range slices.Compact(makers) {
				byMaker[maker] = append(byMaker[maker], m.Credential)
			}
		}
	}
	return byMaker, nil
}
