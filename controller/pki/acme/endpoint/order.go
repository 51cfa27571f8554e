package endpoint

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/pki/acme"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

type identifier struct {
	Type  string `json:"type"`
	Value string `json:"value"`
}

func identifierOf(name string) identifier {
	if acme.IsAddress(name) {
		return identifier{"ip", name}
	}
	return identifier{"dns", name}
}

type orderDocument struct {
	Status         string           `json:"status"`
	Expires        time.Time        `json:"expires"`
	Identifiers    []identifier     `json:"identifiers"`
	Authorizations []string         `json:"authorizations"`
	Finalize       string           `json:"finalize"`
	Certificate    string           `json:"certificate,omitempty"`
	Replaces       string           `json:"replaces,omitempty"`
	Error          *problemDocument `json:"error,omitempty"`
}

func (q *request) authorizationURL(o acme.Order, position int) string {
	return fmt.Sprintf("%s/authz/%s/%d", q.base, o.ID, position)
}

// orderResponse always has a Location, which some clients need after finalizing too.
func (e *Endpoint) orderResponse(q *request, status int, o acme.Order) response {
	d := orderDocument{Status: o.Status(e.Env.Clock.Now()), Expires: o.ExpireTime.Truncate(time.Second), Replaces: o.Replaces,
		Finalize: q.base + "/finalize/" + o.ID}
	for position, z := range o.Authorizations {
		d.Identifiers = append(d.Identifiers, identifierOf(z.Name))
		d.Authorizations = append(d.Authorizations, q.authorizationURL(o, position))
		if d.Error == nil {
			d.Error = errorOf(z)
		}
	}
	if o.Certificate != "" {
		d.Certificate = q.base + "/certificate/" + o.ID
	}
	return response{status: status, location: q.base + "/order/" + o.ID, body: d}
}

// parseNames returns the identifiers in normal form.
func parseNames(identifiers []identifier) (certificate.Names, error) {
	if len(identifiers) == 0 || len(identifiers) > certificate.MaxNames {
		return certificate.Names{}, malformed("an order needs 1 to %d identifiers", certificate.MaxNames)
	}
	var dns, ips []string
	for _, id := range identifiers {
		switch id.Type {
		case "dns":
			dns = append(dns, id.Value)
		case "ip":
			ips = append(ips, id.Value)
		default:
			return certificate.Names{}, badRequest("unsupportedIdentifier", "the identifier type %.40q is not dns or ip", id.Type)
		}
	}
	names, err := certificate.ParseNames(nil, ips, nil)
	if err != nil {
		return names, err
	}
	names.DNS, names.Wildcards = dns, true
	return names.Normalise()
}

func namesOf(o acme.Order) (certificate.Names, error) {
	var identifiers []identifier
	for _, name := range o.Names() {
		identifiers = append(identifiers, identifierOf(name))
	}
	return parseNames(identifiers)
}

// checkAllowed runs for a new order and again when it is finalized, because the settings may have changed. It returns
// the account's application, or nil.
func (e *Endpoint) checkAllowed(ctx context.Context, q *request, names certificate.Names) (*access.Application, error) {
	if !q.directory.Open && q.account.BindingKey == "" {
		return nil, unauthorized("the directory now needs an external account binding; register a new account with a key")
	}
	if err := q.directory.CheckNames(names); err != nil {
		return nil, err
	}
	if err := e.Admit(ctx, q.directory.Tenant, q.directory.Template); err != nil {
		return nil, err
	}
	app, err := e.application(ctx, q.account.Application, q.account.CreateTime)
	if app == nil || err != nil {
		return nil, err
	}
	if foreign := app.Foreign(names, ""); len(foreign) > 0 {
		return nil, badRequest("rejectedIdentifier", "the account's application %s does not have the name %.300s; "+
			"ask an operator to add it", resource.Last(app.Name), strings.Join(foreign, ", "))
	}
	return app, nil
}

func (e *Endpoint) newOrder(ctx context.Context, q *request) (response, error) {
	var in struct {
		Identifiers                            []identifier
		NotBefore, NotAfter, Profile, Replaces string
	}
	if err := q.decode(&in); err != nil {
		return response{}, err
	}
	if in.NotBefore != "" || in.NotAfter != "" || in.Profile != "" {
		return response{}, malformed("the directory's template decides the validity and the profile; leave notBefore, notAfter and profile out")
	}
	names, err := parseNames(in.Identifiers)
	if err != nil {
		return response{}, err
	}
	app, err := e.checkAllowed(ctx, q, names)
	if err != nil {
		return response{}, err
	}
	if err := e.Issuance.CheckNodeNames(ctx, q.directory.Tenant, app, names, ""); err != nil { // spares the client the challenges
		return response{}, err
	}
	replaces, err := e.acceptedReplaces(ctx, q, in.Replaces, names)
	if err != nil {
		return response{}, err
	}
	now := e.Env.Clock.Now().UTC()
	o := acme.Order{ID: acme.NewOrderID(now), Replaces: replaces, ExpireTime: now.Add(acme.OrderLifetime)}
	for _, name := range slices.Concat(names.DNS, names.IPStrings()) {
		o.Authorizations = append(o.Authorizations, acme.Authorization{Name: name, Status: acme.Pending})
	}
	err = e.propose(ctx, q, &clusterv1.CreateAcmeOrder{Id: o.ID, Account: q.account.ID, Names: o.Names(), Replaces: o.Replaces})
	return e.orderResponse(q, http.StatusCreated, o), err
}

// order returns the order in the path, if it is the account's.
func (e *Endpoint) order(ctx context.Context, q *request) (acme.Order, error) {
	o, err := e.read.Order(ctx, q.PathValue("id"))
	if err == nil && o.Account != q.account.ID {
		return acme.Order{}, acme.NoOrder()
	}
	return o, err
}

func (e *Endpoint) getOrder(ctx context.Context, q *request) (response, error) {
	o, err := e.order(ctx, q)
	return e.orderResponse(q, http.StatusOK, o), err
}
