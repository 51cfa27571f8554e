// Package offboard ends what an application holds when it is deleted, and tells which secrets a person who leaves has seen.
//
// The command that deletes an application also ends its bundles and database roles, so no failure can leave one of them working.
// It never drops a role only because of its name. README.md gives the rules.
package offboard

import (
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/person"
	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/audit"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// deleted_applications holds an application until its certificates are revoked. names is an rbac.Application in JSON.
// earlier_leavers holds the accounts that had ended when the upgrade to 1.3 was finalized. Package holder reads it too.
const tables = `
CREATE TABLE deleted_applications (
	name TEXT NOT NULL,
	revision INTEGER NOT NULL,
	names TEXT NOT NULL,
	PRIMARY KEY (name, revision)
) STRICT, WITHOUT ROWID;
CREATE TABLE earlier_leavers (
	subject TEXT NOT NULL PRIMARY KEY,
	user TEXT NOT NULL,
	revision INTEGER NOT NULL
) STRICT, WITHOUT ROWID;`

const noteEarlierLeavers = `
INSERT OR IGNORE INTO earlier_leavers
	SELECT lower('user:' || iif(source = 'local', '', source || '/') || username), id, revision FROM login_users
		WHERE disabled_by IN ('administrator', 'directory')
	UNION ALL SELECT 'certificate:' || substr(name, length('system/admins/') + 1), '', revision FROM admins WHERE state = 'revoked'
	UNION ALL SELECT DISTINCT requester, '', 0 FROM lineages WHERE requester GLOB 'user:local/deleted/*'
	ORDER BY 1, 2`

// deletedSignal wakes the leader when an application's certificates are to be revoked.
const deletedSignal = "system/deletedApplications"

// Module returns the tables and the command. The module of package access also needs EndApplication.
func Module() state.Module {
	return state.Module{
		Name: "offboard",
		Migrations: []state.Migration{{Number: 10286, SQL: tables,
			Opens: "deleting an application ends its bundles, certificates and database roles"}},
		Alterations: []state.Alteration{{Number: 10287, SQL: noteEarlierLeavers,
			Opens: "the files of applications go on renewing when the person who requested them leaves"}},
		Commands: func(r *state.Registry) {
			state.HandleSince(r, state.Release13, applyFinish)
			r.Routine(&clusterv1.FinishApplicationDeletion{})
		},
		TenantData: []state.TenantData{{Tables: "deleted_applications.name",
			Readable: "Names of deleted applications, until their certificates are revoked"}},
		SystemTables: "earlier_leavers",
	}
}

// Holding keeps an earlier leaver one when the account is renamed or deleted.
var Holding = person.Holding{Rename: func(a *state.Apply, from, to string) error {
	if !a.InForce(state.Release13) {
		return nil
	}
	return person.RenameBy(`UPDATE OR REPLACE earlier_leavers SET subject = ?2, user = '' WHERE subject = ?1`)(a, from, to)
}}

// Service reads what applications and people hold.
type Service struct {
	feature.Env
	Database *database.Service
	Ledger   ledger.Ledger
	Issuance *issuance.Issuance
	Audit    audit.Log
}

// Feature returns the loop and the conditions. The routes are those of the features that own applications and users.
func (s Service) Feature() feature.Feature {
	return feature.Feature{
		Routes: func(a *rest.API) { a.Intercept(s.warnOfLostCertificates) },
		Loops: []feature.Loop{{Name: "revoke the certificates of deleted applications", AfterRestore: feature.Live, Leader: true,
			ByTenant: true, Every: 30 * time.Second, Rest: time.Second, Wake: []string{deletedSignal}, Run: s.revokeOfDeleted}},
		Conditions: s.orphanConditions,
		Diagnose:   s.diagnose,
	}
}
