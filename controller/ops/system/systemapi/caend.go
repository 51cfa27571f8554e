package systemapi

import (
	"cmp"
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// How long before its end a CA needs a person. A root takes a rotation of each cluster, which is planned ahead: it is named earlier, without
// degrading the system.
const (
	rootEnds  = 365 * 24 * time.Hour
	caEnds    = 180 * 24 * time.Hour
	caEndsNow = 60 * 24 * time.Hour
)

// endConditions name the CAs whose end needs a person, and what to do: pure. Issuing CAs that have a successor need none.
func endConditions(ends []authority.End, now time.Time) (out []fleet.Condition) {
	for _, e := range ends {
		c := fleet.Condition{Type: "authority-expires", Resource: e.Issuer, Remedy: endRemedy(e)}
		switch left := e.NotAfter.Sub(now); {
		case e.Succeeded:
			continue
		case left <= caEndsNow:
			c.Severity = "error"
		case left <= caEnds:
			c.Severity = "warning"
		case left <= rootEnds && e.Kind == authority.Root:
			c.Severity = "info"
		default:
			continue
		}
		c.Message = fmt.Sprintf("the %s CA %s/%s ends %s, and no certificate outlives it", e.Kind, resource.Last(e.Authority), resource.Last(e.Issuer), cli.Ago(now, e.NotAfter))
		out = append(out, c)
	}
	return out
}

func endRemedy(e authority.End) string {
	ca := resource.Last(e.Authority)
	switch {
	case e.Authority == authority.SystemName:
		return "csm rotation plan --system"
	case e.VaultParent != "":
		return fmt.Sprintf("csm ca renew %s/%s --reason expires --dry-run   # %s signs it, for at most the engine's max-lease-ttl",
			ca, resource.Last(e.Issuer), e.VaultParent)
	case e.Kind != authority.Root && e.Foreign:
		return fmt.Sprintf("csm ca csr %s --region %s   # have it signed by your CA, then: csm ca install %s --chain FILE", ca, cmp.Or(e.Region, "REGION"), ca)
	case e.Kind != authority.Root:
		return fmt.Sprintf("csm ca rekey %s/%s --reason expires --dry-run   # the log of the leader says why CSM did not replace it", ca, resource.Last(e.Issuer))
	}
	return "csm ca create NEW --region REGION   # then for each cluster: csm rotation plan --to NEW"
}
