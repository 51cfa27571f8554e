//go:build components

package commands_test

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ops/backup"
	"github.com/cassandra-security-manager/csm/controller/server/recovery"
)

// restoreFrom replaces the controller by one that is restored from a backup.
func (c *controller) restoreFrom(file string) {
	c.stop()
	c.must(os.RemoveAll(c.config.DataDir))
	o := recovery.RestoreOptions{File: file, Share: keyring.NewSecret(c.read(c.path("recovery.key"))), Step: func(string) {}}
	_, err := recovery.Restore(c.t.Context(), c.config, o, slog.New(slog.DiscardHandler))
	c.must(err)
	c.start()
}

func TestRevocationsAfterTheBackupAreRepeated(t *testing.T) {
	t.Parallel()
	folder := t.TempDir()
	u := startController(t, "backup: {to: 'file://"+folder+"'}")
	issue := func(name string) {
		u.prints(0, "certificate issue --ca root --csr "+u.requestFile(name+".example")+" --out ~/"+name+".pem")
	}
	issue("early")
	id := u.onlyID("backup create --wait")
	for _, name := range []string{"listed", "audited", "stolen"} {
		issue(name)
	}
	u.prints(0, "certificate revoke ~/early.pem --why superseded --yes")
	u.prints(0, "certificate revoke ~/listed.pem --yes")
	u.file("saved.crl", u.prints(0, "ca crl root --pem"))
	u.prints(0, "certificate revoke ~/audited.pem --why keyCompromise --yes")
	u.awaits("audit export", "keyCompromise")
	u.prints(0, "audit export --out ~/audit.jsonl")
	u.stop()
	record, err := filepath.Glob(filepath.Join(folder, "*"+backup.RecordExtension))
	u.must(err)
	for _, file := range record { // as if only the backup had been copied off the controller
		u.must(os.Remove(file))
	}
	u.restoreFrom(filepath.Join(folder, id+".csmbackup"))

	u.prints(0, "certificate revoke --from ~/saved.crl --dry-run", "would revoke: 2", "does not know")
	u.prints(0, "certificate revoke --from ~/saved.crl --yes", "revoked: 2")
	u.prints(0, "certificate search early.example", "revoked")
	u.file("changed.jsonl", strings.ReplaceAll(string(u.read(u.path("audit.jsonl"))), "superseded", "keyCompromise"))
	u.prints(2, "certificate revoke --from ~/changed.jsonl --yes", "nothing was revoked")
	u.prints(0, "certificate revoke --from ~/audit.jsonl --yes", "revoked: 1", "revoked before: 2")
	u.prints(0, "certificate revoke ~/stolen.pem --why keyCompromise --yes", "revoked: 1", "unknown to CSM: 1")
	for _, name := range []string{"audited", "stolen"} {
		u.prints(3, "certificate issue --ca root --out ~/again.pem --csr ~/"+name+".example.csr", "compromised")
	}
	u.file("now.crl", u.prints(0, "ca crl root --pem"))
	u.prints(0, "certificate revoke --from ~/now.crl", "revoked before: 4")
	newUser(t).prints(8, "certificate revoke --yes --from "+u.path("now.crl"), "no CA of tenant default signed")
}

func TestASerialIsNoWayAroundTheRulesOfRevocation(t *testing.T) {
	t.Parallel()
	ada, sam := withApprover(t, "--action", "revoke")
	ca, err := ada.w.Authorities.IssuerFor(t.Context(), "tenants/default/authorities/internal", "eu")
	ada.must(err)
	ada.prints(8, fmt.Sprintf("certificate revoke %#x --yes --issuer %s", ca.Certificate.SerialNumber, ca.Parent), "is a CA")
	ada.prints(2, "certificate revoke 1234 --yes --issuer "+ca.Name, "hex or decimal")
	ada.holding("otto", "operator", "tenants/default").prints(3, "certificate revoke 0xab --yes --issuer "+ca.Parent, "issuer:retire")
	sam.approves(ada.asks("certificate revoke 0xab --yes --issuer "+ca.Name), "serial ab")
}
