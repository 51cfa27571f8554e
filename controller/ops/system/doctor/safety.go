package doctor

import (
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/cassandra/safety"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// ProtectionLost is the type that package protection declares. csm cannot link that package.
const ProtectionLost = "protection-lost"

// Reopenings are the types of that package which say that a secured cluster runs without a protection.
var Reopenings = []string{ProtectionLost, "default-password-accepted", "port-opened"}

var (
	// UnsafeCluster carries a verdict of "at risk" or "not safe".
	UnsafeCluster = health.Define(health.Kind{Type: "cluster-unsafe", Scope: health.Cluster, Severity: health.Warning, Worst: health.Error,
		Advice: true, Check: health.CheckSafety, Alerting: health.Never,
		Doc: "The cluster is at risk. It is an error if the cluster is not safe."})
	// SafetyUnknown keeps `csm check safety` from passing.
	SafetyUnknown = health.Define(health.Kind{Type: "safety-unknown", Scope: health.Cluster, Severity: health.Info,
		Check: health.CheckSafety, Alerting: health.Never, Doc: "Too much is unknown for a verdict on the cluster's safety."})
	notJoined = health.Define(health.Kind{Type: "node-not-joined", Scope: health.Node, Severity: health.Info, Advice: true,
		Check: health.CheckAgents, Alerting: health.Never, Doc: "A node was invited into a cluster that runs, and has not joined."})
)

// JudgeInvited returns the condition of a node that has not joined.
func JudgeInvited(node string) health.Condition {
	return notJoined.On(node, "the node was invited, and no agent has joined").
		Fix("if it will not come, run `csm node delete "+resource.Short(node)+" --reason ...`; otherwise run the output of {} on it",
			"csm cluster join-command "+resource.Short(node)).Via(health.AddNodes)
}

// JudgeSafety returns the condition of a cluster's verdict, if it has one. worst is the rule that decided it, and ofNodes holds the
// conditions of its nodes.
func JudgeSafety(cluster string, v safety.Verdict, worst *safety.Rule, ofNodes []health.Condition) []health.Condition {
	text := strings.TrimSuffix(v.Text, ".")
	switch v.Level {
	case safety.NoSeriousProblem:
		return nil
	case safety.Unknown:
		return []health.Condition{explainUnknown(SafetyUnknown.On(cluster, "%s. Unknown: %s", text, strings.Join(v.Unknown, ", ")), v)}
	}

	c := UnsafeCluster.On(cluster, "%s", text).WorstIf(v.Level == safety.NotSafe)
	if i := slices.IndexFunc(ofNodes, func(x health.Condition) bool { return x.Type == ProtectionLost }); i >= 0 {
		c.CausedBy, c.Remedy, c.Command = ofNodes[i].Type, ofNodes[i].Remedy, ofNodes[i].Command
		return []health.Condition{c}
	}

	if worst.Examine.Command == "" {
		return []health.Condition{c.Do(worst.Examine.Fix)}
	}
	return []health.Condition{c.Fix("run {}", worst.Examine.Command+" "+resource.Last(cluster)).Via(health.SecureCluster)}
}

// WhileSecuring rewords a remedy that would ask for the run which is already under way.
func WhileSecuring(c health.Condition) health.Condition {
	if !c.Command.Is(health.SecureCluster) {
		return c
	}
	return c.Fix("a securing has begun; {} follows it, or says what it needs", c.Command.Line).Via(health.SecureCluster)
}

func explainUnknown(c health.Condition, v safety.Verdict) health.Condition {
	id := resource.Last(c.Resource)
	if slices.Equal(v.Unknown, []string{safety.DefaultPasswordTopic}) {
		return c.Fix("after {}, the agents try it", "csm protection keep "+id).Via(health.KeepProtections)
	}
	return c.Fix("{} says what the agents cannot see", "csm cluster readiness "+id).Via(health.OpenCluster)
}
