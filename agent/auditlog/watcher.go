// Package auditlog follows Cassandra's audit log. It reports security events, and on request the permissions that roles use.
//
// It reads only the files of BinAuditLogger, whose records have a length. In a text log, a statement with a line break could
// forge an entry. Only keywords, names and addresses leave the package. What is unreported is saved with the position, so a
// restart or a refused report loses nothing; a lost answer may repeat an event.
package auditlog

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/cassandra-security-manager/csm/agent/reload"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
)

const (
	// Interval is the time between two polls.
	Interval = 5 * time.Second
	// failurePause lets the failed logins or denials of a client that keeps trying add up to one event.
	failurePause = time.Minute
	// lossShownFor is how long a lost file stays a finding, so that its alert reaches a person.
	lossShownFor = time.Hour
	// The protocol's bounds on one report.
	eventsPerReport, usesPerReport = 25, 150
)

// Options of a Watcher.
type Options struct {
	// File keeps the watcher's memory. If it is lost, the watcher starts at the present.
	File string
	// Call reaches a controller.
	Call    func(context.Context, func(context.Context, agentv1.AgentServiceClient) error) error
	Auditor reload.Auditor
	// Own may be nil.
	Own *OwnAttempts
}

// View is what the node shows now.
type View struct {
	Now time.Time
	// Dir is the folder of the log. Process identifies the running Cassandra, if the agent can see it.
	Dir, Process string
	Up           bool
	// Target is nil if the controllers have sent none.
	Target *agentv1.UsageTarget
	// Refusal says why Cassandra must not log queries now, or is empty.
	Refusal string
}

// Watcher follows the log of one Cassandra. It is not safe for concurrent use.
type Watcher struct {
	Options
	memory struct {
		// Since is the time of the first poll. Earlier entries are history.
		Since    time.Time   `json:"since"`
		Position position    `json:"position"`
		Events   backlog     `json:"events"`
		Usage    observation `json:"usage"`
		// Added are the categories that the agent must take away again.
		Added []string `json:"added"`
		// Lost is the last file that went away unfinished, and LostTime when the agent noticed.
		Lost     string    `json:"lost,omitempty"`
		LostTime time.Time `json:"lostTime,omitzero"`
	}
	files   openFiles
	saved   []byte
	sent    map[agentv1.SecurityEventKind]time.Time
	readErr error
}

// Open returns a Watcher that continues where the last one stopped.
func Open(o Options) *Watcher {
	w := &Watcher{Options: o, sent: map[agentv1.SecurityEventKind]time.Time{}}
	memory := w.memory
	if data, err := os.ReadFile(o.File); err == nil && json.Unmarshal(data, &memory) == nil {
		w.memory, w.saved = memory, data
	}
	return w
}

// Unreadable says whether the log was ever found, and why the last poll could not read it.
func (w *Watcher) Unreadable() (wasFound bool, err error) {
	return w.memory.Position.File != "", w.readErr
}

// Poll reads the new entries and reports what is due. The next poll retries what failed.
func (w *Watcher) Poll(ctx context.Context, v View) error {
	m := &w.memory
	m.Since = cmp.Or(m.Since, v.Now)
	w.steerLogging(ctx, v)
	var unparsed error
	read, err := w.files.read(v.Dir, &m.Position, func(message string) {
		if e, ok := parseEntry(message); !ok {
			unparsed = errors.New("an entry has an unknown format")
		} else if !e.time.Before(m.Since) && !w.Own.excuses(e) {
			m.Events.add(e)
			m.Usage.add(e)
		}
	})
	if w.readErr = cmp.Or(err, unparsed); w.readErr != nil && m.Usage.logging {
		m.Usage.Gap = "cannot read the audit log: " + w.readErr.Error()
	}
	w.noteLoss(read.lost, v.Now)

	return errors.Join(w.reportEvents(ctx, roleChange, v.Now), w.reportEvents(ctx, failedLogin, v.Now), w.reportEvents(ctx, denial, v.Now),
		w.reportEvents(ctx, login, v.Now), w.reportUsage(ctx, v.Now, read.caughtUp), w.save())
}

func (w *Watcher) noteLoss(file string, now time.Time) {
	m := &w.memory
	if file != "" {
		if m.Lost, m.LostTime = file, now; m.Usage.isOpen() {
			m.Usage.Gap = file + " was archived or deleted before the agent had read it"
		}
	}

	if w.readErr == nil && m.Lost != "" && now.Sub(m.LostTime) < lossShownFor {
		w.readErr = fmt.Errorf("%s was archived or deleted while the agent was stopped; look for the events of that time in the archive", m.Lost)
	}
}

func (w *Watcher) reportEvents(ctx context.Context, kind agentv1.SecurityEventKind, now time.Time) error {
	pending := w.memory.Events.Pending[kind]
	isFailure := kind == failedLogin || kind == denial
	if len(pending) == 0 || isFailure && now.Sub(w.sent[kind]) < failurePause {
		return nil
	}
	n := min(len(pending), eventsPerReport)
	return w.Call(ctx, func(ctx context.Context, c agentv1.AgentServiceClient) error {
		_, err := c.ReportSecurityEvents(ctx, &agentv1.ReportSecurityEventsRequest{Kind: kind, Events: pending[:n]})
		if err == nil {
			w.memory.Events.Pending[kind], w.sent[kind] = pending[n:], now
		}
		return err
	})
}

func (w *Watcher) save() error {
	data, err := json.Marshal(w.memory)
	if err != nil || bytes.Equal(data, w.saved) {
		return err
	}
	if err = atomicfile.Replace(w.File, data, 0o600); err == nil {
		w.saved = data
	}
	return err
}
