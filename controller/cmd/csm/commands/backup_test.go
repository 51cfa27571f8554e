//go:build components

package commands_test

import (
	"context"
	"crypto/rand"
	"encoding/pem"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// requestFile writes a certificate request in PEM, and returns its path.
func (u user) requestFile(dns string) string {
	key, err := algorithm.Generate(algorithm.P384, rand.Reader)
	u.must(err)
	der, err := certificate.NewRequest(key, certificate.Names{DNS: []string{dns}})
	u.must(err)
	return u.file(dns+".csr", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: der})))
}

func TestABackupIsCreatedVerifiedAndDrilled(t *testing.T) {
	t.Parallel()
	folder := t.TempDir()
	u := startController(t, "backup: {to: 'file://"+folder+"'}")
	id := u.onlyID("backup create --wait")
	u.prints(0, "backup list", id+" ready")
	u.prints(0, "backup verify "+id+" --wait", id+" ready")
	u.prints(0, "backup restore "+id, "reset-identity --yes", "csm-controller backup restore "+folder+"/"+id)
	u.prints(0, "system plan-upgrade", "done Make a backup", "now Upgrade csm1")
	u.confirms("system drill run restore --reason spring --wait", "passed")
	u.prints(0, "system drill report", "restore of csm1: passed", "spring")
	u.prints(0, "system drill schedule restore --every 7d --reason weekly")
	u.prints(0, "system drill list", "passed - 168h")
	u.prints(0, "system drill schedule restore --off --reason enough")
	u.omits("system drill list", "168h")
}

func TestWaitingForABackupEndsWithItsJobOrTheTimeout(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	stalled := make(chan struct{})
	u.w.Backups.Omits = func(context.Context, state.Querier) ([]string, error) {
		<-stalled
		panic("the job ends, and the record stays as it is")
	}
	u.prints(9, "backup create --wait --timeout 3s", "csm backup list")
	close(stalled)
	u.w.WaitForJobs()
	u.prints(1, "backup create --wait --timeout 1m", "csm job retry backup-")

	cron := u.holderWithoutRole("cron")
	u.prints(0, "access role create backups --system --allow backup:create,backup:get")
	u.prints(0, "access grant backups certificate:cron --system --yes")
	cron.prints(1, "backup create --wait --timeout 1m", "needs the permission job:get")
}
