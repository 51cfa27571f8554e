// Package readiness builds the readiness report of a cluster. It combines the agents' facts (package registry) with their
// scan results (package ledger), and passes them to shared/cassandra/readiness for evaluation. It changes and stores nothing.
package readiness

import (
	"cmp"
	"context"
	"encoding/hex"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/hostnames"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodehealth"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/rules"
	"github.com/cassandra-security-manager/csm/controller/pki/rules/template"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/readiness"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Facts is the part of package registry that the report needs.
type Facts interface {
	Facts(ctx context.Context, cluster string) ([]registry.Reported, error)
}

// Inventory is the part of package ledger that the report needs.
type Inventory interface {
	Found(ctx context.Context, f ledger.FoundFilter, p ledger.Page) ([]ledger.Found, string, error)
}

// Sources holds the inputs of the report. Rules may be nil. Clusters and Issuers are needed only for rules that name regions.
type Sources struct {
	Fleet  Facts
	Ledger Inventory
	Rules  *rules.Rulebooks

	Clusters *registry.Fleet
	Issuers  *authority.Authorities

	HostNames hostnames.Judge
}

// pageSize is the page size for reading the inventory. Only one page of raw certificates is in memory at a time.
const pageSize = 1000

// Cluster reports on the cluster with the given full name, as of now. A CA certificate that is on every node is parsed
// only once.
func (s Sources) Cluster(ctx context.Context, cluster string, now time.Time) (readiness.Report, error) {
	nodes, err := s.readNodes(ctx, cluster, "")
	if err != nil {
		return readiness.Report{}, err
	}

	report := judge(nodes, now)
	if err := s.addHostNames(ctx, nodes, &report); err != nil {
		return readiness.Report{}, err
	}

	for _, n := range report.Nodes {
		for i, f := range n.Findings {
			n.Findings[i].Remedy = health.Qualify(cluster, f.Remedy)
		}
	}
	return report, nil
}

// buildReport builds the report for the case that authority signs the next certificates. An empty authority selects the cluster's.
func (s Sources) buildReport(ctx context.Context, cluster, authority string, now time.Time) (readiness.Report, error) {
	nodes, err := s.readNodes(ctx, cluster, authority)
	if err != nil {
		return readiness.Report{}, err
	}
	return judge(nodes, now), nil
}

func judge(nodes []readiness.Node, now time.Time) readiness.Report {
	for _, n := range nodes {
		for _, f := range n.Instance.GetFindings() {
			f.Severity = nodehealth.FindingSeverity(f.Code, f.Severity)
		}
	}
	return readiness.Judge(nodes, now)
}

// readNodes joins the facts of each node with its inventory.
func (s Sources) readNodes(ctx context.Context, cluster, authority string) ([]readiness.Node, error) {
	all, err := s.Fleet.Facts(ctx, cluster)
	if err != nil {
		return nil, err
	}
	var keys []algorithm.Key
	if len(all) > 0 {
		if keys, err = s.allowedKeys(ctx, cluster, cmp.Or(authority, all[0].Authority)); err != nil {
			return nil, err
		}
	}
	nodes := make([]readiness.Node, len(all))
	at := map[string]*readiness.Node{}
	for i, n := range all {
		nodes[i] = readiness.Node{Name: n.Name, State: n.State, StateReason: n.StateReason, Connected: n.Connected,
			Since: n.Transition, Agent: n.Agent, Instance: n.Instance, Stores: n.Stores}
		nodes[i].Names, nodes[i].AllowedKeys = &readiness.HostNames{DNS: n.Names.DNS, IPs: n.Names.IPs}, keys
		nodes[i].Scanned = !slices.ContainsFunc(n.Stores, hasLeaf) // an empty inventory leaves no record
		at[n.Name] = &nodes[i]
	}
	parsed := map[string]*readiness.Parsed{}
	for token := ""; ; {
		page, next, err := s.Ledger.Found(ctx, ledger.FoundFilter{Tenant: resource.Segment(cluster, "tenants"), Cluster: cluster},
			ledger.Page{Size: pageSize, Token: token})
		if err != nil {
			return nil, err
		}
		for _, f := range page {
			n := at[f.Node]
			if n == nil {
				continue // removed between the two reads
			}
			n.Scanned = true
			p := parsed[f.SHA256]
			if p == nil {
				if p, err = readiness.Parse(f.DER); err != nil {
					continue // it parsed when it was recorded, but a newer parser may be stricter
				}
				parsed[hex.EncodeToString(p.SHA256[:])] = p
			}
			n.Found = append(n.Found,
				readiness.Found{Parsed: p, Path: f.Path, Entry: f.Entry, HasPrivateKey: f.HasPrivateKey, Mode: f.Mode})
		}
		if token = next; token == "" {
			break
		}
	}
	return nodes, nil
}

func hasLeaf(s *agentv1.StoreFacts) bool { return len(s.LeafSha256) > 0 }

// allowedKeys returns the key algorithms that the cluster's node template allows, or nil if it sets no limit.
func (s Sources) allowedKeys(ctx context.Context, cluster, authority string) ([]algorithm.Key, error) {
	if s.Rules == nil {
		return nil, nil
	}
	book, err := s.Rules.For(ctx, resource.Segment(cluster, "tenants"))
	if err != nil {
		return nil, err
	}
	var region string
	if book.ByRegion() {
		if region, err = s.signingRegion(ctx, cluster, authority); err != nil {
			return nil, err
		}
	}
	if t := template.Choose(book.Templates, registry.TemplateNode, resource.Last(cluster), region, resource.Last(authority)); t != nil {
		return t.Algorithms, nil
	}
	return nil, nil
}

// signingRegion returns the region of the issuer that signs for a cluster, or "" if the authority has none.
func (s Sources) signingRegion(ctx context.Context, cluster, authority string) (string, error) {
	c, err := s.Clusters.GetCluster(ctx, cluster)
	if err != nil {
		return "", err
	}
	issuer, err := s.Issuers.IssuerFor(ctx, authority, c.Region)
	if fault.HasReason(err, "no-issuer") {
		return "", nil
	} else if err != nil {
		return "", err
	}
	return issuer.Region, nil
}
