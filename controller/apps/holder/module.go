package holder

import (
	"encoding/json"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/stored"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const schema = `
CREATE TABLE holders (
	name TEXT NOT NULL PRIMARY KEY,
	origin BLOB NOT NULL,
	requester TEXT NOT NULL,
	bundle TEXT NOT NULL,
	location TEXT NOT NULL,
	location_hash TEXT NOT NULL,
	sha256 BLOB NOT NULL,
	key_sha256 BLOB NOT NULL,
	not_before_ms INTEGER NOT NULL,
	not_after_ms INTEGER NOT NULL,
	contact_ms INTEGER NOT NULL,
	problem_code TEXT NOT NULL DEFAULT '',
	problem TEXT NOT NULL DEFAULT '',
	problem_ms INTEGER NOT NULL DEFAULT 0,
	problem_sha256 BLOB NOT NULL DEFAULT x'',
	create_ms INTEGER NOT NULL,
	revision INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
CREATE INDEX holders_origin ON holders (origin);
CREATE TABLE lineages (
	sha256 BLOB NOT NULL PRIMARY KEY,
	tenant TEXT NOT NULL,
	origin BLOB NOT NULL,
	requester TEXT NOT NULL,
	-- 1 once a holder has presented or received the certificate.
	held INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
CREATE INDEX lineages_origin ON lineages (origin);`

var (
	created   = events.Type{Name: "holder.create", Security: true, Doc: "A host began to renew an application's certificate."}
	confirmed = events.Type{Name: "holder.confirm", Doc: "A holder uses another certificate, or works again after a failure."}
	failed    = events.Type{Name: "holder.fail", Severity: events.Low, Doc: "A holder's renewal was refused, or its hook failed."}
	dismissed = events.Type{Name: "holder.dismiss", Severity: events.Low, Doc: "The record of a holder was deleted."}

	// Events lists the types of this package's audit events.
	Events = []events.Type{created, confirmed, failed, dismissed}
)

// Kind declares holders. Their parent is an application, and they outlast it, because its hosts may still run.
var Kind = &stored.Kind[Holder]{
	Noun: "holder", Collection: "holders", Hint: "`csm app holder list` shows them",
	Table: "holders", Max: 5000,
	Readable: "Holders of application certificates; their hosts, paths and error messages only from before the binding",
	Columns: func(h *Holder) stored.Columns {
		return stored.Columns{"name": &h.Name, "origin": &h.Origin, "requester": &h.Requester, "bundle": &h.Bundle,
			"location": &h.Location, "sha256": &h.SHA256, "key_sha256": &h.KeySHA256,
			"not_before_ms": state.Millis(&h.NotBefore), "not_after_ms": state.Millis(&h.NotAfter),
			"contact_ms": state.Millis(&h.ContactTime), "create_ms": state.Millis(&h.CreateTime), "revision": &h.Revision,
			"problem_code": &h.ProblemCode, "problem": &h.Problem, "problem_ms": state.Millis(&h.ProblemTime),
			"problem_sha256":    &h.problemSHA256,
			fromLedger("state"): &h.LedgerState, fromLedger("template"): &h.Template, fromLedger("issuer"): &h.Issuer}
	},
	Created: created, Deleted: dismissed,
	Reasons: stored.Reasons{Missing: "no-holder"},
}

// fromLedger selects a column of a holder's certificate.
func fromLedger(column string) string {
	return `coalesce((SELECT c.` + column + ` FROM certificates c WHERE c.sha256 = holders.sha256), '')`
}

// Module returns the tables and commands. The ledger's module also needs Guard.
func Module() state.Module {
	return Kind.AddTo(state.Module{
		Name:       "holder",
		Migrations: []state.Migration{{Number: 9920, SQL: schema}},
		Commands: func(r *state.Registry) {
			stored.Handle(r, events.Type{}, applyRecord)
			stored.Handle(r, dismissed, stored.Deleter[*clusterv1.DismissHolder](Kind))
			stored.Handle(r, events.Type{}, applyPrune)
			r.Routine(&clusterv1.RecordHolder{}, &clusterv1.PruneHolders{})
			r.Complete(nameRequester)
		},
		TenantData: []state.TenantData{{Tables: "lineages.tenant",
			Readable: "Which application certificates are renewals of which, and their requesters"}},
	})
}

// nameRequester lets a search of the audit log by person, application or holder find what a holder did.
func nameRequester(a *state.Apply, _ proto.Message, e events.Event) (events.Event, error) {
	name, isHolder := nameOfActor(e.Tenant, e.Actor)
	if !isHolder {
		return e, nil
	}
	e.Related = append(slices.Clip(e.Related), resource.Parent(name))
	if e.Resource != name {
		e.Related = append(e.Related, name)
	}

	_, err := state.Found(a.QueryRow(`SELECT requester FROM holders WHERE name = ?`, name).Scan(&e.OnBehalfOf))
	return e, err
}

// ForgetBundles deletes the holders of bundles that CSM no longer manages. It runs in Apply.
func ForgetBundles(a *state.Apply, bundles []string) error {
	list, _ := json.Marshal(bundles) // strings always encode
	names, err := state.Collect(a.Context(), a.Querier(), state.Text,
		`SELECT name FROM holders WHERE bundle IN (SELECT value FROM json_each(?)) ORDER BY name`, string(list))
	if err != nil {
		return err
	}

	for _, name := range names[:min(len(names), bundle.MaxAnnounced)] {
		a.Touch(state.Deleted, name)
	}
	_, err = a.Exec(`DELETE FROM holders WHERE bundle IN (SELECT value FROM json_each(?))`, string(list))
	return err
}
