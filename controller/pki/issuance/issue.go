package issuance

import (
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance/signqueue"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/tracing"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Issue signs and records a leaf. After an Unavailable or Unknown fault, retry with the same RequestID.
func (s *Issuance) Issue(ctx context.Context, r Request) (*Issued, error) {
	began := s.clock.Now()
	out, err := s.issue(ctx, &r)
	s.observe(cmp.Or(r.Template, appTemplate.Name), err, began)
	return out, addCapRetryAfter(err, began)
}

func (s *Issuance) observe(template string, err error, began time.Time) {
	if s.options.Observe == nil {
		return
	}
	if fault.HasReason(err, state.AccessOutdated) { // the request runs again
		return
	}
	reason := ""
	if err != nil {
		reason = fault.From(err).Reason
	}
	s.options.Observe(template, reason, s.clock.Since(began))
}

func (s *Issuance) issue(ctx context.Context, r *Request) (*Issued, error) {
	var o order
	var out *Issued
	var err error
	for attempt := 0; attempt == 0 || s.rulesChanged(ctx, o, err, attempt); attempt++ {
		err = s.limitCPU(ctx, func() (err error) {
			o, err = s.newOrder(ctx, r)
			return err
		})
		if err != nil {
			return nil, err
		}
		if r.Examined != nil {
			r.Examined()
		}
		out, err = s.fulfilOrder(ctx, o)
	}
	if err == nil && r.Template == nodeTemplate.Name && r.Store != "internode" { // that store serves no client
		out.Chain, err = s.authorities.WithCross(ctx, o.authority, out.Chain)
	}
	if err == nil && r.FromCSR {
		out.Changes, out.Warnings = append(o.listChanges(), validityChange(o.validity, out.life)...), o.peerWarnings()
	}
	return out, err
}

// limitCPU runs CPU-heavy work, a few calls at a time.
func (s *Issuance) limitCPU(ctx context.Context, do func() error) error {
	select {
	case s.cpuSlots <- struct{}{}:
	case <-ctx.Done():
		return fault.From(ctx.Err())
	}
	defer func() { <-s.cpuSlots }()
	return do()
}

// Preview describes the certificate that a request would get.
type Preview struct {
	Names    certificate.Names
	Subject  string
	Issuer   string
	Template string
	Changes  []Change
	Warnings []string
	// Contents lists what the certificate will say, without its key, its issuer and its dates. Approvals are bound to its wording.
	Contents []string
	// Key is the algorithm and the SHA-256 of the public key.
	Key string
}

// Validate is a dry run of Issue. It signs nothing.
func (s *Issuance) Validate(ctx context.Context, r Request) (*Preview, error) {
	o, err := s.newOrder(ctx, &r)
	if err != nil {
		return nil, err
	}
	if err := o.parsedRequest.provePossession(); err != nil {
		return nil, err
	}
	i, err := s.issuerOf(ctx, o)
	if err != nil {
		return nil, err
	}
	if _, err := s.chainAbove(ctx, i, o); err != nil {
		return nil, err
	}
	now := s.clock.Now()
	end, err := o.template.notAfter(o.validity, now, i.Certificate.NotAfter)
	if err != nil {
		return nil, err
	}
	if err := s.checkRecordable(ctx, o, i); err != nil {
		return nil, err
	}
	out := &Preview{Names: o.names, Subject: o.subject.CommonName, Issuer: i.Name, Template: o.template.Name,
		Contents: o.contents(), Key: fmt.Sprintf("%s, SHA-256 %x", o.parsedRequest.algorithm, sha256.Sum256(o.parsedRequest.spki))}
	if r.FromCSR {
		out.Changes, out.Warnings = append(o.listChanges(), validityChange(o.validity, end.Sub(now))...), o.peerWarnings()
	}
	return out, nil
}

// newOrder runs all checks that need no issuer, except the proof of possession. With FromCSR it also fills in r's defaults.
func (s *Issuance) newOrder(ctx context.Context, r *Request) (order, error) {
	w, err := s.parseRequest(r)
	if err != nil {
		return order{}, err
	}
	if r.FromCSR {
		r.fillFromCSR(w)
	}
	book, err := s.loadBook(ctx, r.Tenant)
	if err != nil {
		return order{}, err
	}
	ruledIn, err := s.ruleRegion(ctx, book, r)
	if err != nil {
		return order{}, err
	}
	t, own, err := chooseTemplates(book, r.Template, r.Authority, ruledIn, r.Node)
	if r.Template == TemplateLoader && r.PeersOf != "" {
		t, own, err = loaderTemplate, nil, nil
	}
	if err != nil {
		return order{}, err
	}
	if err := r.check(t); err != nil {
		return order{}, err
	}
	if t.NeedsNode {
		if err := algorithm.CheckTLS(w.public); err != nil {
			return order{}, err
		}
	}
	names, err := r.namesUnder(own, w.names)
	if err != nil {
		return order{}, err
	}
	cn := r.commonName(names)
	if err := checkHost(t, names, cn); err != nil {
		return order{}, err
	}
	subject := pkix.Name{CommonName: cn, Organization: []string{r.Tenant}}
	scope := r.Node
	if scope == "" {
		scope = resource.Tenant(r.Tenant) + "/" + t.Name + "/" + holderOf(cn, names)
		if r.FromCSR && !r.OnlyCommonName {
			subject = subjectOf(w.request.Subject.Names, cn, r.Tenant)
		}
	}
	if t.Name == probeTemplate.Name { // count probes separately, so that they do not use up the node's own hourly cap
		scope += "/probes"
	}
	o := order{template: t, parsedRequest: w, names: names, authority: r.Authority, region: r.Region, validity: r.Validity, due: r.Due,
		subject: subject, onlyCommonName: r.OnlyCommonName, actor: r.Actor, reason: r.Reason,
		replayPoint: replayPoint{at: r.rehearsedAt}, ruledIn: ruledIn, serialTag: r.SerialTag, peersOf: r.PeersOf, peerCA: r.PeerCA,
		record: &clusterv1.RecordCertificate{RequestId: r.RequestID, Scope: scope, Tenant: r.Tenant, Zone: r.Zone, Node: r.Node,
			Incarnation: r.Incarnation, Store: r.Store, Claim: r.Claim, Task: r.Task, Own: r.Own}}
	if r.FromCSR {
		if err := s.addNodeIdentity(ctx, &o); err != nil {
			return order{}, err
		}
	}
	if own == nil && r.DefaultValidity != 0 {
		o.template.Validity = r.DefaultValidity
		if _, violated, err := s.decide(ctx, book, nil, &o); err != nil || violated {
			o.template.Validity = t.Validity
		}
	}
	if r.Validity == 0 && r.PreferredValidity != 0 {
		o.validity = s.allowedValidity(ctx, book, own, o, r.PreferredValidity)
	}
	if err = s.applyRules(ctx, book, own, &o); err == nil {
		err = s.checkIdentities(ctx, &o, r.Reserved)
	}
	if err == nil && r.Permit != nil {
		err = r.Permit(Granted{Names: o.names, CommonName: o.subject.CommonName, Authority: o.authority, Template: o.template.Name})
	}
	if r.ServerOnly && slices.Contains(o.template.Usages, x509.ExtKeyUsageServerAuth) {
		o.template.Usages = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}
	}
	if r.Key != nil { // no TLS usage fits a key that only encrypts (RFC 5280, 4.2.1.12)
		o.template.Usages = nil
	}
	return o, err
}

// checkRecordable checks the hourly cap and compromised keys against the state, without signing.
func (s *Issuance) checkRecordable(ctx context.Context, o order, i *authority.Issuer) error {
	serial, err := certificate.Serial(s.rand)
	if err != nil {
		return fault.Wrap(err, fault.Internal, "randomness", "no random bytes for a serial number")
	}
	c := o.record
	spki, parent := sha256.Sum256(o.parsedRequest.spki), certificate.Fingerprint(i.Certificate.Raw)
	c.Der, c.Serial, c.Issuer, c.IssuerSha256, c.KeySha256 = serial.Bytes(), serial.Bytes(), i.Name, parent[:], spki[:]
	c.HourlyCap = s.hourlyCap(o.template)
	_, err = s.log.Propose(state.OnlyTry(ctx), state.Proposal{Command: c, Actor: o.actor, Tenant: c.Tenant, Zone: c.Zone})
	if errors.Is(err, state.ErrTried) {
		return nil
	}
	return err
}

// order is a checked request with everything needed to sign it.
type order struct {
	template          Template
	parsedRequest     *parsedRequest
	names             certificate.Names
	subject           pkix.Name
	onlyCommonName    bool
	authority, region string
	peersOf, peerCA   string
	validity          time.Duration
	due               time.Time
	actor, reason     string
	serialTag         SerialTag
	record            *clusterv1.RecordCertificate
	// ruledIn is the region that templates and policies saw, or empty if they name none.
	ruledIn string
	// above is the size in bytes of the CA certificates that are sent with the leaf.
	above int
	// extensions holds the extensions that the tenant's template adds.
	extensions []pkix.Extension
	// replayPoint is set if the order replays an issued certificate. A rehearsal sets only its time.
	replayPoint
	// unreached holds the issuers whose key was unreachable for this order.
	unreached map[string]bool
}

// fulfilOrder signs, records and returns the certificate. It retries if the issuer was retired meanwhile or the serial
// is taken. If an issuer's key is unreachable, it uses another issuer, or waits a few seconds if there is none.
func (s *Issuance) fulfilOrder(ctx context.Context, o order) (_ *Issued, err error) {
	if s.options.Outcome != nil {
		defer func() { s.options.Outcome(o.authority, err) }()
	}

	o.unreached = map[string]bool{}
	for attempt := 0; ; attempt++ {
		before := len(o.unreached)
		out, err := s.tryOrder(ctx, o)
		if err == nil {
			return out, nil
		}
		if len(o.unreached) > before {
			attempt--
			continue
		}
		again := fault.HasReason(err, "issuer-not-active") || fault.HasReason(err, "serial-used")
		if !again {
			return nil, err
		}
		if attempt == 2 { // the request is valid, but this controller has not applied the change yet
			f := fault.From(err)
			return nil, fault.New(fault.Unavailable, f.Reason, "%s", f.Message).Do("ask again, or ask another controller")
		}
		s.authorities.Forget(o.authority)
	}
}

func (s *Issuance) tryOrder(ctx context.Context, o order) (*Issued, error) {
	issuer, err := s.issuerOf(ctx, o)
	if err != nil {
		return nil, err
	}
	chain, err := s.chainAbove(ctx, issuer, o)
	if err != nil {
		return nil, err
	}
	for _, c := range chain {
		o.above += len(c.Raw)
	}
	queued := time.Now()
	done, err := s.options.Turns.Take(ctx, o.queueRequest())
	tracing.Waited(ctx, "wait for the signer", queued)
	if err != nil {
		return nil, err
	}
	defer done()
	// Check possession only after the queue. In a storm most requests are told to retry, and each check costs as much
	// as a signature.
	if err := s.limitCPU(ctx, o.parsedRequest.provePossession); err != nil {
		return nil, err
	}
	now := s.clock.Now().UTC().Truncate(time.Second)
	end, err := o.template.notAfter(o.validity, now, issuer.Certificate.NotAfter)
	if err != nil {
		return nil, err
	}
	signing, span := tracing.Start(ctx, "sign")
	span.Set("csm.issuer", issuer.Name)
	der, err := s.buildLeaf(signing, o, issuer, now, end)
	span.End(err)
	if fault.HasReason(err, "signer") {
		o.unreached[issuer.Name] = true
	}
	if err != nil {
		return nil, err
	}
	done() // recording does not need the signer
	if err := s.awaitRecord(ctx, issuer); err != nil {
		return nil, err
	}
	renew, err := drawRenewal(s.rand, now, end)
	if err != nil {
		return nil, fault.Wrap(err, fault.Internal, "randomness", "no random bytes for a renewal time")
	}
	c := o.record
	spki, parent := sha256.Sum256(o.parsedRequest.spki), certificate.Fingerprint(issuer.Certificate.Raw)
	c.Der, c.Issuer, c.IssuerSha256, c.KeySha256 = der.raw, issuer.Name, parent[:], spki[:]
	c.Serial, c.Subject, c.Names = der.serial, o.subject.String(), recordNames(o.names, o.subject.CommonName)
	c.Template, c.TemplateVersion, c.Algorithm = o.template.Name, o.template.Version, string(o.parsedRequest.algorithm)
	c.NotBeforeMs, c.NotAfterMs, c.RenewAtMs, c.SignedAtMs = now.Add(-authority.Backdate).UnixMilli(), end.UnixMilli(), renew.UnixMilli(), now.UnixMilli()
	if s.options.SkipsClockCheck != nil && s.options.SkipsClockCheck() {
		c.SignedAtMs = 0
	}
	c.HourlyCap = s.hourlyCap(o.template)
	res, err := s.log.Propose(ctx,
		state.Proposal{Command: c, Actor: o.actor, Reason: o.reason, Tenant: c.Tenant, Zone: c.Zone, Whole: true})
	if err != nil {
		return nil, err // an unrecorded certificate is never handed out
	}
	rec, ok := res.Reply.(*clusterv1.RecordedCertificate)
	if !ok {
		return nil, fmt.Errorf("issuance: a record was answered with %T", res.Reply)
	}
	if rec.Repeated {
		return s.repeatedResult(ctx, rec)
	}
	out := ledger.Recorded(c, o.actor, res)
	if rec.Name != out.Name {
		return nil, fault.New(fault.Internal, "other-record", "%s was recorded in place of %s; nothing was handed out", rec.Name, out.Name).
			Do("ask again with a new request id")
	}
	out.Names = o.names
	return &Issued{Name: out.Name, Serial: out.Serial, Chain: append([][]byte{der.raw}, certificate.Raw(chain)...), Issuer: c.Issuer,
		NotAfter: out.NotAfter, RenewAt: out.RenewAt, Record: out, Classical: o.template.Classical, life: end.Sub(now)}, nil
}

// queueRequest returns the order's entry in the signer's queue. A request without an ID cannot keep its place.
func (o order) queueRequest() signqueue.Request {
	r := signqueue.Request{Due: o.due}
	if o.record.RequestId != "" {
		r.ID = o.record.Scope + " " + o.record.RequestId
	}
	return r
}

// chainAbove returns the CAs that follow the leaf, verified up to a root. It refuses a leaf that their constraints do
// not permit, because no peer would accept it.
func (s *Issuance) chainAbove(ctx context.Context, i *authority.Issuer, o order) ([]*x509.Certificate, error) {
	chain, err := s.authorities.Chain(ctx, i)
	if err != nil {
		return nil, err
	}
	root := i
	for n := 0; !root.IsAnchor() && n < 8; n++ {
		if root, err = s.authorities.Issuer(ctx, root.Parent); err != nil {
			return nil, err
		}
	}
	limits, err := s.verifyIssuer(i, chain, root.Certificate)
	if err != nil {
		return nil, err
	}
	return chain, limits.Check(o.names, o.subject.CommonName, o.template.Usages...)
}

type signedLeaf struct{ raw, serial []byte }

// buildLeaf builds the certificate, and has signLeaf lint and sign it.
func (s *Issuance) buildLeaf(ctx context.Context, o order, i *authority.Issuer, now, end time.Time) (signedLeaf, error) {
	if !o.parsedRequest.proved {
		return signedLeaf{}, fault.New(fault.Internal, "unproved", "nothing is signed for a request that its own key has not signed")
	}
	sig, err := algorithm.Signature(i.Certificate.PublicKey)
	if err != nil {
		return signedLeaf{}, err
	}
	serial, err := certificate.Serial(s.rand)
	if err != nil {
		return signedLeaf{}, err
	}
	o.serialTag.writeTo(serial)
	ski, err := authority.KeyID(o.parsedRequest.spki)
	if err != nil {
		return signedLeaf{}, err
	}
	tmpl := &x509.Certificate{SerialNumber: serial, Subject: o.subject, NotBefore: now.Add(-authority.Backdate), NotAfter: end,
		KeyUsage: keyUsage(o.parsedRequest.public, o.template), ExtKeyUsage: o.template.Usages, BasicConstraintsValid: true,
		SubjectKeyId:       ski,
		SignatureAlgorithm: sig, DNSNames: o.names.DNS, ExtraExtensions: o.extensions}
	if tmpl.IPAddresses, tmpl.URIs, err = o.names.X509(); err != nil {
		return signedLeaf{}, err
	}
	i.PointLeaf(tmpl)
	der, err := s.signLeaf(ctx, o.unreached[i.Name], tmpl, i,
		leafSpec{template: o.template, names: o.names, spki: o.parsedRequest.spki, now: now,
			issuer: i.Certificate, signature: sig, added: o.extensions, pointed: len(i.BaseURLs) > 0, above: o.above, actor: o.actor})
	return signedLeaf{der, serial.Bytes()}, err
}

func recordNames(n certificate.Names, cn string) []*clusterv1.CertificateName {
	var out []*clusterv1.CertificateName
	add := func(kind string, values ...string) {
		for _, v := range values {
			if v != "" {
				out = append(out, &clusterv1.CertificateName{Kind: kind, Value: v})
			}
		}
	}
	add("dns", n.DNS...)
	add("ip", n.IPStrings()...)
	add("uri", n.URIs...)
	add("cn", cn)
	return out
}

// repeatedResult returns the certificate that the first attempt recorded, whose issuer may no longer be the current one.
func (s *Issuance) repeatedResult(ctx context.Context, rec *clusterv1.RecordedCertificate) (*Issued, error) {
	i, err := s.authorities.Issuer(ctx, rec.Issuer)
	if err != nil {
		return nil, err
	}
	chain, err := s.authorities.Chain(ctx, i)
	if err != nil {
		return nil, err
	}
	if len(rec.Der) == 0 {
		if rec.Der, err = s.recordedBody(ctx, rec.Name); err != nil {
			return nil, err
		}
	}
	leaf, err := certificate.Parse(rec.Der)
	if err != nil {
		return nil, err
	}
	return &Issued{Name: rec.Name, Serial: hex.EncodeToString(leaf.SerialNumber.Bytes()),
		Chain: append([][]byte{rec.Der}, certificate.Raw(chain)...), Issuer: rec.Issuer,
		NotAfter: leaf.NotAfter.UTC(), RenewAt: time.UnixMilli(rec.RenewAtMs).UTC(), Repeated: true,
		Classical: i.Signatures() == authority.HybridSignatures && !certificate.Hybrid(leaf.Extensions),
		life:      leaf.NotAfter.Sub(leaf.NotBefore) - authority.Backdate}, nil
}

// recordedBody returns the DER of a certificate whose row has none.
func (s *Issuance) recordedBody(ctx context.Context, name string) ([]byte, error) {
	c, err := s.options.Facts.Ledger.Get(ctx, name)
	if fault.Is(err, fault.NotFound) {
		return nil, fault.New(fault.Unavailable, "body-missing", "this controller has not yet applied %s", name).
			Do("ask again with the same request id")
	}
	if err != nil {
		return nil, err
	}
	return c.DER, nil
}
