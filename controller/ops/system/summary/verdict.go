package summary

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodehealth"
	"github.com/cassandra-security-manager/csm/controller/ops/system/doctor"
	"github.com/cassandra-security-manager/csm/shared/cassandra/safety"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// ClusterVerdict is the first thing that every view says about a cluster.
type ClusterVerdict struct {
	State string `json:"state" enum:"released,empty,stopped,reopened,open,critical,at-risk,frozen,waiting,attention,changing,unknown,secured,sound" doc:"the first that applies"`
	Title string `json:"title" example:"Open to anyone"`
	Text  string `json:"text" example:"prod is not safe: anyone who can reach it can read and change all its data."`
	Tone  string `json:"tone" enum:"bad,warn,idle,ok"`

	Cause *doctor.Finding `json:"cause,omitempty" doc:"the finding whose remedy comes first; only if the request names the cluster"`
}

// verdict needs the status. It says "secured" only while all nodes are observed, and CSM keeps their protections.
func (s ClusterSummary) verdict(f Facts) ClusterVerdict {
	id, isBeingSecured := resource.Last(s.Cluster), f.Current && f.IsBeingSecured()
	if isBeingSecured { // the run answers these, and they would hide what it needs
		s.Findings = slices.DeleteFunc(slices.Clone(s.Findings), doctor.IsNotSecuredYet)
	}

	critical := s.findCause(doctor.Critical)
	say := func(state, title, tone, text string, cause *doctor.Finding) ClusterVerdict {
		if critical != nil {
			tone = "bad"
		}
		return ClusterVerdict{State: state, Title: title, Text: text, Tone: tone, Cause: cause}
	}

	if f.Cluster.Released != nil {
		return say("released", "Released", "idle", "CSM no longer manages "+id+".", nil)
	}
	if s.Safety == nil {
		return say("empty", "No nodes", "idle", "No node has joined "+id+" yet.", nil)
	}

	unsafe, stopped := s.findType(doctor.UnsafeCluster.Type), s.findType(nodehealth.CassandraStopped.Type)
	reopening, problem, wait := s.findType(doctor.Reopenings...), s.findCause(doctor.Warning), s.find(s.isWaitOfWork)
	down, unreachable := f.countUnplanned(nodehealth.Stopped), f.countUnplanned(nodehealth.Unreachable)

	switch {
	case f.Current && down == s.Nodes:
		return say("stopped", "Stopped", "warn", "Cassandra is not running on any node of "+id+".", stopped)
	case reopening != nil:
		return say("reopened", "Reopened", "bad", s.describeReopening(*reopening), reopening)
	case s.Safety.Level == safety.NotSafe && !isBeingSecured:
		return say("open", "Open to anyone", "bad", s.Safety.Text, unsafe)
	case s.Safety.Level == safety.NotSafe && f.isSecuringPaused(): // a pause can last for weeks
		return say("open", "Open to anyone", "bad", s.Safety.Text+" Securing is paused.", wait)
	case critical != nil:
		return say("critical", "Needs action", "bad", describe(*critical), critical)
	case s.Safety.Level == safety.AtRisk && !isBeingSecured:
		return say("at-risk", "At risk", "warn", s.Safety.Text, unsafe)
	case s.Safety.Level == safety.AtRisk && f.isSecuringPaused():
		return say("at-risk", "At risk", "warn", s.Safety.Text+" Securing is paused.", wait)
	case f.Cluster.Frozen != nil:
		return say("frozen", "Frozen", "warn", "No certificate of "+id+" changes until the freeze ends.", nil)
	case stopped != nil:
		text := fmt.Sprintf("Cassandra is stopped on %d of %d nodes of %s.", down, s.Nodes, id)
		return say("attention", "Partly stopped", "warn", text, stopped)
	case problem != nil && s.isWaitOfWork(*problem):
		return say("waiting", "Waits for a person", "warn", describe(*problem), problem)
	case problem != nil:
		return say("attention", "Needs a look", "warn", describe(*problem), problem)
	case wait != nil:
		return say("waiting", "Waits for a person", "warn", describe(*wait), wait)
	case unreachable > 0:
		text := fmt.Sprintf("CSM has no current report from %d of %d nodes of %s. Check that their agents run.", unreachable, s.Nodes, id)
		return say("unknown", "Unknown", "idle", text, nil)
	case f.Current && len(s.Work) > 0:
		w := s.Work[len(s.Work)-1] // a migration comes last, and affects clients most
		return say("changing", w.Activity.title, "idle", w.Describe(s.Cluster)+".", nil)
	case s.Safety.Level != safety.NoSeriousProblem:
		text := s.Safety.Text + " Unknown: " + strings.Join(s.Safety.Unknown, ", ") + "."
		return say("unknown", "Unknown", "idle", text, s.findType(doctor.SafetyUnknown.Type))
	case len(f.Declared.Required) > 0:
		return say("secured", "Secured", "ok", s.Safety.Text, nil)
	}
	return say("sound", "No serious problem", "ok", s.Safety.Text, nil)
}

// isWaitOfWork reports whether the work in progress, which explains its own waits, is what a finding is about.
func (s ClusterSummary) isWaitOfWork(x doctor.Finding) bool {
	return slices.ContainsFunc(s.Work, func(w ClusterWork) bool { return w.IsResumedBy(x.WaitsFor) })
}

func describe(x doctor.Finding) string {
	return strings.TrimPrefix(x.Subject+": "+cmp.Or(x.Headline, x.Message)+".", ": ")
}

// describeReopening prefers the consequence to the list of what is lost.
func (s ClusterSummary) describeReopening(x doctor.Finding) string {
	if len(s.Safety.Failed) > 0 {
		return s.Safety.Text
	}
	return resource.Last(s.Cluster) + " has lost a protection: " + x.Message + "."
}

func (s ClusterSummary) findType(types ...string) *doctor.Finding {
	return s.find(func(x doctor.Finding) bool { return slices.Contains(types, x.Type) })
}

// findCause prefers a root cause, because the doctor sorts those first.
func (s ClusterSummary) findCause(severity string) *doctor.Finding {
	return s.find(func(x doctor.Finding) bool { return x.Severity == severity })
}

func (s ClusterSummary) find(matches func(doctor.Finding) bool) *doctor.Finding {
	if i := slices.IndexFunc(s.Findings, matches); i >= 0 {
		return &s.Findings[i]
	}
	return nil
}
