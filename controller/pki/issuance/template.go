package issuance

import (
	"crypto/x509"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
)

const day = 24 * time.Hour

// Template describes a built-in kind of leaf. Tenants' templates build on these (package rules).
type Template struct {
	Name    string
	Version uint32
	Usages  []x509.ExtKeyUsage
	// Validity is the default. A requested validity must be between Min and Max.
	Validity, Max, Min time.Duration
	// NeedsNode is true if the request must name a node.
	NeedsNode bool
	// NeedsHost requires at least one DNS name or address, without which endpoint verification cannot succeed.
	NeedsHost bool
	// Classical makes a hybrid issuer leave out its post-quantum signature.
	Classical bool
}

var serverAndClient = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}
var clientOnly = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}

// The built-in templates. A node uses one keystore as server and as client, so it gets both usages (Cassandra's
// internode connections are mutual TLS).
var (
	nodeTemplate = Template{Name: "node", Version: 1, Usages: serverAndClient, Validity: 90 * day, Max: 398 * day, Min: day,
		NeedsNode: true, NeedsHost: true}
	appTemplate = Template{Name: "application", Version: 1, Usages: clientOnly, Validity: 30 * day, Max: 398 * day,
		Min: day}
	// For an application that accepts connections. It may also use the certificate as a client.
	serverTemplate = Template{Name: "server", Version: 1, Usages: serverAndClient, Validity: 30 * day, Max: 398 * day, Min: day}
	// A prober offers a probe certificate to a neighbour's port, to show that the port trusts an authority. It cannot serve.
	probeTemplate = Template{Name: "probe", Version: 1, Usages: clientOnly, Validity: 10 * time.Minute, Max: time.Hour,
		Min: 5 * time.Minute, NeedsNode: true, NeedsHost: true}
	idTemplate = Template{Name: "identity", Version: 1, Usages: clientOnly, Validity: 30 * day, Max: 30 * day, Min: day}
)

func templateOf(name string) (Template, error) {
	switch name {
	case nodeTemplate.Name:
		return nodeTemplate, nil
	case appTemplate.Name:
		return appTemplate, nil
	case serverTemplate.Name:
		return serverTemplate, nil
	case probeTemplate.Name:
		return probeTemplate, nil
	}
	return Template{}, fault.New(fault.Invalid, "no-template", "there is no template %.60q", name).
		Do("use application or server; those of nodes are asked for by their agents")
}

// identityTemplate returns the template for a system identity. A controller is both server and client; agents and
// administrators are only clients.
func identityTemplate(k identity.Kind) (Template, error) {
	t := idTemplate
	switch k {
	case identity.Controller:
		t.Usages = serverAndClient
	case identity.Agent, identity.Admin:
	default:
		return Template{}, fault.New(fault.Invalid, "no-template", "%s is not a kind of system identity", k)
	}
	return t, nil
}

// notAfter returns when a leaf expires. It refuses a validity outside the template's limits, and cuts it at the
// issuer's expiry.
func (t Template) notAfter(asked time.Duration, now, issuerEnd time.Time) (time.Time, error) {
	if asked == 0 {
		asked = t.Validity
	}
	if asked < t.Min {
		return time.Time{}, fault.New(fault.Invalid, "validity-too-short",
			"a validity of %s is below %s: renewal could not keep up with an outage", asked, t.Min).
			Do("ask for %s or more", t.Min)
	}
	if asked > t.Max {
		return time.Time{}, fault.New(fault.Invalid, "validity-too-long", "a validity of %s is above the %s of template %s",
			asked, t.Max, t.Name).Do("ask for less")
	}
	end := now.Add(asked)
	if end.After(issuerEnd) {
		end = issuerEnd
	}
	if end.Sub(now) < t.Min {
		return time.Time{}, fault.New(fault.Unavailable, "issuer-expiring", "the issuer expires in %s",
			issuerEnd.Sub(now).Round(time.Minute)).
			Do("make a new issuer with `csm ca create-issuer`, or install a renewed certificate with `csm ca install`")
	}
	return end, nil
}
