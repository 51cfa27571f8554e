package securing

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/orders"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/trust"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/hostnames"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// A draft is a run before its start, with all that its plan is made from. Apply needs only a part of that, so the controller that
// takes the request puts its choices into the Spec.
type draft struct {
	// run is the live one, if the cluster has one.
	*run
	// request is the Spec that the command carries.
	request Spec
	facts
	// history has the runs of the cluster, newest first.
	history []*run
	// blockers are those that Apply finds too.
	blockers []Reason

	reported []hostnames.Host
	// unseen are the nodes that count as connected only because a backup says so.
	unseen []string
	// signer is another CA that signs for the CQL ports, or empty.
	signer string
	// roles is nil if they cannot be read.
	roles     *RingRoles
	hostNames []hostnames.Missing
	// closedCQLPorts describes those that this controller cannot reach.
	closedCQLPorts []string
	// skip is Spec.Skip with the optional stages. chosen are the optional stages that the run has so far.
	skip, chosen []string
	hasChosen    bool
}

// readDraft reads the state and the ring, and chooses the stages of a run.
func (m Migrations) readDraft(ctx context.Context, s Spec) (*draft, error) {
	if err := s.checkAdded(); err != nil {
		return nil, err
	}

	d := &draft{skip: s.Skip}
	s.Skip = slices.DeleteFunc(slices.Clone(s.Skip), isOptionalStage)
	if err := m.Store.View(ctx, func(ctx context.Context, q state.Querier) error { return d.read(ctx, q, s, m.Clock.Now()) }); err != nil {
		return nil, err
	}

	if s.Goal == Secure {
		s.Seen = d.seeRoles(ctx, m.ReadRoles)
	}
	if s.Goal == Secure && d.isRelease13 { // so that the run's result names them, whichever client shows it
		s.Skip = append(s.Skip, stageNames(func(x *stage) bool { return x.isAccessStage() && slices.Contains(d.skip, x.name) })...)
	}
	if d.resolve(s); s.Goal != Secure || d.isLive() {
		return d, nil
	}

	if !slices.Contains(d.skip, StageEndpoints) {
		d.hostNames = hostnames.Find(d.reported)
		if err := m.HostNames.Confirm(ctx, d.hostNames); err != nil {
			return nil, err
		}
	}
	if err := d.chooseOptionalStages(); err != nil {
		return nil, err
	}

	s.OptionalStages, d.hasChosen = d.chosen, true
	d.resolve(s)
	return d, nil
}

// readForApply reads what resolve needs.
func (d *draft) readForApply(ctx context.Context, q state.Querier, s Spec, now time.Time) (err error) {
	if err := s.check(); err != nil {
		return err
	}
	if found, err := state.Found(q.QueryRowContext(ctx, `SELECT 1 FROM clusters WHERE name = ?`, s.Cluster).Scan(new(int))); !found {
		return cmp.Or(err, fleetdb.NoCluster(s.Cluster))
	}

	if d.facts, err = readFacts(ctx, q, s, now); err != nil {
		return err
	}
	d.history, err = readHistory(ctx, q, s.Cluster)
	return err
}

func (d *draft) read(ctx context.Context, q state.Querier, s Spec, now time.Time) (err error) {
	if err := d.readForApply(ctx, q, s, now); err != nil {
		return err
	}
	if err := trust.CheckManaged(ctx, q, s.Cluster); err != nil {
		return err
	}
	if d.clients(); *d.clientsErr != nil { // the draft outlives q
		return fmt.Errorf("read the clients of %s: %w", s.Cluster, *d.clientsErr)
	}

	const agents = `FROM nodes n JOIN agents g ON g.uid = n.uid AND g.incarnation = n.incarnation WHERE n.cluster = ?`
	d.reported, err = state.Collect(ctx, q, scanReportedNode, `SELECT n.name, n.names, n.instance `+agents+` AND g.state <> ? ORDER BY n.name`,
		s.Cluster, fleetdb.Revoked)
	if err != nil {
		return fmt.Errorf("read the reports of %s: %w", s.Cluster, err)
	}

	restore, err := restored.Read(ctx, q)
	if err == nil && restore.Index != 0 {
		d.unseen, err = state.Collect(ctx, q, state.Text, `SELECT n.name `+agents+` AND g.connected = 1 AND g.transition_ms < ? ORDER BY n.name`,
			s.Cluster, restore.Time.UnixMilli())
	}
	if err != nil {
		return fmt.Errorf("read the agents since the restore: %w", err)
	}

	choice, err := orders.ReadChoice(ctx, q, s.Cluster)
	d.signer = choice.Authority
	return err
}

func scanReportedNode(r state.Scanner) (hostnames.Host, error) {
	n := hostnames.Host{Instance: &agentv1.InstanceFacts{}}
	var encoded []byte
	var names string

	err := r.Scan(&n.Name, &names, &encoded)
	if err == nil {
		n.Names, err = nodenames.FromColumn(names)
	}
	if err != nil {
		return n, err
	}
	return n, proto.Unmarshal(encoded, n.Instance)
}

// resolve sets the run that a Spec gives on this ring, and its blockers. It is pure.
func (d *draft) resolve(s Spec) {
	d.request = s
	if at := slices.IndexFunc(d.history, (*run).isLive); at >= 0 {
		d.run = d.history[at]
		d.followMembership(d.facts)
		d.blockers = []Reason{{Code: "migration-runs", Cause: cause.Cause{Code: cause.MigrationRuns, Name: resource.Last(d.name), State: d.State}}}
		return
	}

	d.run = &run{Spec: s}
	for i := range d.nodes {
		m := &member{node: d.nodes[i].Node, Done: true}
		if file := fileSettings(&d.nodes[i]); file != nil {
			m.Origin = *file
		}
		if s.Goal != Secure && s.Goal != Restart { // the other goals neither store nor compare these settings
			m.Origin = m.Origin.WithoutAddedOptions()
			m.Origin.Access = nodeconfig.Access{}
		}
		d.members = append(d.members, m)
	}

	if s.Goal == Secure {
		d.markWeakened(d.facts)
		d.chooseStages()
		d.placeStages(d.facts)
		d.Secure.EndsAdoption = d.mustEndAdoption()
		d.Secure.ThroughAgents = d.needsRelays() && d.whyNoRelays(d.facts) == ""
	}
	d.blockers = d.startBlockers()
}
