package protection

import (
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// repairValidFor keeps an agent that was away from editing a file long after the request.
const repairValidFor = 10 * time.Minute

// Module returns the table and the commands of this package.
func Module() state.Module {
	return state.Module{
		Name:       "protection",
		Migrations: []state.Migration{{Number: 9870, SQL: schema}, {Number: 9980}},
		Commands: func(r *state.Registry) {
			state.Handle(r, applyKeep)
			state.Handle(r, applyLower)
			state.Handle(r, applyRepair)
			state.Handle(r, applyProve)
			state.Handle(r, applyAccept)
		},
		TenantData: []state.TenantData{{Tables: "protections.cluster", Readable: "The protections that clusters must keep and the ports that they accept, with reasons"}},
	}
}

func readExisting(a *state.Apply, cluster string) (Cluster, error) {
	if err := fleetdb.ScopeExists(a, cluster); err != nil {
		return Cluster{}, err
	}
	return ReadCluster(a.Context(), a.Querier(), cluster, a.Now)
}

func (c Cluster) checkNames(names []string) error {
	if later := without(names, c.Available(names)); len(later) > 0 {
		return state.NotUpgraded("the controllers cannot keep %s yet", later[0])
	}
	return CheckNames(names)
}

func applyKeep(a *state.Apply, k *clusterv1.KeepProtections) (*clusterv1.Empty, error) {
	c, err := readExisting(a, k.Cluster)
	if err != nil {
		return nil, err
	}

	names, err := c.keepable(k.Names)
	if err != nil {
		return nil, err
	}
	return &clusterv1.Empty{}, Raise(a, k.Cluster, names, c.strongest(), a.Envelope.GetActor(), a.Envelope.GetReason())
}

// keepable returns the protections to add. It refuses one that a node runs without, because only a migration turns it on safely.
func (c Cluster) keepable(asked []string) ([]string, error) {
	if err := c.checkNames(asked); err != nil {
		return nil, err
	}
	secure := "csm cluster secure " + resource.Last(c.Name)

	var present []string
	for i, n := range c.Nodes {
		running := n.running()
		switch {
		case running == nil || !n.Connected:
			return nil, fault.New(fault.Refused, "settings-unknown", "the settings that %s runs with are unknown", n.id()).
				Do("start its agent and Cassandra; if cassandra.yaml is newer than the process, restart Cassandra")
		case i == 0:
			present = c.Available(running.WithoutAddedOptions().Protections()) // as in strongest
		default:
			present = without(present, without(present, running.Protections()))
		}
	}

	names := withNeeded(asked)
	if len(asked) == 0 {
		names = Effective(append(present, nodeconfig.NoDefaultPassword))
	}
	if len(names)+len(c.Required()) == 0 {
		return nil, fault.New(fault.Refused, "nothing-to-keep", "no protection is in force on all nodes of %s", resource.Last(c.Name)).
			Do("turn them on with `%s`", secure)
	}

	allowed := slices.Concat(present, c.Required(), []string{nodeconfig.NoDefaultPassword, nodeconfig.RoleReplicas})
	if missing := without(names, allowed); len(missing) > 0 {
		return nil, fault.New(fault.Refused, "protection-missing", "not all nodes run with %s", strings.Join(missing, ", ")).
			Do("turn that on with `%s`", secure)
	}
	return names, nil
}

func applyLower(a *state.Apply, l *clusterv1.LowerProtections) (*clusterv1.Empty, error) {
	if err := (Cluster{isBefore13: !a.InForce(state.Release13)}).checkNames(l.Names); err != nil {
		return nil, err
	}
	if err := fleetdb.ScopeExists(a, l.Cluster); err != nil {
		return nil, err
	}
	return &clusterv1.Empty{}, Lower(a, l.Cluster, l.Names)
}

func applyRepair(a *state.Apply, r *clusterv1.RepairProtections) (*clusterv1.Empty, error) {
	a.Record(repairAsked.On(r.Cluster))
	return askAgents(a, r.Cluster, func(d *Declared) { d.Repair, d.RepairUntil = a.Index, a.Now.Add(repairValidFor).UnixMilli() })
}

func applyProve(a *state.Apply, p *clusterv1.ProveProtections) (*clusterv1.Empty, error) {
	a.Routine()
	return askAgents(a, p.Cluster, func(d *Declared) { d.Prove = a.Index })
}

func askAgents(a *state.Apply, cluster string, ask func(*Declared)) (*clusterv1.Empty, error) {
	c, err := readExisting(a, cluster)
	if err != nil {
		return nil, err
	}

	switch id := resource.Last(cluster); {
	case len(c.Declared.Required) == 0 && len(c.forgotten()) > 0:
		return nil, fault.New(fault.Refused, "no-protections", "the restored backup is older than the protections of %s", id).
			Do("store them again with `csm protection keep %s`, then repeat this command", id)
	case len(c.Declared.Required) == 0:
		return nil, fault.New(fault.Refused, "no-protections", "%s has no required protections", id).
			Do("turn them on with `csm cluster secure %s`, or require the present ones with `csm protection keep %s`", id, id)
	}

	ask(&c.Declared)
	return &clusterv1.Empty{}, c.Declared.write(a, cluster)
}
