package access

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// RenewalLimits end the login of a holder who can change something. Zero means no limit.
type RenewalLimits struct {
	// Total counts from Admin.LoginTime. No renewed certificate outlasts it.
	Total time.Duration
	// Idle counts from Admin.UseTime. After it, an expired certificate is not renewed.
	Idle time.Duration
}

// renewUntil returns the last time at which a certificate that expires at notAfter can be renewed. An expired certificate
// without a recorded use is not renewed, because its holder may have left.
func (l RenewalLimits) renewUntil(a Admin, notAfter time.Time) time.Time {
	grace := rest.RenewalGrace
	if a.UseTime.IsZero() {
		grace = 0
	} else if l.Idle > 0 {
		grace = min(grace, max(a.UseTime.Add(l.Idle).Sub(notAfter), 0))
	}
	if l.Total > 0 {
		grace = min(grace, a.LoginTime.Add(l.Total-certificateLifetime).Sub(notAfter))
	}
	return notAfter.Add(grace)
}

// RenewUntil returns the last time at which the holder can renew a certificate that expires at notAfter, or zero for never.
func (p *People) RenewUntil(a Admin, notAfter time.Time) time.Time {
	switch {
	case a.Renews:
		return notAfter.Add(rest.RenewalGrace)
	case a.Certificate == "":
		return time.Time{}
	}
	return p.Limits.renewUntil(a, notAfter)
}

// CheckRenewal returns an error unless the caller can renew its client certificate now.
func (p *People) CheckRenewal(ctx context.Context, who *rest.Principal, now time.Time) error {
	name, why := "NAME", "the request has no client certificate"
	if who.Leaf != nil {
		name = resource.Last(who.Name)
		a, err := p.Admin(ctx, name) // the cache does not follow UseTime
		if err != nil {
			return err
		}
		switch until := p.RenewUntil(a, who.Leaf.NotAfter); {
		case now.Before(until):
			return nil
		case until.IsZero():
			why = "that needs a certificate from `csm-controller admin add`"
		default:
			why = "it has passed login.max_certificate_login, or has expired and was not used within login.disable_unused_after"
		}
	}
	return fault.New(fault.Refused, "not-renewable", "the login cannot be renewed: %s", why).
		Do("make a new certificate on a controller: `csm-controller admin add %s --out FILE`", name)
}

// Renewed records leaf as the newest certificate of a person. previous is the certificate that asked for it.
func (p *People) Renewed(ctx context.Context, name string, previous, leaf *x509.Certificate, actor string) error {
	c := &clusterv1.RenewPerson{Name: name}
	c.CertificateSha256, c.KeySha256 = sums(leaf)
	c.PreviousSha256, _ = sums(previous)
	_, err := p.log.Propose(ctx, state.Proposal{Actor: actor, Command: c})
	return err
}

func applyRenew(a *state.Apply, c *clusterv1.RenewPerson) (*clusterv1.Empty, error) {
	old, err := load(a.Context(), a.Querier(), resource.Admin(c.Name))
	if err != nil {
		return nil, err
	}
	if err := old.active(); err != nil {
		return nil, err
	}
	anyRole := len(c.PreviousSha256) == sha256.Size && len(c.KeySha256) == sha256.Size
	sameKey := (old.Renews || anyRole) && old.Key == hex.EncodeToString(c.KeySha256)
	first := anyRole && old.Key == "" && old.Certificate == hex.EncodeToString(c.PreviousSha256)
	if !sameKey && !first || len(c.CertificateSha256) != sha256.Size {
		return nil, fault.New(fault.Refused, "admin-certificate-replaced", "another key was given to %q since", c.Name).
			Do("use the newest one")
	}
	if first { // copies of the previous certificate keep working, as does a holder who never gets the reply
		if _, err := a.Exec(`INSERT INTO person_roles VALUES (?,?,?)`, old.Name, string(old.Role), c.KeySha256); err != nil {
			return nil, err
		}
	}
	if anyRole {
		if err := recordUse(a, old.Name); err != nil {
			return nil, err
		}
	}
	if _, err := a.Exec(`UPDATE admins SET certificate_sha256 = ?, update_time = ?, revision = ? WHERE name = ?`,
		c.CertificateSha256, a.Now.UnixMilli(), int64(a.Index), old.Name); err != nil {
		return nil, err
	}
	a.Touch(state.Updated, old.Name)
	return &clusterv1.Empty{}, nil
}
