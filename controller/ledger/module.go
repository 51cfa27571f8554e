package ledger

import (
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// Module registers the tables and commands. Before it records a certificate, Apply calls issuers (authority.Issuers{})
// and then the guards in order. The fleet's guard checks claim, incarnation and suspension.
func Module(issuers Issuers, guards ...Guard) state.Module {
	guards = append([]Guard{issuers.CheckIssuer}, guards...)
	return state.Module{
		Name: "ledger",
		Migrations: []state.Migration{{Number: 400, SQL: schema}, {Number: 410, SQL: compromisedSchema},
			{Number: 1001, SQL: foundSinceSchema},
			{Number: 1340, SQL: sealedSchema},
			{Number: 9521, SQL: tenantBlocksSchema},
			{Number: 1300, SQL: tailSchema},
			{Number: 9900, SQL: keyAgesSchema}},
		Alterations: []state.Alteration{
			{Number: 401, Rebuild: "certificates", SQL: serialsPerIssuer},
			{Number: 411, SQL: blockKeys},
			{Number: 9522, SQL: narrowBlocks},
			{Number: 9500},
			{Number: 953, SQL: dropSharedBodies},
			{Number: 335},
			{Number: 9660},
		},
		Commands: func(r *state.Registry) {
			state.Handle(r, recorder(guards))
			r.AllowGroups(&clusterv1.RecordCertificate{})
			state.Handle(r, revoke)
			state.Handle(r, revokeBatch)
			state.Handle(r, blockKey)
			r.Audit(&clusterv1.BlockKey{}, KeyBlocked)
			state.Handle(r, inherit)
			state.Handle(r, revokeSerials)
			r.Audit(&clusterv1.RevokeSerials{}, SerialRevoked)
			state.Handle(r, upsertFound)
		},
		TenantData: []state.TenantData{
			{Tables: "certificates revocations compromised_keys tenant_compromised_keys issue_counts key_ages",
				Readable: "Every certificate: fingerprint, serial, key hash and algorithm, issuer, template, validity, revocation, " +
					"requester, request ID",
				Kept: "certificates stay until retention removes them"},
			{Tables: "sealed_certificates issue_counts", Readable: "Which application certificates have the same common name",
				Kept: "certificates stay until retention removes them"},
			{Tables: "sealed_certificates",
				Protected: "Application certificates that are issued after the binding, with their subjects and names",
				Kept:      "the shredding of the tenant's keys makes them unreadable"},
			{Tables: "certificates certificate_names certificate_name_uses certificate_name_tail",
				Readable: "Whole certificates of nodes, and of applications if issued before the binding, with their names",
				Kept:     "certificates stay until retention removes them"},
			{Tables: "found_certificates found_bodies found_scans found_since",
				Readable: "Whole certificates that agents find or users import, even if CSM issued them"},
		},
		DeleteTenant: forgetFoundOfTenant,
	}
}

// seq grows with each row (see Seq). Newest-first is therefore the primary key in reverse, and every index
// has a total order without an extra column. Each name is stored once, however often it is renewed, so a search scans
// distinct names instead of certificates.
const schema = `
CREATE TABLE certificates (
  seq INTEGER PRIMARY KEY,
  sha256 BLOB NOT NULL UNIQUE,
  serial BLOB NOT NULL UNIQUE,
  request BLOB UNIQUE,
  tenant TEXT NOT NULL,
  zone TEXT NOT NULL,
  issuer TEXT NOT NULL,
  cluster TEXT NOT NULL,
  node TEXT NOT NULL,
  store TEXT NOT NULL,
  incarnation INTEGER NOT NULL,
  identity TEXT NOT NULL,
  template TEXT NOT NULL,
  template_version INTEGER NOT NULL,
  algorithm TEXT NOT NULL,
  key_sha256 BLOB NOT NULL,
  subject TEXT NOT NULL,
  actor TEXT NOT NULL,
  not_before INTEGER NOT NULL,
  not_after INTEGER NOT NULL,
  renew_at INTEGER NOT NULL,
  create_time INTEGER NOT NULL,
  state TEXT NOT NULL,
  revoke_time INTEGER NOT NULL,
  reason INTEGER NOT NULL,
  revision INTEGER NOT NULL,
  request_id TEXT NOT NULL,
  der BLOB NOT NULL
);
CREATE INDEX certificates_expiry ON certificates (not_after);
CREATE INDEX certificates_issuer ON certificates (issuer, not_after);
CREATE INDEX certificates_cluster ON certificates (cluster) WHERE cluster <> '';
CREATE INDEX certificates_cluster_expiry ON certificates (cluster, not_after) WHERE cluster <> '';
CREATE INDEX certificates_node ON certificates (node) WHERE node <> '';
CREATE INDEX certificates_identity ON certificates (identity) WHERE identity <> '';
CREATE INDEX certificates_revoked ON certificates (state) WHERE state <> 'active';
CREATE TABLE certificate_names (
  id INTEGER PRIMARY KEY,
  kind TEXT NOT NULL,
  value TEXT NOT NULL,
  UNIQUE (value, kind)
);
CREATE TABLE certificate_name_uses (
  name INTEGER NOT NULL,
  seq INTEGER NOT NULL,
  PRIMARY KEY (name, seq)
) WITHOUT ROWID;
CREATE TABLE issue_counts (
  scope TEXT PRIMARY KEY,
  hour INTEGER NOT NULL,
  count INTEGER NOT NULL
) WITHOUT ROWID;
CREATE TABLE revocations (
  issuer TEXT NOT NULL,
  serial BLOB NOT NULL,
  serial_low INTEGER NOT NULL,
  revoke_time INTEGER NOT NULL,
  reason INTEGER NOT NULL,
  not_after INTEGER NOT NULL,
  revision INTEGER NOT NULL,
  PRIMARY KEY (issuer, serial)
) WITHOUT ROWID;
CREATE INDEX revocations_revision ON revocations (issuer, revision);
CREATE TABLE found_certificates (
  node TEXT NOT NULL,
  path TEXT NOT NULL,
  entry TEXT NOT NULL,
  sha256 BLOB NOT NULL,
  tenant TEXT NOT NULL,
  cluster TEXT NOT NULL,
  format TEXT NOT NULL,
  subject TEXT NOT NULL,
  issuer_subject TEXT NOT NULL,
  serial BLOB NOT NULL,
  algorithm TEXT NOT NULL,
  not_after INTEGER NOT NULL,
  has_private_key INTEGER NOT NULL,
  mode INTEGER NOT NULL,
  owner TEXT NOT NULL,
  scan BLOB NOT NULL,
  seen_time INTEGER NOT NULL,
  revision INTEGER NOT NULL,
  PRIMARY KEY (node, path, entry, sha256)
) WITHOUT ROWID;
CREATE INDEX found_certificates_body ON found_certificates (sha256);
CREATE TABLE found_bodies (
  sha256 BLOB PRIMARY KEY,
  der BLOB NOT NULL
) WITHOUT ROWID;
CREATE TABLE found_scans (
  node TEXT PRIMARY KEY,
  scan BLOB NOT NULL,
  seen_time INTEGER NOT NULL
) WITHOUT ROWID;
`

// serialsPerIssuer makes serials unique per issuer only, as in RFC 5280 (4.1.2.2). External CAs choose their serials independently.
const serialsPerIssuer = `
CREATE TABLE certificates_next (
  seq INTEGER PRIMARY KEY,
  sha256 BLOB NOT NULL UNIQUE,
  serial BLOB NOT NULL,
  request BLOB UNIQUE,
  tenant TEXT NOT NULL,
  zone TEXT NOT NULL,
  issuer TEXT NOT NULL,
  cluster TEXT NOT NULL,
  node TEXT NOT NULL,
  store TEXT NOT NULL,
  incarnation INTEGER NOT NULL,
  identity TEXT NOT NULL,
  template TEXT NOT NULL,
  template_version INTEGER NOT NULL,
  algorithm TEXT NOT NULL,
  key_sha256 BLOB NOT NULL,
  subject TEXT NOT NULL,
  actor TEXT NOT NULL,
  not_before INTEGER NOT NULL,
  not_after INTEGER NOT NULL,
  renew_at INTEGER NOT NULL,
  create_time INTEGER NOT NULL,
  state TEXT NOT NULL,
  revoke_time INTEGER NOT NULL,
  reason INTEGER NOT NULL,
  revision INTEGER NOT NULL,
  request_id TEXT NOT NULL,
  der BLOB NOT NULL,
  UNIQUE (serial, issuer)
);
CREATE INDEX certificates_expiry_2 ON certificates_next (not_after);
CREATE INDEX certificates_issuer_2 ON certificates_next (issuer, not_after);
CREATE INDEX certificates_cluster_2 ON certificates_next (cluster) WHERE cluster <> '';
CREATE INDEX certificates_cluster_expiry_2 ON certificates_next (cluster, not_after) WHERE cluster <> '';
CREATE INDEX certificates_node_2 ON certificates_next (node) WHERE node <> '';
CREATE INDEX certificates_identity_2 ON certificates_next (identity) WHERE identity <> '';
CREATE INDEX certificates_key_2 ON certificates_next (key_sha256);
CREATE INDEX certificates_revoked_2 ON certificates_next (state) WHERE state <> 'active';
`
