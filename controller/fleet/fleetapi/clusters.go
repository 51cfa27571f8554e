package fleetapi

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/fleet/agents/joining"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/freeze"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Cluster is one Cassandra ring.
type Cluster struct {
	registry.Cluster
	ETag   string            `json:"etag"`
	Labels map[string]string `json:"labels,omitempty"`
	State  string            `json:"state" enum:"active,frozen,released"`
}

func clusterOf(c registry.Cluster) Cluster {
	out := Cluster{Cluster: c, ETag: FrozenETag(c.Revision, c.Frozen), State: frozenState(c.Frozen)}
	if c.Released != nil {
		out.State = "released"
	}
	return out
}

func frozenState(z *freeze.Freeze) string {
	if z != nil {
		return "frozen"
	}
	return "active"
}

// FrozenETag includes the freeze in the ETag, because a freeze does not change the resource's revision.
func FrozenETag(revision uint64, z *freeze.Freeze) string {
	if z == nil {
		return rest.Etag(revision)
	}
	return strconv.Quote(fmt.Sprintf("%d-%d", revision, z.Since.UnixMilli()))
}

// JoinTokenBody is the request to create a join token.
type JoinTokenBody struct {
	Node   string   `json:"node" maxLength:"63" doc:"short name of the node that it is for; made if it is new"`
	DNS    []string `json:"dns,omitempty" maxItems:"64" doc:"DNS names its certificates may carry"`
	IPs    []string `json:"ips,omitempty" maxItems:"64" doc:"addresses its certificates may carry"`
	TTL    string   `json:"ttl,omitempty" doc:"time span like 1h; default 1h, at most 720h" example:"1h"`
	Uses   int      `json:"uses,omitempty" minimum:"0" maximum:"10000" doc:"default 1; at most 100 for one node"`
	Rejoin bool     `json:"rejoin,omitempty" doc:"replace a node that has joined before: its incarnation counts up, the old identity is revoked"`
	joining.Scope
}

// JoinToken describes a token. Secret is set only in the response that created it.
type JoinToken struct {
	joining.Token
	Secret string `json:"token,omitempty" doc:"shown once"`
}

func (s *api) clusters() {
	s.Kind("clusters", func(ctx context.Context, name string) (any, error) {
		c, err := s.Fleet.GetCluster(ctx, name)
		return clusterOf(c), err
	})
	s.Kind("joinTokens", func(ctx context.Context, name string) (any, error) {
		t, err := s.Joining.GetToken(ctx, name)
		return JoinToken{Token: t}, err
	})
	tags := []string{"clusters"}
	rest.Handle(s.API, s.Watchable(rest.Filtered(huma.Operation{OperationID: "listClusters", Method: http.MethodGet,
		Path: "/v1/tenants/{tenant}/clusters", Tags: tags, Summary: "List clusters"})), "cluster:list",
		func(ctx context.Context, in *struct {
			rest.TenantPath
			rest.List
		}) (*rest.PageOutput[Cluster], error) {
			if err := rest.PlainList(in.List, "clusters"); err != nil {
				return nil, err
			}
			return s.listClusters(ctx, in.Tenant, in.List)
		})
	rest.Handle(s.API, huma.Operation{OperationID: "getCluster", Method: http.MethodGet,
		Path: "/v1/tenants/{tenant}/clusters/{cluster}", Tags: tags, Summary: "Get a cluster"}, "cluster:get",
		func(ctx context.Context, in *struct {
			rest.ClusterPath
			rest.Read
		}) (*rest.One[Cluster], error) {
			return s.oneCluster(ctx, in.Name())
		})
	rest.Handle(s.API, huma.Operation{OperationID: "createCluster", Method: http.MethodPost,
		Path: "/v1/tenants/{tenant}/clusters", Tags: tags, DefaultStatus: http.StatusCreated, Summary: "Create a cluster"},
		"cluster:create",
		func(ctx context.Context, in *struct {
			rest.TenantPath
			rest.Created
			Body struct {
				ID            string `json:"id" maxLength:"63" doc:"last segment of its name"`
				Authority     string `json:"authority" maxLength:"256" doc:"authority that signs for its nodes; name or id"`
				CassandraName string `json:"cassandraName,omitempty" maxLength:"256" doc:"cluster_name of cassandra.yaml; joins with another are refused"`
				Region        string `json:"region,omitempty" maxLength:"63" doc:"prefer issuers of this region"`
			}
		}) (*rest.One[Cluster], error) {
			spec := registry.ClusterSpec{Name: resource.Cluster(in.Tenant, in.Body.ID), CassandraName: in.Body.CassandraName,
				Authority: rest.FullName(in.Tenant, "authority", in.Body.Authority), Region: in.Body.Region}
			if err := rest.Authorize(ctx, "authority:get", spec.Authority); err != nil {
				return nil, err
			}
			c, err := s.Fleet.CreateCluster(ctx, spec, rest.Actor(ctx))
			if rest.Effect(err) == nil && err != nil {
				planned := registry.Cluster{Name: spec.Name, Authority: spec.Authority, CassandraName: spec.CassandraName, Region: spec.Region}
				return &rest.One[Cluster]{Body: Cluster{Cluster: planned, State: "active"}}, nil //nolint:nilerr // a dry run that would succeed
			}
			out := clusterOf(c)
			return &rest.One[Cluster]{ETag: out.ETag, Body: out}, err
		})
	s.updateCluster(tags)
	s.clusterVerb("freezeCluster", "freeze", "Stop all changes on the nodes of a cluster",
		func(ctx context.Context, name string, w rest.Why) error {
			return s.Fleet.Freeze(ctx, name, w.Reason, w.Until, rest.Actor(ctx))
		})
	s.clusterVerb("unfreezeCluster", "unfreeze", "Lift the freeze of a cluster; other freezes above and below it stay",
		func(ctx context.Context, name string, w rest.Why) error {
			return s.Fleet.Unfreeze(ctx, name, w.Reason, rest.Actor(ctx))
		})
	s.clusterVerb("growClusterTrust", "growTrust",
		"Add new trust anchors of the cluster's CA to its truststores, one node at a time",
		func(ctx context.Context, name string, _ rest.Why) error {
			_, err := s.Fleet.GrowTrust(ctx, name, rest.Actor(ctx))
			return err
		})
	s.clusterVerb("onboardCluster", "onboard",
		"Add the cluster's CA to truststores that use another CA, one node at a time; certificates stay",
		func(ctx context.Context, name string, w rest.Why) error {
			return s.Fleet.Onboard(ctx, name, w.Reason, rest.Actor(ctx))
		})
	s.clusterVerb("releaseCluster", "release", "Release a cluster for good; files on its nodes stay",
		func(ctx context.Context, name string, w rest.Why) error {
			return s.Fleet.Release(ctx, name, w.Reason, rest.Actor(ctx))
		})
	s.clusterExpiries()
	s.joinTokens()
}

// ClusterExpiries is what the next owner of a cluster must renew, beside the certificates of its nodes.
type ClusterExpiries struct {
	Expiries      []registry.ClusterExpiry `json:"expiries" doc:"the first to expire comes first"`
	NextPageToken string                   `json:"nextPageToken,omitempty" doc:"set if more follow"`
}

// expiryCursor is the position after a page: so many entries of that time were listed. It holds no name, because those may be hidden.
type expiryCursor struct {
	notAfterMs int64
	listed     uint32
}

const cursorFormat = "%d.%d"

// pageOfExpiries returns the page after the cursor, and the next token. all starts at the cursor's time. A size of 0 takes all.
func pageOfExpiries(all []registry.ClusterExpiry, after expiryCursor, size int) ([]registry.ClusterExpiry, string) {
	start := 0
	for start < min(len(all), int(after.listed)) && all[start].NotAfter.UnixMilli() == after.notAfterMs {
		start++
	}
	end := start + size
	if size == 0 || end >= len(all) {
		return all[start:], ""
	}

	last := all[end-1].NotAfter
	first := slices.IndexFunc(all, func(e registry.ClusterExpiry) bool { return e.NotAfter.Equal(last) })
	return all[start:end], fmt.Sprintf(cursorFormat, last.UnixMilli(), end-first)
}

func (s *api) clusterExpiries() {
	rest.Handle(s.API, huma.Operation{OperationID: "getClusterExpiries", Method: http.MethodGet,
		Path: "/v1/tenants/{tenant}/clusters/{cluster}/expiries", Tags: []string{"clusters"},
		Summary: "Get when the CAs, bundles, gateways and application certificates of a cluster expire"}, "cluster:get",
		func(ctx context.Context, in *struct {
			rest.ClusterPath
			rest.Read
			PageSize  int    `query:"pageSize" minimum:"0" maximum:"1000" doc:"at most so many; all when 0"`
			PageToken string `query:"pageToken" maxLength:"64" doc:"nextPageToken of the page before"`
		}) (*rest.Body[ClusterExpiries], error) {
			if _, err := s.Fleet.GetCluster(ctx, in.Name()); err != nil {
				return nil, err
			}

			var after expiryCursor
			if _, err := fmt.Sscanf(cmp.Or(in.PageToken, "0.0"), cursorFormat, &after.notAfterMs, &after.listed); err != nil {
				return nil, fault.New(fault.Invalid, "bad-page-token", "the page token cannot be read").Do("begin without one")
			}

			atLeast := math.MaxInt
			if in.PageSize > 0 {
				atLeast = int(after.listed) + in.PageSize + 1
			}
			all, err := s.Expiries(ctx, in.Name(), time.UnixMilli(after.notAfterMs), atLeast)
			if err != nil {
				return nil, err
			}

			page, next := pageOfExpiries(all, after, in.PageSize)
			page, err = visibleExpiries(ctx, page)
			return &rest.Body[ClusterExpiries]{Body: ClusterExpiries{append([]registry.ClusterExpiry{}, page...), next}}, err
		})
}

// visibleExpiries hides the names of the tenant's certificates from a caller who may not read them. Their dates stay.
func visibleExpiries(ctx context.Context, all []registry.ClusterExpiry) ([]registry.ClusterExpiry, error) {
	reach, err := rest.ReachOf(ctx, "certificate:get")
	if err != nil {
		return nil, err
	}

	for i, e := range all {
		if e.Kind == "certificate" && !reach.Covers(e.Name) {
			all[i].Name, all[i].Subject = "", "(needs the permission certificate:get)"
		}
	}
	return all, nil
}

func (s *api) clusterVerb(id, verb, summary string, do func(ctx context.Context, name string, w rest.Why) error) {
	rest.Handle(s.API, huma.Operation{OperationID: id, Method: http.MethodPost,
		Path: "/v1/tenants/{tenant}/clusters/{cluster}:" + verb, Tags: []string{"clusters"}, Summary: summary}, "cluster:"+verb,
		func(ctx context.Context, in *struct {
			rest.ClusterPath
			rest.Created
			Body rest.Why
		}) (*rest.One[Cluster], error) {
			if _, err := s.Fleet.GetCluster(ctx, in.Name()); err != nil {
				return nil, err
			}
			if err := rest.Effect(do(ctx, in.Name(), in.Body)); err != nil {
				return nil, err
			}
			return s.oneCluster(ctx, in.Name())
		})
}

func (s *api) oneCluster(ctx context.Context, name string) (*rest.One[Cluster], error) {
	c, err := s.Fleet.GetCluster(ctx, name)
	out := clusterOf(c)
	return &rest.One[Cluster]{ETag: out.ETag, Body: out}, err
}

func (s *api) joinTokens() {
	tags := []string{"clusters"}
	rest.Handle(s.API, s.Watchable(huma.Operation{OperationID: "listJoinTokens", Method: http.MethodGet,
		Path: "/v1/tenants/{tenant}/clusters/{cluster}/joinTokens", Tags: tags,
		Summary: "List the join tokens of a cluster, without their secrets"}), "joinToken:list",
		func(ctx context.Context, in *struct {
			rest.ClusterPath
			rest.List
		}) (*rest.PageOutput[JoinToken], error) {
			if err := rest.PlainList(in.List, "join tokens"); err != nil {
				return nil, err
			}
			all, err := s.Joining.ListTokens(ctx, in.Name())
			if err != nil {
				return nil, err
			}
			return rest.Paged(ctx, s.API, in.List, func(t joining.Token) JoinToken { return JoinToken{Token: t} },
				func(token string) ([]joining.Token, string, error) {
					page, next := rest.SlicePage(rest.ByName(all, func(t joining.Token) string { return t.Name }),
						func(t joining.Token) string { return t.Name }, in.Size(), token)
					return page, next, nil
				})
		})
	rest.Handle(s.API, huma.Operation{OperationID: "createJoinToken", Method: http.MethodPost,
		Path: "/v1/tenants/{tenant}/clusters/{cluster}/joinTokens", Tags: tags, DefaultStatus: http.StatusCreated,
		Summary: "Create a join token for one node, or for new hosts of some networks"}, "joinToken:create",
		func(ctx context.Context, in *struct {
			rest.ClusterPath
			rest.Created
			Body JoinTokenBody
		}) (*rest.Body[JoinToken], error) {
			spec, err := in.Body.spec()
			if err != nil {
				return nil, err
			}
			if spec.TTL, err = s.CapToken(ctx, cmp.Or(spec.TTL, joining.DefaultTokenTTL)); err != nil {
				return nil, err
			}
			secret, t, err := s.Joining.CreateToken(ctx, in.Name(), spec, rest.Actor(ctx))
			return shownOnce(secret, t, err)
		})
	rest.Handle(s.API, huma.Operation{OperationID: "revokeJoinToken", Method: http.MethodPost,
		Path: "/v1/tenants/{tenant}/clusters/{cluster}/joinTokens/{token}:revoke", Tags: tags,
		Summary: "Revoke a join token; nodes that joined with it stay"}, "joinToken:revoke",
		func(ctx context.Context, in *struct {
			rest.ClusterPath
			Token string `path:"token" maxLength:"63"`
		}) (*rest.Body[JoinToken], error) {
			name := resource.JoinToken(in.Name(), in.Token)
			if err := s.Joining.RevokeToken(ctx, name, rest.Actor(ctx)); err != nil {
				return nil, err
			}
			t, err := s.Joining.GetToken(ctx, name)
			return &rest.Body[JoinToken]{Body: JoinToken{Token: t}}, err
		})
}

func (b JoinTokenBody) spec() (joining.TokenSpec, error) {
	spec := joining.TokenSpec{Node: b.Node, Names: nodenames.Names{DNS: b.DNS, IPs: b.IPs}, Uses: b.Uses, Rejoin: b.Rejoin,
		Scope: b.Scope}
	var err error
	spec.TTL, err = rest.Span("ttl", b.TTL)
	return spec, err
}
