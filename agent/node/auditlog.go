package node

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"path/filepath"
	"time"

	"github.com/cassandra-security-manager/csm/agent/auditlog"
	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/install"
	"github.com/cassandra-security-manager/csm/agent/node/hostcheck"
	"github.com/cassandra-security-manager/csm/agent/reload"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	auditPollFor = 30 * time.Second
	// auditReserve is the free space, in bytes, below which Cassandra must stop logging queries.
	auditReserve = 2 << 30
)

type auditWatcher struct{ *shared }

// watchAuditLog follows Cassandra's audit log until ctx ends.
func (aw *auditWatcher) watchAuditLog(ctx context.Context) {
	auditor, ok := aw.o.Reloader.(reload.Auditor)
	if !ok || !aw.o.Examine {
		return
	}
	w := auditlog.Open(auditlog.Options{File: filepath.Join(aw.folder.Dir(), "audit-log.json"), Call: aw.client.Call, Auditor: auditor,
		Own: &aw.ownAttempts})
	defer w.Close()

	for ctx.Err() == nil {
		aw.pollAuditLog(ctx, w)
		select {
		case <-ctx.Done():
		case <-aw.o.Clock.After(auditlog.Interval):
		}
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), auditlog.Interval)
	defer cancel()
	if err := w.StopLogging(ctx); err != nil {
		aw.log.Warn("failed to restore Cassandra's audit categories; will retry at the next start", "error", err)
	}
}

func (aw *auditWatcher) pollAuditLog(ctx context.Context, w *auditlog.Watcher) {
	aw.mu.Lock()
	inst, v := aw.lastInst, auditlog.View{Now: aw.o.Clock.Now(), Up: aw.up, Target: aw.target.GetUsage()}
	aw.mu.Unlock()
	if inst == nil || inst.Product != "" {
		return
	}
	v.Dir, v.Process = cmp.Or(inst.AuditOptions.Dir, filepath.Join(filepath.Dir(aw.logFile(inst)), "audit")), inst.Process.ID
	v.Refusal = aw.queryLogRefusal(v.Dir)
	ctx, cancel := context.WithTimeout(ctx, auditPollFor)
	defer cancel()
	if err := w.Poll(ctx, v); err != nil {
		aw.log.Debug("failed to report from Cassandra's audit log; will retry", "error", err)
	}
	aw.mu.Lock()
	defer aw.mu.Unlock()
	if aw.auditFinding = nil; v.Up && inst.AuditOptions.Enabled {
		options := inst.AuditOptions
		if jvm := aw.observed.Facts.GetRuntime(); jvm != nil && jvm.AuditLog != nil { // nodetool can turn it off
			options.Enabled = *jvm.AuditLog
		}
		aw.auditFinding = judgeAuditLog(options, w)
	}
}

func (sh *shared) logFile(inst *cassandra.Instance) string {
	return cmp.Or(sh.o.Instance.LogFile, inst.Process.LogFile, "/var/log/cassandra/system.log")
}

// queryLogRefusal says why Cassandra must not log queries into a folder, or "".
func (aw *auditWatcher) queryLogRefusal(dir string) string {
	if why, held := install.Held(aw.o.Config.HoldFile); held {
		return "the HOLD file stops all changes: " + why
	}
	if err := aw.halted(); err != nil {
		return fault.From(err).Message
	}
	if free, known := hostcheck.FreeBytes(dir); !known {
		return "there is no audit log in " + dir + "; `csm cluster secure` turns it on"
	} else if free < auditReserve {
		return "less than 2 GiB are free in " + dir
	}
	return ""
}

// judgeAuditLog reports an enabled log whose events do not reach CSM. Only the loss of a log raises an alert, because an
// operator may have chosen the other causes.
func judgeAuditLog(options cassandra.AuditOptions, w *auditlog.Watcher) *agentv1.Finding {
	f := cassandra.Finding{Code: "audit-log-unread", Severity: cassandra.Warning,
		Message: cmp.Or(options.Unusable(), options.Hides("AUTH", "DCL")), Remedy: "see docs/guides/database-activity.md"}
	if wasFound, err := w.Unreadable(); err != nil && options.Unusable() == "" {
		if f.Message = err.Error(); wasFound || !errors.Is(err, fs.ErrNotExist) {
			f.Severity = cassandra.Error
		}
	}
	if f.Message == "" {
		return nil
	}
	f.Message = "CSM misses security events of Cassandra: " + f.Message
	return f.Proto()
}
