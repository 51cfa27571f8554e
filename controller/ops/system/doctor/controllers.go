package doctor

import (
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

func noQuorum(f Facts, _ Limits) []Finding {
	if f.Status.Quorum {
		return nil
	}

	c := health.NoQuorum.On("system", "%s reaches no quorum, so it issues and changes nothing. "+
		"Whether other controllers have one is unknown. Nodes keep their certificates", f.Status.Controller).
		Run("csm system controllers   # then start csm-controller on those that are not reachable, or repair the network")
	return []Finding{findingOf(c, "system")}
}

func controllerProblems(f Facts, _ Limits) (out []Finding) {
	if !f.Status.Quorum {
		return nil // they only repeat noQuorum
	}
	if len(f.Problems) == 0 { // the controller's diagnosis has failed, so csm has only the sentences of the status
		for _, text := range f.Status.Problems {
			out = append(out, Finding{Severity: Warning, Code: "not-diagnosed", Check: health.CheckControllers, Resource: "system",
				Message: text, Next: "csm system controllers"})
		}
	}

	for _, c := range f.Problems {
		x := findingOf(c, "")
		x.Check = health.CheckControllers
		out = append(out, x)
	}
	return out
}

func mixedVersions(f Facts, _ Limits) []Finding {
	versions := map[string]bool{}
	for _, c := range f.Status.Controllers {
		if c.Reachable && c.Version != "" {
			versions[c.Version] = true
		}
	}
	if len(versions) < 2 {
		return nil
	}
	return []Finding{{Severity: Info, Code: "versions", Check: health.CheckControllers, Resource: "system", Subject: "system",
		Message: "the controllers run different versions: finish the upgrade", Next: "csm system controllers"}}
}

// gracePeriod reminds operators of the exception while it lasts.
func gracePeriod(f Facts, _ Limits) []Finding {
	g := f.Status.Grace
	if g == nil {
		return nil
	}
	return []Finding{{Severity: Info, Code: "grace", Check: health.CheckAgents, Resource: "system", Subject: "system",
		Message: "agents may renew identities that expired however long ago, until " +
			duration.FormatTime(g.Until) + ": " + g.Reason,
		Next: "csm system grace --end --reason WHY"}}
}
