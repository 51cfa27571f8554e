package doctor

import (
	"slices"
	"strings"
	"time"
)

func noQuorum(f Facts, _ Limits) []Finding {
	if f.Status.Quorum {
		return nil
	}
	return []Finding{{Severity: Critical, Code: "no-quorum", Check: CheckQuorum, Resource: "system", Subject: "system",
		Message: "the controllers have no quorum: they issue and change nothing. Nodes keep their certificates",
		Next:    "csm system controllers   # then start csm-controller on those that are not reachable",
		Runbook: Runbook("no-quorum")}}
}

// controllerProblems classifies the status's problems by their text, which is all that older controllers send.
func controllerProblems(f Facts, _ Limits) (out []Finding) {
	if !f.Status.Quorum {
		return nil // they only repeat noQuorum
	}
	for _, p := range f.Status.Problems {
		x := Finding{Severity: Warning, Code: "problem", Check: CheckControllers, Resource: "system"}
		x.Message, x.Next, _ = strings.Cut(p, ": ")
		_, frozen, underFreeze := strings.Cut(p, " under the freeze of ")
		switch {
		case underFreeze:
			scope, _, _ := strings.Cut(frozen, ",")
			x.Message, x.Next, x.Runbook = p, "csm "+unfreezeCommand(scope)+" --reason WHY", Runbook("frozen-too-long")
		case strings.Contains(p, "the clock of "):
			x.Runbook = Runbook("clock-wrong")
		case strings.Contains(p, "the disk of "):
			x.Severity, x.Runbook = Critical, Runbook("disk-full")
		case strings.Contains(p, "waits for approval"):
			x.Severity, x.Code, x.Message, x.Next = Info, "approval", p, "csm system controllers -o wide"
		default:
			x.Runbook = Runbook("controller-lost")
		}
		if slices.Contains(f.Errors, p) {
			x.Severity = Critical
		}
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
	return []Finding{{Severity: Info, Code: "versions", Check: CheckControllers, Resource: "system", Subject: "system",
		Message: "the controllers run different versions: finish the upgrade", Next: "csm system controllers"}}
}

// gracePeriod reminds operators of the exception while it lasts.
func gracePeriod(f Facts, _ Limits) []Finding {
	g := f.Status.Grace
	if g == nil {
		return nil
	}
	return []Finding{{Severity: Info, Code: "grace", Check: CheckAgents, Resource: "system", Subject: "system",
		Message: "agents may renew identities that expired however long ago, until " +
			g.Until.Format(time.RFC3339) + ": " + g.Reason,
		Next: "csm system grace --end --reason WHY"}}
}
