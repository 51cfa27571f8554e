package fleetapi

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/agents/joining"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/removal"
	"github.com/cassandra-security-manager/csm/controller/fleet/protection"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/cassandra/listener"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

// FreezePlans declares the plans of the operations freezeNOUN and unfreezeNOUN. version reads what the plan rests on.
func FreezePlans(a *rest.API, noun string, version func(ctx context.Context, name string) (string, error)) {
	a.Dangerous(rest.Danger{Grave: true, Describe: func(ctx context.Context, c *rest.Call, p *plan.Plan) (err error) {
		p.Add("no agent in this scope starts a change until the freeze is lifted")
		p.Add("a change in progress finishes, or is rolled back, within 30 s")
		if until := rest.BodyOf[rest.Why](c).Until; !until.IsZero() {
			p.Add("the freeze ends at %s", duration.FormatTime(until))
		}
		p.Version, err = version(ctx, c.Name)
		return err
	}}, "freeze"+noun)
	a.Dangerous(rest.Danger{Effects: []string{"changes that waited for the freeze may start"}, Describe: rest.Versioned(version)},
		"unfreeze"+noun)
}

func (s *api) plans() {
	FreezePlans(s.API, "Node", s.nodeVersion)
	FreezePlans(s.API, "Cluster", s.clusterETag)

	ofNode := rest.Versioned(s.nodeVersion)
	forget := []string{"it is removed from every list", "its certificates, changes and audit entries stay on record"}
	s.Dangerous(rest.Danger{Grave: true, Effects: forget, Describe: ofNode}, "forgetNode")
	s.Dangerous(rest.Danger{Grave: true, Effects: forget, Describe: rest.Versioned(s.clusterETag)}, "forgetCluster")
	s.Dangerous(rest.Danger{Effects: []string{"the controllers disconnect its agent and refuse its claims"}, Describe: ofNode},
		"suspendNode")
	s.Dangerous(rest.Danger{Grave: true, Action: plan.Revoke, Describe: s.describeRemove}, "removeNode")
	s.Dangerous(rest.Danger{Describe: s.describeResume}, "resumeNode")
	s.Dangerous(rest.Danger{Verb: "set-names", Action: plan.AddNode, Describe: s.describeNames}, "setNodeNames")
	s.Dangerous(rest.Danger{Grave: true, Action: plan.AddNode, Secret: true, Describe: s.describeReplace}, "replaceNode")
	s.Dangerous(rest.Danger{Grave: true, Describe: s.describeOnboard}, "onboardCluster")
	s.Dangerous(rest.Danger{Grave: true, Describe: s.describeRelease}, "releaseCluster")
	s.Dangerous(rest.Danger{Verb: "anchor-remove", Grave: true, Describe: s.describeAnchorRemoval}, "removeAnchor")
	s.Dangerous(rest.Danger{Action: plan.AddNode, Effects: []string{"the host gets an identity and the names that it asks for"},
		Describe: s.describeJoin}, "approveRequest", "approveNode")
	s.Dangerous(rest.Danger{Effects: []string{"the agent is refused and exits"}, Describe: s.describeJoin}, "denyRequest")
	s.Dangerous(rest.Danger{Verb: "create a token for", Action: plan.AddNode, Unconfirmed: true, Secret: true, Describe: s.describeToken,
		Effects: []string{"the holder of the token gets the node's certificates"}}, "createJoinToken", "rejoinNode")
	s.Dangerous(rest.Danger{Verb: "add a CA to", Action: plan.ImportCA, Also: []string{plan.AddNode}, Unconfirmed: true,
		Describe: describeAnchor}, "addAnchor")
}

func (s *api) describeToken(ctx context.Context, c *rest.Call, p *plan.Plan) error {
	if c.Operation == "createJoinToken" {
		p.Name = resource.Node(c.Tenant, resource.Segment(c.Name, "clusters"), rest.BodyOf[JoinTokenBody](c).Node)
	}
	if n, err := s.Fleet.GetNode(ctx, p.Name); err == nil {
		p.Version = listNames(n.Names.DNS, n.Names.IPs)
		p.Add("the node has the names %s", p.Version)
	} else if !fault.Is(err, fault.NotFound) {
		return err
	}
	return rest.DescribeBody(ctx, c, p)
}

func describeAnchor(ctx context.Context, c *rest.Call, p *plan.Plan) error {
	spec, err := rest.BodyOf[AnchorBody](c).spec()
	if err != nil {
		return err
	}
	ca := certificate.Describe(spec.Certificate)
	p.Add("hosts can join with a certificate of %s, SHA-256 %s", ca.Subject, ca.SHA256)
	return rest.DescribeBody(ctx, c, p)
}

// planVersion covers what a plan for a node rests on. The node's ETag does not serve: each report of its agent changes
// it, so the plan of a busy node could never be confirmed.
func planVersion(n registry.Node) string {
	return fmt.Sprintln(n.UID, n.Incarnation, n.State, n.Names.DNS, n.Names.IPs, FrozenETag(0, n.Frozen))
}

func (s *api) nodeVersion(ctx context.Context, name string) (string, error) {
	n, err := s.Fleet.GetNode(ctx, name)
	return planVersion(n), err
}

func (s *api) clusterETag(ctx context.Context, name string) (string, error) {
	c, err := s.Fleet.GetCluster(ctx, name)
	return clusterOf(c).ETag, err
}

func listNames(dns, ips []string) string { return strings.Join(slices.Concat(dns, ips), ", ") }

func (s *api) describeResume(ctx context.Context, c *rest.Call, p *plan.Plan) (err error) {
	if err := s.refuseStolenIdentity(ctx, c.Name); err != nil {
		return err
	}

	p.Add("its agent may connect and claim changes again, and so may a copy of its disk")
	keep := rest.BodyOf[ResumeBody](c).Keep
	if keep != "" {
		p.Add("only machine %s is accepted; the other one is refused", keep)
	}
	p.Version, err = s.nodeVersion(ctx, c.Name)
	p.Version += keep
	return err
}

func (s *api) describeNames(ctx context.Context, c *rest.Call, p *plan.Plan) error {
	n, err := s.Fleet.GetNode(ctx, c.Name)
	b := rest.BodyOf[NamesBody](c)
	p.Version = planVersion(n) + listNames(b.DNS, b.IPs)
	p.Add("now:  %s", listNames(n.Names.DNS, n.Names.IPs))
	p.Add("then: %s", listNames(b.DNS, b.IPs))
	return err
}

func (s *api) describeReplace(ctx context.Context, c *rest.Call, p *plan.Plan) error {
	n, err := s.Fleet.GetNode(ctx, c.Name)
	if err != nil {
		return err
	}

	b := rest.BodyOf[ReplaceBody](c)
	names := listNames(b.DNS, b.IPs)
	p.Version = planVersion(n) + names
	p.Add("the agent of the old host is refused from now on")
	if names != "" {
		p.Add("names now:  %s", listNames(n.Names.DNS, n.Names.IPs))
		p.Add("names then: %s", names)
	}
	p.Add("the controller creates a join token for the new host")
	if b.TTL != "" {
		p.Add("token lifetime: %s", b.TTL)
	}
	return s.describeEnd(ctx, n, removal.Replaced, p)
}

// describeStores sets the version of a cluster's plan, and calls describe for each store of its nodes.
func (s *api) describeStores(ctx context.Context, cluster string, p *plan.Plan, describe func(registry.Node, registry.Store)) (err error) {
	if p.Version, err = s.clusterETag(ctx, cluster); err != nil {
		return err
	}
	for page := (registry.Page{Size: rest.MaxPage}); ; {
		nodes, next, err := s.Fleet.ListNodes(ctx, cluster, page)
		for _, n := range nodes {
			for _, store := range n.Stores {
				describe(n, store)
			}
		}
		if page.Token = next; err != nil || next == "" {
			return err
		}
	}
}

func (s *api) describeOnboard(ctx context.Context, c *rest.Call, p *plan.Plan) error {
	p.Add("existing certificates and anchors stay")
	return s.describeStores(ctx, c.Name, p, func(n registry.Node, store registry.Store) {
		if store.State == "foreign" {
			p.Add("%s: our anchors are added to %s (agent in mode %s)", resource.Short(n.Name), store.TruststorePath, n.Agent.Mode)
		}
	})
}

func (s *api) describeOpenPorts(ctx context.Context, cluster string, p *plan.Plan) error {
	c, err := state.Read(ctx, s.Env.Store, func(ctx context.Context, q state.Querier) (protection.Cluster, error) {
		return protection.ReadCluster(ctx, q, cluster, s.Env.Clock.Now())
	})
	if err != nil {
		return fmt.Errorf("read the ports of %s: %w", cluster, err)
	}

	for _, port := range c.Ports() {
		if port.Access == string(listener.Open) {
			p.Add("on %s, %s; that stays so", resource.Short(port.Nodes[0]), port.Message)
		}
	}
	return nil
}

func (s *api) describeRelease(ctx context.Context, c *rest.Call, p *plan.Plan) error {
	p.Add("agents make no more changes, join tokens are revoked, and its nodes get no more certificates")
	p.Add("CSM creates no more roles or bundles there, and renews none")
	p.Add("CSM no longer tries, repairs or reports any protection of the cluster")
	if err := s.describeOpenPorts(ctx, c.Name, p); err != nil {
		return err
	}

	expiries, err := s.Expiries(ctx, c.Name, time.Time{}, math.MaxInt)
	if err == nil {
		expiries, err = visibleExpiries(ctx, expiries)
	}
	if err != nil {
		return err
	}
	certificates := 0
	for _, e := range expiries {
		if e.Kind == "certificate" {
			certificates++
		}
		if e.Kind != "certificate" || certificates <= maxPlannedCertificates {
			p.Add("%s expires %s", describeExpiry(e), duration.FormatTime(e.NotAfter))
		}
	}
	if more := certificates - maxPlannedCertificates; more > 0 {
		p.Add("%d more certificates of applications expire later; the hand-over file lists them", more)
	}

	return s.describeStores(ctx, c.Name, p, func(n registry.Node, store registry.Store) {
		if !store.NotAfter.IsZero() && n.State != fleetdb.Revoked {
			p.Add("%s/%s expires %s", resource.Short(n.Name), resource.Last(store.Name), duration.FormatTime(store.NotAfter))
		}
	})
}

// maxPlannedCertificates limits the certificates of applications in the plan of a release.
const maxPlannedCertificates = 20

func describeExpiry(e registry.ClusterExpiry) string {
	switch id := resource.Last(e.Name); e.Kind {
	case "bundle":
		return "the bundle " + id
	case "gateway":
		return "the certificate of the gateway " + id
	case "certificate":
		return "the application certificate " + cmp.Or(e.Subject, id)
	default:
		return "the " + e.Kind + " CA " + id
	}
}

func (s *api) describeAnchorRemoval(ctx context.Context, c *rest.Call, p *plan.Plan) error {
	a, err := s.Fleet.GetAnchor(ctx, c.Name)
	p.Version = fmt.Sprint(a.Revision)
	p.Add("nodes can no longer join with a certificate of %s", a.Subject)
	p.Add("nodes that have joined stay, and no truststore changes")
	return err
}

func (s *api) describeJoin(ctx context.Context, c *rest.Call, p *plan.Plan) (err error) {
	var r joining.JoinRequest
	if c.Operation == "approveNode" {
		r, err = s.pendingFor(ctx, c.Tenant, c.Name)
	} else {
		r, err = s.Joining.GetJoinRequest(ctx, c.Name)
	}
	p.Version = rest.Etag(r.Revision)
	p.Add("node %s, names %s", r.Node, listNames(r.Names.DNS, r.Names.IPs))
	p.Effects = append(p.Effects, r.Doubts...)
	return err
}
