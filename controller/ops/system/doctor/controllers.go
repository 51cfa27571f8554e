package doctor

import (
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodehealth"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/health/older"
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

// Scripts know the problems of the status by these codes. The field Type tells them apart.
const problemCode, approvalCode = "problem", "approval"

func controllerProblems(f Facts, _ Limits) (out []Finding) {
	if !f.Status.Quorum {
		return nil // they only repeat noQuorum
	}
	if len(f.Problems) == 0 {
		for _, text := range f.Status.Problems {
			out = append(out, olderFinding(older.ParseProblem(text)))
		}
	}

	for _, c := range f.Problems {
		x := findingOf(c, "")
		x.Code, x.Check = problemCode, health.CheckControllers
		if x.WaitsFor != "" {
			x.Code = approvalCode
		}
		out = append(out, x)
	}
	return out
}

func olderFinding(p older.Problem) Finding {
	c := health.Condition{Severity: p.Severity, Resource: "system", Message: p.Message, Remedy: p.Remedy}
	if p.FreezeScope != "" {
		c.Resource = p.FreezeScope
		c = c.Run(nodehealth.UnfreezeCommand(p.FreezeScope))
	}

	x := findingOf(c, "")
	x.Code, x.Runbook = problemCode, Runbook(p.Runbook)
	if p.Pending {
		x.Code = approvalCode
	}
	return x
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
			g.Until.Format(time.RFC3339) + ": " + g.Reason,
		Next: "csm system grace --end --reason WHY"}}
}
