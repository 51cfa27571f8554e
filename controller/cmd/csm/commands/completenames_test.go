//go:build components

package commands_test

import (
	"slices"
	"strings"
	"testing"
)

func TestCompletionOffersNames(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.w.Join(u.w.Cluster("prod"), "n1")
	u.prints(0, "tenant create acme")
	offers := func(line, name string) bool {
		return slices.Contains(strings.Fields(u.ok(u.run(append(strings.Fields("__complete "+line), "")...)).out), name)
	}
	for name, lines := range map[string][]string{
		"acme":     {"status -T", "tenant get", "tenant suspend", "key rotate", "notify create x --for-tenant"},
		"prod":     {"cluster secure", "cluster update", "cluster trust get", "db status -c"},
		"prod/n1":  {"node approve", "node delete"},
		"n1":       {"why -c prod", "rollout plan -c prod --node", "node push run"},
		"internal": {"ca crl", "ca renew", "cluster create x --ca", "app create x --ca", "rotation plan --to"},
	} {
		for _, line := range lines {
			if !offers(line, name) {
				t.Errorf("%s is not offered after csm %s", name, line)
			}
		}
	}
	if offers("tenant create", "acme") {
		t.Error("acme is offered after csm tenant create")
	}
}
