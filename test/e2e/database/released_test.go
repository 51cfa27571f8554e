//go:build linux && components

package database_test

import (
	"testing"

	"github.com/cassandra-security-manager/csm/test/e2e/released"
	"github.com/cassandra-security-manager/csm/test/harness/programs"
	"github.com/cassandra-security-manager/csm/test/harness/rolering"
)

func TestTodayGoesOnWithTheRolesAndBundlesOfARelease(t *testing.T) {
	needsFullTier(t)
	old, err := released.Latest.Programs(t.Context(), "../../..")
	if err != nil {
		t.Fatal(err)
	}
	h := start(t, "5.0.8", rolering.Options{Datacenters: []string{"dc1"}, Bin: old})
	h.apply(readerOnly)
	access, session := h.temporaryAccess("1h", "before the upgrade")
	h.csm("db", "review", "start", "yearly")

	c := h.Plane.Controllers[0]
	h.must(c.Stop(t.Context()))
	h.Bin = programs.Dir(t)
	c.Use(h.Bin)
	h.must(c.Start())
	h.must(h.Plane.Ready(t.Context()))

	h.await(access.LoginRole, is("active"))
	h.contains(h.apply(readerOnly), "no changes")
	h.contains(h.csm("bundle", "get", access.Bundle), "shop_reader")
	h.must(h.read(session))
	h.csm("db", "review", "revoke", "yearly", access.LoginRole, "--yes")
	h.await(access.LoginRole, is("ended"))
	h.isRefused(session)
}
