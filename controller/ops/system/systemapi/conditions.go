package systemapi

import (
	"context"
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ops/backup"
	"github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// noBackup is shown by every view but does not degrade a system: each begins without one.
const noBackup = "no-backup"

// A backup is old when three were due since, or after a week where none is scheduled.
const (
	missedBackups = 3
	oldBackup     = 7 * 24 * time.Hour
)

// backupCondition judges when the state was last copied to a place from which it can be restored.
func backupCondition(b *backup.Backups, last, now time.Time) []fleet.Condition {
	c := fleet.Condition{Type: "backup-old", Severity: "warning", Resource: "system"}
	limit := oldBackup
	if b.Every > 0 {
		limit = missedBackups * b.Every
	}
	switch {
	case b.Folder == "":
		c.Type, c.Message = noBackup, "no backup is configured: when all controllers are lost, so are the CAs"
		c.Remedy = "set `backup: {to: \"file:///…\", every: 6h, keep: 30}` in controller.yaml on each controller and restart it"
	case last.IsZero():
		c.Type, c.Message, c.Remedy = noBackup, "there is no verified backup yet", "run `csm backup create`"
	case now.Sub(last) > limit:
		c.Message, c.Since = fmt.Sprintf("the last verified backup was made %s", cli.Ago(now, last)), last
		c.Remedy = "`csm backup list` shows what failed; `csm backup create` makes one now"
	default:
		return nil
	}
	return []fleet.Condition{c}
}

// keyConditions name the controllers that run and cannot use their keys, and those whose key encryption key needs attention.
func keyConditions(all []keyring.KEKStatus) (out []fleet.Condition) {
	for _, s := range all {
		c := fleet.Condition{Severity: "warning", Resource: resource.Controller(s.Name), Since: s.SealedSince}
		switch {
		case s.Need > 0 && !s.SealedSince.IsZero():
			c.Type, c.Message = "controller-sealed", fmt.Sprintf("%s is sealed: %d of %d custodians have given their shares", s.Name, s.Have, s.Need)
			c.Remedy = "each custodian: csm system unseal " + s.Name + " --share FILE"
		case s.Problem != "":
			c.Type, c.Message, c.Remedy = "kek-problem", "the key encryption key of "+s.Name+": "+s.Problem, "csm key kek list"
		default:
			continue
		}
		out = append(out, c)
	}
	return out
}

// conditions are what is wrong with the system apart from its controllers, and with the nodes of all clusters.
func (s *api) conditions(ctx context.Context) (system []fleet.Condition, nodes []fleet.Trouble, err error) {
	u, err := s.Members.Upgrade(ctx)
	if err != nil {
		return nil, nil, err
	}
	system = upgradeConditions(u, s.Clock.Now())
	if s.Backups != nil {
		last, err := s.Backups.LastVerified(ctx)
		if err != nil {
			return nil, nil, err
		}
		system = append(system, backupCondition(s.Backups, last, s.Clock.Now())...)
	}
	if s.Drills != nil {
		found, err := s.Drills.Findings(ctx)
		if err != nil {
			return nil, nil, err
		}
		for _, f := range found {
			system = append(system, fleet.Condition{Type: f.Type, Severity: f.Severity, Resource: "system", Message: f.Message, Remedy: f.Remedy, Since: f.Since})
		}
	}
	if s.Keyring != nil {
		all, err := s.Keyring.KEKStatuses(ctx)
		if err != nil {
			return nil, nil, err
		}
		system = append(system, keyConditions(all)...)
	}
	if s.Authorities != nil {
		ends, err := s.Authorities.Ends(ctx)
		if err != nil {
			return nil, nil, err
		}
		system = append(system, revocationConditions(ends, s.Clock.Now())...)
		system = append(system, endConditions(ends, s.Clock.Now())...)
		keys, err := s.Authorities.UnblockedKeys(ctx)
		if err != nil {
			return nil, nil, err
		}
		system = append(system, unblockedKeyConditions(keys)...)
	}
	nodes, err = s.Fleet.Troubles(ctx)
	return system, nodes, err
}
