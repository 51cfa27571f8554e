package person

import (
	"context"
	"encoding/json"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/login/username"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Kind is a kind of resource that has a credential of its own, and so works without the user who made it.
type Kind struct {
	// Collection is the last but one segment of the resources' names.
	Collection string
	// Live selects the resources that work at the time ?1, in four columns: the name, a label, an actor and a user's ID.
	// The actor stands in for the maker of a resource with no row in credential_makers. The user is the one with whom the
	// resource stops anyway. Both may be empty. Apply runs the query too, so a change of the names needs a schema number.
	Live string
	// End is set if the resource ends with its origins.
	End func(a *state.Apply, name string) error
}

func (k Kind) withLive() string { return `WITH live (name, label, actor, user) AS (` + k.Live + `) ` }

// Kinds lists each collection once.
type Kinds []Kind

// pruneEvery spreads the cost of dropping the makers of ended resources over about this many creations.
const pruneEvery = 61

func collectionOf(name string) string { return path.Base(path.Dir(name)) }

func (kinds Kinds) recordCreation(a *state.Apply, name string) error {
	collection := collectionOf(name)
	i := slices.IndexFunc(kinds, func(k Kind) bool { return k.Collection == collection })
	if i < 0 {
		return nil
	}
	if a.Index%pruneEvery == 0 {
		if _, err := a.Exec(kinds[i].withLive()+`DELETE FROM credential_makers WHERE collection = ?2
			AND name NOT IN (SELECT name FROM live)`, a.SteadyNow().UnixMilli(), collection); err != nil {
			return err
		}
		if err := kinds.pruneOrigins(a); err != nil {
			return err
		}
	}
	if _, err := a.Exec(`DELETE FROM credential_makers WHERE name = ?`, name); err != nil {
		return err
	}
	if kinds[i].End != nil {
		if err := SetOrigins(a, name); err != nil {
			return err
		}
	}
	return AddMaker(a, name)
}

// AddMaker records the user behind the command as a maker of a credential. Call it for a change that lets the caller use one.
func AddMaker(a *state.Apply, name string) error {
	actor := a.Envelope.GetActor()
	if a.InForce(state.Release13) {
		actor = SubjectOf(actor)
	}

	makers, err := usersBehind(a.Context(), a.Querier(), actor)
	for _, maker := range makers {
		if _, err := a.Exec(`INSERT OR IGNORE INTO credential_makers VALUES (?,?,?)`, name, maker, collectionOf(name)); err != nil {
			return err
		}
	}
	return err
}

// usersBehind returns the subject of a person, the user and the makers of an API key, or the makers of a trust rule.
func usersBehind(ctx context.Context, q state.Querier, actor string) ([]string, error) {
	switch kind, id, _ := strings.Cut(actor, ":"); kind {
	case "user", "certificate":
		return []string{actor}, nil
	case "apikey":
		owner, err := ownerOfKey(ctx, q, id)
		if err != nil {
			return nil, err
		}
		makers, err := makersOf(ctx, q, apiKeys+id)
		return append(owner, makers...), err
	case "trustrule":
		id, _, _ = strings.Cut(id, "#")
		tenant, rule, _ := strings.Cut(id, "/")
		return makersOf(ctx, q, resource.Tenant(tenant)+"/trustRules/"+rule)
	}
	return nil, nil
}

// ownerOfKey returns the subject of an API key's user, or none.
func ownerOfKey(ctx context.Context, q state.Querier, id string) ([]string, error) {
	return state.Collect(ctx, q, scanSubject,
		`SELECT source, username FROM login_users WHERE id = (SELECT user FROM login_api_keys WHERE id = ?)`, id)
}

func makersOf(ctx context.Context, q state.Querier, name string) ([]string, error) {
	return state.Collect(ctx, q, state.Text, `SELECT maker FROM credential_makers WHERE name = ? ORDER BY maker`, name)
}

// ByMaker returns the labels of the credentials that work without their makers, by the makers' subjects.
func (kinds Kinds) ByMaker(ctx context.Context, q state.Querier, now time.Time) (map[string][]string, error) {
	type made struct{ label, actor, user string }
	byMaker := map[string][]string{}
	for _, k := range kinds {
		all, err := state.Collect(ctx, q, func(row state.Scanner) (m made, err error) {
			err = row.Scan(&m.label, &m.actor, &m.user)
			return m, err
		}, k.withLive()+`SELECT DISTINCT label, coalesce(maker, actor, ''), user FROM live
			LEFT JOIN credential_makers m ON m.name = live.name AND collection = ?2 ORDER BY 1, 2`, now.UnixMilli(), k.Collection)
		if err != nil {
			return nil, err
		}
		for _, m := range all {
			makers, err := usersBehind(ctx, q, SubjectOf(m.actor))
			if err != nil {
				return nil, err
			}
			for _, maker := range slices.Compact(makers) {
				if username.IDOfSubject(maker) != m.user {
					byMaker[maker] = append(byMaker[maker], m.label)
				}
			}
		}
	}
	return byMaker, nil
}

// KeysSeen returns the working API keys of other users that one of a person's accounts has made while logged in. Those that she made
// with a key of her own end with her.
func KeysSeen(ctx context.Context, q state.Querier, accounts []string, now time.Time) ([]SeenSecret, error) {
	if inForce, err := state.InForce(ctx, q, state.Release13); !inForce {
		return nil, err
	}
	subjects, err := json.Marshal(accounts)
	if err != nil {
		return nil, err
	}

	return state.Collect(ctx, q, func(row state.Scanner) (SeenSecret, error) {
		var id, user string
		err := row.Scan(&id, &user)
		return SeenSecret{Resource: "system/users/" + user, Label: "the API key " + id + " of " + user + ", whose program needs a new one first",
			Command: "csm user apikey delete " + id}, err
	}, `WITH own (subject) AS (SELECT value FROM json_each(?1))
		SELECT id, user FROM login_api_keys WHERE expire_time > ?2 AND 'user:' || user NOT IN own
		AND ?3 || id IN (SELECT name FROM credential_makers WHERE maker IN own)
		AND ?3 || id NOT IN (SELECT name FROM credential_origins WHERE subject IN own) ORDER BY user, id`,
		string(subjects), now.UnixMilli(), apiKeys)
}
