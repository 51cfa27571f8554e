package assess

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/inventory"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/catalog"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/facts"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

var (
	onNetwork  = compliance.RiskReason{Points: 15, Reason: "it is served on the network"}
	withKey    = compliance.RiskReason{Points: 10, Reason: "it is installed with its private key"}
	manyPlaces = compliance.RiskReason{Points: 5, Reason: "several hosts use it"}
	notManaged = compliance.RiskReason{Points: 5, Reason: "CSM cannot renew or revoke it"}
)

// nameFacts are the facts that hold a certificate's names.
var nameFacts = []string{"subject", "dns", "ips", "uris"}

const noBody = "the ledger's ring has lost the certificate or is down"

// bodyFacts are the facts that an outline lacks.
var bodyFacts = map[string]string{"hybrid": noBody, "signature": noBody, "key_type": noBody, "key_bits": noBody,
	"dns": noBody, "ips": noBody, "uris": noBody}

// foreignFacts are the facts that another CA's certificate lacks.
var foreignFacts = map[string]string{"revocation_checked": "CSM does not fetch the revocation lists of other CAs",
	"key_age": "CSM knows it for its own certificates"}

// Certificates is the source of the inventory's certificates. It leaves out a node's replaced certificates, and CAs that
// were only found in a truststore or a chain: a JVM's truststore alone holds over a hundred.
func Certificates(store state.Viewer, bodies ledger.BodySource) Source {
	return func(ctx context.Context, tenant string, now time.Time, take func(*Subject)) error {
		s := &Subject{Kind: catalog.Certificate, Facts: catalog.Facts{}, Targets: map[string]string{}}
		ctx = ledger.OptionalBodies(ctx)
		query := inventory.Query{Tenant: tenant, Bodies: bodies, Now: now, KeyAges: true}
		return inventory.Each(ctx, store, query, func(i inventory.Item) error {
			hasKey := slices.ContainsFunc(i.Uses, func(u inventory.Use) bool { return u.HasKey })
			if !i.Idle() && (hasKey || i.Status != inventory.Unmanaged || !i.Certificate.IsCA) {
				describeItem(s, i, now)
				take(s)
			}
			return nil
		})
	}
}

// describeItem overwrites s, so that its maps are allocated once.
func describeItem(s *Subject, i inventory.Item, now time.Time) {
	c, f, managed := i.Certificate, s.Facts, i.Status != inventory.Unmanaged
	clear(f)
	clear(s.Targets)
	facts.AddCertificate(f, c, now)
	s.Resource, s.Label, s.Owner = i.Name(), f["subject"].(string), strings.Join(i.Owners, ", ")
	f["cluster"], f["managed"], f["revoked"] = resource.Last(i.Cluster), managed, i.Revoked
	if managed {
		f["revocation_checked"] = true
	}
	if !i.KeySince.IsZero() {
		f["key_age"] = now.Sub(i.KeySince)
	}
	if s.Missing = foreignFacts; i.Outline != nil {
		f["self_signed"], f["key_algorithm"], s.Missing = false, i.Outline.Algorithm, bodyFacts
		for unknown := range bodyFacts {
			delete(f, unknown)
		}
	}
	if s.Hidden = nil; i.Sealed {
		s.Hidden = nameFacts
	}
	if s.Label == "" || i.Sealed {
		s.Label = "certificate " + i.SHA256[:16]
	}

	s.Source, s.Places = compliance.FromRecords, placesOf(i.Uses)
	served, hosts := false, map[string]bool{}
	for _, u := range i.Uses {
		switch {
		case !u.HasKey:
			continue
		case u.Source == inventory.Network:
			served, hosts[u.Location] = true, true
		case u.Source == inventory.Store:
			s.Targets[compliance.Renew] = resource.Store(u.Resource, u.Location)
			fallthrough
		default:
			hosts[u.Resource] = true
		}
	}
	f["in_use"], f["served"] = len(hosts) > 0, served
	f["ca"] = c.IsCA && !served // `openssl req -x509` marks a server's certificate as a CA
	dateByScans(s, i.Uses)
	// Revoking a node's or a CA's certificate would break a ring.
	if i.Status == inventory.Issued && !i.Revoked && !c.IsCA {
		s.Targets[compliance.Revoke] = resource.Certificate(i.Tenant, i.SHA256)
	}
	s.Exposure = s.Exposure[:0]
	add := func(applies bool, r compliance.RiskReason) {
		if applies {
			s.Exposure = append(s.Exposure, r)
		}
	}
	add(served, onNetwork)
	add(!served && len(hosts) > 0, withKey)
	add(len(hosts) > 1, manyPlaces)
	add(!managed, notManaged)
}

// dateByScans gives a certificate that only scans have seen in use the source and time of its newest confirmed sighting.
func dateByScans(s *Subject, uses []inventory.Use) {
	s.Observed, s.MaxAge, s.Unknown = time.Time{}, 0, ""
	if slices.ContainsFunc(uses, func(u inventory.Use) bool { return u.HasKey && u.Source != inventory.Network }) {
		return
	}
	for _, u := range uses {
		if u.HasKey && u.SeenTime.After(s.Observed) {
			s.Source, s.Observed, s.MaxAge, s.Unknown = "scan "+resource.Last(u.Resource), u.SeenTime, MaxScanAge, u.Missed
		}
	}
}
