//go:build components

package commands_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/fleetapi"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/inventory"
	"github.com/cassandra-security-manager/csm/controller/inventory/inventoryapi"
)

func TestThePagesOfAClustersExpiriesAddUpToTheList(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.w.Cluster("prod")
	for n := range 7 { // four and three expire in the same second
		u.prints(0, fmt.Sprintf("certificate issue --server-key P-384 --ca internal --subject app%d --out ~/%[1]d.pem", n))
		if n == 3 {
			u.w.Pass(time.Hour)
		}
	}
	read := func(query string) (page fleetapi.ClusterExpiries) {
		u.must(json.Unmarshal([]byte(u.getBody(u.w.Client(&u.w.Ada), "tenants/default/clusters/prod/expiries"+query)), &page))
		return page
	}

	want := read("").Expiries
	if len(want) < 7 {
		t.Fatalf("got %+v, want all 7 certificates", want)
	}
	for size := 1; size <= 5; size++ {
		var got []registry.ClusterExpiry
		for token, more := "", true; more; more = token != "" {
			page := read(fmt.Sprintf("?pageSize=%d&pageToken=%s", size, token))
			if len(page.Expiries) > size {
				t.Fatalf("got a page of %d, want at most %d", len(page.Expiries), size)
			}
			got, token = append(got, page.Expiries...), page.NextPageToken
		}
		if !slices.Equal(got, want) {
			t.Errorf("pages of %d: got %+v, want %+v", size, got, want)
		}
	}
}

func TestTheCalendarCountsWhatTheInventoryLists(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	node := u.w.Join(u.w.Cluster("prod"), "n1")
	node.Install()
	u.prints(0, "node renew prod/n1 --reason again --yes")
	node.Install()
	for _, name := range []string{"kept", "revoked"} {
		u.prints(0, issueTill+name+".pem")
	}
	u.prints(0, "certificate revoke ~/revoked.pem --yes")
	u.prints(0, "certificate import "+u.file("foreign.pem", string(u.w.ForeignCA())))

	want, all := map[string]inventory.Counts{}, inventory.Counts{}
	u.must(inventory.Each(t.Context(), u.w.Log.Store, inventory.Query{Tenant: "default", Now: u.w.Log.Clock.Now()}, func(i inventory.Item) error {
		month := i.Certificate.NotAfter.Format("2006-01")
		c := want[month]
		c.Add(i)
		all.Add(i)
		want[month] = c
		return nil
	}))
	if all.Managed == 0 || all.Issued != 1 || all.Unmanaged != 1 {
		t.Fatalf("the inventory has %+v, want each status", all)
	}

	for month, counts := range want {
		for _, tenant := range []string{"default", "-"} {
			var calendar inventoryapi.ExpiryCalendar
			u.must(json.Unmarshal([]byte(u.getBody(u.w.Client(&u.w.Ada), "tenants/"+tenant+"/expiryCalendar?month="+month)), &calendar))

			var got inventory.Counts
			for _, d := range calendar.Days {
				got = inventory.Counts{Managed: got.Managed + d.Managed, Issued: got.Issued + d.Issued, Unmanaged: got.Unmanaged + d.Unmanaged}
			}
			if got != counts {
				t.Errorf("%s in tenant %s: got %+v, want %+v", month, tenant, got, counts)
			}
		}
	}
}
