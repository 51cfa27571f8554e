package storeupdate

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// TemplateProbe is the template of a certificate that a prober offers to a neighbour's port.
const TemplateProbe = "probe"

// MaxProbeLife is the maximum lifetime of a probe certificate.
const MaxProbeLife = time.Hour

// ProbeTask is a proof task for which a probe certificate may be issued.
type ProbeTask struct {
	Task        string
	Prober      string
	Incarnation uint64
	Authority   string
	Region      string
	Names       nodenames.Names
	// Store is the neighbour's store that is to be proved.
	Store string
}

// SubstituteAuthority returns the authority whose probe certificate a prober may offer in place of its own, which has expired.
// It returns "" for any other prober.
func SubstituteAuthority(ctx context.Context, q state.Querier, prober string, now time.Time) (authority string, err error) {
	_, err = state.Found(q.QueryRowContext(ctx, `SELECT c.authority FROM nodes n JOIN clusters c ON c.name = n.cluster
		WHERE n.name = ? AND EXISTS (SELECT 1 FROM stores s WHERE s.node = n.name AND s.not_after_ms BETWEEN 1 AND ?)`,
		prober, now.UnixMilli()).Scan(&authority))
	return authority, err
}

// probeAllowed checks a probe certificate. It must be short-lived, belong to an open task of the prober, come from the
// task's authority and carry only the prober's names. It needs no claim, because it changes nothing on any node.
func probeAllowed(a *state.Apply, c *clusterv1.RecordCertificate) error {
	t, ok, err := readTask(a, c.Task)
	if err != nil {
		return err
	}
	if !ok || t.prober != c.Node {
		return fault.New(fault.Refused, "not-your-task", "%.200q was not asked for this proof", c.Node)
	}
	n, err := fleetdb.ReadNode(a, t.prober)
	if err != nil {
		return err
	}
	if t.authority == "" {
		if t.authority, err = SubstituteAuthority(a.Context(), a.Querier(), t.prober, a.Now); err != nil {
			return err
		}
	}
	now := a.Now.UnixMilli()
	switch {
	case t.authority == "":
		return fault.New(fault.Refused, "no-authority", "this task is answered with the node's own certificate")
	case t.recorded != 0 || t.deadline <= now:
		return fault.New(fault.Stale, "task-closed", "the task was answered, or its time is over").Do("wait to be asked again")
	case c.Incarnation != n.Incarnation:
		return fleetdb.OldIncarnation(n, c.Incarnation)
	case c.Template != TemplateProbe || c.Claim != "" || c.Store != "" || c.NotAfterMs-now > MaxProbeLife.Milliseconds():
		return fault.New(fault.Refused, "not-a-probe", "what answers a task is a probe's certificate of minutes, and nothing else")
	case resource.Parent(c.Issuer) != t.authority && c.Issuer != t.authority: // a task may name a peer CA
		return fault.New(fault.Stale, "other-authority", "the task asks for a certificate of %s", t.authority).Do("ask again")
	}
	if err := (fleetdb.Caller{Node: n.Name, State: n.Agent.State, Reason: n.Agent.Reason}).Allowed(); err != nil {
		return err
	}
	return namesAllowed(a, n, c.Store, c.Names)
}
