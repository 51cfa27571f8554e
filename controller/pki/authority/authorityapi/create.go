package authorityapi

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

func (s *api) createAuthority(base string, tags []string) {
	rest.Handle(s.API, huma.Operation{OperationID: "createAuthority", Method: http.MethodPost, Path: base, Tags: tags,
		DefaultStatus: http.StatusCreated,
		Summary:       "Create an authority: its root, and an issuing CA for each region"}, "authority:create",
		func(ctx context.Context, in *struct {
			rest.TenantPath
			rest.Created
			Body CreateAuthority
		}) (*rest.One[Authority], error) {
			c, err := s.checkCreation(ctx, in.Tenant, in.Body)
			if err != nil {
				return nil, err
			}
			s.warnOfRegions(ctx, c.Regions...)

			if in.ValidateOnly {
				return &rest.One[Authority]{Body: Authority{Name: c.name, DisplayName: in.Body.DisplayName,
					Algorithm: in.Body.Algorithm, State: "active", KeyProtection: cmp.Or(in.Body.KeyProtection, anyProtection),
					Signatures: string(cmp.Or(c.Signatures, c.defaultSignatures)), Issuers: []Issuer{}}}, nil
			}

			warnings, err := s.create(ctx, c)
			if err != nil {
				return nil, err
			}

			a, err := s.authority(ctx, c.name)
			a.Warnings = warnings
			return &rest.One[Authority]{ETag: a.ETag, Body: a}, err
		})
}

// creation is a checked request. Its regions are those that have no issuing CA yet.
type creation struct {
	authority.Creation
	name, tenant, id, parent string
	defaultSignatures        authority.Signatures
	// isRepeat is true if an interrupted request has made the authority.
	isRepeat bool
}

// checkCreation checks the regions too, because a refusal must not leave half an authority behind.
func (s *api) checkCreation(ctx context.Context, tenant string, b CreateAuthority) (c creation, _ error) {
	validity, err := rest.Span("validity", b.Validity)
	if err != nil {
		return c, err
	}

	c = creation{name: resource.Authority(tenant, b.ID), tenant: tenant, id: b.ID, parent: b.Parent}
	c.CreateOptions = authority.CreateOptions{DisplayName: b.DisplayName, Algorithm: algorithm.Key(b.Algorithm), Validity: validity,
		KeyProtection: protectionOf(b.KeyProtection), Signatures: authority.Signatures(b.Signatures),
		SecondKey: algorithm.Key(strings.ToUpper(b.SecondKey)), Levels: b.Levels, Actor: rest.Actor(ctx), Reason: rest.RequestOf(ctx).Reason}
	c.Regions, c.HasParent = b.Regions, b.Parent != ""
	if strings.HasPrefix(b.Parent, vaultParent) {
		c.VaultParent = b.Parent
	}

	err = s.Authorities.CheckCreate(ctx, tenant, b.ID, c.Algorithm, b.Regions...)
	if fault.HasReason(err, "authority-exists") && rest.Authorize(ctx, "issuer:create", c.name) == nil {
		c.isRepeat = true
		c.Regions, err = s.Authorities.MissingRegions(ctx, c.name, c.Creation)
	}
	if err != nil {
		return c, err
	}

	c.defaultSignatures, err = s.checkSigning(ctx, c)
	return c, err
}

// checkSigning checks the second key and the parent. It returns the signatures of a request that names none.
func (s *api) checkSigning(ctx context.Context, c creation) (authority.Signatures, error) {
	if c.SecondKey != "" && c.HasParent {
		return "", fault.New(fault.Invalid, "bad-second-key", "only a root can choose its second key").Do("leave it out")
	}
	keys := authority.CreateOptions{Algorithm: c.Algorithm, Signatures: c.Signatures, SecondKey: c.SecondKey}
	if err := s.Authorities.CheckSecondKey(keys); err != nil {
		return "", err
	}

	if c.SecondKey != "" {
		return authority.HybridSignatures, nil
	}
	if !c.HasParent {
		return authority.DefaultSignatures(c.KeyProtection), nil
	}

	switch signatures, err := s.checkParent(ctx, c.parent, c.name, c.KeyProtection); {
	case err != nil:
		return "", err
	case c.VaultParent != "" && c.Signatures == authority.HybridSignatures:
		return "", fault.New(fault.Invalid, "hybrid-under-vault", "Vault signs no hybrid CAs").Do("leave signatures out")
	case c.Levels > 0:
		return "", fault.New(fault.Invalid, "levels-below-parent", "the CA above decides how many levels of CAs may stand below").
			Do("leave levels out")
	case len(c.Regions) == 0:
		return "", fault.New(fault.Invalid, "no-region", "an authority under a parent begins with an issuing CA").Do("name its region")
	default:
		return signatures, nil
	}
}

func (s *api) create(ctx context.Context, c creation) (warnings []string, _ error) {
	if c.isRepeat {
		// A key numbers the commands of a request, so those of a repeat would get the outcomes of the skipped ones.
		rest.RequestOf(ctx).Idempotency = ""
		warnings = []string{fmt.Sprintf("%s existed already, so only its issuing CAs in %s are new", c.id, strings.Join(c.Regions, ", "))}
	}
	if c.HasParent {
		more, err := s.createUnderParent(ctx, c)
		return append(warnings, more...), err
	}

	if !c.isRepeat {
		if _, err := s.Authorities.CreateRoot(ctx, c.tenant, c.id, c.CreateOptions); err != nil {
			return nil, err
		}
	}
	for _, region := range c.Regions {
		if _, err := s.Authorities.CreateIssuer(ctx, c.name, region, c.Actor); err != nil {
			return nil, errOnlyRoot(err, c.tenant, c.id, region)
		}
	}

	if len(c.Regions) == 0 && c.Levels <= 1 { // a root with more levels is meant to sign other authorities
		warnings = []string{fmt.Sprintf("%s has no issuing CA, so it cannot issue certificates yet: "+
			"run `csm ca create-issuer %[1]s -T %s --region %s`", c.id, c.tenant, s.Env.Region)}
	}
	return warnings, nil
}

func (s *api) createUnderParent(ctx context.Context, c creation) (warnings []string, _ error) {
	for _, region := range c.Regions {
		o := authority.RequestOptions{Region: region, Algorithm: c.Algorithm, KeyProtection: c.KeyProtection, Actor: c.Actor}
		if strings.HasPrefix(c.parent, caParent) {
			o.Signatures = c.Signatures
		}

		_, more, err := s.issueUnder(ctx, c.parent, c.name, o)
		if err != nil {
			return nil, err
		}
		warnings = append(warnings, more...)
	}
	return warnings, nil
}

// errOnlyRoot says how to finish an authority whose root exists.
func errOnlyRoot(cause error, tenant, id, region string) error {
	f := fault.From(cause)
	return fault.New(f.Code, f.Reason, "%s has its root, but no issuing CA in %s: %s", id, region, f.Message).
		Do("correct that, then repeat the command, or run `csm ca create-issuer %s -T %s --region %s` for this and each later region",
			id, tenant, region)
}

// warnOfRegions points out a mistyped region. It refuses none, because an issuing CA may precede its region's controllers.
func (s *api) warnOfRegions(ctx context.Context, regions ...string) {
	members, err := s.Members.Members(ctx)
	if err != nil { // the request does not depend on it
		return
	}

	var known []string
	for _, m := range members {
		known = append(known, m.Region)
	}
	known = slices.Compact(slices.Sorted(slices.Values(known)))

	for _, region := range regions {
		if resource.CheckID("region", region) == nil && !slices.Contains(known, region) {
			rest.AddWarning(ctx, fmt.Sprintf("no controller is in the region %s; they are in %s", region, strings.Join(known, ", ")))
		}
	}
}
