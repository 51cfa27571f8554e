package authorityapi

import (
	"context"
	"fmt"
	"math/big"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/revocation"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// CRL is one revocation list as the controller that answers publishes it.
type CRL struct {
	Name       string    `json:"name"`
	Kind       string    `json:"kind" enum:"complete,delta"`
	Shard      int       `json:"shard" doc:"it holds the certificates whose serial mod the issuer's shards is this; the one list of a root holds all"`
	Number     string    `json:"number" doc:"hexadecimal, as openssl prints it"`
	BaseNumber string    `json:"baseNumber,omitempty" doc:"of a delta list: it completes every complete list with this number or a higher one"`
	Entries    int       `json:"entries" doc:"revoked certificates"`
	Size       int       `json:"size" doc:"bytes"`
	ThisUpdate time.Time `json:"thisUpdate"`
	NextUpdate time.Time `json:"nextUpdate"`
	URLs       []string  `json:"urls,omitempty"`
}

// CRLs are the lists of an issuer.
type CRLs struct {
	Items []CRL `json:"items"`
}

// deltaID ends the id of a delta list, as it ends its URL.
const deltaID = "-delta"

func crlOf(i *authority.Issuer, shard int, delta bool, l revocation.List) CRL {
	out := CRL{Name: i.Name + "/crls/" + strconv.Itoa(shard), Kind: "complete", Shard: shard, Number: hexadecimal(l.Number),
		Entries: l.Entries, Size: len(l.DER),
		ThisUpdate: l.ThisUpdate, NextUpdate: l.NextUpdate, URLs: i.CRLURLs(shard)}
	if delta {
		out.Name, out.Kind, out.BaseNumber, out.URLs = out.Name+deltaID, "delta", hexadecimal(l.Base), i.DeltaURLs(shard)
	}
	return out
}

func hexadecimal(n *big.Int) string { return fmt.Sprintf("0x%X", n) }

// IssuerPath is the path of an issuer.
type IssuerPath struct {
	AuthorityPath
	Issuer string `path:"issuer" maxLength:"63"`
}

func (p IssuerPath) name() string { return resource.Issuer(p.AuthorityPath.name(), p.Issuer) }

// lists returns every list of an issuer, each delta list behind the complete one.
func (s *api) lists(ctx context.Context, name string, deltas bool,
	get func(i *authority.Issuer, shard int, delta bool) (revocation.List, error)) (*rest.Body[CRLs], error) {
	i, err := s.Authorities.Issuer(ctx, name)
	if err != nil {
		return nil, err
	}
	out := CRLs{Items: []CRL{}}
	for shard := range i.Lists() {
		for _, delta := range []bool{false, true} {
			if delta && !deltas {
				continue
			}
			l, err := get(i, shard, delta)
			if err != nil {
				return nil, err
			}
			out.Items = append(out.Items, crlOf(i, shard, delta, l))
		}
	}
	return &rest.Body[CRLs]{Body: out}, nil
}

func (s *api) published(ctx context.Context) func(i *authority.Issuer, shard int, delta bool) (revocation.List, error) {
	return func(i *authority.Issuer, shard int, delta bool) (revocation.List, error) {
		if delta {
			return s.Publisher.DeltaCRL(ctx, i.PublicID, shard)
		}
		return s.Publisher.CRL(ctx, i.PublicID, shard)
	}
}

// derOutput is one revocation list.
type derOutput struct {
	ContentType string `header:"Content-Type"`
	Body        []byte
}

func (s *api) crls(base string, tags []string) {
	base += "/{authority}/issuers/{issuer}/crls"
	rest.Handle(s.API, huma.Operation{OperationID: "listCRLs", Method: http.MethodGet, Path: base, Tags: tags,
		Summary:     "List the revocation lists of an issuer",
		Description: "Every controller builds them from the state. Lists that are due are built first."}, "crl:list",
		func(ctx context.Context, in *struct {
			IssuerPath
			rest.Read
			CompleteOnly bool `query:"completeOnly" doc:"omit the delta lists, which expire first while a key is unreachable"`
		}) (*rest.Body[CRLs], error) {
			return s.lists(ctx, in.name(), !in.CompleteOnly, s.published(ctx))
		})
	rest.Handle(s.API, huma.Operation{OperationID: "buildCRLs", Method: http.MethodPost, Path: base + ":build", Tags: tags,
		Summary:     "Rebuild the revocation lists of an issuer",
		Description: "Lists are built by themselves when something was revoked and when half of their validity is over. This builds those of the controller that answers now, whatever there is."},
		"crl:build",
		func(ctx context.Context, in *struct {
			IssuerPath
			rest.Created
		}) (*rest.Body[CRLs], error) {
			if in.ValidateOnly {
				return s.lists(ctx, in.name(), true, s.published(ctx))
			}
			ctx = keyring.WithPurpose(ctx, keyring.Purpose{Actor: rest.Actor(ctx)})
			return s.lists(ctx, in.name(), true, func(i *authority.Issuer, shard int, delta bool) (revocation.List, error) {
				return s.Publisher.BuildCRL(ctx, i.PublicID, shard, delta)
			})
		})
	der := map[string]*huma.Response{"200": {Description: "DER",
		Content: map[string]*huma.MediaType{"application/pkix-crl": {Schema: &huma.Schema{Type: "string", Format: "binary"}}}}}
	rest.Handle(s.API, huma.Operation{OperationID: "downloadCRL", Method: http.MethodGet, Path: base + "/{crl}:download",
		Tags: tags, Summary: "Download a revocation list as DER", Responses: der}, "crl:get",
		func(ctx context.Context, in *struct {
			IssuerPath
			CRL string `path:"crl" maxLength:"16" doc:"the number of its shard, with -delta for the delta list"`
			rest.Read
		}) (*derOutput, error) {
			id, delta := strings.CutSuffix(in.CRL, deltaID)
			shard, err := strconv.Atoi(id)
			if err != nil {
				return nil, fault.New(fault.NotFound, "no-crl", "there is no revocation list %.20q", in.CRL).
					Do("use the number of a shard, for example 0 or 0-delta")
			}
			i, err := s.Authorities.Issuer(ctx, in.name())
			if err != nil {
				return nil, err
			}
			l, err := s.published(ctx)(i, shard, delta)
			return &derOutput{ContentType: "application/pkix-crl", Body: l.DER}, err
		})
}
