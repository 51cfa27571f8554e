//go:build components

package commands_test

import (
	"os"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/ledger/archive"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive/archivetest"
)

func TestALostSegmentIsAbandoned(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.prints(0, "certificate issue --ca internal --ttl 24h --csr "+u.csrFile("app.example"))
	u.prints(0, "audit retention update --system --archive-after 7d --yes")
	u.w.Pass(10 * day)
	u.prints(0, "audit retention run")
	u.must(u.w.Env.Jobs.Claim(t.Context()))
	u.w.WaitForJobs()
	id := u.onlyID("audit retention segments -T default --kind certificates")
	u.prints(3, "audit retention abandon "+id+" --reason lost --dry-run", "may still have an intact copy")
	u.must(os.Remove(archivetest.Path(archive.FolderIn(u.w.Env.DataDir), id)))
	u.w.RunLoop("check the archive")
	u.confirms("audit retention abandon " + id + " --reason lost")
	u.omits("audit retention segments", id)
}

func TestAnEmbeddedLedgerPrintsTheSchemaForCassandra(t *testing.T) {
	t.Parallel()
	u := startController(t, "ledger: {hosts: ['"+newOfflineUser(t).freeAddress()+"'], datacenter: dc1, keyspace: books, "+
		"replication: {dc1: 3}, tls: {disabled: true}}")
	u.prints(0, "system ledger status", "embedded", "books")
	u.prints(0, "system ledger schema", "CREATE KEYSPACE", "books", "'dc1': 3")
	u.prints(3, "system ledger verify", "the ledger is embedded")
}
