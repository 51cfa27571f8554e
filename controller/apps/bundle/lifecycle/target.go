package lifecycle

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/apps/bundle/bundlefile"
	"github.com/cassandra-security-manager/csm/controller/apps/gateway"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/trust"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing/nodetarget"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// maxContactPoints is enough for a driver, which learns the other nodes from the first one that answers.
const maxContactPoints = 5

// target is what a bundle's file says about its cluster.
type target struct {
	departure trust.Departure
	authority string
	// anchors are in DER.
	anchors [][]byte
	// gateway is zero if the cluster has none.
	gateway    gateway.Gateway
	datacenter string
	nodes      []bundlefile.Address
	warnings   []string
	// clusterName is cluster_name of cassandra.yaml.
	clusterName string
	// opensInternodePort is true if a node takes a bundle as a peer, and no running migration will end that.
	opensInternodePort bool
}

func (s *Service) targetOf(ctx context.Context, spec bundle.Spec) (target, error) {
	var isClosing bool
	t, err := state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) (t target, err error) {
		if isClosing, err = nodetarget.ClosesInternodePort(ctx, q, spec.Cluster); err != nil {
			return t, err
		}
		trusted, err := trust.TrustOf(ctx, q, spec.Cluster)
		if err != nil {
			return t, err
		}
		t.authority = trusted.Authority
		if err := trust.CheckManaged(ctx, q, spec.Cluster); err != nil {
			return t, err
		}
		if t.departure, err = trust.DepartureOf(ctx, q, spec.Cluster, s.Clock.Now()); err != nil {
			return t, err
		}
		if t.anchors, err = gateway.ClientAnchors(ctx, q, spec.Cluster); err != nil {
			return t, err
		}
		if spec.IsOfNode() { // Medusa connects to its own node
			return t, nil
		}
		gateways, err := gateway.OfCluster(ctx, q, spec.Cluster)
		if err == nil {
			t.gateway, err = chooseGateway(gateways, spec)
		}
		return t, err
	})
	if err != nil {
		return t, err
	}
	nodes, err := s.activeNodes(ctx, spec.Cluster)
	if err != nil {
		return t, err
	}
	t.warnings = warningsOf(t.gateway, nodes)
	t.opensInternodePort = !isClosing && slices.ContainsFunc(nodes, internodeAcceptsBundles)
	if t.gateway.Name != "" && s.GatewayProblem != nil {
		if problem, err := s.GatewayProblem(ctx, t.gateway); err != nil {
			t.warnings = append(t.warnings, "it is unknown whether the gateway is ready: "+fault.From(err).Message)
		} else if problem != "" {
			t.warnings = append(t.warnings, problem)
		}
	}

	if t.datacenter, t.nodes, err = contactPoints(nodes, cmp.Or(spec.Datacenter, t.gateway.Datacenter)); err != nil {
		return t, err
	}
	t.clusterName = nodes[0].Instance.ClusterName
	return t, nil
}

func (s *Service) activeNodes(ctx context.Context, cluster string) ([]registry.Reported, error) {
	nodes, err := s.Fleet.Facts(ctx, cluster)
	return slices.DeleteFunc(nodes, func(n registry.Reported) bool { return n.State != "active" || n.Instance.GetDatacenter() == "" }), err
}

// chooseGateway returns the gateway that a bundle names, or else the first one that fits its data centre. Drivers take
// their local data centre from the gateway.
func chooseGateway(all []gateway.Gateway, spec bundle.Spec) (gateway.Gateway, error) {
	i := slices.IndexFunc(all, func(g gateway.Gateway) bool {
		return (spec.Gateway == "" || spec.Gateway == resource.Last(g.Name)) && (spec.Datacenter == "" || spec.Datacenter == g.Datacenter)
	})
	switch {
	case i >= 0:
		return all[i], nil
	case len(all) == 0 && spec.Gateway == "":
		return gateway.Gateway{}, nil
	}
	id := resource.Last(spec.Cluster)
	return gateway.Gateway{}, fault.New(fault.Invalid, "no-gateway", "the cluster %s has no gateway with this ID or for this data centre", id).
		Do("`csm gateway list -c %s` shows its gateways", id)
}

// contactPoints returns nodes of a data centre, which defaults to the first by name.
func contactPoints(nodes []registry.Reported, datacenter string) (string, []bundlefile.Address, error) {
	var known []string
	for _, n := range nodes {
		known = append(known, n.Instance.Datacenter)
	}
	known = slices.Compact(slices.Sorted(slices.Values(known)))
	if len(known) == 0 {
		return "", nil, fault.New(fault.Refused, "no-nodes", "no node of the cluster has reported its data centre").
			Do("start Cassandra and the agents; `csm node list` shows them")
	}
	datacenter = cmp.Or(datacenter, known[0])
	var out []bundlefile.Address
	for _, n := range nodes {
		if host := hostOf(n); n.Instance.Datacenter == datacenter && host != "" && len(out) < maxContactPoints {
			out = append(out, bundlefile.Address{Host: host, Port: strconv.Itoa(int(n.Instance.NativePort))})
		}
	}
	if len(out) == 0 {
		return "", nil, fault.New(fault.Invalid, "no-datacenter", "the cluster has no node in the data centre %.100q", datacenter).
			Do("use one of: %.300s", strings.Join(known, ", "))
	}
	return datacenter, out, nil
}

func hostOf(n registry.Reported) string {
	return bundlefile.Host(n.Names.All(), n.Instance.BroadcastRpcAddress, n.Instance.RpcAddress)
}

// NoGateway is the warning about a file that works only for direct connections.
const NoGateway = "the cluster has no gateway, so this file works only for direct connections; see `csm gateway create`"

func warningsOf(g gateway.Gateway, nodes []registry.Reported) (warnings []string) {
	if g.Name == "" {
		warnings = append(warnings, NoGateway)
	}
	if slices.ContainsFunc(nodes, func(n registry.Reported) bool {
		return slices.ContainsFunc(n.Stores, func(s *agentv1.StoreFacts) bool { return s.State == agentv1.InstallState_INSTALL_STATE_FOREIGN })
	}) {
		warnings = append(warnings, "some nodes still serve a certificate of another CA, which this file does not trust; take the ring over first")
	}
	if slices.ContainsFunc(nodes, internodeAcceptsBundles) {
		warnings = append(warnings, "the nodes report internode-accepts-applications: keep this bundle's holder away from the internode port, "+
			"which asks for no login and checks no revocation")
	}
	return warnings
}

// internodeAcceptsBundles reports whether a bundle's certificate opens a node's internode port. That certificate names
// no address, so endpoint verification refuses it.
func internodeAcceptsBundles(n registry.Reported) bool {
	return !n.Instance.GetInternode().GetEndpointVerification() &&
		slices.ContainsFunc(n.Instance.Findings, func(f *agentv1.Finding) bool { return f.Code == "internode-accepts-applications" })
}
