//go:build linux && components

package controlplane_test

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/netlab"
	"github.com/cassandra-security-manager/csm/test/harness/programs"
)

// TestControllersInHostsOfTheirOwnOutliveALostRegion: three regions 20 ms apart; the one of the leader is cut off,
// refuses writes, and catches up when it is back.
func TestControllersInHostsOfTheirOwnOutliveALostRegion(t *testing.T) {
	t.Parallel()
	bin := programs.Dir(t)
	regions := []string{"eu-west", "us-east", "ap-south"}
	l, err := netlab.New(append(regions, "office")...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(l.Close)
	office := l.Host(4)
	l.Shape(l.Hosts(regions...), l.Hosts(regions...), netlab.Link{Delay: 10 * time.Millisecond})
	w := world{startIn(t, controllers.Options{Dir: t.TempDir(), Bin: bin, Place: l.Host, From: office, Regions: regions, Root: "lab"}), t}

	old, err := w.Leader(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	l.Part(l.Hosts(old.Region), l.Hosts(regions...))
	var names []string
	for _, c := range w.Controllers {
		if c == old {
			continue
		}
		csr := request(t, c.Name+".example")
		name, err := w.issue(t.Context(), c, csr)
		var unknown *controllers.Problem
		if errors.As(err, &unknown) && unknown.Reason == "outcome-unknown" { // the write was on its way to the lost leader
			name, err = w.issue(t.Context(), c, csr)
		}
		if err != nil {
			t.Fatalf("%s has a majority and issues nothing: %v", c.Name, err)
		}
		names = append(names, name)
	}
	var refused *controllers.Problem
	if _, err := w.issue(t.Context(), old, request(t, "alone.example")); !errors.As(err, &refused) ||
		refused.Status != http.StatusServiceUnavailable {
		t.Errorf("%s is alone and says %v", old.Name, err)
	}
	awaitRegion(t, w, old, "unreachable")

	l.Heal()
	if err := w.Ready(t.Context()); err != nil {
		t.Fatal(err)
	}
	w.everywhere(names)
	awaitRegion(t, w, old, "issuing")
}

// awaitRegion waits until another controller shows the region of c in a state.
func awaitRegion(t *testing.T, w world, c *controllers.Controller, want string) {
	t.Helper()
	other := w.Controllers[(slices.Index(w.Controllers, c)+1)%len(w.Controllers)]

	w.must(controllers.Eventually(t.Context(), time.Minute, func() error {
		var region struct{ State string }
		if err := w.API.On(t.Context(), other.Address(9640), http.MethodGet, "/v1/system/regions/"+c.Region, nil, &region); err != nil {
			return err
		}
		if region.State != want {
			return fmt.Errorf("%s is %s, want %s", c.Region, region.State, want)
		}
		return nil
	}))
}
