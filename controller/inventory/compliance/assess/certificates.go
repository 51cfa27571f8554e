package assess

import (
	"context"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/inventory"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/catalog"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/internal/probe"
	"github.com/cassandra-security-manager/csm/shared/algorithm"
	"github.com/cassandra-security-manager/csm/shared/certificate"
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

// Certificates is the source of the inventory's certificates. It leaves out a node's replaced certificates, and CAs that
// were only found in a truststore or a chain: a JVM's truststore alone holds over a hundred.
func Certificates(store state.Viewer, bodies ledger.BodySource) Source {
	return func(ctx context.Context, tenant string, now time.Time, take func(*Subject)) error {
		s := &Subject{Kind: catalog.Certificate, Facts: catalog.Facts{}, Targets: map[string]string{}}
		return inventory.Each(ctx, store, inventory.Query{Tenant: tenant, Bodies: bodies, Now: now}, func(i inventory.Item) error {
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
	s.Resource, s.Label, s.Owner = i.Name(), c.Subject.String(), strings.Join(i.Owners, ", ")
	f["subject"], f["issuer"], f["cluster"] = s.Label, c.Issuer.String(), resource.Last(i.Cluster)
	f["ca"], f["self_signed"], f["hybrid"] = c.IsCA, certificate.SelfIssued(c), certificate.Hybrid(c.Extensions)
	f["signature"] = certificate.SignatureName(c.Raw, c.SignatureAlgorithm)
	f["dns"], f["ips"], f["uris"] = c.DNSNames, texts(c.IPAddresses), texts(c.URIs)
	f["age"], f["lifetime"], f["remaining"] = now.Sub(c.NotBefore), c.NotAfter.Sub(c.NotBefore), c.NotAfter.Sub(now)
	f["managed"], f["revoked"] = managed, i.Revoked
	addKeyFacts(f, c)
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

func texts[T fmt.Stringer](values []T) []string {
	out := make([]string, len(values))
	for i, v := range values {
		out[i] = v.String()
	}
	return out
}

// addKeyFacts adds nothing for a kind of key that CSM does not know.
func addKeyFacts(f catalog.Facts, c *x509.Certificate) {
	key := certificate.KeyOf(c)
	switch k := key.(type) {
	case *rsa.PublicKey:
		f["key_type"], f["key_bits"] = "RSA", k.N.BitLen()
	case *ecdsa.PublicKey:
		f["key_type"], f["key_bits"] = "ECDSA", k.Params().BitSize
	case ed25519.PublicKey:
		f["key_type"], f["key_bits"] = "Ed25519", 256
	case *algorithm.PublicKey:
		f["key_type"] = "post-quantum"
	default:
		return
	}
	f["key_algorithm"] = algorithm.Name(key)
}

// Endpoints is the source of the open ports that scans found. Of several results for a port, the newest counts.
func Endpoints(store state.Viewer) Source {
	return func(ctx context.Context, tenant string, _ time.Time, take func(*Subject)) error {
		type row struct{ address, owner, result string }
		rows, err := state.Read(ctx, store, func(ctx context.Context, q state.Querier) ([]row, error) {
			return state.Collect(ctx, q, func(s state.Scanner) (r row, err error) {
				err = s.Scan(&r.address, &r.owner, &r.result, new(int64))
				return r, err
			}, `SELECT e.address, s.owner, e.result, max(e.seen_ms) FROM scan_endpoints e JOIN scans s ON s.name = e.scan
				WHERE e.tenant = ? GROUP BY e.address ORDER BY e.address`, tenant)
		})
		for _, r := range rows {
			var result probe.Result
			if err := json.Unmarshal([]byte(r.result), &result); err != nil {
				return err
			}
			take(&Subject{Kind: catalog.Endpoint, Resource: resource.Tenant(tenant) + "/endpoints/" + r.address, Label: r.address,
				Owner: r.owner, Exposure: []compliance.RiskReason{onNetwork}, Facts: endpointFacts(r.address, result)})
		}
		return err
	}
}

// endpointFacts leaves out a list that shows no weakness unless the scan has tried every weak choice.
func endpointFacts(address string, r probe.Result) catalog.Facts {
	f := catalog.Facts{"address": address, "service": string(r.Service)}
	if a, err := netip.ParseAddrPort(address); err == nil {
		f["port"] = int(a.Port())
	}
	if e := string(r.Encryption); e != "unknown" {
		f["tls"], f["plaintext"] = e != "plaintext", e != "tls"
	}
	if r.Exhaustive || slices.Contains(r.Protocols, "TLS 1.0") || slices.Contains(r.Protocols, "TLS 1.1") {
		f["protocols"] = r.Protocols
	}
	if r.Exhaustive || len(r.WeakSuites) > 0 {
		f["weak_suites"] = r.WeakSuites
	}
	return f
}
