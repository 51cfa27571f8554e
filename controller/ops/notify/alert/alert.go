// Package alert owns the open alerts: health conditions that have lasted, and certificates that expire soon.
//
// The leader compares what it observes with the stored alerts. An alert and the audit event that announces it are
// written by one command, so a change of leader neither repeats nor loses an announcement.
package alert

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/internal/clip"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Alert is a problem that has been announced and is not yet resolved.
type Alert struct {
	// Name is system/alerts/ID or tenants/T/alerts/ID. The ID derives from Type and Resource.
	Name, Type, Resource string
	// Peak is the worst severity so far. Rules route by it, so that a channel that got the alert also gets its end.
	Severity, Peak  events.Severity
	Summary, Remedy string
	// Items list the certificates of an expiry alert.
	Items []string
	// Announced is when the alert last caused an event.
	Created, Announced time.Time
	Revision           uint64

	// warned is the encoded warnings of an expiry alert.
	warned []byte
}

func nameOf(kind, about string) string {
	scope := "system"
	if tenant := events.TenantOf(about); tenant != "" {
		scope = resource.Tenant(tenant)
	}
	sum := sha256.Sum256([]byte(kind + " " + about))
	return scope + "/alerts/" + hex.EncodeToString(sum[:8])
}

// The types of the events about alerts. Each event has the severity of its alert.
var (
	Raised  = events.Type{Name: "alert.raise", Doc: "A health condition has lasted, or certificates expire soon."}
	Updated = events.Type{Name: "alert.update",
		Doc: "An alert changed its severity, or more certificates passed a threshold."}
	Resolved = events.Type{Name: "alert.resolve", Doc: "The cause of an alert has ended."}
)

// The details of an event about an alert.
const (
	DetailID     = "alert"
	DetailType   = "alertType"
	DetailPeak   = "peakSeverity"
	DetailRemedy = "remedy"
	// DetailItems has one item in each line.
	DetailItems = "items"
)

// Event returns an event about the alert.
func (a Alert) Event(t events.Type) events.Event {
	e := t.On(a.Resource).With(DetailID, resource.Last(a.Name)).With(DetailType, a.Type).With(DetailPeak, a.Peak.String())
	e.Severity, e.Message = a.Severity, a.Summary
	if t.Name == Resolved.Name {
		e.Severity = events.Info
	}
	return e.With(DetailRemedy, a.Remedy).With(DetailItems, strings.Join(a.Items, "\n"))
}

// Schema is the migration that alerts need.
const Schema = 961

// Module returns the table and the command of alerts.
func Module() state.Module {
	return state.Module{
		Name: "alert",
		Migrations: []state.Migration{{Number: Schema, Opens: "alerts for health conditions and expiring certificates", SQL: `
CREATE TABLE alerts (
	name TEXT NOT NULL PRIMARY KEY,
	type TEXT NOT NULL,
	resource TEXT NOT NULL,
	severity INTEGER NOT NULL,
	peak INTEGER NOT NULL,
	summary TEXT NOT NULL,
	remedy TEXT NOT NULL,
	items TEXT NOT NULL,
	create_ms INTEGER NOT NULL,
	announce_ms INTEGER NOT NULL,
	revision INTEGER NOT NULL,
	warned BLOB
) STRICT;`}},
		Commands:   func(r *state.Registry) { state.HandleSince(r, Schema, applyChange) },
		TenantData: []state.TenantData{{Tables: "alerts", Readable: "Open alerts", Kept: "an alert is deleted when it resolves"}},
	}
}

const selectAlerts = `SELECT name, type, resource, severity, peak, summary, remedy, items, create_ms, announce_ms, revision,
	warned FROM alerts `

func scanAlert(row state.Scanner) (a Alert, err error) {
	var items string
	err = row.Scan(&a.Name, &a.Type, &a.Resource, &a.Severity, &a.Peak, &a.Summary, &a.Remedy, &items, state.Millis(&a.Created),
		state.Millis(&a.Announced), &a.Revision, &a.warned)
	if items != "" {
		a.Items = strings.Split(items, "\n")
	}
	return a, err
}

// List returns the open alerts whose names begin with prefix, oldest first.
func List(ctx context.Context, store state.Viewer, prefix string) ([]Alert, error) {
	return state.Select(ctx, store, scanAlert,
		selectAlerts+`WHERE name >= ?1 AND name < ?1 || '~' ORDER BY create_ms, name`, prefix)
}

func applyChange(a *state.Apply, c *clusterv1.ChangeAlert) (*clusterv1.Empty, error) {
	a.Routine()
	old, err := scanAlert(a.QueryRow(selectAlerts+`WHERE name = ?`, c.Name))
	exists, err := state.Found(err)
	if err != nil {
		return nil, err
	}
	if old.Revision != c.Revision || c.Resolve && !exists {
		return nil, fault.New(fault.Stale, "alert-changed", "another leader has changed %s",
			c.Name).Do("read the alert again")
	}
	severity := events.Severity(min(c.Severity, uint32(events.Critical)))
	next := Alert{Name: c.Name, Type: c.Type, Resource: c.Resource, Severity: severity, Peak: max(severity, old.Peak),
		Summary: c.Summary, Remedy: c.Remedy, Items: c.News, Created: old.Created, Announced: a.Now}
	switch {
	case c.Resolve:
		a.Record(next.Event(Resolved))
		a.Touch(state.Deleted, c.Name)
		_, err = a.Exec(`DELETE FROM alerts WHERE name = ?`, c.Name)
		return &clusterv1.Empty{}, err
	case !exists:
		next.Created = a.Now
		a.Record(next.Event(Raised))
		a.Touch(state.Created, c.Name)
	case c.Silent:
		next.Announced = old.Announced
		a.Touch(state.Updated, c.Name)
	default:
		a.Record(next.Event(Updated))
		a.Touch(state.Updated, c.Name)
	}
	_, err = a.Exec(`INSERT OR REPLACE INTO alerts VALUES (?,?,?,?,?,?,?,?,?,?,?,?)`, c.Name, c.Type, c.Resource,
		int(severity), int(next.Peak), c.Summary, c.Remedy, strings.Join(c.Items, "\n"), next.Created.UnixMilli(),
		next.Announced.UnixMilli(), int64(a.Index), c.Announced)
	return &clusterv1.Empty{}, err
}

func propose(ctx context.Context, log state.Log, c *clusterv1.ChangeAlert) error {
	c.Summary, c.Remedy = fit(c.Summary, 2048), fit(c.Remedy, 2048)
	_, err := log.Propose(ctx, state.Proposal{Command: c, Actor: "system"})
	return err
}

// fit returns s as one line of valid UTF-8 of at most limit bytes.
func fit(s string, limit int) string {
	return clip.Ellipsis(strings.Join(strings.Fields(strings.ToValidUTF8(s, "?")), " "), limit)
}

func resolution(a Alert, summary string) *clusterv1.ChangeAlert {
	return &clusterv1.ChangeAlert{Name: a.Name, Revision: a.Revision, Type: a.Type, Resource: a.Resource, Summary: summary,
		Resolve: true}
}
