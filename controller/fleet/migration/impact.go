package migration

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/rollout"
	"github.com/cassandra-security-manager/csm/shared/cli"
)

// assumedRestart stands for one node's restart and its checks. CSM has no measurement before the first pass, so the plan names it.
const assumedRestart = 2 * time.Minute

func (p MigrationPlan) countRestarts() (restarts int) {
	for _, pass := range p.Passes {
		for _, n := range pass.Nodes {
			if !n.NoRestart {
				restarts++
			}
		}
	}
	return restarts
}

func (r *run) impact(p MigrationPlan) *rollout.PlanImpact {
	out, restarts := rollout.NoRestart("no restart to wait for"), p.countRestarts()
	if restarts > 0 {
		out.Restarts = fmt.Sprintf("%d, one node at a time", restarts)
		out.Time = fmt.Sprintf("about %s, if a restart takes %s", cli.Span(time.Duration(restarts)*assumedRestart), cli.Span(assumedRestart))
		out.Outage = "none, if all data has a second replica and drivers know several nodes"
	}
	if restarts > 0 && r.Spec.ByRack {
		out.Restarts, out.Time = fmt.Sprintf("%d, up to 16 nodes of a rack at a time", restarts), "at most "+out.Time
	}
	if len(r.Spec.Windows) > 0 {
		out.Time += ", within your windows"
	}
	if len(p.Outages) > 0 {
		out.Outage, out.Disrupts = strings.Join(p.Outages, "; "), true
	}

	out.Clients, out.AffectsClients = r.describeClients(p)
	if r.Spec.Goal != Restart && !p.onlyRestores() {
		out.Time += "; " + describeWatch(r.Spec.Quiet)
	}
	return &out
}

func (p MigrationPlan) onlyRestores() bool { return len(p.Passes) == 1 && p.Passes[0].Number == 0 }

func describeWatch(quiet time.Duration) string {
	if quiet == 0 {
		return "CSM does not watch for clients first"
	}
	return "CSM also watches for " + describeQuiet(quiet) + " before each step that could cut off a client"
}

// describeQuiet is exact, and leaves out the zeros of "24h0m0s".
func describeQuiet(quiet time.Duration) string {
	return strings.NewReplacer("h0m0s", "h", "m0s", "m").Replace(quiet.String())
}

func (r *run) describeClients(p MigrationPlan) (text string, affected bool) {
	switch {
	case r.firstPass() == 0 && p.countRestarts() > 0:
		return "any that rely on a weakened node lose their access; CSM does not wait for them", true
	case p.Secure != nil:
		return p.Secure.describeClients()
	case r.Spec.Goal == Logins && len(p.Passes) > 0:
		return "all must use TLS, and log in with a client certificate", true
	case r.Spec.Goal != Restart && len(p.Passes) > 0:
		return "all must use TLS with a client certificate", true
	}
	return "no known client must change", false
}

func (v *SecurePlan) describeClients() (text string, affected bool) {
	changing := slices.DeleteFunc(slices.Clone(v.Clients), func(c SecureClient) bool { return len(c.Needs) == 0 })
	text = fmt.Sprintf("%d of the %d that CSM has seen must change", len(changing), len(v.Clients))
	if len(v.Clients) == 0 {
		text = "CSM has seen none"
	}
	if v.isIncomplete {
		text += ", but its list is incomplete"
	}
	return text, len(changing) > 0 || v.isIncomplete
}

// position counts the passes that run from one. Their numbers are levels, which have gaps and may begin at zero.
func (r *run) position(pass int) (n int) {
	for p := r.firstPass(); p <= pass; p++ {
		if p == 0 || r.needsPass(p) {
			n++
		}
	}
	return n
}
