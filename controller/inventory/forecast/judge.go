package forecast

import (
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/freeze"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

// The verdicts of a RenewalForecast.
const (
	// Fails means that a check refuses the renewal.
	Fails = "fails"
	// AtRisk means that the agent's silence, the node's history or a trend speaks against the renewal.
	AtRisk = "at-risk"
	Passes = "passes"
)

const (
	// grace is how late a renewal may be before it counts as failed.
	grace = day
	// historyLength is how many of a node's last installs count.
	historyLength = 6
)

// FailureCause is one reason why a renewal is expected to fail.
type FailureCause struct {
	Code    string `json:"code" example:"frozen"`
	Message string `json:"message"`
	Remedy  string `json:"remedy"`
}

// evidence is all that is known about one renewal.
type evidence struct {
	now     time.Time
	store   scheduledStore
	node    registry.Node
	cluster *clusterFacts
	// The rehearsal gave either refusal or newNotAfter.
	refusal     *fault.Error
	newNotAfter time.Time
	issuerEnd   time.Time
	disksFull   time.Time
}

type check func(evidence) []FailureCause

var (
	certainChecks = []check{checkIssuance, checkObstacles, checkJMX, checkFreeze}
	riskChecks    = []check{checkAgent, checkReloadCommand, checkNodeDisk, checkHistory, checkRing, checkControllerDisks}
)

// judge forecasts one renewal. It is pure.
func judge(e evidence) RenewalForecast {
	installs := e.cluster.installs[e.node.Name]
	r := RenewalForecast{Name: e.store.name, Node: e.node.Name, DueTime: e.store.due, NotAfter: e.store.notAfter, Verdict: Passes,
		BaselineWarns: !e.node.Agent.Connected || len(installs) > 0 && installs[0].failed}
	for _, c := range certainChecks {
		r.Causes = append(r.Causes, c(e)...)
	}
	certain := len(r.Causes) > 0
	for _, c := range riskChecks {
		r.Causes = append(r.Causes, c(e)...)
	}
	overdue := e.now.Sub(e.store.due) > grace
	if len(r.Causes) == 0 && overdue {
		r.Causes = cause("overdue", "run `csm why "+resource.Short(e.node.Name)+"`", "the renewal is overdue: %s", e.node.Why)
	}
	if certain {
		r.Verdict = Fails
	} else if len(r.Causes) > 0 {
		r.Verdict = AtRisk
	}
	r.warns = slices.ContainsFunc(r.Causes, func(c FailureCause) bool {
		return c.Code != "agent-away" || awayFor(e.node, e.now) >= grace || overdue
	})
	return r
}

func cause(code, remedy, format string, args ...any) []FailureCause {
	return []FailureCause{{Code: code, Message: fmt.Sprintf(format, args...), Remedy: remedy}}
}

func checkIssuance(e evidence) []FailureCause {
	switch {
	case e.refusal != nil && e.refusal.Remedy != "":
		return cause(e.refusal.Reason, e.refusal.Remedy, "%s", e.refusal.Message)
	case e.refusal != nil:
		return cause(e.refusal.Reason, "change the policy or template that refuses it, or the node's names", "%s", e.refusal.Message)
	case !e.newNotAfter.After(e.store.notAfter) && e.newNotAfter.Equal(e.issuerEnd):
		return cause("issuer-expiring", "renew the issuer (`csm ca list` shows it), or move to another CA with `csm rotation plan`",
			"the issuer expires on %s, so a new certificate would be valid no longer than the installed one", duration.FormatTime(e.newNotAfter))
	}
	return nil
}

func checkObstacles(e evidence) (out []FailureCause) {
	for _, o := range e.cluster.obstacles[e.node.Name] {
		if o.Code != "frozen" && (o.Store == "" || o.Store == resource.Last(e.store.name)) {
			out = append(out, cause(o.Code, o.Remedy, "%s", o.Message)...)
		}
	}
	return out
}

// checkFreeze ignores a freeze that ends in time.
func checkFreeze(e evidence) []FailureCause {
	lasting := slices.DeleteFunc(slices.Clone(e.cluster.freezes), func(z freeze.Freeze) bool {
		return !z.Until.IsZero() && z.Until.Before(e.store.due.Add(grace)) && z.Until.Before(e.store.notAfter)
	})
	if z := lasting.On(e.node.Name); z != nil {
		return cause("frozen", z.Remedy(), "%s", z.Describe())
	}
	return nil
}

// awayFor returns for how long a node's agent has been disconnected.
func awayFor(n registry.Node, now time.Time) time.Duration {
	if n.Agent.Connected {
		return 0
	}
	return now.Sub(later(n.Agent.Transition, n.Agent.Joined))
}

// checkAgent warns as soon as the other checks lack current facts. An agent that runs by push is away between pushes.
func checkAgent(e evidence) []FailureCause {
	away := awayFor(e.node, e.now)
	if e.node.Agent.Connected || e.node.Agent.Pushed && away < grace {
		return nil
	}
	return cause("agent-away", "run `csm-agent doctor` on the node", "the agent has been disconnected since %s", duration.FormatTime(e.now.Add(-away)))
}

func checkNodeDisk(e evidence) []FailureCause {
	for _, f := range e.node.Instance.Findings {
		if f.Code == "state-disk-full" || f.Code == "store-disk-full" && f.Store == resource.Last(e.store.name) {
			return cause(f.Code, f.Remedy, "%s", f.Message)
		}
	}
	return nil
}

// checkHistory warns if the last two installs failed, or most of the recent ones. Agents retry, so a single failure
// predicts little.
func checkHistory(e evidence) []FailureCause {
	installs := e.cluster.installs[e.node.Name]
	failed := slices.DeleteFunc(slices.Clone(installs), func(i install) bool { return !i.failed })
	repeated := len(installs) >= 2 && installs[0].failed && installs[1].failed
	if !repeated && 2*len(failed) <= historyLength {
		return nil
	}
	return cause("installs-fail", "correct the cause, then test it with `csm node renew "+resource.Short(e.node.Name)+"`",
		"%d of the node's last %d installs failed: %s", len(failed), len(installs), failed[0].detail)
}

func checkRing(e evidence) []FailureCause {
	if e.cluster.stalled == "" || e.cluster.stalled == e.node.Name {
		return nil
	}
	other := resource.Short(e.cluster.stalled)
	return cause("ring-waits", "start the agent of "+other+", or remove that node",
		"the ring waits for the proof of %s, whose agent is disconnected", other)
}

func checkControllerDisks(e evidence) []FailureCause {
	if e.disksFull.IsZero() || e.disksFull.After(later(e.store.due, e.now)) {
		return nil
	}
	return cause("controller-disks-full", "free or add disk space on the controllers; see `csm inventory forecast capacity`",
		"at their current growth, the disks of all controllers are full on %s", duration.FormatTime(e.disksFull))
}
