package examine

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/text/few"
)

// shownNodes is how many nodes a line names.
const shownNodes = 3

var serviceNames = map[probe.Service]string{probe.CQL: "CQL", probe.Internode: "internode", probe.JMX: "JMX"}

// Scope says in one line what was examined, and how it fares in the CIS benchmark.
func (r *Report) Scope() string {
	c := r.Cluster
	text := count(len(c.Nodes)+len(c.Skipped), "node")
	if reached := len(c.reached()); reached < len(c.Nodes)+len(c.Skipped) {
		text = fmt.Sprintf("%d of %s", reached, text)
	}

	var versions []string
	for _, n := range c.reached() {
		if n.Version != "" {
			versions = appendNew(versions, n.Version)
		}
	}
	if len(versions) > 0 {
		text += " with Cassandra " + few.Join(versions, 3)
	}

	t := r.CIS.Tally
	return fmt.Sprintf("Examined %s. CIS benchmark: %d met, %d not met, %d unknown.", text, t.Met, t.NotMet, t.Unknown)
}

// Affected names at most limit nodes of a problem. It returns "" if there is nothing to tell apart.
func (r *Report) Affected(p *Problem, limit int) string {
	switch all := len(r.Cluster.Nodes) + len(r.Cluster.Skipped); {
	case all == 1:
		return ""
	case len(p.Nodes) == all:
		return "all " + count(all, "node")
	}
	return few.Join(p.Nodes, limit)
}

// TLSLines describes the ports that have TLS. Ports that accept the same share a line, with their earliest expiry.
func (r *Report) TLSLines() (lines []string) {
	var alike groups
	expiry, reached := map[string]time.Time{}, r.Cluster.reached()
	for _, n := range reached {
		for _, p := range n.Ports {
			for _, leaf := range p.leaves {
				key := fmt.Sprintf("%s: %s, key exchange %s", serviceNames[p.Service], p.describeTLS(), cmp.Or(p.KeyExchange, "unknown"))
				if alike.add(key, n.Name); expiry[key].IsZero() || leaf.NotAfter.Before(expiry[key]) {
					expiry[key] = leaf.NotAfter
				}
			}
		}
	}

	for _, g := range alike.largestFirst() {
		line := g.key + ", valid until " + expiry[g.key].Format(time.DateOnly)
		if len(g.members) < len(reached) {
			line += " (" + few.Join(g.members, shownNodes) + ")"
		}
		lines = append(lines, line)
	}
	return lines
}

// CertificateLines describes each served certificate once, with its ports.
func (r *Report) CertificateLines() (lines []string) {
	var byCertificate groups
	described := map[string]certificate.Description{}
	for _, n := range r.Cluster.Nodes {
		for _, p := range n.Ports {
			for _, d := range p.Certificates {
				described[d.SHA256] = d
				byCertificate.add(d.SHA256, p.target.String())
			}
		}
	}

	for _, g := range byCertificate {
		d := described[g.key]
		names := cmp.Or(few.Join(slices.Concat(d.DNS, d.IPs), 10), "no names")
		lines = append(lines, fmt.Sprintf("%s: %s, issued by %s; %s, for %s, valid until %s", few.Join(g.members, shownNodes), d.Subject, d.Issuer,
			d.KeyAlgorithm, names, d.NotAfter.Format(time.DateOnly)))
	}
	return lines
}

func (p Port) describeTLS() string {
	if p.Encryption == probe.Plaintext {
		return "plaintext"
	}

	text := strings.ReplaceAll(strings.Join(p.Protocols, "/"), "/TLS ", "/")
	text += map[string]string{"": " without", "requested": " with optional", "required": " with"}[p.ClientAuth] + " client certificates"
	if p.Encryption == probe.Optional {
		return "plaintext or " + text
	}
	return text
}

// count returns a number with its noun, whose plural must end in s.
func count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// groups collects names by a text, in the order of their first appearance.
type groups []group

type group struct {
	key     string
	members []string
}

func (all *groups) add(key, member string) {
	if i := slices.IndexFunc(*all, func(g group) bool { return g.key == key }); i >= 0 {
		(*all)[i].members = appendNew((*all)[i].members, member)
		return
	}
	*all = append(*all, group{key, []string{member}})
}

func (all groups) largestFirst() groups {
	return slices.SortedStableFunc(slices.Values(all), func(a, b group) int { return len(b.members) - len(a.members) })
}
