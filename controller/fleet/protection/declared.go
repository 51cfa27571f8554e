package protection

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

const schema = `CREATE TABLE protections (cluster TEXT PRIMARY KEY, declared TEXT NOT NULL) STRICT, WITHOUT ROWID;`

var (
	raised  = events.Type{Name: "protection.raise", Severity: events.Medium, Doc: "A cluster must keep further protections."}
	lowered = events.Type{Name: "protection.lower", Severity: events.High, Security: true,
		Doc: "CSM no longer repairs or reports some protections of a cluster."}
	repairAsked = events.Type{Name: "protection.repair", Severity: events.Medium,
		Doc: "The agents of a cluster were asked to write its protections into cassandra.yaml."}
)

// Events lists the types of this package's audit events.
var Events = []events.Type{raised, lowered, repairAsked, portAccepted, portWithdrawn}

// Declared is what a cluster must keep. It is stored as JSON, so its field names must not change. Times are Unix milliseconds.
type Declared struct {
	Required []string
	// Model has the values that a repair writes, such as the authenticator.
	Model nodeconfig.Settings
	// Time is zero if the cluster never declared protections.
	Time          int64
	Actor, Reason string
	// Repair and Prove are the log indexes of the newest requests.
	Repair, Prove uint64
	RepairUntil   int64
	// Accepted is left out while it is empty, because all controllers must store the same bytes.
	Accepted []AcceptedPort `json:",omitempty"`
}

// Requires reports whether the cluster must keep a protection.
func (d Declared) Requires(name string) bool { return slices.Contains(d.Required, name) }

// Read returns what a cluster must keep, or the zero value.
func Read(ctx context.Context, q state.Querier, cluster string) (d Declared, err error) {
	var data []byte
	found, err := state.Found(q.QueryRowContext(ctx, `SELECT declared FROM protections WHERE cluster = ?`, cluster).Scan(&data))
	if found {
		err = json.Unmarshal(data, &d)
	}
	if err != nil {
		return d, fmt.Errorf("read the protections of %s: %w", cluster, err)
	}
	return d, nil
}

// Target returns what the agents are told, or nil if the cluster never declared protections.
func (d Declared) Target() *agentv1.ProtectionTarget {
	if d.Time == 0 {
		return nil
	}

	t := &agentv1.ProtectionTarget{Required: d.Required, Model: d.Model.Proto(), DeclareTime: timestamppb.New(state.Time(d.Time)),
		Repair: d.Repair, Prove: d.Prove}
	if d.Repair != 0 {
		t.RepairUntil = timestamppb.New(state.Time(d.RepairUntil))
	}
	return t
}

func (d Declared) write(a *state.Apply, cluster string) error {
	data, _ := json.Marshal(d) // cannot fail for strings, numbers, booleans and times
	if _, err := a.Exec(`INSERT OR REPLACE INTO protections VALUES (?, ?)`, cluster, string(data)); err != nil {
		return fmt.Errorf("store the protections of %s: %w", cluster, err)
	}

	fleetdb.SignalTarget(a, cluster)
	_, err := a.Exec(`UPDATE clusters SET changed = ? WHERE name = ?`, a.Index, cluster)
	return err
}

// redeclare stores a new list, and records the event if the list differs.
func (d Declared) redeclare(a *state.Apply, cluster string, required []string, event events.Type, actor, reason string) error {
	if !slices.Equal(d.Required, required) {
		a.Record(event.On(cluster).Changed(events.Values{"required": strings.Join(d.Required, " ")},
			events.Values{"required": strings.Join(required, " ")}))
	}

	d.Required, d.Actor, d.Reason, d.Time = required, actor, reason, max(a.Now.UnixMilli(), d.Time+1)
	a.Touch(state.Updated, cluster)
	return d.write(a, cluster)
}

// Raise adds protections to a cluster whose nodes run with the settings of model.
func Raise(a *state.Apply, cluster string, names []string, model nodeconfig.Settings, actor, reason string) error {
	c, err := ReadCluster(a.Context(), a.Querier(), cluster, a.Now)
	if err != nil {
		return err
	}

	d := c.Declared
	if !model.Access.Known() {
		model.Access = d.Model.Access
	}
	d.Model = model.WithAddedOptions(d.Model).Raised(d.Required, d.Model)
	return d.redeclare(a, cluster, Effective(slices.Concat(c.Required(), c.Available(names))), raised, actor, reason)
}

// Lower removes protections of a cluster, and those that need them.
func Lower(a *state.Apply, cluster string, names []string) error {
	c, err := ReadCluster(a.Context(), a.Querier(), cluster, a.Now)
	if err != nil || len(Lowered(c.Required(), names)) == 0 {
		return err
	}

	d := c.Declared
	d.Required, d.Model = c.Required(), c.Model()
	return d.redeclare(a, cluster, Effective(without(d.Required, names)), lowered, a.Envelope.GetActor(), a.Envelope.GetReason())
}

// Forget deletes the row of a deleted cluster, so that a new one of that name inherits nothing.
func Forget(a *state.Apply, cluster string) error {
	_, err := a.Exec(`DELETE FROM protections WHERE cluster = ?`, cluster)
	return err
}
