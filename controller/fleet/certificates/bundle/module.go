package bundle

import (
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// EndingSignal is the resource that changes whenever a version starts to end.
const EndingSignal = "system/endingBundles"

// Lists are JSON. sealed holds the file while the version is waiting, and is empty otherwise.
const schema = `
CREATE TABLE bundles (
	name TEXT PRIMARY KEY,
	tenant TEXT NOT NULL,
	cluster TEXT NOT NULL,
	application TEXT NOT NULL,
	owner TEXT NOT NULL,
	roles TEXT NOT NULL,
	keyspace TEXT NOT NULL,
	datacenter TEXT NOT NULL,
	gateway TEXT NOT NULL,
	validity_ms INTEGER NOT NULL,
	until_ms INTEGER NOT NULL,
	created_ms INTEGER NOT NULL,
	revision INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
CREATE INDEX bundles_tenant ON bundles (tenant);
CREATE INDEX bundles_cluster ON bundles (cluster);
CREATE TABLE bundle_versions (
	bundle TEXT NOT NULL,
	number INTEGER NOT NULL,
	state TEXT NOT NULL,
	outcome TEXT NOT NULL DEFAULT '',
	failure TEXT NOT NULL DEFAULT '',
	role TEXT NOT NULL,
	identity TEXT NOT NULL,
	login TEXT NOT NULL,
	unrevocable TEXT NOT NULL,
	client_key INTEGER NOT NULL,
	certificate TEXT NOT NULL DEFAULT '',
	authority TEXT NOT NULL DEFAULT '',
	anchors TEXT NOT NULL DEFAULT '[]',
	overlap_ms INTEGER NOT NULL,
	created_ms INTEGER NOT NULL,
	downloaded_ms INTEGER NOT NULL DEFAULT 0,
	renew_ms INTEGER NOT NULL DEFAULT 0,
	not_after_ms INTEGER NOT NULL DEFAULT 0,
	end_ms INTEGER NOT NULL,
	link_sha256 BLOB NOT NULL DEFAULT x'',
	link_end_ms INTEGER NOT NULL DEFAULT 0,
	sealed BLOB NOT NULL DEFAULT x'',
	PRIMARY KEY (bundle, number)
) STRICT, WITHOUT ROWID;
CREATE INDEX bundle_versions_state ON bundle_versions (state, end_ms);
CREATE INDEX bundle_versions_link ON bundle_versions (link_sha256);`

var (
	created    = events.Type{Name: "bundle.create", Security: true, Doc: "A bundle was requested."}
	renewed    = events.Type{Name: "bundle.renew", Security: true, Doc: "A new version of a bundle was requested."}
	completed  = events.Type{Name: "bundle.complete", Doc: "A version of a bundle is ready for its download."}
	linked     = events.Type{Name: "bundle.link", Security: true, Doc: "A link for the download of a bundle was made."}
	downloaded = events.Type{Name: "bundle.download", Security: true, Doc: "A version of a bundle was downloaded."}
	revoked    = events.Type{Name: "bundle.revoke", Severity: events.Low, Security: true, Doc: "A version of a bundle was revoked."}
	leaked     = events.Type{Name: "bundle.leak", Severity: events.Medium, Security: true, Doc: "A version of a bundle was reported as leaked."}
	expired    = events.Type{Name: "bundle.expire", Doc: "The time of a version of a bundle is over."}
	abandoned  = events.Type{Name: "bundle.abandon", Severity: events.Low, Doc: "A version of a bundle could not be made."}
	finished   = events.Type{Name: "bundle.finish", Security: true,
		Doc: "The certificate of a bundle's version is revoked, and its login role has ended."}
)

// Extended is the event of Extend.
var Extended = events.Type{Name: "bundle.extend", Security: true, Doc: "The holder of a bundle installed a new certificate or CA."}

// Events lists the types of this package's audit events.
var Events = []events.Type{created, renewed, completed, linked, downloaded, revoked, leaked, expired, abandoned, finished, Extended}

// EndRole starts to end a login role on a cluster. It runs in Apply, and accepts a role that was never made.
type EndRole func(a *state.Apply, cluster, role, reason string) error

// Module returns the tables and commands of this package.
func Module(endRole EndRole) state.Module {
	e := ender{endRole}
	return state.Module{
		Name:       "bundle",
		Migrations: []state.Migration{{Number: 1100, SQL: schema}},
		Alterations: []state.Alteration{{Number: 10285, Opens: "replacing a leaked bundle without an outage (`csm bundle renew --leaked`)",
			SQL: `ALTER TABLE bundle_versions ADD COLUMN leaked INTEGER NOT NULL DEFAULT 0`}},
		Commands: func(r *state.Registry) {
			state.Handle(r, applyBegin)
			state.Handle(r, applyComplete)
			state.Handle(r, applyLink)
			state.Handle(r, applyDownload)
			state.Handle(r, e.applyRevoke)
			state.Handle(r, e.applyExpire)
			state.Handle(r, applyFinish)
			state.HandleSince(r, state.Release13, applyLeak)
			r.Audit(&clusterv1.ReportBundleLeak{}, leaked)
		},
		TenantData: []state.TenantData{
			{Tables: "bundles.tenant bundle_versions.bundle", Readable: "The settings of connection bundles"},
			{Tables: "bundle_versions", Protected: "Connection bundles"},
		},
	}
}
