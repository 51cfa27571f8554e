package assess

import (
	"context"
	"crypto/fips140"
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/approval"
	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/catalog"
	"github.com/cassandra-security-manager/csm/controller/inventory/privatekeys"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

var (
	signsOthers  = []compliance.RiskReason{{Points: 15, Reason: "other certificates depend on it"}}
	guardsTenant = []compliance.RiskReason{{Points: 5, Reason: "it applies to the whole tenant"}}
)

// Authorities is the source of a tenant's active CAs, and of their keys, except those of roots that CSM does not hold.
func Authorities(authorities *authority.Authorities) Source {
	return func(ctx context.Context, tenant string, now time.Time, take func(*Subject)) error {
		all, err := authorities.List(ctx, tenant)
		for _, a := range all {
			// A renewed CA keeps its key, so the key is as old as its first certificate.
			since := map[string]time.Time{}
			for _, i := range a.Issuers {
				if first, ok := since[i.Key]; !ok || i.Certificate.NotBefore.Before(first) {
					since[i.Key] = i.Certificate.NotBefore
				}
			}
			for _, i := range a.Issuers {
				if a.State == authority.Active && i.State == authority.Active {
					takeIssuer(&i, now, now.Sub(since[i.Key]), take)
				}
			}
		}
		return err
	}
}

func takeIssuer(i *authority.Issuer, now time.Time, keyAge time.Duration, take func(*Subject)) {
	label := resource.Last(i.Authority) + "/" + resource.Last(i.Name)
	alg, second := algorithm.Name(certificate.KeyOf(i.Certificate)), ""
	if key, _ := certificate.AlternativeKey(i.Certificate); key != nil {
		second = algorithm.Name(key)
	}
	f := catalog.Facts{"name": label, "root": i.Kind == authority.Root, "algorithm": alg, "second_key": second,
		"remaining": i.Certificate.NotAfter.Sub(now)}
	if len(i.Places) > 0 {
		f["publishes_revocations"] = len(i.BaseURLs) > 0
	}
	take(&Subject{Kind: catalog.Authority, Resource: i.Name, Label: label, Exposure: signsOthers,
		Source: compliance.FromRecords, Facts: f})
	if len(i.Places) == 0 {
		if i.Kind != authority.Root { // it signs for the tenant, so its key is in scope
			take(&Subject{Kind: catalog.Key, Resource: i.Name, Label: "key of " + label, Exposure: signsOthers,
				Source: compliance.FromRecords, Missing: map[string]string{"protection": "CSM does not hold the key"},
				Facts: catalog.Facts{"purpose": "issuing", "algorithm": alg, "age": keyAge}})
		}
		return
	}
	purpose := "issuing"
	if i.IsAnchor() {
		purpose = "root"
	}
	take(&Subject{Kind: catalog.Key, Resource: i.Name, Label: "key of " + label, Exposure: signsOthers,
		Source: compliance.FromRecords,
		Facts:  catalog.Facts{"purpose": purpose, "algorithm": alg, "protection": protectionOf(i), "age": keyAge}})
}

// protectionOf returns the place of a CA's classical key, in the words of the fact key.protection.
func protectionOf(i *authority.Issuer) string {
	place := privatekeys.PlaceOf(i.Places[0])
	if place == privatekeys.Sealed || place == privatekeys.Shredded {
		return "software"
	}
	return string(place)
}

// DataKeys is the source of the active keys that encrypt a tenant's secrets.
func DataKeys(k *keyring.Keyring) Source {
	return func(ctx context.Context, tenant string, now time.Time, take func(*Subject)) error {
		all, err := k.ActiveDataKeys(ctx)
		for _, d := range all {
			if d.Scope == resource.Tenant(tenant) {
				take(&Subject{Kind: catalog.Key, Resource: d.Scope, Label: "data key " + d.ID, Exposure: guardsTenant,
					Source: compliance.FromRecords,
					Facts: catalog.Facts{"purpose": "data", "algorithm": "AES-256", "protection": "software",
						"age": now.Sub(d.CreateTime)}})
			}
		}
		return err
	}
}

// Settings is the source of the subjects access and system. The configuration is that of the controller that assesses.
func Settings(store *state.Store, c login.Config, approvals *approval.Approvals) Source {
	return func(ctx context.Context, tenant string, _ time.Time, take func(*Subject)) error {
		rules, err := approvals.Rules(ctx, tenant)
		if err != nil {
			return err
		}
		name := resource.Tenant(tenant)
		take(&Subject{Kind: catalog.Access, Resource: name, Label: "access to CSM", Exposure: guardsTenant,
			Source: compliance.FromRecords,
			Facts: catalog.Facts{"require_mfa": c.RequireMFA, "min_password_length": c.MinPasswordLength, "max_failures": c.MaxFailures,
				"lockout": c.Lockout, "session_idle": c.SessionIdle, "disable_unused_after": c.DisableUnusedAfter,
				"approval_actions": rules.Actions}})
		retention, err := state.Read(ctx, store, func(ctx context.Context, q state.Querier) (archive.Retention, error) {
			return archive.ReadRetention(ctx, q, tenant)
		})
		if err != nil {
			return err
		}
		system, err := state.Read(ctx, store, func(ctx context.Context, q state.Querier) (*authority.Authority, error) {
			return authority.InState(ctx, q, authority.SystemName)
		})
		if err != nil {
			return fmt.Errorf("read the system CA: %w", err)
		}
		take(&Subject{Kind: catalog.System, Resource: name, Label: "the controllers", Exposure: guardsTenant,
			Source: compliance.FromRecords,
			Facts: catalog.Facts{"fips_mode": fips140.Enabled(), "audit_log": true,
				"audit_retention": retention.Audit, "ca_key_protection": protectionOf(system.ActiveRoot())}})
		return nil
	}
}
