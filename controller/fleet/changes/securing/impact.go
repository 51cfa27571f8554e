package securing

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
	"github.com/cassandra-security-manager/csm/shared/text/few"
)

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

func (r *run) impact(f facts, p MigrationPlan) *rollout.PlanImpact {
	restarts := p.countRestarts()
	out := rollout.NoRestart(r.describeTime(f, restarts))
	if restarts > 0 {
		out.Restarts = r.describeRestarts(f, restarts)
	}
	if restarts > 0 || len(p.Outages) > 0 {
		outage := rollout.OutageOf(f.topology, p.Outages)
		out.Outage, out.Disrupts = outage.Text, outage.Disrupts
	}

	out.Clients, out.AffectsClients = r.describeClients(p)
	if r.Spec.Quiet == 0 && r.Spec.Goal != Restart && !p.onlyRestores() {
		out.Time += "; CSM waits only for clients that are connected"
	}
	return &out
}

func (r *run) describeRestarts(f facts, restarts int) string {
	pace, waits := "one node at a time", "; each waits up to "+duration.Short(maxRepairWait)+" for its repairs"
	if r.Spec.WholeRacks {
		pace = "up to a whole rack at a time"
	} else if r.Spec.ByRack {
		pace = "up to 16 nodes of a rack at a time"
	}
	if r.Spec.ByRack {
		waits = fmt.Sprintf("; each rack waits up to %s for hints and %s for its repairs", duration.Short(maxHintWait), duration.Short(maxRepairWait))
	}

	text := fmt.Sprintf("%d, %s", restarts, pace)
	if len(f.nodes) > 1 {
		text += waits
	}
	return strings.Join(append([]string{text}, r.paceNotes(f)...), "; ")
}

// paceNotes says what will hold the restarts, or what they cannot wait for.
func (r *run) paceNotes(f facts) (notes []string) {
	if r.beginsWithRoles(f) && r.Secure.runs(StageReplication) {
		notes = append(notes, "CSM first replicates and repairs system_auth, and writes the roles")
	} else if r.beginsWithRoles(f) {
		notes = append(notes, "CSM first writes the roles")
	}

	var down []string
	for _, n := range f.nodes {
		if f.isDown(n.Node) {
			down = append(down, resource.Last(n.Node))
		}
	}
	if len(down) > 0 {
		notes = append(notes, "some wait until you start "+strings.Join(few.Items(down, 3), ", "))
	}

	if !r.Spec.ByRack {
		return notes
	}

	if r.awaitsKeyspaces(f) {
		notes = append(notes, "one node at a time if the keyspaces, which no agent has read yet, cannot lose a rack")
	}
	for pass := 1; pass <= r.Spec.lastPass(); pass++ {
		if r.needsPass(pass) && r.waitsForReplicas(f, pass) {
			notes = append(notes, "one node at a time while logins are on and system_auth lacks three replicas by rack in each data centre")
			break
		}
	}
	if node, why := f.health.HintsUnseen(); node != "" {
		notes = append(notes, "CSM cannot see the hints of "+resource.Last(node)+": "+why)
	}
	return notes
}

func (p MigrationPlan) onlyRestores() bool { return len(p.Passes) == 1 && p.Passes[0].Number == 0 }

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
	if v.brief > 0 {
		text += fmt.Sprintf("; Cassandra's history has %d more to check", v.brief)
	}
	return text, len(changing) > 0 || v.isIncomplete || v.brief > 0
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
