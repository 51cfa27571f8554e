package database

import (
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestOldSessionsAreListedOnceAndFollowedUntilTheyAreGone(t *testing.T) {
	changed := time.Unix(1000, 0)
	entry := func(node, client string) oldSession {
		return oldSession{node: node, client: client, role: "admin", changed: changed}
	}
	answer := func(after time.Duration, clients ...string) listing {
		return listing{forgotten: changed.Add(after), clients: map[string][]string{"admin": clients, "orders": {"app:1"}}}
	}

	for name, c := range map[string]struct {
		open     oldSession
		listings map[string]listing
		want     []string
	}{
		"a node still takes the password": {entry("", ""), map[string]listing{"n1": answer(1, "a:1"), "n2": answer(-1)}, nil},
		"all have forgotten it, and one is silent": {entry("", ""), map[string]listing{"n1": answer(1, "a:1"), "n2": answer(1), "n3": {}},
			[]string{"add n1 a:1", "add n3 ", "remove  "}},
		"it stays silent":             {entry("n3", ""), map[string]listing{"n3": {}}, nil},
		"it answers":                  {entry("n3", ""), map[string]listing{"n3": answer(1, "b:1")}, []string{"add n3 b:1", "remove n3 "}},
		"it has left the ring":        {entry("n3", ""), map[string]listing{}, []string{"remove n3 "}},
		"it answers too early":        {entry("n3", ""), map[string]listing{"n3": answer(-1)}, nil},
		"the session's node has left": {entry("n1", "a:1"), map[string]listing{}, []string{"remove n1 a:1"}},
		"the session is open":         {entry("n1", "a:1"), map[string]listing{"n1": answer(1, "a:1")}, nil},
		"its node is silent":          {entry("n1", "a:1"), map[string]listing{"n1": {}}, nil},
		"only a new session is open":  {entry("n1", "a:1"), map[string]listing{"n1": answer(1, "a:2")}, []string{"remove n1 a:1"}},
	} {
		var got []string
		for _, change := range nextOldSessions([]oldSession{c.open}, c.listings) {
			got = append(got, fmt.Sprint(map[bool]string{false: "add", true: "remove"}[change.Remove], " ", change.Node, " ", change.Client))
		}
		if diff := cmp.Diff(c.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}
