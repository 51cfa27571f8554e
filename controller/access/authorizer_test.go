package access_test

import (
	"strings"
	"testing"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// interrupting runs a function once, when the time is next read.
type interrupting struct {
	clockwork.Clock
	next func()
}

func (c *interrupting) Now() time.Time {
	if next := c.next; next != nil {
		c.next = nil
		next()
	}
	return c.Clock.Now()
}

func TestANewBindingNeverMeetsItsRoleAsItWasBefore(t *testing.T) {
	const acme, night = "tenants/acme", "tenants/acme/roles/night"
	f := newFixture(t)
	clock := &interrupting{Clock: f.log.Clock}
	f.authorizer = access.NewAuthorizer(f.log.Store, clock, rest.Permissions{"node:get": rest.Readers, "node:renew": rest.Operator})

	f.run("", &clusterv1.SetRole{Name: night, Permissions: []string{"node:renew"}})
	revision := f.log.Store.Applied()
	f.may(false, "user:bob", "node:renew", acme)
	f.run("", grant("user:alice", "viewer", acme))

	clock.next = func() {
		f.run("", &clusterv1.SetRole{Name: night, Permissions: []string{"node:get"}, Revision: revision})
		f.run("", grant("user:bob", night, acme))
	}
	f.may(false, "user:bob", "node:renew", acme)
}

func TestAJobHasNoRightsOnceItsUserIsGone(t *testing.T) {
	f := newFixture(t)
	f.run("", grant("user:gone", "viewer", "tenants/acme"))

	_, err := f.authorizer.Reach(t.Context(), &rest.Principal{Subject: "user:gone", Stored: true}, "node:get")
	f.want("not-allowed", err)
}

func TestAMistypedPermissionIsAnError(t *testing.T) {
	f := newFixture(t)

	_, err := f.authorizer.Reach(t.Context(), &rest.Principal{Subject: "user:alice"}, "node:gett")
	f.want("bad-permission", err)
}

func TestARefusalSaysWhatTheCallerHas(t *testing.T) {
	f := newFixture(t)
	f.run("", grant("user:alice", "viewer", "tenants/acme"))

	for subject, want := range map[string]string{"user:alice": "you have it on tenants/acme", "user:bob": "you have no role"} {
		refusal := f.authorizer.Refusal(t.Context(), &rest.Principal{Subject: subject}, "node:get", "tenants/other")
		if got := fault.From(refusal).Remedy; !strings.Contains(got, want) {
			t.Errorf("%s: got the remedy %q, want %q in it", subject, got, want)
		}
	}
}
