package systemcli

import (
	"cmp"
	"fmt"
	"net"
	"net/url"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/platform/cli/view"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// addressRule finds issuers whose certificates name one controller alone for revocation lists, although there are others.
func addressRule(f facts, _ limits) (out []finding) {
	if f.status == nil || len(f.status.Controllers) < 2 {
		return nil
	}
	for _, a := range f.authorities {
		if resource.Segment(a.Name, "tenants") == "" {
			continue
		}
		for _, i := range signing(a.Issuers) {
			host := onlyHost(i.BaseURLs)
			if host == "" || !slices.ContainsFunc(f.status.Controllers, func(c view.Controller) bool {
				h, _, err := net.SplitHostPort(c.Address)
				return err == nil && h == host
			}) {
				continue
			}
			out = append(out, found(warning, "one-address", cli.Short(a.Name), fmt.Sprintf("csm ca create-issuer %s --region %s   # read docs/roots.md before", cli.Short(a.Name), i.Region),
				fmt.Sprintf("certificates of issuer %s name only the controller %s for revocation lists", cli.Short(i.Name), host)))
		}
	}
	return out
}

// signing are the issuers that sign new certificates: the newest active one of each region.
func signing(all []view.Issuer) (out []view.Issuer) {
	all = slices.SortedStableFunc(slices.Values(all), func(a, b view.Issuer) int {
		return cmp.Or(cmp.Compare(a.Region, b.Region), b.CreateTime.Compare(a.CreateTime))
	})
	for _, i := range all {
		if i.Kind == "issuing" && i.State == "active" && (len(out) == 0 || out[len(out)-1].Region != i.Region) {
			out = append(out, i)
		}
	}
	return out
}

// onlyHost is the one host that all URLs name; empty when there are more, or none.
func onlyHost(urls []string) (host string) {
	for _, raw := range urls {
		u, err := url.Parse(raw)
		if err != nil || host != "" && u.Hostname() != host {
			return ""
		}
		host = u.Hostname()
	}
	return host
}

// addressWarnings are for people who read the status; one that cannot be had is not missed.
func addressWarnings(s *cli.Session, st view.Status) []finding {
	if s.Machine() || s.Format() == "name" || len(st.Controllers) < 2 {
		return nil
	}
	all, _, _, err := cli.List[view.Authority](s, s.TenantName()+"/authorities", nil, 0)
	if err != nil {
		return nil
	}
	return addressRule(facts{status: &st, authorities: all}, limits{})
}
