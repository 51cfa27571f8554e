package settings

import (
	"context"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/config"
)

// maxAddresses limits the URLs in each certificate. Each URL adds about 130 bytes to every handshake.
const maxAddresses = 3

// CheckPKI validates pki_url (one or more comma-separated addresses) and pki_max_state_age.
func (c *Config) CheckPKI(p *config.Problems) {
	if c.PKIMaxStateAge < time.Minute {
		p.Add("pki_max_state_age", fmt.Sprintf("%s is too short", c.PKIMaxStateAge),
			"use 1m or more, so that an election does not stop OCSP")
	}
	all := c.pkiURLs()
	if len(all) > maxAddresses {
		p.Add("pki_url", fmt.Sprintf("holds %d addresses", len(all)),
			fmt.Sprintf("use at most %d: they stand in every certificate", maxAddresses))
	}
	for _, a := range all {
		if u, err := url.Parse(a); err != nil || u.Host == "" || u.RawQuery != "" || u.Fragment != "" || len(a) > 200 {
			p.Add("pki_url", fmt.Sprintf("%.80q is not an address", a), "for example pki_url: http://pki.example.net")
		}
	}
}

func (c *Config) pkiURLs() (out []string) {
	for a := range strings.SplitSeq(c.PKIURL, ",") {
		if a = strings.TrimSpace(a); a != "" {
			out = append(out, a)
		}
	}
	return out
}

// addresses returns the base URLs that a new issuer writes into its certificates. They are fixed for the issuer's
// lifetime, so they must not depend on one controller. Without pki_url they name several members, or join_peers if
// there are no other members yet.
func (c *Config) addresses(all []members.Member) []string {
	if urls := c.pkiURLs(); len(urls) > 0 {
		return urls
	}
	hosts, regions := []string{c.Advertise}, map[string]bool{c.Region: true}
	add := func(address string) {
		if host, _, err := net.SplitHostPort(address); err == nil && !slices.Contains(hosts, host) && len(hosts) < maxAddresses {
			hosts = append(hosts, host)
		}
	}
	for _, m := range all { // prefer other regions, which survive an outage of this one
		if m.Trusted() && !regions[m.Region] {
			regions[m.Region] = true
			add(m.Address)
		}
	}
	for _, m := range all {
		if m.Trusted() {
			add(m.Address)
		}
	}
	if len(hosts) == 1 {
		for _, peer := range c.JoinPeers {
			add(peer)
		}
	}
	urls := make([]string, 0, len(hosts))
	for _, h := range hosts {
		urls = append(urls, "http://"+net.JoinHostPort(h, port(c.Listen.PKI)))
	}
	return urls
}

// AddressesIn returns a function that calls addresses with the members in store. If the read fails, it falls back to
// join_peers.
func (c *Config) AddressesIn(store *state.Store) func(context.Context) []string {
	return func(ctx context.Context) []string {
		var all []members.Member
		_ = store.View(ctx, func(ctx context.Context, q state.Querier) (err error) {
			all, err = members.List(ctx, q)
			return err
		})
		return c.addresses(all)
	}
}
