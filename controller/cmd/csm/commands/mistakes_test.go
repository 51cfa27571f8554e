//go:build components

package commands_test

import (
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestAClusterUsesOnlyCAsOfItsTenant(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.w.Cluster("prod")
	u.prints(0, "tenant create acme")
	u.ok(u.run("ca", "create", "own", "-T", "acme"))
	for _, ca := range []string{"tenants/acme/authorities/own", "system/authorities/system"} {
		u.wantText(u.exits(3, u.run("cluster", "create", "new", "--ca", ca)).err, "is not a CA of tenant default")
		u.wantText(u.exits(3, u.run("rotation", "plan", "-c", "prod", "--to", ca)).err, "is not a CA of tenant default")
	}
	u.exits(4, u.run("cluster", "get", "new"))
	u.ok(u.run("cluster", "create", "new", "-T", "acme", "--ca", "tenants/acme/authorities/own"))
}

func TestARequestThatCannotBeSentIsNoOutage(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.ok(u.run("cluster", "create", "prod", "--ca", "internal", "--reason", "INC-4711\nswitch swap\n"))
	u.wantText(u.ok(u.run("audit", "search", "-o", "json")).out, `"INC-4711 switch swap"`)
	u.ok(u.run("api", "GET", "/v1/system/auditEntries?filter=tenant=default AND refused=true"))
	long := strings.Repeat("x", 100_000)
	u.wantText(u.exits(2, u.run("status", "--reason", long)).err, "was not sent", "--reason")
	u.wantText(u.exits(2, u.run("cluster", "get", long)).err, "was not sent")
	u.wantText(u.exits(2, u.run("status", "--server", "https://127.0.0.1:96400")).err, "no valid port")
}

func TestThousandsOfMistakesAreCountedNotListed(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	for body, want := range map[string]string{
		`{"csr":"x","authority":"internal","dns":[1` + strings.Repeat(",1", 4999) + `]}`: "and at least 90 more",
		`{"csr":"x","authority":"internal","` + strings.Repeat("k", 50_000) + `":1}`:     "more characters",
	} {
		r := u.exits(2, u.run("api", "POST", "/v1/tenants/default/certificates:issue", "-d", body, "-v")) // -v: csm shortens nothing
		if u.wantText(r.err, want); len(r.err) > 2000 {
			t.Errorf("the error has %d bytes", len(r.err))
		}
	}
}

func TestTheDoctorNamesTheRunbookOfEachMishap(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	trouble := fault.New(fault.Unavailable, "trouble", "something is wrong").Do("mend it")
	u.w.Quorum.SetHealth(consensus.Health{DiskLow: trouble})
	u.wantText(u.exits(10, u.run("doctor")).out, "disk-full.md")

	u.w.Quorum.SetHealth(consensus.Health{})
	cluster := u.w.Cluster("prod")
	u.w.Join(cluster, "n1")
	if _, err := u.w.Fleet.IsAhead(t.Context(), cluster+"/nodes/n1", 1<<20); err != nil {
		t.Fatal(err)
	}
	u.wantText(u.exits(10, u.run("doctor")).out, "critical system: the state of the controllers went back", "(prod/n1)",
		"recover --rolled-back", "state-rolled-back.md")

	u.w.Quorum.SetHealth(consensus.Health{Moved: trouble})
	u.w.Quorum.Lose()
	u.wantText(u.exits(10, u.run("doctor")).out, "controller-moved.md")
}
