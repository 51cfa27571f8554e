// Package logfile copies the audit log to a file or to stdout, as JSON lines for a log shipper.
//
// Only controller.yaml names the file, so no request can redirect or stop the copy. Each controller copies its own
// replica, in order and at least once, and keeps its position in its data folder.
package logfile

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/audit"
	"github.com/cassandra-security-manager/csm/controller/ops/notify"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
)

// positionFile holds the number of the next event, as text.
const positionFile = "audit-log.position"

// copyFailed is a security event, because an intruder may have stopped the copy.
var copyFailed = events.Type{Name: "audit-copy.fail", Severity: events.High, Security: true,
	Doc: "A controller cannot write its copy of the audit log."}

type copier struct {
	feature.Env
	to  string
	log notify.StoredLog

	failure atomic.Pointer[health.Condition]
}

// Feature returns the loop that copies, with its condition and metric.
func Feature(env feature.Env, config Config, log audit.Log) feature.Feature {
	c := &copier{Env: env, to: config.To, log: notify.StoredLog{Log: log}}
	f := feature.Feature{Conditions: c.conditions, Events: []events.Type{copyFailed},
		Metrics: []feature.Metrics{{Descs: []*prometheus.Desc{failingFor}, Collect: c.collect}}}
	if config.To != "" {
		f.Loops = []feature.Loop{{Name: "copy the audit log", AfterRestore: feature.Live, Every: time.Minute, Rest: time.Second,
			Wake: []string{events.Name},
			Run:  c.run}}
	}
	return f
}

var auditCopyFailing = health.Define(health.Kind{Type: "audit-copy-failing", Scope: health.Controller,
	Severity: health.Warning, Check: health.CheckControllers,
	Doc: "A controller cannot write its copy of the audit log."})

func (c *copier) run(ctx context.Context) error {
	err := c.catchUp(ctx)
	if err == nil || ctx.Err() != nil {
		c.failure.Store(nil)
		return nil
	}
	failure := auditCopyFailing.On("system/controllers/"+c.Controller, "%s cannot copy the audit log to %s, and the events wait: %v",
		c.Controller, c.to, err).From(c.Clock.Now()).
		Do("check that the folder of audit_log.to exists, has free space, and is writable for the controller")
	if previous := c.failure.Load(); previous != nil {
		failure.Since = previous.Since
	} else {
		c.Events.Record(ctx, copyFailed.On(failure.Resource).With("problem", err.Error()))
	}
	c.failure.Store(&failure)
	return err
}

func (c *copier) conditions(context.Context) ([]health.Condition, error) {
	if failure := c.failure.Load(); failure != nil {
		return []health.Condition{*failure}, nil
	}
	return nil, nil
}

func (c *copier) catchUp(ctx context.Context) error {
	bounds, err := state.Read(ctx, c.Store, state.ReadEventBounds)
	if err != nil {
		return err
	}
	path := filepath.Join(c.DataDir, positionFile)
	next, err := readPosition(path, bounds.First)
	for err == nil && next < bounds.Next {
		if next, err = c.copyPage(ctx, next); err == nil {
			err = atomicfile.Replace(path, fmt.Appendln(nil, next), 0o600)
		}
	}
	return err
}

func readPosition(path string, initial uint64) (uint64, error) {
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return initial, nil
	} else if err != nil {
		return 0, err
	}
	next, err := strconv.ParseUint(strings.TrimSpace(string(text)), 10, 63)
	if err != nil {
		return 0, fmt.Errorf("%s does not hold the number of an event; correct or delete it", path)
	}
	return next, nil
}

func (c *copier) copyPage(ctx context.Context, from uint64) (next uint64, err error) {
	messages, err := c.log.Messages(ctx, c.SystemID, from)
	if err != nil {
		return 0, err
	}
	var lines bytes.Buffer
	for _, m := range messages {
		if err := json.NewEncoder(&lines).Encode(m); err != nil {
			return 0, err
		}
	}
	if c.to == stdout {
		err = printLines(lines.Bytes())
	} else {
		err = appendTo(c.to, lines.Bytes())
	}
	return from + uint64(len(messages)), err
}

// printLines writes each line by itself, because stderr may share the stream.
func printLines(lines []byte) error {
	for line := range bytes.Lines(lines) {
		if _, err := os.Stdout.Write(line); err != nil {
			return err
		}
	}
	return nil
}

// appendTo opens the file each time, so that logrotate needs no signal.
func appendTo(path string, lines []byte) error {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	if !info.Mode().IsRegular() {
		return errors.New("it is not a regular file")
	}
	// A crash or a full disk can leave half a line, which must not spoil the next one.
	var last [1]byte
	if n, _ := f.ReadAt(last[:], info.Size()-1); n == 1 && last[0] != '\n' {
		lines = append([]byte{'\n'}, lines...)
	}
	if _, err := f.Write(lines); err != nil {
		return err
	}
	return f.Sync()
}
