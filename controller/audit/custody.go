package audit

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const (
	// maxCustody bounds the events that a custody report reads under one name, and maxCustodyCertificates the
	// certificates of one key.
	maxCustody, maxCustodyCertificates = 500, 20
	// requestWindow is how long before a certificate its request may have begun: the key, the signature, the claim.
	requestWindow = 15 * time.Minute
)

// Custody is the history of one key or certificate.
type Custody struct {
	// Certificates is the certificate itself, or the certificates of the key.
	Certificates []ledger.Certificate
	// Events are in order, oldest first. Truncated means that there are more than a report holds.
	Events    []events.Event
	Truncated bool
}

// Custody returns the history of a certificate, of its key, of an issuer or of an issuer's key, given by full name.
func (l Log) Custody(ctx context.Context, certificates ledger.Ledger, name string) (Custody, error) {
	c := &custodian{log: l, tenant: events.TenantOf(name), events: map[string]events.Event{}}
	var err error
	if c.Certificates, err = c.certificatesOf(ctx, certificates, name); err != nil {
		return Custody{}, err
	}
	own := c.add(ctx, events.Filter{Resource: name}, maxCustody)
	for _, e := range own {
		if key := e.After["issuer.key"]; key != "" {
			c.add(ctx, events.Filter{Resource: key}, maxCustody)
		}
	}
	for _, certificate := range c.Certificates {
		c.addCertificate(ctx, certificate)
	}
	if c.err != nil {
		return Custody{}, c.err
	}
	if len(c.events)+len(c.Certificates) == 0 {
		return Custody{}, fault.New(fault.NotFound, "no-custody", "the audit log says nothing about %.200q", name).
			Do("name a certificate from `csm certificate list`, or an issuer or key by its full name")
	}
	c.Events = slices.SortedFunc(maps.Values(c.events), func(a, b events.Event) int {
		return cmp.Or(cmp.Compare(a.Revision, b.Revision), cmp.Compare(a.Part, b.Part))
	})
	return c.Custody, nil
}

// custodian collects events by ID, and keeps the first error.
type custodian struct {
	Custody
	log    Log
	tenant string
	events map[string]events.Event
	err    error
}

func (c *custodian) certificatesOf(ctx context.Context, l ledger.Ledger, name string) ([]ledger.Certificate, error) {
	switch {
	case strings.Contains(name, "/certificates/"):
		certificate, err := l.Get(ctx, name)
		if fault.Is(err, fault.NotFound) {
			return nil, nil
		} else if err != nil {
			return nil, err
		}
		return []ledger.Certificate{*certificate}, nil
	case name == ledger.KeyName(c.tenant, resource.Last(name)):
		all, next, err := l.List(ctx, ledger.Filter{Tenant: c.tenant, Key: resource.Last(name)},
			ledger.Page{Size: maxCustodyCertificates})
		c.Truncated = next != ""
		return all, err
	}
	return nil, nil
}

func (c *custodian) addCertificate(ctx context.Context, certificate ledger.Certificate) {
	c.add(ctx, events.Filter{Resource: ledger.KeyName(certificate.Tenant, certificate.KeySHA256)}, maxCustody)
	for _, issue := range c.add(ctx, events.Filter{Resource: certificate.Name}, maxCustody) {
		if issue.Type != "certificate.issue" {
			continue
		}
		before := events.Filter{From: issue.Time.Add(-requestWindow), To: issue.Time.Add(time.Millisecond)}
		signature := before
		signature.Resource = serialName(certificate.Serial)
		c.add(ctx, signature, maxCustody)
		if issue.Correlation != "" {
			c.addRequest(ctx, before, issue)
		}
		if certificate.Node != "" {
			c.addNode(ctx, before, certificate.Node, issue.Details["claim"])
		}
	}
}

// addRequest adds the approval that the request for a certificate used, with its history.
func (c *custodian) addRequest(ctx context.Context, f events.Filter, issue events.Event) {
	f.Correlation, f.Actor, f.Type = issue.Correlation, issue.Actor, "approval"
	for _, used := range c.add(ctx, f, maxCustody) {
		c.add(ctx, events.Filter{Resource: used.Resource}, maxCustody)
	}
}

// addNode adds how the node last joined, and the claim under which it asked for the certificate.
func (c *custodian) addNode(ctx context.Context, f events.Filter, node, claim string) {
	for _, eventType := range []string{"node.join", "join-request.decide"} {
		for _, e := range c.search(ctx, events.Filter{Resource: node, Type: eventType, Result: events.OK, To: f.To}, 1) {
			c.events[e.ID] = e
		}
	}
	f.Resource, f.Type = node, "move.claim"
	for _, e := range c.search(ctx, f, maxCustody) {
		if claim != "" && e.Details["claim"] == claim {
			c.events[e.ID] = e
		}
	}
}

func (c *custodian) add(ctx context.Context, f events.Filter, limit int) []events.Event {
	found := c.search(ctx, f, limit)
	c.Truncated = c.Truncated || len(found) == limit
	for _, e := range found {
		c.events[e.ID] = e
	}
	return found
}

func (c *custodian) search(ctx context.Context, f events.Filter, limit int) (found []events.Event) {
	for token := ""; c.err == nil && len(found) < limit; {
		var page []events.Event
		page, token, c.err = c.log.Search(ctx, Query{Filter: f, Limit: limit - len(found), Token: token})
		if found = append(found, page...); token == "" {
			break
		}
	}
	return found
}
