package assess

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/catalog"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/facts"
	"github.com/cassandra-security-manager/csm/controller/inventory/scan"
	"github.com/cassandra-security-manager/csm/controller/inventory/served"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const needsDeep = "run the scan with --deep"

// sighting is what a scan last saw of one name on a port. It holds the verdict in place of the chains.
type sighting struct {
	scan.Endpoint
	scan    *scan.Scan
	verdict *served.Verdict
	// digest identifies the first chain.
	digest [sha256.Size]byte
}

// Endpoints is the source of the ports that scans found, and of their chains. Of several results for a name, the newest counts.
func Endpoints(store state.Viewer) Source {
	return func(ctx context.Context, tenant string, now time.Time, take func(*Subject)) error {
		scans, err := scan.Scans.Select(ctx, store, `tenant = ?`, tenant)
		if err != nil || len(scans) == 0 {
			return err
		}
		validator, err := scan.NewValidator(ctx, store, tenant, now)
		if err != nil {
			return err
		}
		ports := map[string][]sighting{}
		for _, s := range scans {
			runs, err := scan.Runs(ctx, store, s.Name)
			if err != nil {
				return err
			}
			takeGap(s, runs, take)
			for e, err := range s.Endpoints(ctx, store, "") {
				if err != nil {
					return err
				}
				n := sighting{Endpoint: e, scan: &s, verdict: validate(ctx, validator, e.Host, e.Chains()),
					digest: sha256.Sum256(slices.Concat(e.Chain...))}
				n.Chain, n.OtherChains, n.Suites = nil, nil, nil
				ports[e.Address] = append(ports[e.Address], n)
			}
		}
		for _, address := range slices.Sorted(maps.Keys(ports)) {
			names := ports[address]
			slices.SortFunc(names, func(a, b sighting) int { return cmp.Or(cmp.Compare(a.Host, b.Host), b.SeenTime.Compare(a.SeenTime)) })
			take(mergeSightings(slices.CompactFunc(slices.Clone(names), func(a, b sighting) bool { return a.Host == b.Host })))
			takeScannedChains(chooseChains(names), take)
		}
		return nil
	}
}

// takeGap passes subjects that stand for the hosts which a scan has not examined.
func takeGap(s scan.Scan, runs []scan.Run, take func(*Subject)) {
	var gap string
	switch i := slices.IndexFunc(runs, func(r scan.Run) bool { return r.Done >= s.Hosts() && !s.ChangedSince(r) }); {
	case i < 0:
		gap = "the scan has not finished a run with its present targets"
	case len(runs[i].Skips) > 0:
		gap = fmt.Sprintf("the scan skipped %d of its hosts, such as %s", runs[i].Skipped, runs[i].Skips[0])
	default:
		return
	}
	for _, kind := range []string{catalog.Endpoint, catalog.Chain} {
		source := "scan " + resource.Last(s.Name)
		take(&Subject{Kind: kind, Resource: s.Name, Label: "targets of the " + source, Source: source, Unknown: gap, Gap: true})
	}
}

func (s sighting) subject(kind, id string) *Subject {
	return &Subject{Kind: kind, Resource: resource.Tenant(s.scan.Tenant) + "/endpoints/" + id, Label: id, Owner: s.scan.Owner,
		Exposure: []compliance.RiskReason{onNetwork}, Source: "scan " + resource.Last(s.scan.Name), Observed: s.SeenTime,
		MaxAge: MaxScanAge, Unknown: s.Missed, Gone: s.Gone}
}

// mergeSightings gives a port the weaknesses of all its names, and the time of the oldest observation.
func mergeSightings(names []sighting) *Subject {
	open := slices.DeleteFunc(slices.Clone(names), func(s sighting) bool { return s.Gone || refusesWithoutName(s, names) })
	if len(open) == 0 {
		return names[0].subject(catalog.Endpoint, names[0].Address)
	}
	oldest := slices.MinFunc(open, func(a, b sighting) int { return a.SeenTime.Compare(b.SeenTime) })
	s, r := oldest.subject(catalog.Endpoint, oldest.Address), oldest.Result
	union := func(a, b []string) []string { return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b)))) }
	for _, o := range open {
		r.Protocols, r.WeakSuites = union(r.Protocols, o.Protocols), union(r.WeakSuites, o.WeakSuites)
		r.Exhaustive, r.Service, r.Problem = r.Exhaustive && o.Exhaustive, cmp.Or(r.Service, o.Service), cmp.Or(r.Problem, o.Problem)
		s.Unknown, s.Owner = cmp.Or(s.Unknown, o.Missed), cmp.Or(s.Owner, o.scan.Owner)
		if r.Encryption == probe.Unknown {
			r.Encryption = o.Encryption
		} else if o.Encryption != probe.Unknown && o.Encryption != r.Encryption {
			r.Encryption = probe.Optional
		}
	}
	why := cmp.Or(r.Problem, needsDeep)
	s.Facts, s.Missing = facts.OfEndpoint(oldest.Address, r), map[string]string{"tls": why, "protocols": why, "weak_suites": why}
	return s
}

func (s sighting) hasName() bool {
	_, err := netip.ParseAddr(s.Host)
	return err != nil && !s.Gone
}

// refusesWithoutName reports whether s is only the refusal of a port that needs SNI, and the port is also scanned by name.
func refusesWithoutName(s sighting, names []sighting) bool {
	return !s.hasName() && s.Encryption == probe.TLS && len(s.Protocols) == 0 && slices.ContainsFunc(names, sighting.hasName)
}

// chooseChains returns one sighting for each name, of sightings sorted by name and age. A run that has not tried all types of
// keys does not replace one that has, if it shows the same chain or if the port has further ones.
func chooseChains(all []sighting) (chosen []sighting) {
	for _, older := range all {
		if len(chosen) == 0 || chosen[len(chosen)-1].Host != older.Host {
			chosen = append(chosen, older)
			continue
		}
		switch n := &chosen[len(chosen)-1]; {
		case n.AllKeyTypes || n.verdict == nil || older.verdict == nil:
		case older.AllKeyTypes && n.digest == older.digest && older.Missed == "":
			older.Missed = n.Missed
			*n = older
		case len(older.Positions) > 1:
			n.Problem = cmp.Or(n.Problem, "the port had further certificates; "+needsDeep)
		}
	}
	return chosen
}

func takeScannedChains(names []sighting, take func(*Subject)) {
	named := slices.ContainsFunc(names, sighting.hasName)
	for _, n := range names {
		id := n.Address
		if _, err := netip.ParseAddr(n.Host); err != nil {
			id = n.Host + "@" + id
		}
		s := n.subject(catalog.Chain, id)
		if s.Gone = n.Gone || n.Encryption == probe.Plaintext || refusesWithoutName(n, names); s.Gone {
			certificate := *s
			certificate.Kind, certificate.Places = catalog.Certificate, []string{PortPlace(n.Address, n.Host)}
			take(&certificate)
		} else {
			describeChain(s, n.Host, n.verdict)
			if !n.hasName() || n.Missed == "" { // a finding follows its chain when a name replaces the address as the target
				s.Places = []string{fmt.Sprintf("chain %s %x", n.Address, n.digest[:8])}
			}
			if s.Unknown = cmp.Or(s.Unknown, n.Problem); s.Unknown == "" && !n.AllKeyTypes {
				// A subject of its own lets a repair of the known chain resolve its finding.
				others := n.subject(catalog.Chain, id+"/other-keys")
				others.Label, others.Unknown = id, "the port may have further certificates; "+needsDeep
				take(others)
			}
			if n.verdict != nil && n.verdict.Unnamed && named { // the port's names have subjects of their own
				s.Facts["host"] = ""
			}
		}
		take(s)
	}
}
