package securing_test

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// withHostName returns a ring whose node n2 listens on db2.test. The controller resolves that to address, unless it is empty.
func withHostName(t *testing.T, address string) *ring {
	r := withOptionalStages(t, stock)
	r.nodes[1].facts.Doors.HostNames.Names = []*agentv1.HostName{{Name: "db2.test", Addresses: []string{"10.0.0.1"}, Dialled: true}}
	r.HostNames.Lookup = func(context.Context, string, string) ([]netip.Addr, error) {
		if address == "" {
			return nil, errors.New("no such host")
		}
		return []netip.Addr{netip.MustParseAddr(address)}, nil
	}
	r.turn()
	return r
}

func stageState(p securing.MigrationPlan, name string) string {
	at := slices.IndexFunc(p.Secure.Stages, func(s securing.SecureStage) bool { return s.Name == name })
	if at < 0 {
		return "absent"
	}
	return p.Secure.Stages[at].State
}

func TestARunStartsOnlyWithTheHostNamesThatCassandraVerifies(t *testing.T) {
	r := withHostName(t, "10.0.0.1")

	p := r.plan()
	if len(p.Blockers) != 1 || p.Blockers[0].Code != "host-names-required" {
		t.Fatalf("blockers: got %v, want host-names-required", p.Blockers)
	}
	if got := strings.Join(p.Secure.Warnings, "\n"); !strings.Contains(got, "a new address") {
		t.Errorf("warnings: got %q, want one of a new address", got)
	}
	if got := p.Secure.HostNames; len(got) != 1 || got[0].Node != r.nodes[1].Node || !slices.Equal(got[0].DNS, []string{"db2.test"}) {
		t.Fatalf("names to add: got %v, want db2.test for n2", got)
	}

	r.must(r.w.Fleet.SetNames(t.Context(), r.nodes[1].Node, nodenames.Names{DNS: []string{"db2.test"}, IPs: []string{"10.0.0.1"}}, "ada"))
	if got := r.plan().Hash; got != p.Hash {
		t.Errorf("hash after the names are added: got %s, want %s", got, p.Hash)
	}

	r.start()
	r.until(securing.Done)
	r.allRun(allClosed())
}

func TestADoubtfulHostNameLeavesEndpointsOut(t *testing.T) {
	for name, c := range map[string]struct {
		address, why string
		provider     string
		isUnread     bool
		addable      bool
	}{
		"unknown to the controller": {why: "cannot confirm that db2.test is a name of n2", addable: true},
		"another host's":            {address: "10.5.0.1", why: "resolves db2.test to 10.5.0.1"},
		"unknown seed provider":     {provider: "io.Cloud", address: "10.0.0.1", why: "the seed provider io.Cloud of n2", addable: true},
		"an unread file":            {isUnread: true, why: "the agent of n2 has not read the host names", addable: true},
	} {
		t.Run(name, func(t *testing.T) {
			r := withHostName(t, c.address)
			r.nodes[1].facts.Doors.HostNames.UnknownSeedProvider = c.provider
			if c.isUnread {
				r.nodes[1].facts.Doors.HostNames = nil
			}
			r.turn()

			p := r.plan()
			if got := stageState(p, "endpoints"); got != "skipped" {
				t.Errorf("endpoints: got %s, want skipped", got)
			}
			if len(p.Blockers)+len(p.Secure.HostNames) > 0 {
				t.Errorf("got the blockers %v and the names %v, want none", p.Blockers, p.Secure.HostNames)
			}
			if !strings.Contains(strings.Join(p.Secure.Warnings, "\n"), c.why) {
				t.Errorf("warnings: got %q, want %q", p.Secure.Warnings, c.why)
			}

			r.spec.Add = []string{"endpoints"}
			if _, err := r.Plan(t.Context(), r.spec); (err == nil) != c.addable {
				t.Errorf("--add: got %v, want success: %t", err, c.addable)
			}
		})
	}
}
