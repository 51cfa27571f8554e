package notify

import (
	"context"
	"crypto/x509"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/audit"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/ops/notify/sender"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/partial"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// StoredLog is the AuditLog of a controller.
type StoredLog struct{ audit.Log }

// Events reads from the state, or from the archive if a channel is that far behind.
func (l StoredLog) Events(ctx context.Context, from uint64, limit int) ([]events.Event, error) {
	var out []events.Event
	for len(out) < limit {
		next, left := from+uint64(len(out)), limit-len(out)
		recent, err := state.Read(ctx, l.Store, func(ctx context.Context, q state.Querier) ([]events.Event, error) {
			return state.ReadEvents(ctx, q, next, left)
		})
		if !fault.HasReason(err, "events-archived") {
			return append(out, recent...), err
		}
		archived, err := l.archived(ctx, next, left)
		if err != nil {
			return nil, err
		}
		out = append(out, archived...)
	}
	return out, nil
}

// Messages returns one page of events as a channel of the system gets them.
func (l StoredLog) Messages(ctx context.Context, system string, from uint64) (out []sender.Message, err error) {
	page, err := l.Events(ctx, from, eventPage)
	for _, e := range page {
		out = append(out, eventMessage(system, e))
	}
	return out, err
}

// missingType is the type of the marker for an event that cannot be read.
const missingType = "audit.missing"

// archived returns at least one event. An event that retention has deleted leaves a marker, so a SIEM sees the gap.
func (l StoredLog) archived(ctx context.Context, from uint64, limit int) (out []events.Event, err error) {
	bounds, err := state.Read(ctx, l.Store, state.ReadEventBounds)
	if err != nil {
		return nil, err
	}
	records, err := l.Records(ctx, from, min(from+uint64(limit), bounds.First))
	for _, r := range records {
		e := events.Event{Seq: r.Seq, Time: l.Store.Now(), ID: r.Hash.String(), Type: missingType,
			Severity: events.Medium,
			Actor:    "system", Result: events.OK, Message: "this event was archived before it was delivered, and is deleted or readable only in its tenant's regions"}
		if len(r.Body) > 0 {
			if e, err = l.Event(ctx, r); err != nil {
				return nil, err
			}
		}
		out = append(out, e)
	}
	return out, err
}

// Checkpoint implements AuditLog.
func (l StoredLog) Checkpoint(ctx context.Context) (audit.Checkpoint, error) {
	return state.Read(ctx, l.Store, func(ctx context.Context, q state.Querier) (audit.Checkpoint, error) {
		newest, err := audit.SignedCheckpoints(ctx, q, 1)
		if len(newest) == 0 {
			return audit.Checkpoint{}, err
		}
		return newest[0], err
	})
}

// Ownership finds the applications that certificates belong to, and their owners.
type Ownership struct {
	Store        state.Viewer
	Applications *access.Applications
	Ledger       ledger.Ledger
}

// Application returns the full name of the application that owns a certificate, or "".
func (o Ownership) Application(ctx context.Context, tenant string, c *x509.Certificate) (string, error) {
	app, err := o.Applications.Owning(ctx, tenant, certificate.OfCertificate(c), c.Subject.CommonName)
	if app == nil {
		return "", err
	}
	return app.Name, err
}

// Owners returns the owners of an application, or of a certificate's application. Other resources have none.
func (o Ownership) Owners(ctx context.Context, name string) (owners []string, err error) {
	tenant := events.TenantOf(name)
	if strings.HasPrefix(name, resource.Certificate(tenant, "")) {
		name, err = o.applicationOf(ctx, name)
	}
	if id := resource.Segment(name, "applications"); id != "" && err == nil {
		owners, err = state.Read(ctx, o.Store, func(ctx context.Context, q state.Querier) ([]string, error) {
			app, err := access.ReadApplication(ctx, q, access.ApplicationName(tenant, id))
			return app.Owners, err
		})
	}
	if fault.Is(err, fault.NotFound) || fault.Is(err, fault.Invalid) { // the event of a refused request can name anything
		return nil, nil
	}
	return owners, err
}

func (o Ownership) applicationOf(ctx context.Context, name string) (string, error) {
	c, err := o.Ledger.Get(ledger.OptionalBodies(partial.Allow(ctx)), name)
	if err != nil || c.Node != "" {
		return "", err
	}
	if c.Withheld {
		outlines, err := ledger.Outlines(ctx, o.Store, c)
		if err != nil || len(outlines) == 0 {
			return "", err
		}
		return o.Application(ctx, c.Tenant, outlines[name].Certificate)
	}
	leaf, err := x509.ParseCertificate(c.DER)
	if err != nil {
		return "", err
	}
	return o.Application(ctx, c.Tenant, leaf)
}
