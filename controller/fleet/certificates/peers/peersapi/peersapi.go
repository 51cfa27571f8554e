// Package peersapi keeps the peer CAs of clusters on the leader, and issues the certificate of sstableloader over REST.
package peersapi

import (
	"cmp"
	"context"
	"encoding/pem"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/peers"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing/nodetarget"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

type service struct {
	env      feature.Env
	fleet    *registry.Fleet
	issuance *issuance.Issuance
}

// Feature returns the loop, its condition and the route.
func Feature(env feature.Env, f *registry.Fleet, cas *authority.Authorities, i *issuance.Issuance) feature.Feature {
	keeper := &peers.Keeper{Store: env.Store, Authorities: cas, Clock: env.Clock}
	return feature.Feature{Conditions: keeper.Conditions, Permissions: rest.Permissions{"cluster:load": rest.Operator}, Routes: service{env, f, i}.routes,
		// After a restore, the agents must first report which peer CAs their rings trust.
		Loops: []feature.Loop{{Name: "create peer CAs", AfterRestore: feature.Held, Leader: true, ByTenant: true, Sparing: true,
			Every: 5 * time.Second, Rest: time.Second, Wake: []string{nodetarget.ReportSignal}, Run: keeper.Upkeep}}}
}

// LoaderRequest asks for the certificate of sstableloader.
type LoaderRequest struct {
	CSR      string   `json:"csr" minLength:"1" maxLength:"32768" doc:"PKCS#10 in PEM"`
	IPs      []string `json:"ips" minItems:"1" maxItems:"16" example:"10.0.0.9" doc:"where the loader connects from"`
	Validity string   `json:"validity,omitempty" maxLength:"32" example:"4h" doc:"default 4h, at most 24h"`
	Reason   string   `json:"reason" minLength:"1" maxLength:"1024"`
}

// LoaderCertificate opens the internode ports of one cluster until it expires.
type LoaderCertificate struct {
	Name       string    `json:"name"`
	Chain      string    `json:"chain" doc:"PEM"`
	Anchors    string    `json:"anchors" doc:"the cluster's peer CAs, PEM"`
	ExpireTime time.Time `json:"expireTime"`
}

func (s service) routes(a *rest.API) {
	rest.Handle(a, huma.Operation{OperationID: "issueLoaderCertificate", Method: http.MethodPost, Tags: []string{"protections"},
		Path:    "/v1/tenants/{tenant}/clusters/{cluster}:issueLoaderCertificate",
		Summary: "Issue a short-lived certificate with which sstableloader streams to the internode ports"}, "cluster:load", s.issue)
	a.Dangerous(rest.Approvable(plan.ReachData, "open the internode ports of", "the holder can read and write all data until the certificate expires"),
		"issueLoaderCertificate")
}

func (s service) issue(ctx context.Context, in *struct {
	rest.ClusterPath
	rest.Created
	Body LoaderRequest
}) (*rest.Body[LoaderCertificate], error) {
	r, err := s.request(ctx, in.Name(), in.Body)
	if err != nil {
		return nil, err
	}
	if _, err := s.issuance.Validate(ctx, r); err != nil || in.ValidateOnly {
		return &rest.Body[LoaderCertificate]{}, err
	}

	anchors, err := peers.Anchors(ctx, s.env.Store, in.Name(), nodeconfig.OnlyPeerCA.Store(), s.env.Clock.Now())
	if err != nil {
		return nil, err
	}
	issued, err := s.issuance.Issue(ctx, r)
	if err != nil {
		return nil, err
	}
	return &rest.Body[LoaderCertificate]{Body: LoaderCertificate{issued.Name, string(certificate.EncodeDER(issued.Chain...)),
		string(certificate.EncodeDER(anchors...)), issued.NotAfter}}, nil
}

func (s service) request(ctx context.Context, cluster string, b LoaderRequest) (r issuance.Request, _ error) {
	c, err := s.fleet.GetCluster(ctx, cluster)
	if err != nil {
		return r, err
	}
	block, _ := pem.Decode([]byte(b.CSR))
	if block == nil {
		return r, fault.New(fault.Invalid, "bad-csr", "csr is not PEM").Do("send a PKCS#10 request")
	}

	r = issuance.Request{RequestID: rest.RequestOf(ctx).Idempotency, Actor: rest.Actor(ctx), Reason: b.Reason, CSR: block.Bytes,
		Tenant: resource.Segment(cluster, "tenants"), Authority: c.Authority, Region: c.Region, PeersOf: cluster,
		Template: issuance.TemplateLoader, Subject: issuance.TemplateLoader}
	if r.Validity, err = duration.Parse(cmp.Or(b.Validity, "4h")); err != nil {
		return r, fault.New(fault.Invalid, "bad-validity", "%.40q is not a duration", b.Validity).Do("write it like 4h")
	}
	r.Names, err = certificate.ParseNames(nil, b.IPs, nil)
	return r, err
}
