package endpoint

import (
	"context"
	"encoding/base64"
	"net/http"
	"net/netip"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/pki/acme"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// keyOptions says how each client is made to use P-384, by a part of its User-Agent. ACME cannot announce key rules.
var keyOptions = []struct{ agent, option string }{
	{"certbot", "for certbot add --key-type ecdsa --elliptic-curve secp384r1"},
	{"traefik", "for Traefik set keyType: EC384"}, // before lego, which Traefik names too
	{"lego", "for lego add --key-type ec384"},
	{"dehydrated", "for dehydrated set KEY_ALGO=secp384r1"},
	{"uacme", "for uacme add --type EC --bits 384"},
	{"caddy", "for Caddy set key_type p384"},
	{"cert-manager", "for cert-manager set privateKey: {algorithm: ECDSA, size: 384} in the Certificate"},
}

func keyAdvice(userAgent string) string {
	var all []string
	for _, k := range keyOptions {
		if strings.Contains(strings.ToLower(userAgent), k.agent) {
			return k.option
		}
		all = append(all, k.option)
	}
	return strings.Join(all, "; ")
}

func (e *Endpoint) finalize(ctx context.Context, q *request) (response, error) {
	o, err := e.order(ctx, q)
	if err != nil {
		return response{}, err
	}
	if status := o.Status(e.Env.Clock.Now()); status != acme.Ready {
		return response{}, refuse(http.StatusForbidden, "orderNotReady", "the order is %s, not ready", status)
	}
	r, err := e.certificateRequest(ctx, q, o)
	if err != nil {
		return response{}, err
	}
	issued, err := e.Issuance.Issue(ctx, r)
	if err != nil {
		return response{}, explainRefusal(err, q.UserAgent())
	}
	e.Issued.Add(1)
	o.Certificate = issued.Name
	return e.orderResponse(q, http.StatusOK, o), nil
}

func (e *Endpoint) certificateRequest(ctx context.Context, q *request, o acme.Order) (r issuance.Request, err error) {
	r = issuance.Request{RequestID: o.ID, Actor: q.account.Actor(), Tenant: q.directory.Tenant, Region: e.Env.Region,
		Template: q.directory.Template, DefaultValidity: q.directory.Validity}
	var in struct{ CSR string }
	if err := q.decode(&in); err != nil {
		return r, err
	}
	if r.CSR, err = base64.RawURLEncoding.DecodeString(in.CSR); err != nil || len(r.CSR) > certificate.MaxRequest {
		return r, badRequest("badCSR", "the CSR is too large, or is not DER in base64url")
	}
	if r.Names, err = namesOf(o); err != nil {
		return r, err
	}
	if r.Subject, err = checkCSRNames(r.CSR, r.Names); err != nil {
		return r, err
	}
	app, err := e.checkAllowed(ctx, q, r.Names)
	if err != nil {
		return r, err
	}
	if app != nil {
		r.Names.URIs = app.URIs
	}
	r.Permit = func(g issuance.Granted) error { // another template may have replaced the directory's
		if err := e.Admit(ctx, r.Tenant, g.Template); err != nil {
			return err
		}
		if err := e.Issuance.CheckNodeNames(ctx, r.Tenant, app, g.Names, g.CommonName); err != nil || app == nil {
			return err
		}
		return checkUse(app, g)
	}
	r.Authority, err = e.read.Authority(ctx, q.directory.Spec)
	return r, err
}

// checkCSRNames requires exactly the order's names, as alternative names or as the common name (RFC 8555, 7.4). It
// returns the common name in normal form, if a certificate can have it.
func checkCSRNames(der []byte, ordered certificate.Names) (commonName string, err error) {
	csr, err := certificate.DecodeRequest(der)
	if err != nil {
		return "", badRequest("badCSR", "%s", err.Error())
	}
	asked := certificate.OfRequest(csr)
	asked.URIs = nil // issuance refuses those that are not the application's
	commonName = strings.ToLower(strings.TrimSuffix(csr.Subject.CommonName, "."))
	if address, err := netip.ParseAddr(commonName); err == nil {
		asked.IPs = append(asked.IPs, address)
	} else if commonName != "" && !slices.Contains(asked.DNS, commonName) {
		asked.DNS = append(asked.DNS, commonName)
	}
	if !ordered.Equal(asked) {
		return "", badRequest("badCSR", "the CSR has the names %.300s, but the order has %.300s", asked.String(), ordered.String())
	}
	const maxCommonName = 64 // RFC 5280, A.1
	if len(commonName) > maxCommonName {
		return "", nil
	}
	return commonName, nil
}

func checkUse(app *access.Application, g issuance.Granted) error {
	if app.Authority != "" && app.Authority != g.Authority || len(app.Templates) > 0 && !slices.Contains(app.Templates, g.Template) {
		return fault.New(fault.Refused, "not-allowed", "the application %s may not use the authority %s with the template %s",
			resource.Last(app.Name), resource.Last(g.Authority), g.Template).Do("use another directory, or change the application")
	}
	return nil
}

// explainRefusal reports what is wrong with a CSR as badCSR, which leaves the order ready for another one.
func explainRefusal(err error, userAgent string) error {
	switch f := fault.From(err); {
	case f.Reason == "weak-key":
		return badRequest("badCSR", "%s; use a P-384 key: %s", f.Message, keyAdvice(userAgent))
	case f.Reason == "name-not-allowed":
		return badRequest("badCSR", "the CSR has an e-mail address or a URI that the account may not use; leave it out")
	case f.Code == fault.Invalid, slices.Contains([]string{"key-not-allowed", "key-compromised", "weak-signature"}, f.Reason):
		return badRequest("badCSR", "%s", f.Error())
	}
	return err
}

func (e *Endpoint) getCertificate(ctx context.Context, q *request) (response, error) {
	o, err := e.order(ctx, q)
	if err != nil {
		return response{}, err
	}
	if o.Certificate == "" {
		return response{}, refuse(http.StatusNotFound, "malformed", "the order has no certificate; finalize it first")
	}
	c, err := e.Ledger.Get(ctx, o.Certificate)
	if err != nil {
		return response{}, err
	}
	issuer, err := e.Authorities.Issuer(ctx, c.Issuer)
	if err != nil {
		return response{}, err
	}
	chain, err := e.Authorities.Chain(ctx, issuer)
	return response{body: pemChain(certificate.EncodeDER(append([][]byte{c.DER}, certificate.Raw(chain)...)...))}, err
}
