// Package orders owns the certificates of CQL ports that another CA signs: the signers of authorities, the choice of each
// cluster, and the orders of its nodes. README.md explains the design.
//
// An order is recorded as sent before it leaves, and is never sent twice without an operator. A store that has left CSM's own
// CA returns to it only when its cluster names no other. The other CA's root never enters a node's truststore.
package orders

import (
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const requestColumns = `
ALTER TABLE signers ADD COLUMN subject TEXT NOT NULL DEFAULT '';
ALTER TABLE signers ADD COLUMN added_names TEXT NOT NULL DEFAULT '';
ALTER TABLE signers ADD COLUMN requests_changed INTEGER NOT NULL DEFAULT 0;`

// Signal wakes the leader's loop.
const Signal = "system/orderSignals"

// Times are Unix milliseconds. "placed" is the index of the log entry that created an order.
const schema = `
CREATE TABLE signers (
	name TEXT PRIMARY KEY,
	signer TEXT NOT NULL,
	allow_weak INTEGER NOT NULL,
	dns_only INTEGER NOT NULL,
	key_algorithm TEXT NOT NULL,
	revision INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
CREATE TABLE cluster_signers (
	cluster TEXT PRIMARY KEY,
	authority TEXT NOT NULL,
	announced TEXT NOT NULL,
	update_ms INTEGER NOT NULL,
	revision INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
CREATE TABLE signer_orders (
	name TEXT PRIMARY KEY,
	authority TEXT NOT NULL,
	cluster TEXT NOT NULL,
	node TEXT NOT NULL,
	store TEXT NOT NULL,
	names TEXT NOT NULL,
	csr BLOB NOT NULL,
	key_sha256 BLOB NOT NULL,
	state TEXT NOT NULL,
	cookie TEXT NOT NULL DEFAULT '',
	problem TEXT NOT NULL DEFAULT '',
	remedy TEXT NOT NULL DEFAULT '',
	attempts INTEGER NOT NULL DEFAULT 0,
	due_ms INTEGER NOT NULL DEFAULT 0,
	leaf_sha256 BLOB,
	chain TEXT NOT NULL DEFAULT '',
	weak TEXT NOT NULL DEFAULT '',
	not_after_ms INTEGER NOT NULL DEFAULT 0,
	next_order_ms INTEGER NOT NULL DEFAULT 0,
	client_renew_ms INTEGER NOT NULL DEFAULT 0,
	revocation TEXT NOT NULL DEFAULT '',
	placed INTEGER NOT NULL,
	create_ms INTEGER NOT NULL,
	revision INTEGER NOT NULL
) STRICT;
CREATE INDEX signer_orders_store ON signer_orders (node, store, placed);
CREATE INDEX signer_orders_cluster ON signer_orders (cluster, authority);
CREATE INDEX signer_orders_state ON signer_orders (state, due_ms);`

var (
	signerSet = events.Type{Name: "signer.set", Severity: events.High, Security: true,
		Doc: "The signer of a CA outside CSM was set."}
	clusterSet = events.Type{Name: "cluster.set-cql-ca", Severity: events.High, Security: true,
		Doc: "The CA of a cluster's CQL ports was named or announced."}
	placed  = events.Type{Name: "order.place", Severity: events.Info, Doc: "A node ordered a certificate from a CA outside CSM."}
	issued  = events.Type{Name: "order.issue", Severity: events.Info, Doc: "A CA outside CSM signed a node's certificate, which passed the checks."}
	stopped = events.Type{Name: "order.stop", Severity: events.Medium, Security: true,
		Doc: "An order was rejected, got a wrong answer, or lost its answer."}
	withdrawn = events.Type{Name: "order.withdraw", Severity: events.Low, Security: true,
		Doc: "An unanswered order was withdrawn, because its node is no longer entitled to that certificate."}
	chainRenewed = events.Type{Name: "order.renew-chain", Severity: events.Info,
		Doc: "A node's certificate from a CA outside CSM got a chain that lasts longer."}
	retried = events.Type{Name: "order.retry", Severity: events.Low, Doc: "Stopped orders were opened again."}
	noted   = events.Type{Name: "order.revoke", Severity: events.Medium, Security: true,
		Doc: "A revocation reached the CA outside CSM, or did not."}
	// Tested is the event of a trial request.
	Tested = events.Type{Name: "signer.test", Severity: events.Low, Security: true,
		Doc: "A CA outside CSM was asked for a trial certificate, whose key CSM discarded."}

	// Events lists the types of this package's audit events.
	Events = []events.Type{signerSet, clusterSet, placed, issued, stopped, withdrawn, chainRenewed, retried, noted, Tested}
)

// Module returns the tables and the commands of this package.
func Module() state.Module {
	return state.Module{
		Name:        "orders",
		Redate:      []string{state.Redate("signer_orders", "create_ms", "due_ms")},
		Migrations:  []state.Migration{{Number: 10010, SQL: schema}, {Number: 10090}, {Number: 10100}},
		Alterations: []state.Alteration{{Number: 10130, SQL: requestColumns}},
		Commands: func(r *state.Registry) {
			state.Handle(r, applySetSigner)
			state.Handle(r, applySetCluster)
			state.Handle(r, applyPlace)
			state.Handle(r, applyAdvance)
			state.Handle(r, applyComplete)
			state.Handle(r, applyRetry)
			state.Handle(r, applyServe)
			state.Handle(r, applyNoteRevocation)
		},
		TenantData: []state.TenantData{{Tables: "signers.name cluster_signers.cluster signer_orders.cluster",
			Readable: "Signers of other CAs, and the requests and certificates of nodes that they sign"}},
	}
}

// Forget deletes the choice of a cluster that is deleted. Its orders stay until they have expired, because a revocation may
// still have to be forwarded.
func Forget(a *state.Apply, cluster string) error {
	if _, err := a.Exec(`DELETE FROM cluster_signers WHERE cluster = ?`, cluster); err != nil {
		return err
	}
	return pruneDeleted(a, resource.Parent(cluster), cluster)
}
