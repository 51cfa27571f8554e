package firstrun

import (
	"errors"
	"net"
	"net/url"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// firstCA is the authority that init creates.
var firstCA = resource.Authority(resource.DefaultTenant, "root")

func (g *Guide) createIssuers(controllers []api.Controller) error {
	a, _, err := cli.Get(g.Session, op.GetAuthority(firstCA).With(op.Linearizable()))
	if fault.Is(err, fault.NotFound) { // inviteNodes says what to do
		return nil
	}
	if err != nil {
		return err
	}

	for _, region := range regionsToServe(a.Issuers, controllers) {
		i, _, failure := cli.Send(g.Session, op.CreateIssuer(firstCA, api.CreateIssuerRequest{Region: region}))
		if failure == nil {
			g.sayRow("issuer", "%s signs in region %s", resource.Last(i.Name), region)
		}
		err = errors.Join(err, failure)
	}
	return err
}

// regionsToServe returns the regions that need a new issuing CA. That of init is replaced, because its certificates name only the
// first controller for revocation lists.
func regionsToServe(issuers []api.Issuer, controllers []api.Controller) (regions []string) {
	served := map[string]bool{}
	for _, i := range issuers {
		if i.Kind != "issuing" || i.State != "active" {
			continue
		}
		if len(controllers) == 1 || !namesOneController(i, controllers) {
			served[i.Region] = true
		}
	}

	for _, c := range controllers {
		if !served[c.Region] {
			regions, served[c.Region] = append(regions, c.Region), true
		}
	}
	return regions
}

func namesOneController(i api.Issuer, controllers []api.Controller) bool {
	if len(i.BaseURLs) != 1 {
		return false
	}
	u, err := url.Parse(i.BaseURLs[0])
	if err != nil {
		return false
	}

	return slices.ContainsFunc(controllers, func(c api.Controller) bool {
		host, _, _ := net.SplitHostPort(c.Address)
		return host == u.Hostname()
	})
}
