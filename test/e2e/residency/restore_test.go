//go:build linux && components

package residency

import (
	"encoding/json"
	"os"
	"testing"

	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// TestABackupOpensABoundTenantOnlyInItsRegion restores a backup that a controller outside wrote, there and at home.
func TestABackupOpensABoundTenantOnlyInItsRegion(t *testing.T) {
	tier.Full(t)
	s := start(t)
	s.csm("tenant create bank --regions " + s.home.Region)
	s.csm("ca create root -T bank --region " + s.home.Region)
	s.csm(issue + "old.example --out old.pem -T bank")

	config, err := os.ReadFile(s.outside.Config)
	must(t, err)
	must(t, os.WriteFile(s.outside.Config, append(config, "backup: {to: 'file://"+t.TempDir()+"'}\n"...), 0o600))
	must(t, s.outside.Stop(t.Context()))
	must(t, s.outside.Start())
	var backup struct{ Location string }
	must(t, json.Unmarshal([]byte(s.eventually(s.outside, "backup create --wait -o json")), &backup))
	restore := func(c *controllers.Controller) {
		s.Stop()
		must(t, os.RemoveAll(c.Data()))
		if out, err := c.Command(t.Context(), "backup", "restore", backup.Location, "--recovery-share", s.Recovery()); err != nil {
			t.Fatal(err, out)
		}
		must(t, c.Start())
		s.eventually(c, issue+"default.example --out "+c.Name+".pem")
	}

	restore(s.outside)
	s.fails(issue+"new.example -T bank", "no controller there has its keys", "--recovery-share")
	// A controller reports itself ready up to a second after its first answer.
	s.eventually(s.outside, "tenant bind bank --regions "+s.outside.Region+" --recovery-share recovery.key --reason lost --yes")
	s.csm(issue + "moved.example --out moved.pem -T bank")

	restore(s.home)
	s.eventually(s.home, issue+"new.example --out new.pem -T bank")
	s.eventually(s.home, "certificate search old.example -T bank", "old.example")
}
