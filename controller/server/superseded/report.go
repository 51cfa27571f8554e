package superseded

import (
	"context"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/former"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
)

var formerControllers = health.Define(health.Kind{Type: "former-controllers", Scope: health.System, Severity: health.Error,
	Check: health.CheckControllers, Runbook: "no-quorum", Observer: health.Witness, Urgent: true,
	Doc: "Controllers from before a recovery or restore run again, and may have formed a second system."})

// Quorum knows the former controllers that have called. *consensus.Node implements it.
type Quorum interface {
	FormerCallers() []former.Caller
}

// Feature returns the condition and the metric of former controllers.
func Feature(q Quorum) feature.Feature {
	return feature.Feature{
		Conditions: func(context.Context) ([]health.Condition, error) { return conditions(q.FormerCallers()), nil },
		Metrics:    []feature.Metrics{metrics(q)},
	}
}

func conditions(callers []former.Caller) []health.Condition {
	if len(callers) == 0 {
		return nil
	}

	var names []string
	for _, c := range callers {
		if c.Stopped {
			names = append(names, c.Name+" (has stopped serving)")
		} else {
			names = append(names, c.Name+" (may still serve)")
		}
	}

	return []health.Condition{formerControllers.On("system",
		"controllers from before the recovery or restore run again: %s. This system does not know what they have issued or changed since",
		strings.Join(names, ", ")).
		Do("stop csm-controller on each of them now. Before you reset them, read in the runbook how to find what they issued")}
}
