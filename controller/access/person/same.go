package person

import (
	"context"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/access/login/username"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// Same reports whether two subjects are one person. It may run in Apply.
func Same(ctx context.Context, q state.Querier, a, b string) (bool, error) {
	accounts, err := Accounts(ctx, q, a)
	return slices.Contains(accounts, b), err
}

// KnownSame is Same outside Apply.
func KnownSame(ctx context.Context, store state.Viewer, a, b string) (bool, error) {
	return state.Read(ctx, store, func(ctx context.Context, q state.Querier) (bool, error) {
		return Same(ctx, q, a, b)
	})
}

// Accounts returns a subject, followed by all others that count as the same person. Some of them may not exist.
func Accounts(ctx context.Context, q state.Querier, subject string) ([]string, error) {
	return follow(subject, func(account string) ([]string, error) {
		linked, err := Links(ctx, q, account)
		if err != nil {
			return nil, err
		}
		matching, err := matchingUsers(ctx, q, account)
		return append(linked, matching...), err
	})
}

// Own returns a subject, followed by the accounts that end with it: its namesake, and those that an administrator has linked. It leaves
// out a mere match of name and e-mail address, which another source could claim. Some of the accounts may not exist.
func Own(ctx context.Context, q state.Querier, subject string) ([]string, error) {
	return follow(subject, func(account string) ([]string, error) { return Links(ctx, q, account) })
}

// follow returns a subject, and each account that a chain of namesakes and related accounts leads to.
func follow(subject string, related func(account string) ([]string, error)) ([]string, error) {
	all := []string{subject}
	for i := 0; i < len(all); i++ {
		others, err := related(all[i])
		if err != nil {
			return nil, err
		}
		for _, other := range append(others, namesake(all[i])) {
			if !slices.Contains(all, other) {
				all = append(all, other)
			}
		}
	}
	return all, nil
}

// namesake pairs a local user with the client certificate of the same name, because an administrator often has both.
func namesake(subject string) string {
	switch kind, name, _ := strings.Cut(subject, ":"); {
	case kind == "certificate":
		return "user:" + name
	case kind == "user" && !strings.Contains(name, "/"):
		return "certificate:" + name
	}
	return subject
}

// matchingUsers returns the users with the same permanent ID at their source, or with the same name and e-mail address.
func matchingUsers(ctx context.Context, q state.Querier, subject string) ([]string, error) {
	return state.Collect(ctx, q, scanSubject, `SELECT o.source, o.username FROM login_users u JOIN login_users o
		ON u.external_id <> '' AND o.source = u.source AND o.external_id = u.external_id
		OR u.email <> '' AND lower(o.email) = lower(u.email) AND lower(o.username) = lower(u.username)
		WHERE u.id = ? ORDER BY o.id`, username.IDOfSubject(subject))
}

func scanSubject(row state.Scanner) (string, error) {
	var source, name string
	err := row.Scan(&source, &name)
	if source == username.Local {
		source = ""
	}
	return rest.UserSubject(source, name), err
}

// Links returns the subjects that an administrator has linked to this one.
func Links(ctx context.Context, q state.Querier, subject string) ([]string, error) {
	return state.Collect(ctx, q, state.Text, `SELECT subject FROM person_links
		WHERE person = (SELECT person FROM person_links WHERE subject = ?1) AND subject <> ?1 ORDER BY subject`, subject)
}

// SetLinks replaces the links of a subject. The others keep their links among themselves and to further accounts.
func SetLinks(a *state.Apply, subject string, others []string) error {
	if _, err := a.Exec(`DELETE FROM person_links WHERE subject = ?`, subject); err != nil || len(others) == 0 {
		return err
	}
	for _, account := range append([]string{subject}, others...) {
		if _, err := a.Exec(`UPDATE person_links SET person = ? WHERE person = (SELECT person FROM person_links WHERE subject = ?)`,
			int64(a.Index), account); err != nil {
			return err
		}
		if _, err := a.Exec(`INSERT OR IGNORE INTO person_links VALUES (?, ?)`, account, int64(a.Index)); err != nil {
			return err
		}
	}
	return nil
}
