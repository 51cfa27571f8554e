package rollout

import (
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/fleet/wording"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Worded returns the reasons as readers see them: in the words of package wording, and with commands that name the cluster.
// Apply must not store the result.
func Worded(cluster string, reasons []Reason) []Reason {
	out := slices.Clone(reasons)
	for i, r := range out {
		if r.Remedy == remedies["busy"] {
			r.Remedy = "wait: `nodetool netstats` shows it. A repair counts only until `csm system finalize-upgrade`"
		}
		switch r.Code {
		case Aborting:
			r.Remedy = "wait: the changes that have begun finish first"
		case "agent":
			r.Message = strings.Replace(r.Message, " cannot move: ", " is blocked: ", 1)
		}
		out[i].Message, out[i].Remedy = r.Shown.Or(r.Message), health.Qualify(cluster, r.Remedy)
	}
	return out
}

func (r Rollout) worded() Rollout {
	r.Awaits = Worded(r.Spec.Cluster, r.Awaits)
	if r.State == Halted {
		r.Note = wording.History(r.Note)
	}

	for i, x := range r.Awaits {
		if x.Code == Halted {
			r.Awaits[i].Message = "halted: " + r.Note
		}
	}
	return r
}

func messageAbout(code wording.Code, node string) wording.Message {
	return wording.Message{Code: code, Node: resource.Short(node)}
}
