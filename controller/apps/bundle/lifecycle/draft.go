package lifecycle

import (
	"context"
	"crypto"
	"crypto/rand"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Order asks for a version of a bundle.
type Order struct {
	Name string
	Spec bundle.Spec
	// Renew asks for another version of an existing bundle, whose older versions then work for Overlap.
	Renew   bool
	Overlap time.Duration
	// Leaked says that the older versions have leaked. Their overlap then starts at once.
	Leaked bool
	// CSR is a certificate request in DER. Without one, the controller makes the key.
	CSR []byte
	// AllowUnrevocable accepts a ring that cannot end open sessions.
	AllowUnrevocable bool
	// JMX gives the version a login to JMX.
	JMX   bool
	Actor string
}

// Draft is an order that has passed every check. Nothing is recorded yet.
type Draft struct {
	Order
	// Login is "certificate", "password" or "none". Template is that of the certificate.
	Login, Template string
	Warnings        []string
	// Contents lists what the certificate will say. A * stands for the random part of its names.
	Contents []string

	target      target
	unrevocable string
	login       database.Login
	request     issuance.Request
	// key is nil if the requester has it.
	key crypto.Signer
}

// minValidity is the shortest lifetime that the CA gives. A shorter bundle ends through its role.
const minValidity = 24 * time.Hour

// revocableValidity keeps an application working whose host renews nothing. A self-renewal asks for the template's lifetime instead.
const revocableValidity = 365 * 24 * time.Hour

var keyspaceName = regexp.MustCompile(`^\w{0,48}$`)

// Check returns what an order would make, or why it cannot be made. It changes nothing.
func (s *Service) Check(ctx context.Context, o Order) (*Draft, error) {
	if !keyspaceName.MatchString(o.Spec.Keyspace) {
		return nil, fault.New(fault.Invalid, "bad-keyspace", "%.60q is not the name of a keyspace", o.Spec.Keyspace).
			Do("use up to 48 letters, digits and underscores")
	}
	if err := s.checkLeak(ctx, o); err != nil {
		return nil, err
	}

	d := &Draft{Order: o}
	var err error
	if d.target, err = s.targetOf(ctx, o.Spec); err != nil {
		return nil, err
	}
	d.Warnings = d.target.warnings

	can, err := s.Database.Capabilities(ctx, o.Spec.Cluster)
	if err != nil {
		return nil, err
	}
	if err := s.draftCertificate(ctx, d, defaultValidity(can, d.target)); err != nil {
		return nil, err
	}
	return d, s.draftLogin(ctx, d, can)
}

// defaultValidity returns 0 for that of the template. Expiry is the only end of a bundle whose certificate opens a port without its role.
func defaultValidity(can database.Capabilities, t target) time.Duration {
	if can.CannotEnd != "" || t.opensInternodePort {
		return 0
	}
	return revocableValidity
}

// draftCertificate also names the role. The random part keeps the names of ended roles and identities from coming back.
func (s *Service) draftCertificate(ctx context.Context, d *Draft, defaultValidity time.Duration) error {
	domain, err := s.Authorities.TrustDomain(ctx)
	if err != nil {
		return err
	}
	tenant, id, unique := resource.Segment(d.Name, "tenants"), resource.Last(d.Name), strings.ToLower(rand.Text()[:10])
	d.login.Role = fmt.Sprintf("%s%.40s_%s", bundle.RolePrefix, strings.NewReplacer("-", "_", ".", "_").Replace(id), unique)
	identity := fmt.Sprintf("spiffe://%s/bundle/%s/%s/%s", domain, tenant, id, unique)
	d.request = issuance.Request{Actor: d.Actor, Tenant: tenant, Authority: d.target.authority, Region: s.Region, CSR: d.CSR,
		Template: "application", Names: certificate.Names{URIs: []string{identity}}, Reserved: identity, Subject: d.login.Role,
		Validity: d.Spec.Validity, DefaultValidity: defaultValidity}
	if d.Spec.Temporary() {
		d.request.Validity = max(minValidity, s.Clock.Until(d.Spec.Until))
	} else if last := d.target.departure.Validity(); d.Renew && last != 0 {
		d.request.Validity, d.request.PreferredValidity = 0, last
	}
	if err := s.limitToApplication(ctx, d); err != nil {
		return err
	}
	if d.CSR != nil {
		_, err = certificate.ParseTLSRequest(d.CSR)
	} else if d.key, err = algorithm.Generate(algorithm.Default, rand.Reader); err == nil {
		d.request.CSR, err = certificate.NewRequest(d.key, certificate.Names{})
	}
	if err != nil {
		return err
	}
	preview, err := s.Issuance.Validate(ctx, d.request)
	if err == nil {
		d.Template = preview.Template
		for _, line := range preview.Contents {
			d.Contents = append(d.Contents, strings.ReplaceAll(line, unique, "*"))
		}
	}
	return err
}

// limitToApplication applies the CA and the template that an application is restricted to.
func (s *Service) limitToApplication(ctx context.Context, d *Draft) error {
	if d.Spec.Temporary() || d.Spec.IsOfNode() {
		return nil
	}

	app, err := state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) (access.Application, error) {
		return access.ReadApplication(ctx, q, d.Spec.Application)
	})
	if err != nil {
		return err
	}
	if id, ca := resource.Last(app.Name), resource.Last(d.target.authority); app.Authority != "" && app.Authority != d.target.authority {
		return fault.New(fault.Refused, "not-allowed", "the application %s may use only the CA %s, but the cluster's CA is %s", id,
			resource.Last(app.Authority), ca).Do("an operator can allow it with `csm app update %s --ca %s`", id, ca)
	}
	if len(app.Templates) > 0 && !slices.Contains(app.Templates, d.request.Template) {
		d.request.Template = app.Templates[0]
	}
	return nil
}

func (s *Service) draftLogin(ctx context.Context, d *Draft, can database.Capabilities) error {
	d.Login, d.unrevocable, d.Warnings = can.Login, can.CannotEnd, append(d.Warnings, can.Warnings...)
	if d.unrevocable != "" && !d.AllowUnrevocable {
		return fault.New(fault.Refused, "cannot-end-access", "CSM could not end this bundle's access: %s", d.unrevocable).
			Do("change the cluster's settings, or accept this with --allow-unrevocable")
	}
	d.login.Holder, d.login.Owner, d.login.MemberOf = d.Name, d.Spec.Owner, d.Spec.Roles
	if d.Spec.IsOfNode() { // the owner of a role is a person
		d.login.Owner = ""
	}
	if d.JMX && can.Login == database.LoginNone {
		return fault.New(fault.Refused, "logins-off", "the cluster asks for no logins, so a bundle cannot have one for JMX").
			Do("run `csm cluster secure %s --add jmx-login`", resource.Last(d.Spec.Cluster))
	}
	if d.JMX {
		d.login.JMXPassword = rand.Text()
		d.Warnings = append(d.Warnings, "nodes with the stage jmx-login accept its login to JMX within a minute; "+
			"until then, Medusa would make an empty backup")
	}

	switch can.Login {
	case database.LoginNone:
		return nil
	case database.LoginPassword:
		d.login.Password = rand.Text()
	}
	// A ring with passwords gets the identity too, because it may move to certificates while the version lives.
	d.login.Identities, d.login.Datacenter = []string{d.request.Reserved}, d.target.datacenter
	warnings, err := s.Database.Check(ctx, d.Spec.Cluster, d.login)
	d.Warnings = append(d.Warnings, warnings...)
	return err
}
