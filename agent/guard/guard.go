// Package guard keeps the protections that a cluster requires in one node's cassandra.yaml. README.md explains the design.
//
// It saves the controllers' list and obeys it without them. It only turns protections on, and never restarts Cassandra.
package guard

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/restart"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
)

const stateFile = "protections.json"

// saved is the content of stateFile.
type saved struct {
	// UID is the node that the list was sent to.
	UID      string              `json:"uid,omitempty"`
	Required []string            `json:"required,omitempty"`
	Model    nodeconfig.Settings `json:"model,omitzero"`
	Declared time.Time           `json:"declared,omitzero"`
	// Migrating is true if the last target had a migration.
	Migrating bool `json:"migrating,omitempty"`
	// Answered and AnsweredUntil identify the last request. A restore of the controllers may repeat an index.
	Answered      uint64    `json:"answered,omitempty"`
	AnsweredUntil time.Time `json:"answeredUntil,omitzero"`
	// Repairs are the times of the last automatic repairs, oldest first. RepairedKeys belong to the newest.
	Repairs      []time.Time `json:"repairs,omitempty"`
	RepairedKeys []string    `json:"repairedKeys,omitempty"`
	// Contested is when the file was last seen weaker after too many repairs.
	Contested time.Time `json:"contested,omitzero"`
}

// Guard guards one cassandra.yaml. Only one goroutine may use it.
type Guard struct {
	saved
	written   string
	runner    *restart.Runner
	automatic bool
	informed  bool

	// file is nil while cassandra.yaml cannot be read. keysSaved is false until its keys were compared with the saved ones.
	file      *cassandra.Instance
	keysSaved bool
	// shared is the digest of the keys that the helper is known to have.
	shared  string
	shareAt time.Time

	// firstWriteDue is true while a new node waits for its file to settle.
	firstWriteDue bool
	problem       string
	retryAt       time.Time
}

// Open reads the list that was saved for the node with this UID. It writes nothing. After an error the guard works without a list.
func Open(runner *restart.Runner, uid string, automatic bool) (*Guard, error) {
	g := &Guard{runner: runner, automatic: automatic && runner.Site.ManageYAML, written: "{}"}

	data, err := os.ReadFile(filepath.Join(runner.Dir, stateFile))
	if errors.Is(err, fs.ErrNotExist) {
		return g, nil
	}
	if g.written = string(data); err == nil {
		err = json.Unmarshal(data, &g.saved)
	}

	if err != nil || g.UID != uid {
		g.End()
	}
	if err != nil {
		return g, fmt.Errorf("read the required protections: %w", err)
	}
	return g, nil
}

func (g *Guard) save() {
	data, err := json.Marshal(g.saved)
	if err == nil && string(data) != g.written {
		err = atomicfile.Replace(filepath.Join(g.runner.Dir, stateFile), data, 0o600)
	}
	if err != nil {
		g.runner.Logger.Error("failed to save the required protections; will retry", "error", err)
		return
	}
	g.written = string(data)
}

// End drops the list, because the node no longer belongs to a managed cluster.
func (g *Guard) End() { g.saved, g.problem = saved{}, "" }

// Accept takes the controllers' target. It reports whether the list is another one now.
func (g *Guard) Accept(uid string, target *agentv1.Target) (changed bool) {
	before, t := g.saved, target.GetProtection()
	g.informed = true

	switch declared := t.GetDeclareTime().AsTime(); {
	case target.Released != "":
		g.End()
	case t.GetModel() != nil && !declared.Before(g.Declared):
		g.firstWriteDue = g.firstWriteDue || len(g.Required) == 0 // until Advance has judged the file
		g.UID, g.Required, g.Model, g.Declared = uid, t.Required, *nodeconfig.FromProto(t.Model), declared
	}

	g.Migrating = len(g.Required) > 0 && target.Migration != nil
	g.save()
	return !g.Declared.Equal(before.Declared) || !slices.Equal(g.Required, before.Required)
}

// Observe takes a newly read cassandra.yaml, or nil.
func (g *Guard) Observe(file *cassandra.Instance) { g.file, g.keysSaved = file, false }

// settings returns nil if the file is not understood.
func (g *Guard) settings() *nodeconfig.Settings {
	if g.file == nil {
		return nil
	}
	return g.file.Settings()
}

// Lacking returns the required protections that the file is known to lack.
func (g *Guard) Lacking() []string {
	if s := g.settings(); s != nil {
		return s.Lacks(g.Required)
	}
	return nil
}

func (g *Guard) weakerKeys() (keys []string) {
	if s := g.settings(); s != nil {
		for _, change := range nodeconfig.Differences(*s, s.Raised(g.Required, g.Model)) {
			keys = append(keys, g.file.CauseOf(change.Path()))
		}
	}
	return keys
}

// InForce returns the configuration whose stores the agent must look after. That is the file, unless it has lost protections
// with which Cassandra was last started.
func (g *Guard) InForce(read cassandra.Options) *cassandra.Instance {
	loaded := g.runner.Loaded
	if g.file.WhyMoved() != nil {
		return g.file
	}
	if len(g.Lacking()) == 0 || g.runner.Keys() == nil && loaded == nil || g.runner.ChangesSettings() {
		return g.file
	}

	required, model := g.Required, g.Model
	if loaded != nil {
		required, model = loaded.Protections(), *loaded
	}
	data, err := g.runner.Repaired(required, model)
	if err != nil {
		return g.file
	}
	read.LastWorkDir, read.Last = g.file.WorkDir, g.file
	inst, err := read.Parse(g.file.ConfigPath, data)
	if err != nil {
		return g.file
	}

	inst.Security = g.file.Security // a pending restart is judged by the real file
	if g.file.Loaded != nil {
		inst.MarkDormant(*g.file.Loaded)
	}
	return inst
}
