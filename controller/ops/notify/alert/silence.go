package alert

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/stored"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// Silence keeps some alerts from people until a time. They stay open and visible, and a SIEM still gets their events.
type Silence struct {
	// Name is system/silences/ID or tenants/T/silences/ID.
	Name string
	// Resource includes what is below it, and "system" includes everything. An empty Type selects all types of alerts.
	Resource, Type   string
	Reason, Creator  string
	Created, Expires time.Time
	Revision         uint64
}

// MaxSilence is the longest time that a silence can last.
const MaxSilence = 30 * day

var (
	silenceCreated = events.Type{Name: "silence.create", Severity: events.Medium, Security: true,
		Doc: "Some alerts are not sent to people until a time."}
	silenceDeleted = events.Type{Name: "silence.delete", Doc: "A silence expired, or was ended early."}
)

// Silences declares the silences of tenants and of the system.
var Silences = &stored.Kind[Silence]{
	Noun: "silence", Collection: "silences", Hint: "`csm notify silence list` shows them; those of the system are named system/NAME",
	ExistsHint: "to extend it, create a silence with another name and a later --until",
	Table:      "silences", Max: 100, Readable: "Silences of alerts",
	Columns: func(s *Silence) stored.Columns {
		return stored.Columns{"name": &s.Name, "resource": &s.Resource, "type": &s.Type, "reason": &s.Reason, "creator": &s.Creator,
			"create_ms": state.Millis(&s.Created), "expire_ms": state.Millis(&s.Expires), "revision": &s.Revision}
	},
	Created: silenceCreated, Deleted: silenceDeleted, Reasons: stored.Reasons{Missing: "no-silence"},
}

const silenceTable = `
CREATE TABLE silences (
	name TEXT NOT NULL PRIMARY KEY,
	resource TEXT NOT NULL,
	type TEXT NOT NULL,
	reason TEXT NOT NULL,
	creator TEXT NOT NULL,
	create_ms INTEGER NOT NULL,
	expire_ms INTEGER NOT NULL,
	revision INTEGER NOT NULL
) STRICT;`

func applySilence(a *state.Apply, c *clusterv1.CreateSilence) error {
	return Silences.Create(a, stored.Change{Name: c.Name,
		Set: stored.Columns{"resource": c.Resource, "type": c.AlertType, "reason": c.Reason, "creator": c.Creator, "expire_ms": c.ExpireMs},
		After: events.Values{"resource": c.Resource, "alertType": c.AlertType, "reason": c.Reason,
			"expireTime": state.Time(c.ExpireMs).UTC().Format(time.RFC3339)}})
}

// DeleteExpiredSilences frees the names of silences that no longer apply.
func DeleteExpiredSilences(ctx context.Context, store state.Viewer, log state.Log, now time.Time) error {
	expired, err := Silences.Select(ctx, store, "expire_ms <= ?", now.UnixMilli())
	for _, s := range expired {
		p := state.Proposal{Command: &clusterv1.DeleteSilence{Name: s.Name}, Actor: "system", Reason: "expired"}
		if _, err := log.Propose(ctx, p); err != nil {
			return err
		}
	}
	return err
}

type silences []Silence

func activeSilences(ctx context.Context, store state.Viewer, now time.Time) (silences, error) {
	return Silences.Select(ctx, store, "expire_ms > ?", now.UnixMilli())
}

func (all silences) has(name string) bool {
	return slices.ContainsFunc(all, func(s Silence) bool { return s.Name == name })
}

// covering returns "" unless a silence covers each member. Of those silences it names the first to expire.
func (all silences) covering(kind string, members []member) string {
	var first Silence
	for _, m := range members {
		i := slices.IndexFunc(all, func(s Silence) bool {
			return cmp.Or(s.Type, kind) == kind && (s.Resource == "system" || strings.HasPrefix(m.resource+"/", s.Resource+"/"))
		})
		if i < 0 {
			return ""
		}
		if first.Name == "" || all[i].Expires.Before(first.Expires) {
			first = all[i]
		}
	}
	return first.Name
}

// Unstored returns a critical alert that a controller announces by itself, because it cannot write to the state.
func Unstored(ctx context.Context, store state.Viewer, kind, about string, now time.Time) (Alert, error) {
	active, err := activeSilences(ctx, store, now)
	return Alert{Name: nameOf(kind, about), Type: kind, Resource: about, Severity: events.Critical, Peak: events.Critical,
		Silence: active.covering(kind, []member{{resource: about}})}, err
}
