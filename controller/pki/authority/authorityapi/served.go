package authorityapi

import (
	"context"
	"crypto/x509"
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// crossNotice covers the default lifetime of a node's certificate, so that ordinary renewals can bring a successor.
const crossNotice, crossUrgent = 90 * 24 * time.Hour, 21 * 24 * time.Hour

var (
	crossWeak = health.Define(health.Kind{Type: "cross-certificate-weak", Scope: health.Tenant, Severity: health.Warning,
		Check: health.CheckControllers, Advice: true, Doc: "Nodes send a cross-certificate of a CA whose keys are below CSM's minimum."})
	crossExpiring = health.Define(health.Kind{Type: "cross-certificate-expiring", Scope: health.Tenant, Severity: health.Warning,
		Worst: health.Error, Check: health.CheckControllers, Doc: "A cross-certificate that nodes send expires within 90 days."})
)

func (s *api) requestCross(ctx context.Context, name string, validateOnly bool) (*pemOutput, error) {
	out := &pemOutput{ContentType: "application/x-pem-file"}
	if validateOnly {
		_, err := s.Authorities.RootToCross(ctx, name)
		return out, err
	}

	der, err := s.Authorities.RequestCross(ctx, name, rest.Actor(ctx))
	out.Body = certificate.EncodeRequest(der)
	return out, err
}

func (s *api) addCross(ctx context.Context, name string, certs []*x509.Certificate, serve, weak bool) (*authority.CrossCertificate, error) {
	o := authority.ServeOptions{AllowWeak: weak, Actor: rest.Actor(ctx), Reason: rest.RequestOf(ctx).Reason}
	switch {
	case serve:
		return s.Authorities.ServeCross(ctx, name, certs, o)
	case weak:
		return nil, fault.New(fault.Invalid, "bad-request", "only a cross-certificate that nodes send may have weak keys").Do("add --serve")
	}
	return s.Authorities.AddCross(ctx, name, certs, o.Actor, o.Reason)
}

// crossConditions also reports the end of a replaced cross-certificate, because a node sends it until it renews.
func crossConditions(served []authority.CrossCertificate, now time.Time) (out []health.Condition) {
	for _, x := range served {
		name := resource.Parent(x.Name)
		id, current := resource.Last(name), authority.CurrentCross(served, name, now)
		isReplaced := current != nil && current.Name != x.Name
		remove := fmt.Sprintf("csm ca cross-remove %s %.12s --reason REASON", id, resource.Last(x.Name))

		if weak := x.WeakKeys(); weak != "" && !isReplaced {
			out = append(out, crossWeak.On(x.Name, "clients that verify the nodes of %s by its cross-certificate rely on %s", id, weak).
				From(x.ServeTime).Fix("once they trust CSM's root instead, run {}", remove))
		}

		left := x.End().Sub(now)
		if left > crossNotice {
			continue
		}

		c := crossExpiring.On(x.Name, "from %s, clients that trust only %s refuse each node that sends this cross-certificate of %s",
			x.End().UTC().Format(time.DateOnly), certificate.Subject(x.Root()), id).WorstIf(left < crossUrgent)
		if isReplaced {
			c = c.Fix("renew the nodes whose certificates are from before "+current.ServeTime.UTC().Format(time.RFC3339)+", then run {}", remove)
		} else {
			c = c.Fix("have the output of {} signed, install it, and renew the nodes", "csm ca csr "+id+" --cross")
		}
		out = append(out, c)
	}
	return out
}
