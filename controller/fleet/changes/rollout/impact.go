package rollout

import (
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

// PlanImpact opens the plan of a rollout, a rotation or a migration, in the browser and the terminal alike. No hash covers it.
type PlanImpact struct {
	Restarts string `json:"restarts" example:"9, one node at a time"`
	Time     string `json:"time" example:"about 18m"`
	Outage   string `json:"outage" example:"none"`
	Clients  string `json:"clients" example:"2 must change"`
	// RestartOutage lets an adoption, which may ask the operator for restarts, name their cost.
	RestartOutage string `json:"restartOutage,omitempty" doc:"the outage of restarting each node in turn; only in the plan of a rotation"`
	// Disrupts and AffectsClients let a view mark the lines that need attention.
	Disrupts       bool `json:"disrupts,omitempty" doc:"some queries can fail"`
	AffectsClients bool `json:"affectsClients,omitempty" doc:"some clients must change, or may lose access"`
}

// NoRestart is the impact of a change that Cassandra reloads while it runs.
func NoRestart(duration string) PlanImpact {
	return PlanImpact{Restarts: "none", Time: duration, Outage: "none", Clients: "no known client must change"}
}

// Impact says what the rollout does to a running cluster.
func (p Plan) Impact(safe SafeWidth) PlanImpact {
	out := NoRestart(p.duration() + ", if nothing holds it" + p.widthAdvice(safe))
	if why := p.replicaRisk(p.Width, safe); why != "" {
		const text = "quorum queries can fail if a change goes wrong, because width %d can change two replicas at once: %s"
		out.Outage, out.Disrupts = fmt.Sprintf(text, p.Width, why), true
	}
	return out
}

func (p Plan) duration() string {
	return "about " + duration.Short(time.Duration(p.Seconds*float64(time.Second)))
}
