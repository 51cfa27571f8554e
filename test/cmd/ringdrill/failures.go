//go:build linux

package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	// sampleEvery is the precision of a failure's time.
	sampleEvery = 200 * time.Millisecond
	// causeWithin is the load's timeout and a second: a query that fails was sent no earlier.
	causeWithin = 6 * time.Second
)

// failure is the queries or connections that failed with one error at one time.
type failure struct {
	Time       time.Time `json:"time"`
	Datacenter string    `json:"datacenter"`
	Count      uint64    `json:"count"`
	Error      string    `json:"error"`
	// NodeDead is true if the drill had killed a node.
	NodeDead bool `json:"nodeDead"`
	// Drill is the latest event of the timeline. Machine and CSM describe the period causeWithin.
	Drill   string   `json:"drill"`
	Machine string   `json:"machine"`
	CSM     []string `json:"csm"`
}

func (f failure) String() string {
	return fmt.Sprintf("%s %s: %d failed: %s\n    CSM: %s\n    machine: %s\n    drill: %s", f.Time.Format("15:04:05.0"), f.Datacenter,
		f.Count, f.Error, cmp.Or(strings.Join(f.CSM, "; "), "no agent changed a store or closed a connection"), f.Machine, f.Drill)
}

// watchFailures samples the loads and the processors until stop is called.
func (d *demo) watchFailures(ctx context.Context) (stop func() []failure) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx)) // the watch outlives the step that starts it
	done := make(chan []failure, 1)
	previous := d.marks()

	go func() {
		var failures []failure
		var recent []cpuTime
		for ctx.Err() == nil {
			pause(ctx, sampleEvery)

			machine := "unknown"
			if cpu, err := readCPUTime(); err == nil {
				recent = append(recent[max(0, len(recent)-int(causeWithin/sampleEvery)):], cpu)
				machine = fmt.Sprintf("processors %.0f%% busy", 100*cpu.busySince(recent[0]))
			}

			for dc, mark := range d.marks() {
				for text, count := range mark.Sub(previous[dc]).Errors {
					failures = append(failures, failure{Time: time.Now(), Datacenter: dc, Count: count, Error: text, Machine: machine})
				}
				previous[dc] = mark
			}
		}
		done <- failures
	}()

	return sync.OnceValue(func() []failure {
		cancel()
		return <-done
	})
}

// agentAction is something that an agent did to its Cassandra.
type agentAction struct {
	from, to time.Time
	what     string
}

// actionsIn reads an agent's log. A change of a store that has no outcome lasts until now.
func actionsIn(node string, log []byte, now time.Time) (actions []agentAction) {
	for line := range bytes.Lines(log) {
		var entry struct {
			Time          time.Time
			Msg, Do, Peer string
			Drained       bool
		}
		if json.Unmarshal(line, &entry) != nil {
			continue // the output of a helper, or a line that a kill cut short
		}

		ends := slices.Contains([]string{"begin", "done", "not done", "links cut"}, entry.Msg)
		if last := len(actions) - 1; ends && last >= 0 && actions[last].to.Equal(now) {
			actions[last].to = entry.Time
		}

		switch {
		case entry.Msg == "begin":
			actions = append(actions, agentAction{entry.Time, now, node + " worked on its store (" + entry.Do + ")"})
		case entry.Msg == "links cut" && entry.Drained:
			actions = append(actions, agentAction{entry.Time, entry.Time, node + " drained its connections with " + entry.Peer})
		case entry.Msg == "links cut":
			actions = append(actions, agentAction{entry.Time, entry.Time, node + " reset its connections with " + entry.Peer})
		}
	}
	return actions
}

// explain adds what CSM and the drill were doing.
func (f *failure) explain(actions []agentAction, timeline []event) {
	for _, a := range actions {
		if !a.from.After(f.Time) && f.Time.Sub(a.to) <= causeWithin {
			f.CSM = append(f.CSM, fmt.Sprintf("%s %.1f s earlier", a.what, f.Time.Sub(a.from).Seconds()))
		}
	}

	for _, e := range timeline {
		if !e.Time.After(f.Time) {
			f.Drill = e.Message
		}
	}
}

// collectFailures ends the watch, and explains each failure since the rotation began.
func (d *drill) collectFailures() {
	if d.stopWatch == nil {
		return
	}

	var actions []agentAction
	for _, a := range d.agents {
		log, err := os.ReadFile(a.Log())
		if err != nil {
			actions = append(actions, agentAction{d.Began, time.Now(), "the log of " + a.Node.Name + " is unreadable since"})
		}
		actions = append(actions, actionsIn(a.Node.Name, log, time.Now())...)
	}

	d.Failures = slices.Clone(d.stopWatch())
	for i := range d.Failures {
		f := &d.Failures[i]
		f.NodeDead = f.Time.After(d.killedAt) && f.Time.Before(d.recoveredAt)
		f.explain(actions, d.Timeline)
	}
}

// printVerdict ends the output of a drill that did not hold.
func (d *demo) printVerdict() {
	i := slices.IndexFunc(d.proofs, func(p proof) bool { return p.err != nil })
	if !d.isDrill || i < 0 {
		return
	}

	for _, f := range d.Failures {
		if !f.NodeDead {
			d.screen.text(f.String())
		}
	}
	d.screen.text(fmt.Sprintf("\nNOT HELD: %s\nSeen instead: %s\nLogs: %s", d.proofs[i].what, cut(d.proofs[i].err.Error(), 800), d.dir))
}
