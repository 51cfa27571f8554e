package issuance

import (
	"cmp"
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/rules"
	"github.com/cassandra-security-manager/csm/controller/pki/rules/policy"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Draft is the next version of a template or policy.
type Draft struct {
	Tenant     string
	Kind       rules.Kind
	Name, Text string
	// After is the newest version that the author knows, or 0 if there is none.
	After uint32
	// Force sets the draft even if it stops nodes from renewing, or names something that does not exist.
	Force bool
	Actor string
}

const (
	// replayPage is the number of certificates that a test reads at once.
	replayPage = 1000
	// replayFor limits the duration of a test.
	replayFor = 10 * time.Second
)

// SetRules records a draft, which applies from then on. It refuses a draft that would stop a node from renewing its
// certificate.
func (s *Issuance) SetRules(ctx context.Context, d Draft) (uint32, error) {
	var exists policy.Exists
	var lookup error
	if !d.Force {
		exists = func(kind, name string) bool {
			found, err := s.resourceExists(ctx, d.Tenant, kind, name)
			lookup = cmp.Or(lookup, err)
			return found
		}
	}
	b, err := s.options.Rules.Draft(ctx, d.Tenant, d.Kind, d.Name, d.Text, exists)
	if err = cmp.Or(lookup, err); err != nil {
		return 0, err
	}
	if !d.Force {
		if err := s.checkNodesCanRenew(ctx, b); err != nil {
			return 0, err
		}
	}
	return s.options.Rules.Set(ctx, d.Tenant, d.Kind, d.Name, d.Text, d.After, d.Actor)
}

// resourceExists reports whether a resource that a template or policy names exists.
func (s *Issuance) resourceExists(ctx context.Context, tenant, kind, name string) (bool, error) {
	switch kind {
	case policy.ClusterKind:
		return s.options.Facts.HasCluster(ctx, resource.Cluster(tenant, name))
	case policy.RegionKind:
		return s.issuesIn(ctx, tenant, name)
	case policy.AuthorityKind:
		_, err := s.authorities.Get(ctx, resource.Authority(tenant, name))
		if fault.Is(err, fault.NotFound) {
			return false, nil
		}
		return err == nil, err
	}
	if _, err := templateOf(name); err == nil {
		return true, nil
	}
	b, err := s.loadBook(ctx, tenant)
	return err == nil && b.Template(name) != nil, err
}

// checkNodesCanRenew refuses a draft that would stop a node from renewing. It ignores refusals that the current rules
// cause too.
func (s *Issuance) checkNodesCanRenew(ctx context.Context, draft *rules.Book) error {
	now, err := s.options.Rules.For(ctx, draft.Tenant)
	if err != nil {
		return err
	}
	all, isPartial, err := s.ReplayAll(ctx, draft, ledger.Filter{OfNodes: true}, 0)
	if err != nil {
		return err
	}
	stuck, first := 0, Replayed{}
	for _, r := range all {
		if !r.Refused {
			continue
		}
		if before, err := s.Replay(ctx, now, r.Certificate); err != nil || before.Refused {
			continue
		}
		if stuck++; stuck == 1 {
			first = r
		}
	}
	if stuck == 0 && isPartial {
		return fault.New(fault.Refused, "stops-renewals", "the time ran out after %d certificates of nodes; the rules may refuse the others", len(all)).
			Do("make the rules cheaper, or repeat it with --force")
	}
	if stuck == 0 {
		return nil
	}
	return fault.New(fault.Refused, "stops-renewals", "%d of %d certificates of nodes could not be renewed any more. %s: %s",
		stuck, len(all), resource.Short(first.Certificate.Node), first.Verdict.Message).
		Do("except nodes (when: node.name == \"\"), or repeat it with --force")
}

// ReplayAll calls Replay for the valid certificates of the book's tenant, the newest first. It skips probe certificates, and those
// whose node the rules cannot look up because it was forgotten. It stops at limit, unless that is 0, or when half of its time is
// over. isPartial is then true.
func (s *Issuance) ReplayAll(ctx context.Context, b *rules.Book, f ledger.Filter, limit int) (all []Replayed, isPartial bool, _ error) {
	ctx, cancel := context.WithTimeout(ctx, replayFor)
	defer cancel()
	began := s.clock.Now()
	f.Tenant, f.Leaves, f.State, f.ExpiresAfter = b.Tenant, true, ledger.Active, began.Add(probeTemplate.Max)

	for page := (ledger.Page{Size: cmp.Or(limit, replayPage)}); ; {
		list, next, err := s.options.Facts.Ledger.List(ctx, f, page)
		if err != nil {
			return nil, false, err
		}
		if all, err = s.appendReplayed(ctx, all, b, list); err != nil {
			return nil, false, err
		}

		if page.Token = next; next == "" || limit > 0 || s.clock.Since(began) > replayFor/2 {
			return all, next != "", nil
		}
	}
}

func (s *Issuance) appendReplayed(ctx context.Context, out []Replayed, b *rules.Book, list []ledger.Certificate) ([]Replayed, error) {
	for i := range list {
		r, err := s.Replay(ctx, b, &list[i])
		if list[i].Node != "" && fault.Is(err, fault.NotFound) {
			continue
		}
		if err != nil {
			return nil, err
		}
		out = append(out, r)
	}
	return out, nil
}
