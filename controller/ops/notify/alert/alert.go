// Package alert owns the open alerts: health conditions that have lasted, and certificates that expire soon.
//
// The leader compares what it observes with the stored alerts. An alert and the audit event that announces it are
// written by one command, so a change of leader neither repeats nor loses an announcement.
package alert

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/stored"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// Alert is a problem that has been announced and is not yet resolved.
type Alert struct {
	// Name is system/alerts/ID or tenants/T/alerts/ID. The ID derives from Type and Resource.
	Name, Type, Resource string
	// Peak is the worst severity so far. Rules route by it, so that a channel that got the alert also gets its end.
	Severity, Peak  events.Severity
	Summary, Remedy string
	// Items list the certificates or nodes that it is about.
	Items []string
	// Announced is when the alert last caused an event.
	Created, Announced time.Time
	Revision           uint64
	// Incident counts how often the alert has paged. It is 0 while silences have held back all its events.
	Incident uint32
	// Silence covers the whole alert. heldBy is the silence that kept its newest event from people.
	Silence, heldBy string

	// warned holds the members that have been announced; see encodeMembers.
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
		Doc: "An alert changed its severity or affects more, or more certificates passed a threshold."}
	Reminded = events.Type{Name: "alert.remind", Doc: "An alert is still open, or its silence has ended."}
	Resolved = events.Type{Name: "alert.resolve", Doc: "The cause of an alert has ended."}
)

// NoticeEvents are the types of the events that need SchemaNotices.
var NoticeEvents = []events.Type{Reminded, silenceCreated, silenceDeleted, Digested}

// The details of an event about an alert.
const (
	DetailID     = "alert"
	DetailType   = "alertType"
	DetailPeak   = "peakSeverity"
	DetailRemedy = "remedy"
	// DetailItems has one item in each line.
	DetailItems = "items"
	// DetailIncident is absent for an alert's first incident.
	DetailIncident = "incident"
	// DetailHeldBy names the silence that keeps the event from people.
	DetailHeldBy = "heldBy"
)

// Event returns an event about the alert.
func (a Alert) Event(t events.Type) events.Event {
	e := t.On(a.Resource).With(DetailID, resource.Last(a.Name)).With(DetailType, a.Type).With(DetailPeak, a.Peak.String())
	e.Severity, e.Message = a.Severity, a.Summary
	if t.Name == Resolved.Name {
		e.Severity = events.Info
	}
	if a.Incident > 1 {
		e = e.With(DetailIncident, fmt.Sprint(a.Incident))
	}
	return e.With(DetailHeldBy, a.Silence).With(DetailRemedy, a.Remedy).With(DetailItems, strings.Join(a.Items, "\n"))
}

// Module returns the tables and commands of alerts, silences and digests.
func Module() state.Module {
	return Silences.AddTo(state.Module{
		Name: "alert",
		Redate: []string{
			state.Redate("alerts", "announce_ms"),
			state.Redate("silences", "create_ms", "expire_ms"),
			state.Redate("finding_digests", "until_ms"),
		},
		Migrations: []state.Migration{{Number: 961, SQL: `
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
) STRICT;`}, {Number: 9530, SQL: `
CREATE TABLE alert_notices (
	name TEXT NOT NULL PRIMARY KEY,
	incident INTEGER NOT NULL,
	silence TEXT NOT NULL,
	held_by TEXT NOT NULL
) STRICT;` + silenceTable + digestTable}},
		Commands: func(r *state.Registry) {
			stored.Handle(r, events.Type{}, func(a *state.Apply, c *clusterv1.ChangeAlert) error { return applyChange(a, c, nil) })
			stored.Handle(r, events.Type{}, applyAnnouncement)
			stored.Handle(r, silenceCreated, applySilence)
			stored.Handle(r, silenceDeleted, stored.Deleter[*clusterv1.DeleteSilence](Silences))
			stored.Handle(r, events.Type{}, applyDigest)
		},
		TenantData: []state.TenantData{
			{Tables: "alerts alert_notices", Readable: "Open alerts", Kept: "an alert is deleted when it resolves"},
			{Tables: "finding_digests.tenant", Readable: "The time of the last digest of compliance findings"},
		},
	})
}

// An alert without a notice was stored by ChangeAlert, and has paged once.
const selectAlerts = `SELECT name, type, resource, severity, peak, summary, remedy, items, create_ms, announce_ms, revision,
	warned, coalesce(incident, 1), coalesce(silence, ''), coalesce(held_by, '') FROM alerts LEFT JOIN alert_notices USING (name) `

func scanAlert(row state.Scanner) (a Alert, err error) {
	var items string
	err = row.Scan(&a.Name, &a.Type, &a.Resource, &a.Severity, &a.Peak, &a.Summary, &a.Remedy, &items, state.Millis(&a.Created),
		state.Millis(&a.Announced), &a.Revision, &a.warned, &a.Incident, &a.Silence, &a.heldBy)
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

func applyAnnouncement(a *state.Apply, n *clusterv1.AnnounceAlert) error {
	c := cmp.Or(n.Change, &clusterv1.ChangeAlert{Resolve: true}) // without a change, it is refused
	err := applyChange(a, c, n)
	switch {
	case err != nil:
	case c.Resolve:
		_, err = a.Exec(`DELETE FROM alert_notices WHERE name = ?`, c.Name)
	default:
		_, err = a.Exec(`INSERT OR REPLACE INTO alert_notices VALUES (?,?,?,?)`, c.Name, int64(n.Incident), n.Silence, n.HeldBy)
	}
	return err
}

// applyChange gets no announcement n from the command ChangeAlert.
func applyChange(a *state.Apply, c *clusterv1.ChangeAlert, n *clusterv1.AnnounceAlert) error {
	a.Routine()
	old, err := scanAlert(a.QueryRow(selectAlerts+`WHERE name = ?`, c.Name))
	exists, err := state.Found(err)
	if err != nil {
		return err
	}
	if old.Revision != c.Revision || c.Resolve && !exists {
		return fault.New(fault.Stale, "alert-changed", "another leader has changed %s",
			c.Name).Do("read the alert again")
	}
	severity := events.Severity(min(c.Severity, uint32(events.Critical)))
	next := Alert{Name: c.Name, Type: c.Type, Resource: c.Resource, Severity: severity, Peak: max(severity, old.Peak),
		Summary: c.Summary, Remedy: c.Remedy, Items: c.News, Created: old.Created, Announced: a.Now,
		Incident: n.GetIncident(), Silence: n.GetHeldBy()}
	switch {
	case c.Resolve:
		a.Record(next.Event(Resolved))
		a.Touch(state.Deleted, c.Name)
		_, err = a.Exec(`DELETE FROM alerts WHERE name = ?`, c.Name)
		return err
	case !exists:
		next.Created = a.Now
		a.Record(next.Event(Raised))
		a.Touch(state.Created, c.Name)
	case c.Silent:
		next.Announced = old.Announced
		a.Touch(state.Updated, c.Name)
	case n.GetReminder():
		a.Record(next.Event(Reminded))
		a.Touch(state.Updated, c.Name)
	default:
		a.Record(next.Event(Updated))
		a.Touch(state.Updated, c.Name)
	}
	_, err = a.Exec(`INSERT OR REPLACE INTO alerts VALUES (?,?,?,?,?,?,?,?,?,?,?,?)`, c.Name, c.Type, c.Resource,
		int(severity), int(next.Peak), c.Summary, c.Remedy, strings.Join(c.Items, "\n"), next.Created.UnixMilli(),
		next.Announced.UnixMilli(), int64(a.Index), c.Announced)
	return err
}

// fit returns s as one line of valid UTF-8 of at most limit bytes.
func fit(s string, limit int) string {
	return clip.Ellipsis(strings.Join(strings.Fields(strings.ToValidUTF8(s, "?")), " "), limit)
}
