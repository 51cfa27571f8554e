// Package acme owns the state of the ACME server (RFC 8555): directories, binding keys, accounts and orders.
//
// An order gives at most one certificate, and only when each of its names has a valid authorization. Guard enforces
// that in the command that records the certificate. Package endpoint speaks the protocol.
package acme

import (
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/stored"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Lists in a column are separated by spaces. An authorization has no row while it is pending.
const schema = `
CREATE TABLE acme_directories (
	name TEXT PRIMARY KEY,
	tenant TEXT NOT NULL,
	spec BLOB NOT NULL,
	create_ms INTEGER NOT NULL,
	update_ms INTEGER NOT NULL,
	revision INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
CREATE TABLE acme_keys (
	directory TEXT NOT NULL,
	id TEXT NOT NULL,
	sealed BLOB NOT NULL,
	application TEXT NOT NULL,
	uses INTEGER NOT NULL,
	actor TEXT NOT NULL,
	create_ms INTEGER NOT NULL,
	expire_ms INTEGER NOT NULL,
	PRIMARY KEY (directory, id)
) STRICT, WITHOUT ROWID;
CREATE TABLE acme_accounts (
	id TEXT PRIMARY KEY,
	directory TEXT NOT NULL,
	thumbprint TEXT NOT NULL,
	jwk BLOB NOT NULL,
	contact TEXT NOT NULL,
	deactivated INTEGER NOT NULL,
	binding_key TEXT NOT NULL,
	application TEXT NOT NULL,
	client TEXT NOT NULL,
	create_ms INTEGER NOT NULL,
	order_ms INTEGER NOT NULL,
	UNIQUE (directory, thumbprint)
) STRICT;
CREATE INDEX acme_accounts_directory ON acme_accounts (directory, id);
CREATE TABLE acme_orders (
	id TEXT PRIMARY KEY,
	directory TEXT NOT NULL,
	account TEXT NOT NULL,
	names TEXT NOT NULL,
	size INTEGER NOT NULL,
	replaces TEXT NOT NULL,
	certificate TEXT NOT NULL,
	create_ms INTEGER NOT NULL,
	delete_ms INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
CREATE INDEX acme_orders_account ON acme_orders (account);
CREATE INDEX acme_orders_delete ON acme_orders (delete_ms);
CREATE INDEX acme_orders_unfinished ON acme_orders (directory, account) WHERE certificate = '';
CREATE INDEX acme_orders_replaces ON acme_orders (replaces) WHERE replaces <> '';
CREATE TABLE acme_authorizations (
	order_id TEXT NOT NULL,
	position INTEGER NOT NULL,
	status TEXT NOT NULL,
	challenge TEXT NOT NULL,
	error TEXT NOT NULL,
	detail TEXT NOT NULL,
	decide_ms INTEGER NOT NULL,
	PRIMARY KEY (order_id, position)
) STRICT, WITHOUT ROWID;`

var (
	directorySet = events.Type{Name: "acme-directory.set", Severity: events.Medium, Security: true,
		Doc: "An ACME directory was created or changed."}
	directoryDeleted = events.Type{Name: "acme-directory.delete", Severity: events.Low,
		Doc: "An ACME directory was deleted with its keys and accounts."}
	keyCreated = events.Type{Name: "acme-key.create", Severity: events.Medium, Security: true,
		Doc: "A key for registering ACME accounts was created."}
	keyDeleted     = events.Type{Name: "acme-key.delete", Severity: events.Low, Doc: "A key for registering ACME accounts was deleted."}
	accountCreated = events.Type{Name: "acme-account.create", Severity: events.Low, Security: true,
		Doc: "An ACME client registered an account."}
	accountUpdated = events.Type{Name: "acme-account.update", Severity: events.Low,
		Doc: "An ACME client changed the key or the contacts of its account, or deactivated it."}
	accountDeleted = events.Type{Name: "acme-account.delete", Severity: events.Low, Security: true, Doc: "An ACME account was deleted."}
	nameValidated  = events.Type{Name: "acme-name.validate", Doc: "A controller checked by a challenge that an ACME client controls a name."}
	// Request is the event of a refused ACME request.
	Request = events.Type{Name: "acme.request", Severity: events.Low, Security: true,
		Doc: "An ACME client was refused an account, an order, a certificate or a revocation."}

	// Events lists the types of this package's audit events.
	Events = []events.Type{directorySet, directoryDeleted, keyCreated, keyDeleted, accountCreated, accountUpdated, accountDeleted,
		nameValidated, Request}
)

// Module returns the tables and commands of this package.
func Module() state.Module {
	return Directories.AddTo(state.Module{
		Name: "acme",
		Redate: []string{
			state.Redate("acme_keys", "create_ms", "expire_ms"),
			state.Redate("acme_orders", "create_ms", "delete_ms"),
		},
		Migrations: []state.Migration{{Number: 1180, SQL: schema},
			{Number: 9780}},
		Commands: func(r *state.Registry) {
			stored.Handle(r, directorySet, setDirectory)
			stored.Handle(r, directoryDeleted, stored.Deleter[*clusterv1.DeleteAcmeDirectory](Directories))
			state.Handle(r, createKey)
			state.Handle(r, deleteKey)
			state.Handle(r, createAccount)
			state.Handle(r, updateAccount)
			state.Handle(r, deleteAccount)
			state.Handle(r, createOrder)
			state.Handle(r, decideAuthorization)
			state.Handle(r, prune)
			r.Audit(&clusterv1.CreateAcmeKey{}, keyCreated)
			r.Audit(&clusterv1.DeleteAcmeKey{}, keyDeleted)
			r.Audit(&clusterv1.CreateAcmeAccount{}, accountCreated)
			r.Audit(&clusterv1.UpdateAcmeAccount{}, accountUpdated)
			r.Audit(&clusterv1.DeleteAcmeAccount{}, accountDeleted)
			r.Routine(&clusterv1.CreateAcmeOrder{})
			r.Routine(&clusterv1.DecideAcmeAuthorization{})
			r.Routine(&clusterv1.PruneAcme{})
		},
		TenantData: []state.TenantData{
			{Tables: "acme_keys", Protected: "ACME binding keys"},
			{Tables: "acme_orders acme_authorizations", Readable: "The states of ACME orders",
				Protected: "Names in ACME orders after the binding, and why their challenges failed",
				Kept:      "the next pruning deletes them"},
		},
		DeleteOrder: 7,
	})
}

// checkRoom refuses a new row if limit rows of a table have this value in a column.
func checkRoom(a *state.Apply, table, column, value string, limit int, what string) error {
	var n int
	if err := a.QueryRow(`SELECT count(*) FROM `+table+` WHERE `+column+` = ?`, value).Scan(&n); err != nil || n < limit {
		return err
	}
	return fault.New(fault.Exhausted, "too-many", "the limit of %d %s is reached", limit, what).Do("delete some first")
}

// one returns the first of the rows, or missing if there is none.
func one[T any](rows []T, err error, missing func() error) (found T, _ error) {
	if err != nil {
		return found, err
	}
	if len(rows) == 0 {
		return found, missing()
	}
	return rows[0], nil
}
