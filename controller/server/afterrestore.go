package server

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/ops/restore"
	"github.com/cassandra-security-manager/csm/controller/ops/restore/restoreapi"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
)

// restorePolicy is what one feature does between a restore and `csm backup resume`. The zero value declares that the feature
// acts only on requests. Loops are listed by the start of their names, with "|" between them.
type restorePolicy struct {
	// local loops always run. live loops run during a hold, but not in a rehearsal. held loops run in neither.
	local, live, held string
	// refused lists the IDs of the operations that a hold refuses.
	refused string
	// waits names the feature's waiting work in the report.
	waits string
}

// afterRestore has an entry for each line of features. A loop that is missing here is held.
var afterRestore = map[string]restorePolicy{
	"acme":     {local: "prune ACME orders"},
	"apitls":   {local: "refresh the API certificate"},
	"approval": {local: "expire approvals"},
	"archive": {local: "check the archive", live: "copy the archive to its bucket",
		held: "archive old records|delete unlocked archive segments", refused: "runRetention", waits: "retention"},
	"archivering": {held: "move audit events to Cassandra|delete old segments on Cassandra", waits: "moving audit events to Cassandra"},
	"audit":       {local: "record audit events|seal the audit log|sign audit checkpoints|watch the clock"},
	"authority":   {local: "refresh revocation lists", live: "replace issuing CAs in time|renew issuing CAs under Vault"},
	"backup":      {live: "make backups|check backup files"},
	"bundle":      {live: "end bundles", waits: "the expiry of bundles"},
	"compliance": {local: "assess compliance", held: "follow remediations|start remediations", refused: "remediateFinding",
		waits: "remediations"},
	"database":  {local: "close idle CQL sessions", live: "update database roles", waits: "new, changed and expired database roles"},
	"directory": {live: "probe the login sources"},
	"drill":     {live: "run drills|end drills", held: "run scheduled drills", waits: "scheduled drills"},
	"fleet":     {local: "tell what expires", live: "replace certificates with compromised keys", refused: "cycleNodeLinks"},
	"forecast":  {live: "sample rates|forecast renewals"},
	"gateway":   {live: "follow the ring of gateway"},
	"hsm":       {local: "keep the HSM tokens open|record the operations"},
	"jobs":      {local: "run jobs|prune jobs"}, // the restore has failed the backup's jobs
	"keyring":   {local: "settle the keys of bound tenants|look after the key encryption key"},
	"keyspace":  {live: "connect to the ledger's ring"},
	"ledger":    {local: "prepare private keys|delete private keys"},
	"logfile":   {live: "copy the audit log"},
	"login":     {local: "prune sessions|rotate the key that signs tokens|record the use of API keys", live: "look for leavers"},
	"migration": {held: "carry on migrations", waits: "migrations",
		refused: "startMigration secureMigration setMigrationLogins resumeMigration backMigration"},
	"notify": {live: "deliver notifications|announce|warn of expiring certificates|send digests"},
	"outbox": {live: "report access to the ledger|drain the ledger's outbox", held: "delete expired certificates from Cassandra",
		waits: "deletions in the ledger's keyspace"},
	"people":  {local: "remove expired role bindings|record the use of client certificates"},
	"push":    {live: "push over SSH", waits: "pushes that no renewal needs"},
	"refresh": {refused: "issueSelfRenewal confirmSelfRenewal", waits: "self-renewals of applications"},
	"report":  {local: "record daily figures|delete old report files", held: "start scheduled reports", waits: "scheduled reports"},
	"restore": {local: "settle a restored state"},
	"rollout": {held: "carry on rollouts", refused: "startRollout resumeRollout rollbackRollout", waits: "rollouts"},
	"rotation": {held: "carry on rotations", refused: "startRotation resumeRotation retireRotation rollbackRotation",
		waits: "rotations"},
	"s3":           {live: "check the"},
	"scan":         {held: "start scheduled scans", waits: "scheduled scans"},
	"servicelevel": {local: "measure service levels"},
	"systemca": {live: "rotate the system CA in time", refused: "startSystemRotation retireSystemRotation",
		waits: "the rotation of the system CA"},
	"tenant": {held: "shred the keys of deleted tenants", waits: "shredding the keys of deleted tenants"},

	"alert": {}, "consensus": {}, "expiry": {}, "grace": {}, "handout": {}, "inventory": {}, "jit": {}, "joining": {}, "person": {},
	"pods": {}, "residency": {}, "restriction": {}, "review": {}, "rulebook": {}, "sealing": {}, "tickets": {}, "tracing": {},
	"trend": {}, "trustrule": {}, "vault": {}, "web": {}, "activity": {},
}

func listsLoop(list string, l feature.Loop) bool {
	return list != "" && slices.ContainsFunc(strings.Split(list, "|"), func(start string) bool { return strings.HasPrefix(l.Name, start) })
}

// gate returns the loops as they run on this controller.
func (p restorePolicy) gate(env feature.Env, loops []feature.Loop) (gated []feature.Loop) {
	for _, l := range loops {
		switch run := l.Run; {
		case listsLoop(p.local, l):
		case env.Rehearsal:
			continue
		case !listsLoop(p.live, l):
			l.Run = func(ctx context.Context) error {
				if held, err := restored.IsHeld(ctx, env.Store); err != nil || held {
					return err
				}
				return run(ctx)
			}
		}
		gated = append(gated, l)
	}
	return gated
}

func (s Services) restore() feature.Feature {
	service := restore.Service{Env: s.Env, Database: s.Database, Health: s.health, Backups: s.Backups}
	var refused []string
	for _, name := range slices.Sorted(maps.Keys(afterRestore)) {
		p := afterRestore[name]
		if refused = append(refused, strings.Fields(p.refused)...); p.waits != "" {
			service.Waiting = append(service.Waiting, p.waits)
		}
	}
	return restoreapi.Feature(service, refused)
}
