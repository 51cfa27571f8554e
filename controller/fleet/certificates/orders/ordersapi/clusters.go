package ordersapi

import (
	"context"
	"net/http"
	"strconv"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/orders"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// CQLAuthority says which CA signs for a cluster's CQL ports.
type CQLAuthority struct {
	Cluster   string   `json:"cluster" example:"tenants/default/clusters/prod-eu"`
	Authority string   `json:"authority,omitempty" doc:"absent: the cluster's own"`
	Announced string   `json:"announced,omitempty" doc:"clients get its root, but it does not sign yet"`
	Nodes     int      `json:"nodes"`
	Serving   int      `json:"serving" doc:"nodes that are proved to serve a certificate of that CA"`
	Unable    []string `json:"unable,omitempty" doc:"nodes whose CQL port has no keystore of its own"`
	Roots     string   `json:"roots,omitempty" doc:"PEM: the roots that clients need beside those of the cluster's own CA"`
}

// CQLAuthorityChange names the CA of a cluster's CQL ports.
type CQLAuthorityChange struct {
	Authority    string `json:"authority,omitempty" maxLength:"63" example:"corp" doc:"an authority with a signer; absent: the cluster's own"`
	Announce     bool   `json:"announce,omitempty" doc:"only give its root to bundles and to applications that renew by themselves"`
	BreakBundles bool   `json:"breakBundles,omitempty" doc:"proceed although bundles lack its root"`
	Reason       string `json:"reason" minLength:"1" maxLength:"1024"`
}

func (s service) clusterRoutes(a *rest.API) {
	const path = "/v1/tenants/{tenant}/clusters/{cluster}"
	tags := []string{"signers"}

	rest.Handle(a, huma.Operation{OperationID: "getCqlAuthority", Method: http.MethodGet, Path: path + "/cqlAuthority", Tags: tags,
		Summary: "Get the CA that signs for a cluster's CQL ports"}, "cluster:get",
		func(ctx context.Context, in *struct {
			rest.ClusterPath
			rest.Read
		}) (*rest.Body[CQLAuthority], error) {
			return s.cqlAuthority(ctx, in.Name())
		})

	rest.Handle(a, huma.Operation{OperationID: "setCqlAuthority", Method: http.MethodPost, Path: path + ":setCqlAuthority", Tags: tags,
		Summary: "Name the CA that signs for a cluster's CQL ports"}, "cluster:setCqlAuthority",
		func(ctx context.Context, in *struct {
			rest.ClusterPath
			rest.Created
			Body CQLAuthorityChange
		}) (*rest.Body[CQLAuthority], error) {
			c := &clusterv1.SetClusterSigner{Cluster: in.Name(), Announce: in.Body.Announce, BreakBundles: in.Body.BreakBundles}
			if in.Body.Authority != "" {
				c.Authority = resource.Authority(in.Tenant, in.Body.Authority)
				if err := authorizeCA(ctx, c.Authority); err != nil {
					return nil, err
				}
			}
			if err := rest.Effect(s.Propose(ctx, in.Name(), rest.Actor(ctx), in.Body.Reason, c)); err != nil {
				return nil, err
			}
			return s.cqlAuthority(ctx, in.Name())
		})
	a.Dangerous(rest.Danger{Verb: "change the CQL ports' CA of", Describe: s.describeChange}, "setCqlAuthority")
}

// authorizeCA keeps the operator of one cluster from choosing any CA of the tenant.
func authorizeCA(ctx context.Context, name string) error {
	return rest.Authorize(ctx, "authority:get", name)
}

func (s service) signerStatus(ctx context.Context, cluster string) (orders.SignerStatus, error) {
	if _, err := s.fleet.GetCluster(ctx, cluster); err != nil {
		return orders.SignerStatus{}, err
	}
	return state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) (orders.SignerStatus, error) {
		return orders.ReadSignerStatus(ctx, q, cluster)
	})
}

func (s service) cqlAuthority(ctx context.Context, cluster string) (*rest.Body[CQLAuthority], error) {
	x, err := s.signerStatus(ctx, cluster)
	return &rest.Body[CQLAuthority]{Body: CQLAuthority{Cluster: cluster, Authority: x.Authority, Announced: x.Announced, Nodes: len(x.Nodes),
		Serving: len(x.Serving), Unable: x.Unable, Roots: string(certificate.EncodeDER(x.Roots...))}}, err
}

func (s service) describeChange(ctx context.Context, c *rest.Call, p *plan.Plan) error {
	x, err := s.signerStatus(ctx, c.Name)
	if err != nil {
		return err
	}
	b := rest.BodyOf[CQLAuthorityChange](c)
	p.Version = strconv.FormatUint(x.Revision, 10)

	if b.Authority == "" {
		if b.Announce {
			p.Add("no root is announced any more")
			return nil
		}
		p.Add("each node's CQL port gets a certificate of the cluster's own CA again, one node at a time")
		p.Add("a client that does not trust that CA fails at its next connection; bundles trust it")
		return nil
	}

	name := resource.Authority(c.Tenant, b.Authority)
	if err := authorizeCA(ctx, name); err != nil {
		return err
	}
	ca, err := s.Authorities.Get(ctx, name)
	if err != nil {
		return err
	}
	root := certificate.Describe(ca.Issuers[0].Certificate)
	p.Add("new and renewed bundles trust %s (SHA-256 %s)", root.Subject, root.SHA256)
	if b.Announce {
		return nil
	}

	p.Add("each node orders a certificate for its CQL port from %s, and installs it one node at a time", b.Authority)
	p.Add("a client that does not trust that root fails at its next connection")
	p.Add("the internode ports and the certificates of applications stay with CSM")

	lacking, err := state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) ([]string, error) {
		return orders.BundlesWithout(ctx, q, c.Name, &ca.Issuers[0])
	})
	if len(lacking) > 0 && b.BreakBundles {
		p.Add("these bundles break: %.1000s", strings.Join(lacking, ", "))
	}
	return err
}
