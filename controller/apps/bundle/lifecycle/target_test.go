package lifecycle

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/apps/gateway"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// orReason returns the reason of an error, or else the result.
func orReason(result string, err error) string {
	if err != nil {
		return fault.From(err).Reason
	}
	return result
}

func TestABundleGetsTheGatewayOfItsDatacenter(t *testing.T) {
	t.Parallel()
	const prod = "tenants/default/clusters/prod"
	two := []gateway.Gateway{{Name: prod + "/gateways/east", Datacenter: "dc1"}, {Name: prod + "/gateways/west", Datacenter: "dc2"}}
	for _, c := range []struct {
		all                       []gateway.Gateway
		gateway, datacenter, want string
	}{
		{two, "", "", "east"},
		{two, "west", "", "west"},
		{two, "", "dc2", "west"},
		{two, "east", "dc2", "no-gateway"},
		{two, "", "dc3", "no-gateway"},
		{two, "north", "", "no-gateway"},
		{nil, "", "dc1", ""},
		{nil, "east", "", "no-gateway"},
	} {
		g, err := chooseGateway(c.all, bundle.Spec{Cluster: prod, Gateway: c.gateway, Datacenter: c.datacenter})
		if got := orReason(resource.Last(g.Name), err); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func node(datacenter, name string) registry.Reported {
	return registry.Reported{Names: nodenames.Names{DNS: strings.Fields(name)},
		Instance: &agentv1.InstanceFacts{Datacenter: datacenter, NativePort: 9042}}
}

func TestContactPointsAreInOneDatacenter(t *testing.T) {
	t.Parallel()
	ring := []registry.Reported{node("dc2", "c"), node("dc1", "a"), node("dc1", ""), node("dc1", "b")}
	for _, c := range []struct {
		nodes            []registry.Reported
		datacenter, want string
	}{
		{ring, "dc1", "dc1 [a:9042 b:9042]"},
		{ring, "dc2", "dc2 [c:9042]"},
		{ring[:1], "", "dc2 [c:9042]"},
		{slices.Repeat(ring, 9), "dc2", "dc2 [c:9042 c:9042 c:9042 c:9042 c:9042]"},
		{ring, "DC1", "no-datacenter"},
		{nil, "", "no-nodes"},
	} {
		datacenter, addresses, err := contactPoints(c.nodes, c.datacenter)
		if got := orReason(fmt.Sprintf("%s %v", datacenter, addresses), err); got != c.want {
			t.Errorf("%d nodes, %q: got %q, want %q", len(c.nodes), c.datacenter, got, c.want)
		}
	}
}

func TestAContactPointIsANameInTheNodesCertificate(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ broadcast, rpc, want string }{
		{"192.0.2.1", "192.0.2.2", "192.0.2.1"},
		{"", "192.0.2.2", "192.0.2.2"},
		{"198.51.100.9", "192.0.2.2", "192.0.2.2"},
		{"2001:db8:0:0:0:0:0:1", "", "2001:db8::1"},
		{"", "0.0.0.0", "n1.example"},
		{"other.example", "", "n1.example"},
	} {
		n := node("dc1", "n1.example")
		n.Names.IPs = []string{"192.0.2.1", "192.0.2.2", "2001:db8::1"}
		if n.Instance.BroadcastRpcAddress, n.Instance.RpcAddress = c.broadcast, c.rpc; hostOf(n) != c.want {
			t.Errorf("%+v: got %s", c, hostOf(n))
		}
	}
}

func TestABundleWarnsOfARingThatItDoesNotFit(t *testing.T) {
	t.Parallel()
	open := func(verifies bool) func(*registry.Reported, *gateway.Gateway) {
		return func(n *registry.Reported, _ *gateway.Gateway) {
			n.Instance.Findings = []*agentv1.Finding{{Code: "internode-accepts-applications"}}
			n.Instance.Internode = &agentv1.TLSSection{EndpointVerification: verifies}
		}
	}
	for _, c := range []struct {
		change  func(*registry.Reported, *gateway.Gateway)
		warning string
		warns   bool
	}{
		{func(_ *registry.Reported, g *gateway.Gateway) { g.Name = "" }, "no gateway", true},
		{func(n *registry.Reported, _ *gateway.Gateway) {
			n.Stores = []*agentv1.StoreFacts{{State: agentv1.InstallState_INSTALL_STATE_FOREIGN}}
		}, "another CA", true},
		{open(false), "internode port", true},
		{open(true), "internode port", false},
	} {
		nodes, g := []registry.Reported{node("dc1", "a"), node("dc1", "b")}, gateway.Gateway{Name: "main"}
		c.change(&nodes[1], &g)
		if got := strings.Join(warningsOf(g, nodes), "|"); strings.Contains(got, c.warning) != c.warns {
			t.Errorf("warnings %q, want %q to be %t", got, c.warning, c.warns)
		}
	}
}

// ring answers for a database.
type ring struct {
	Database
	capabilities database.Capabilities
	refusal      error
}

func (r ring) Check(context.Context, string, database.Login) ([]string, error) { return nil, r.refusal }

func TestTheRingDecidesHowABundleLogsIn(t *testing.T) {
	t.Parallel()
	const identity = "spiffe://example.net/bundle/orders"
	can := func(login, cannotEnd string) ring {
		return ring{capabilities: database.Capabilities{Login: login, CannotEnd: cannotEnd}}
	}
	refusing := can(database.LoginPassword, "")
	refusing.refusal = fault.New(fault.Refused, "role-impossible", "no such role")
	for name, c := range map[string]struct {
		ring             ring
		allowUnrevocable bool
		want             string
	}{
		"certificates":            {can(database.LoginCertificate, ""), false, "certificate"},
		"passwords":               {can(database.LoginPassword, ""), false, "password"},
		"no authorizer":           {can(database.LoginPassword, "AllowAllAuthorizer"), false, "cannot-end-access"},
		"no authorizer, accepted": {can(database.LoginPassword, "AllowAllAuthorizer"), true, "password"},
		"no login":                {can(database.LoginNone, "AllowAllAuthenticator"), false, "cannot-end-access"},
		"no login, accepted":      {can(database.LoginNone, "AllowAllAuthenticator"), true, "none"},
		"a role that CSM lacks":   {refusing, true, "role-impossible"},
	} {
		d := &Draft{Order: Order{Spec: bundle.Spec{Roles: []string{"orders"}}, AllowUnrevocable: c.allowUnrevocable}}
		d.request.Reserved = identity
		err := (&Service{Database: c.ring}).draftLogin(t.Context(), d, c.ring.capabilities)
		if got := orReason(d.Login, err); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
		if err == nil && (d.begin().Unrevocable != c.ring.capabilities.CannotEnd || !slices.Equal(d.login.MemberOf, d.Spec.Roles) ||
			(d.login.Password != "") != (c.want == "password") ||
			c.want != "none" && !slices.Contains(d.login.Identities, identity)) {
			t.Errorf("%s: %+v, recorded as %v", name, d.login, d.begin())
		}
	}
}

func TestABundleLastsAYearOnlyIfDroppingItsRoleEndsItsAccess(t *testing.T) {
	t.Parallel()
	if got := defaultValidity(database.Capabilities{}, target{}); got != revocableValidity {
		t.Errorf("on a secured cluster: got %s, want a year", got)
	}
	if got := defaultValidity(database.Capabilities{CannotEnd: "no permissions"}, target{}); got != 0 {
		t.Errorf("without permissions: got %s, want the template's", got)
	}
	if got := defaultValidity(database.Capabilities{}, target{opensInternodePort: true}); got != 0 {
		t.Errorf("with an open internode port: got %s, want the template's", got)
	}
}
