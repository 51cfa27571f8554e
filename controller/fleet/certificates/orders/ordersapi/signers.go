package ordersapi

import (
	"cmp"
	"context"
	"crypto/x509"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/orders"
	"github.com/cassandra-security-manager/csm/controller/pki/signer"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// AuthorityPath is the path of an authority.
type AuthorityPath struct {
	rest.TenantPath
	Authority string `path:"authority" maxLength:"63"`
}

func (p AuthorityPath) name() string { return resource.Authority(p.Tenant, p.Authority) }

func ofAuthority(id, method, suffix, summary string) huma.Operation {
	return huma.Operation{OperationID: id, Method: method, Path: "/v1/tenants/{tenant}/authorities/{authority}" + suffix,
		Tags: []string{"signers"}, Summary: summary}
}

// SignerSettings say how a CA outside CSM is asked for certificates.
type SignerSettings struct {
	Signer       string `json:"signer" minLength:"1" maxLength:"512" example:"person" doc:"person, vault:MOUNT/sign/ROLE, or command:NAME"`
	AllowWeak    bool   `json:"allowWeak,omitempty" doc:"accept SHA-256, P-256, and RSA from 2048 bits in the CA's chain; needs a reason"`
	DNSOnly      bool   `json:"dnsOnly,omitempty" doc:"leave addresses out of the requests"`
	KeyAlgorithm string `json:"keyAlgorithm,omitempty" enum:"P-384,RSA-4096" doc:"of the nodes' keys; default P-384"`
	Subject      string `json:"subject,omitempty" maxLength:"1024" example:"C=DE,O=Acme" doc:"what each request holds beside the common name"`

	AllowNames []string `json:"allowNames,omitempty" maxItems:"16" doc:"names that the CA may add, such as www.{name}; needs a reason"`
}

// SignerChange sets a signer as a whole.
type SignerChange struct {
	SignerSettings
	Root   string `json:"root,omitempty" maxLength:"65536" doc:"the root to pin and any intermediates: PEM, or PKCS#7 in PEM or base64; required for a new authority"`
	Reason string `json:"reason,omitempty" maxLength:"1024"`
}

// Signer is how an authority without keys gets certificates.
type Signer struct {
	Authority string `json:"authority" example:"tenants/default/authorities/corp"`
	SignerSettings
	RootSubject string    `json:"rootSubject"`
	RootSHA256  string    `json:"rootSha256"`
	RootExpires time.Time `json:"rootExpires"`
}

func signerOf(name string, s SignerSettings, root *x509.Certificate) *rest.Body[Signer] {
	d := certificate.Describe(root)
	return &rest.Body[Signer]{Body: Signer{name, s, d.Subject, d.SHA256, d.NotAfter}}
}

// SignerProblem is a defect of an answer or of the CA's settings.
type SignerProblem struct {
	Message string `json:"message" example:"the role signs with SHA-256"`
	Remedy  string `json:"remedy" example:"run vault patch pki/roles/cassandra signature_bits=384"`
}

func problemsOf(all []signer.Problem) []SignerProblem {
	out := []SignerProblem{}
	for _, p := range all {
		out = append(out, SignerProblem(p))
	}
	return out
}

// SignerTest is the result of a trial.
type SignerTest struct {
	Problems []SignerProblem `json:"problems"`
	Notes    []string        `json:"notes,omitempty"`
	Issuer   string          `json:"issuer,omitempty" doc:"of the trial certificate; absent if the CA has not signed"`
	NotAfter time.Time       `json:"notAfter,omitzero"`
}

func (s service) signerRoutes(a *rest.API) {
	rest.Handle(a, ofAuthority("getSigner", http.MethodGet, "/signer", "Get the signer of an authority without keys"), "signer:get", s.getSigner)

	rest.Handle(a, ofAuthority("setSigner", http.MethodPost, ":setSigner",
		"Pin the root of a CA outside CSM, and say how it signs for CQL ports; creates the authority if necessary"), "signer:set", s.setSigner)
	a.Dangerous(rest.Danger{Verb: "set the signer of", Action: plan.ImportCA, Unconfirmed: true, Describe: describeSigner,
		Effects: []string{"clusters can name this CA for their CQL ports, and their bundles then trust its root"}}, "setSigner")

	rest.Handle(a, ofAuthority("testSigner", http.MethodPost, ":testSigner",
		"Check a signer's settings against a cluster's names, and have it sign a throwaway key"), "signer:test", s.testSigner)
}

func describeSigner(ctx context.Context, c *rest.Call, p *plan.Plan) error {
	certs, _ := certificate.ReadCertificates([]byte(rest.BodyOf[SignerChange](c).Root)) // the operation reports a bad file
	for _, cert := range certs {
		p.Add("pins %s (SHA-256 %s)", certificate.Subject(cert), certificate.Describe(cert).SHA256)
	}
	return rest.DescribeBody(ctx, c, p)
}

func (s service) getSigner(ctx context.Context, in *struct {
	AuthorityPath
	rest.Read
}) (*rest.Body[Signer], error) {
	settings, err := s.Settings(ctx, in.name())
	if err != nil {
		return nil, err
	}
	root, err := s.pinnedRoot(ctx, in.name())
	if err != nil {
		return nil, err
	}
	return signerOf(in.name(), SignerSettings{Signer: settings.Signer, AllowWeak: settings.AllowWeak, DNSOnly: settings.DNSOnly,
		KeyAlgorithm: settings.KeyAlgorithm, Subject: settings.Subject, AllowNames: settings.AddedNames}, root), nil
}

func (s service) pinnedRoot(ctx context.Context, name string) (*x509.Certificate, error) {
	ca, err := s.Authorities.Get(ctx, name)
	if err != nil {
		return nil, err
	}
	return ca.Issuers[0].Certificate, nil // roots sort first
}

func (s service) setSigner(ctx context.Context, in *struct {
	AuthorityPath
	rest.Created
	Body SignerChange
}) (*rest.Body[Signer], error) {
	name, b := in.name(), in.Body
	b.KeyAlgorithm = cmp.Or(b.KeyAlgorithm, string(algorithm.Default))

	chain, err := s.checkSigner(ctx, name, b)
	if err != nil {
		return nil, err
	}
	if b.Subject, err = s.checkRequests(b); err != nil {
		return nil, err
	}

	answer := signerOf(name, b.SignerSettings, chain[len(chain)-1])
	if before, err := s.Settings(ctx, name); err == nil {
		warnOfDropped(ctx, before, b.SignerSettings)
	}
	if b.DNSOnly {
		rest.AddWarning(ctx, "most drivers reach the other nodes by address, so their check of host names fails without addresses")
	}
	if in.ValidateOnly {
		return answer, nil
	}

	if _, err := s.Authorities.Pin(ctx, name, chain, rest.Actor(ctx)); err != nil {
		return nil, err
	}
	return answer, s.Propose(ctx, name, rest.Actor(ctx), b.Reason, &clusterv1.SetSigner{Authority: name, Signer: b.Signer,
		AllowWeak: b.AllowWeak, DnsOnly: b.DNSOnly, KeyAlgorithm: b.KeyAlgorithm, Subject: b.Subject, AllowNames: b.AllowNames})
}

// checkRequests checks the subject and the added names, and returns the subject as it is stored.
func (s service) checkRequests(b SignerChange) (string, error) {
	subject, err := signer.ParseSubject(b.Subject)
	if err != nil {
		return "", err
	}
	if err := signer.AddedNames(b.AllowNames).Check(); err != nil {
		return "", err
	}

	if len(b.AllowNames) > 0 && b.Reason == "" {
		return "", fault.NoReason()
	}
	return subject.String(), nil
}

// warnOfDropped names the settings that a change leaves out, because a user who adds one flag may expect the others to stay.
func warnOfDropped(ctx context.Context, before orders.Settings, next SignerSettings) {
	var dropped []string
	for flag, isDropped := range map[string]bool{
		"--allow-weak": before.AllowWeak && !next.AllowWeak,
		"--dns-only":   before.DNSOnly && !next.DNSOnly,
		"--algorithm":  before.KeyAlgorithm != next.KeyAlgorithm && next.KeyAlgorithm == string(algorithm.Default),
		"--subject":    before.Subject != "" && next.Subject == "",
		"--allow-name": len(before.AddedNames) > 0 && len(next.AllowNames) == 0,
	} {
		if isDropped {
			dropped = append(dropped, flag)
		}
	}

	if slices.Sort(dropped); len(dropped) > 0 {
		rest.AddWarning(ctx, "this change replaces all settings, so the signer no longer has its "+strings.Join(dropped, ", "))
	}
}

// checkSigner returns the chain to pin, root last.
func (s service) checkSigner(ctx context.Context, name string, b SignerChange) ([]*x509.Certificate, error) {
	// All tenants share the controllers' Vault login and commands, so choosing one needs a system-wide role.
	if before, _ := s.Settings(ctx, name); b.Signer != signer.Person && b.Signer != before.Signer {
		if err := rest.Authorize(ctx, "signer:set", "system/signers"); err != nil {
			return nil, err
		}
	}
	if _, err := s.Signers.Open(b.Signer); err != nil {
		return nil, err
	}

	chain, err := s.chainToPin(ctx, name, b.Root)
	if err != nil {
		return nil, err
	}

	switch weak := signer.Weaknesses(chain); {
	case weak != "" && !b.AllowWeak:
		return nil, fault.New(fault.Refused, "weak-key", "the chain is below CSM's minimum: %.600s", weak).
			Do("to accept that for the clients of this CA, add --allow-weak and --reason; CSM keeps reporting it")
	case b.AllowWeak && b.Reason == "":
		return nil, fault.NoReason()
	}
	return chain, nil
}

func (s service) chainToPin(ctx context.Context, name, file string) ([]*x509.Certificate, error) {
	ca, err := s.Authorities.Get(ctx, name)
	switch {
	case fault.Is(err, fault.NotFound) && file == "":
		return nil, fault.New(fault.Invalid, "no-root", "a new CA needs its root").Do("add --root FILE")
	case fault.Is(err, fault.NotFound):
	case err != nil:
		return nil, err
	case !ca.HasNoKey():
		return nil, fault.New(fault.Refused, "own-root", "CSM holds keys of %s, so it needs no signer", resource.Last(name)).Do("use a new name")
	case file == "":
		return []*x509.Certificate{ca.Issuers[0].Certificate}, nil
	}

	certs, err := certificate.ReadCertificates([]byte(file))
	if err != nil {
		return nil, err
	}
	return s.Authorities.CheckPin(ctx, name, certs)
}

func (s service) testSigner(ctx context.Context, in *struct {
	AuthorityPath
	rest.Created
	Body struct {
		Cluster string `json:"cluster" minLength:"1" maxLength:"63" example:"prod-eu" doc:"the cluster whose names the CA must sign"`
	}
}) (*rest.Body[SignerTest], error) {
	cluster := resource.Cluster(in.Tenant, in.Body.Cluster)
	if err := rest.Authorize(ctx, "signer:test", cluster); err != nil {
		return nil, err
	}
	if _, err := s.fleet.GetCluster(ctx, cluster); err != nil {
		return nil, err
	}

	t, err := s.Test(ctx, in.name(), cluster)
	if err != nil {
		return nil, err
	}

	out := SignerTest{Problems: problemsOf(t.Problems), Notes: t.Notes}
	event := orders.Tested.On(in.name()).With("cluster", cluster).With("problems", strconv.Itoa(len(t.Problems)))
	if t.Leaf != nil {
		d := certificate.Describe(t.Leaf)
		out.Issuer, out.NotAfter, event = d.Issuer, t.End.UTC(), event.With("serial", d.Serial).With("issuer", d.Issuer)
	}
	if !in.ValidateOnly {
		s.env.Events.Record(ctx, event)
	}
	return &rest.Body[SignerTest]{Body: out}, nil
}
